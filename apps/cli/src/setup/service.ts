import { spawn } from "node:child_process";
import { closeSync, createReadStream, fstatSync, openSync } from "node:fs";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, connect } from "@dister/client";
import { REMOVED_REASON } from "@dister/types/internal";
import { onDisk } from "@dister/types/internal/files";
import { exists } from "../files/files.ts";
import type { Account } from "../machine/as-user.ts";
import { assertLastingExecutable, lastingProgram } from "../machine/lasting-path.ts";
import { processesWith } from "../machine/linux-process.ts";
import type { Machine } from "../machine/machine.ts";
import { setupError } from "../machine/setup-error.ts";
import { hasSystemd, System } from "../machine/system.ts";
import { UNIT_PATH, USER, unitText } from "../machine/unit.ts";
import type { Program } from "../own-programs.ts";
import type { Io } from "../terminal/io.ts";
import { repairUnit, reportOtherProgram } from "./unit-program.ts";

/**
 * Time limit for a node to start and catch up with its cluster. A new server can wait a minute for its vote, while another voter
 * is unreachable.
 */
const READY_MS = 180_000;
/** Time limit for any other wait. */
const WAIT_MS = 60_000;
/** The start of the line in which `disterd` says why it ends. */
const FATAL_PREFIX = "disterd: ";
/** How many lines at the end of the journal are searched for that line. */
const JOURNAL_LINES = 20;
const REPORT_MS = 10_000;
const POLL_MS = 100;

/** Starts and stops `disterd` on this machine, as a systemd unit or else as a background process. */
export class Service {
  readonly #machine: Machine;
  readonly #daemon: Program;
  readonly #system: System;
  readonly #hasSystemd: boolean;
  #account: Account | undefined;
  /** Why the background process has ended; undefined unless it was started here and has ended. */
  #end: string | undefined;
  /** The size of the log file before the background process was started here. */
  #earlierLogBytes = 0;
  readonly #createdMs = Date.now();

