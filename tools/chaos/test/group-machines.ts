import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { MemberStatus } from "@dister/types/internal";
import { Links } from "../src/network/link.ts";
import { NamespaceNetwork } from "../src/network/namespaces.ts";

const DISTERD = fileURLToPath(new URL("../../../apps/daemon/bin/disterd.js", import.meta.url));
const DISTER = fileURLToPath(new URL("../../../apps/cli/bin/dister.js", import.meta.url));
/** A slow round of the scan and its rest take two minutes. */
const WITHIN_MS = 300_000;
const LOOK_MS = 1_000;

/** Machines in one network, on which a test types what an operator would type. They share one working directory. */
export class Machines {
  readonly links: Links;
  readonly network: NamespaceNetwork;
  readonly #directory = mkdtempSync(join(tmpdir(), "dister-group-life-"));
  readonly #nodes = new Map<number, ChildProcess>();

  private constructor(links: Links, network: NamespaceNetwork) {
    this.links = links;
    this.network = network;
  }

  static async open(size: number): Promise<Machines> {
    const links = new Links();
    return new Machines(links, await NamespaceNetwork.open({ size, links }));
  }

  address(at: number): string {
    return this.network.real(at);
  }

  addresses(positions: readonly number[]): string[] {
    return positions.map((at) => this.address(at));
  }

  /** Writes the configuration `n<at>.json`, and starts `disterd` with it. `on` is for a further node on the machine of another. */
  start(at: number, config: object, { on = at } = {}): void {
    const common = {
      Group: "shop",
      Name: `n${at}`,
      Listen: "0.0.0.0",
      Secret: "a secret that is long enough for a test",
      SavePath: `n${at}`,
    };
    writeFileSync(join(this.#directory, `n${at}.json`), JSON.stringify({ ...common, ...config }), { mode: 0o600 });
    const log = openSync(join(this.#directory, `n${at}.log`), "a");
    const [command, ...args] = [...this.network.commandBefore(on), process.execPath, DISTERD, "--cfg", `n${at}.json`];
    this.#nodes.set(at, spawn(command!, args, { cwd: this.#directory, stdio: ["ignore", log, log] }));
    closeSync(log);
  }

  async stop(at: number, signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    const node = this.#nodes.get(at)!;
    assert.equal(node.exitCode, null, `n${at} has ended by itself:\n${this.log(at)}`);
    node.kill(signal);
    await once(node, "exit");
  }

  async reset(at: number): Promise<void> {
    await this.run(at, `node reset --yes --cfg n${at}.json`);
  }

  writeFile(path: string, content: string): void {
    mkdirSync(dirname(join(this.#directory, path)), { recursive: true });
    writeFileSync(join(this.#directory, path), content);
  }

  log(at: number): string {
    return readFileSync(join(this.#directory, `n${at}.log`), "utf8");
  }

  /** Runs `dister` on a machine, checks its exit code, and returns its output. */
  async run(at: number, line: string, expectedCode = 0): Promise<string> {
    const { code, stdout, stderr } = await this.#dister(at, line);
    assert.equal(code, expectedCode, `dister ${line} on n${at}:\n${stdout}${stderr}`);
    return stdout;
  }

  /** Waits until the status of a node meets a condition, and returns that status. */
  async until(
    at: number,
    what: string,
    condition: (status: MemberStatus) => boolean | Promise<boolean>,
  ): Promise<MemberStatus> {
    const endMs = performance.now() + WITHIN_MS;
    for (;;) {
      const { stdout } = await this.#dister(at, "status --json");
      const { data: status } = JSON.parse(stdout) as { data?: MemberStatus };
      if (status !== undefined && (await condition(status))) return status;
      const isWorthWaiting = performance.now() < endMs && this.#nodes.get(at)!.exitCode === null;
      assert.ok(isWorthWaiting, `n${at} has waited in vain for ${what}:\n${stdout}\n${this.log(at)}`);
      await sleep(LOOK_MS);
    }
  }

  async untilLogged(at: number, message: string): Promise<void> {
    await this.until(at, message, () => this.log(at).includes(message));
  }

  /** Waits until the machines are ready, and are all the voters of one cluster. Returns the status of the last machine. */
  async untilOneCluster(positions: readonly number[]): Promise<MemberStatus> {
    const isComplete = ({ waitingFor, members }: MemberStatus): boolean =>
      waitingFor === null && members.length === positions.length && members.every(({ voter }) => voter);
    const reports: MemberStatus[] = [];
    for (const at of positions) reports.push(await this.until(at, `a cluster of ${positions.length}`, isComplete));
    assert.equal(new Set(reports.map(({ cluster }) => cluster)).size, 1);
    return reports.at(-1)!;
  }

  async close(): Promise<void> {
    for (const node of this.#nodes.values()) node.kill("SIGKILL");
    await this.network.close();
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 3 });
  }

  async #dister(at: number, line: string): Promise<{ code: number | null; stdout: string; stderr: string }> {
    const [command, ...args] = [...this.network.commandBefore(at), process.execPath, DISTER, ...line.split(" ")];
    const child = spawn(command!, args, { cwd: this.#directory, stdio: ["ignore", "pipe", "pipe"] });
    const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
    return { code: child.exitCode, stdout, stderr };
  }
}