  /**
   * For a system service, creates the user that runs `disterd`, unless that user exists.
   * @throws DisterError `DISTER_ERR_CONFIG` if that user cannot run `disterd`.
   */
  static async open(machine: Machine, daemon: Program, { env }: Pick<Io, "env">): Promise<Service> {
    const service = new Service(machine, daemon, env);
    if (service.#hasSystemd) assertLastingExecutable();
    if (machine.isSystem) await service.#ensureUser();
    return service;
  }

  constructor(machine: Machine, daemon: Program, env: Io["env"]) {
    this.#machine = machine;
    this.#daemon = daemon;
    this.#system = new System(env);
    this.#hasSystemd = machine.isSystem && hasSystemd();
  }

  /**
   * Makes the user that runs `disterd` the owner of the node's data and secrets. The file with the root token still belongs to
   * root.
   */
  async handOverFiles(): Promise<void> {
    const { data, cache, secret, clientSecret, nodeToken } = this.#machine.paths;
    if (this.#account === undefined) return;
    const { uid, gid } = this.#account;
    const paths = [data, cache, secret, clientSecret, nodeToken].filter(exists);
    await this.#system.run("chown", ["-R", `${uid}:${gid}`, ...paths]);
  }

  /**
   * Starts the node unless it is running, and resolves when it is ready.
   * @throws DisterError `DISTER_ERR_CONFIG` if the node does not become ready; the message says what the node is waiting for.
   */
  async start(): Promise<void> {
    const machine = this.#machine;
    const command = [...lastingProgram(this.#daemon, "disterd", this.#system), "--cfg", machine.paths.config];
    await machine.publishNodeKey();
    if (machine.isSystem && exists("/etc/systemd/system") && !exists(UNIT_PATH)) {
      const version = this.#hasSystemd ? await this.#system.systemdVersion() : undefined;
      await machine.write(UNIT_PATH, unitText(command, version), 0o644);
    }
    if (this.#hasSystemd) {
      await repairUnit(machine, this.#system, command);
      await this.#system.run("systemctl", ["daemon-reload"]);
      await reportOtherProgram(machine, this.#system, command);
      await this.#system.run("systemctl", ["enable", "--now", "disterd"]).catch(async ({ message }: Error) => {
        throw await this.#startError(message);
      });
      machine.report("enabled and started disterd.service");
    } else if (await this.#answers()) machine.report("the node is running");
    else this.#startInBackground(command);
    await using client = this.connect();
    await this.waitFor(async () => {
      const { reason } = await client.health().catch((error: Error) => ({ reason: error.message }));
      if (reason === REMOVED_REASON) throw machine.removedError();
      return reason ?? undefined;
    }, READY_MS);
  }

  /** Stops the node. @throws DisterError `DISTER_ERR_CONFIG` if the node keeps running. */
  async stop(): Promise<void> {
    const machine = this.#machine;
    if (this.#hasSystemd && exists(UNIT_PATH)) await this.#system.run("systemctl", ["stop", "disterd"]);
    const running = () => processesWith(["--cfg", machine.paths.config]);
    for (const pid of running()) process.kill(pid, "SIGTERM");
    const endMs = performance.now() + WAIT_MS;
    while (running().length > 0 && performance.now() < endMs) await sleep(POLL_MS);
    if (running().length > 0 || (await this.#answers())) {
      throw setupError("the node is still running: stop it, and repeat this command");
    }
  }

  /** Stops the node, and removes its unit. @throws DisterError as {@link stop}. */
  async remove(): Promise<void> {
    if (this.#hasSystemd && exists(UNIT_PATH)) await this.#system.run("systemctl", ["disable", "disterd"]);
    await this.stop();
    if (this.#machine.isSystem) this.#machine.remove(UNIT_PATH);
    if (this.#hasSystemd) await this.#system.run("systemctl", ["daemon-reload"]);
  }

  /** Returns a client that verifies the node by its public key, and ignores any token in the environment variables. */
  connect(token?: string): Client {
    const { api, paths } = this.#machine;
    return connect({
      urls: `https://${api}`,
      caFile: paths.publicKey,
      token,
      transport: "http",
      platform: { env: {} },
    });
  }

  /**
   * Polls until `problem` returns undefined. Throws if that takes too long, or if the node's process ends.
   * @param problem - returns a description of what is still missing.
   */
  async waitFor(problem: () => Promise<string | undefined>, limitMs = WAIT_MS): Promise<void> {
    const endMs = performance.now() + limitMs;
    let hasAdvised = false;
    let reportMs = performance.now() + REPORT_MS;
    for (let missing = await problem(); missing !== undefined; missing = await problem()) {
      if (this.#end !== undefined) throw await this.#startError(this.#end);
      if (performance.now() > endMs) {
        if (!(await this.#answers())) throw await this.#startError(missing);
        throw setupError(
          `the node is not ready: ${missing}\nIt keeps trying. Repeat this command to finish the setup.`,
        );
      }
      if (performance.now() > reportMs) {
        this.#machine.report(`waiting for the node: ${missing}`);
        if (!hasAdvised) this.#machine.report(this.#waitingAdvice);
        hasAdvised = true;
        reportMs = performance.now() + REPORT_MS;
      }
      await sleep(POLL_MS);
    }
  }

  async isReady(): Promise<boolean> {
    return (await this.#health())?.reason === null;
  }

  async #answers(): Promise<boolean> {
    return (await this.#health()) !== undefined;
  }

  async #health() {
    if (!exists(this.#machine.paths.publicKey)) return undefined;
    await using client = this.connect();
    return await client.health().catch(() => undefined);
  }

  get #logName(): string {
    return this.#hasSystemd ? "journalctl -u disterd" : this.#machine.paths.log;
  }

  get #waitingAdvice(): string {
    const remedy = this.#machine.isMember
      ? `list them under Peers in ${this.#machine.paths.config} on each server, and restart its node`
      : "run a new line of dister invite --role client here";
    return (
      `If that lasts, see ${this.#logName}, and check that no firewall blocks the three ports of a server.\n` +
      `If all servers have new addresses, ${remedy}.`
    );
  }

  /** Returns the error for a node that has ended or does not answer, with the node's own reason if it has given one. */
  async #startError(symptom: string): Promise<Error> {
    const lines = (await this.#recentLog().catch(() => "")).trim().split("\n");
    const fatal = lines.findLast((line) => line.startsWith(FATAL_PREFIX))?.slice(FATAL_PREFIX.length);
    const reason = fatal ?? `${symptom}\n${lines.at(-1)}`.trim();
    return setupError(`the node has not started: ${reason}\nFor its log, see ${this.#logName}.`);
  }

  async #recentLog(): Promise<string> {
    if (!this.#hasSystemd) return text(createReadStream(this.#machine.paths.log, { start: this.#earlierLogBytes }));
    await this.#system.run("journalctl", ["--sync"]);
    const since = `--since=@${this.#createdMs / 1_000}`;
    return this.#system.run("journalctl", ["--unit=disterd", "--output=cat", `--lines=${JOURNAL_LINES}`, since]);
  }

  #startInBackground(command: readonly string[]): void {
    const { log, data } = this.#machine.paths;
    const output = onDisk("write", log, () => openSync(log, "a", 0o600));
    this.#earlierLogBytes = fstatSync(output).size;
    const { env } = this.#system;
    const options = { uid: this.#account?.uid, gid: this.#account?.gid, env, cwd: data, detached: true };
    const child = spawn(command[0]!, command.slice(1), { ...options, stdio: ["ignore", output, output] });
    closeSync(output);
    child.on("error", ({ message }) => (this.#end = message));
    child.on("exit", (code, signal) => (this.#end = `its process ended with ${code ?? signal}`));
    child.unref();
    this.#machine.report(`started process ${child.pid}, which logs to ${log}`);
    this.#machine.report(`the node will not start by itself after a reboot; start it with: ${command.join(" ")}`);
  }

  async #ensureUser(): Promise<void> {
    if ((await this.#system.account(USER)) === undefined) {
      const home = this.#machine.paths.data;
      await this.#system.run("useradd", ["--system", "--home-dir", home, "--shell", "/usr/sbin/nologin", USER]);
      this.#machine.report(`created the user ${USER}`);
    }
    this.#account = await this.#system.accountThatRuns(USER, this.#daemon);
  }
}
