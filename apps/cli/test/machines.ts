import { X509Certificate } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { fingerprintOf, formatJoinToken, parseJoinToken } from "@dister/certificates";
import { until, withFlags } from "@dister/testing/internal";
import { expect } from "vitest";
import { run } from "../src/run.ts";
import { Capture } from "./capture.ts";
import { freeBase } from "./free-base.ts";

export const DAEMON = fileURLToPath(new URL("../../daemon/dist/disterd.cjs", import.meta.url));
/** Each test file that uses this has addresses of its own, so that a stopped node finds its ports again. */
const NETWORK = `127.41.${Number(process.env["VITEST_POOL_ID"] ?? 0) % 250}`;

/** A node that `dister init --dir` or `dister join --dir` has set up. */
export class TestMachine {
  readonly name: string;
  readonly dir: string;
  /** The `--address` of the next `init` or `join`. */
  address: string;
  readonly #site: Site;
  #pid: number | undefined;
  /** The command that has worked, and starts it again. */
  #command: readonly string[] = [];

  constructor(site: Site, name: string, number: number) {
    this.#site = site;
    this.name = name;
    this.dir = join(site.directory, name);
    this.address = `${NETWORK}.${number}`;
  }

  get url(): string {
    return `http://${this.#config.Api?.host ?? "127.0.0.1"}:${this.#config.Ports.api}`;
  }

  /** The variables with which a client finds and verifies this node. */
  get env(): { DISTER_URL: string; DISTER_CA_FILE: string } {
    return { DISTER_URL: this.url, DISTER_CA_FILE: join(this.dir, "node.pub") };
  }

  get certificate(): X509Certificate {
    return new X509Certificate(this.read("data/certificates/node.pem"));
  }

  get #config(): { Api?: { host: string }; Ports: { api: number } } {
    return JSON.parse(this.read("dister.json"));
  }

  read(file: string): string {
    return readFileSync(join(this.dir, file), "utf8").trim();
  }

  /** Changes the configuration, as an operator does with an editor. */
  configure(settings: object): void {
    writeFileSync(join(this.dir, "dister.json"), JSON.stringify({ ...this.#config, ...settings }));
  }

  has(file: string): boolean {
    return existsSync(join(this.dir, file));
  }

  /** Runs `init` or `join`. */
  async setUp(...command: readonly string[]): Promise<Outcome> {
    const ports = this.has("dister.json") ? [] : ["--base-port", String(await freeBase(this.address))];
    const options = ["--dir", this.dir, "--name", this.name, "--address", this.address, ...ports];
    const [name = "", ...rest] = command;
    const token = name === "join" ? rest.shift() : "";
    const outcome = await this.#site.dister([name, ...withFlags(options, rest)], {}, token);
    this.#pid = Number(/started process (\d+)/.exec(outcome.err)?.[1]) || this.#pid;
    if (outcome.code === 0) this.#command = command;
    // The message points to the log, which is deleted before anybody reads the report of a failed test.
    if (outcome.err.includes("the node is not ready")) console.error(this.read("disterd.log"));
    return outcome;
  }

  /** Runs `join` without a name or an address, as a machine from an image does. */
  async joinUnnamed(token: string): Promise<Outcome> {
    const ports = ["--base-port", String(await freeBase("127.0.0.1"))];
    const outcome = await this.#site.dister(["join", "--dir", this.dir, ...ports], {}, token);
    this.#pid = Number(/started process (\d+)/.exec(outcome.err)?.[1]) || this.#pid;
    return outcome;
  }

  start(): Promise<Outcome> {
    const [command = "", token] = this.#command;
    if (token === undefined) return this.setUp(command);
    // The CA can have been replaced since.
    const authority = fingerprintOf(this.read("data/certificates/ca.pem"));
    return this.setUp(command, formatJoinToken({ ...parseJoinToken(token), authority }));
  }

  /** Lets a paused node continue, and starts a stopped one. */
  async resume(): Promise<void> {
    if (this.#pid === undefined) expect(await this.start(), this.name).toMatchObject({ code: 0 });
    else this.signal("SIGCONT");
  }

  /** Ends a node that was not started by {@link setUp}, by the process id in its log. */
  async killLogged(): Promise<void> {
    const started = this.read("disterd.log").match(/.*node started.*/g) ?? [];
    if (started.length > 0) this.#pid = JSON.parse(started.at(-1)!).pid;
    await this.stop();
  }

  signal(signal: NodeJS.Signals): void {
    send(this.#pid!, signal);
  }

  async stop(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const pid = this.#pid;
    if (pid === undefined || !send(pid, signal)) return;
    await until(() => !send(pid, 0));
    this.#pid = undefined;
  }
}

interface Outcome {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** The machines of one test. */
export class Site {
  readonly directory = mkdtempSync(join(tmpdir(), "dister-join-"));
  readonly machines: TestMachine[] = [];
  readonly env: Record<string, string | undefined> = {
    PATH: process.env["PATH"],
    // Nodes find their code compiled already, as all other processes of tests do.
    NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"],
  };

  add(name: string): TestMachine {
    const machine = new TestMachine(this, name, this.machines.length + 1);
    this.machines.push(machine);
    return machine;
  }

  /** Types the four lines: three servers and a client node. */
  async bootstrap(): Promise<[TestMachine, TestMachine, TestMachine, TestMachine]> {
    const [first, ...others] = [this.add("one"), this.add("two"), this.add("three"), this.add("agent")] as const;
    const { out, err } = await first.setUp("init");
    const tokens = out.match(/dister_join_\S+/g) ?? [];
    expect(tokens, err).toHaveLength(3);
    for (const [at, machine] of others.entries()) {
      const joined = await machine.setUp("join", tokens[at]!);
      expect(joined.out, joined.err).toBe(`${machine.name} has joined as a ${at < 2 ? "server" : "client"}\n`);
    }
    await until(async () => (await this.voters(first)) === 3);
    return [first, ...others];
  }

  async dister(argv: readonly string[], env: Record<string, string> = {}, input = ""): Promise<Outcome> {
    const io = new Capture({ ...this.env, ...env });
    io.stdin = Readable.from([Buffer.from(input)]);
    const code = await run(argv, io, { daemon: DAEMON });
    return { code, out: io.out, err: io.err };
  }

  /** Runs a command at a node, with the token of `init`. */
  admin(at: TestMachine, ...argv: readonly string[]): Promise<Outcome> {
    const token = this.machines[0]!.read("root.token");
    return this.dister(["--timeout", "60s", ...argv], { ...at.env, DISTER_TOKEN: token });
  }

  async invite(at: TestMachine, ...options: readonly string[]): Promise<string> {
    const { out, err } = await this.admin(at, "invite", ...options);
    expect(out, err).toMatch(/^dister join <<< \S+\n$/);
    return out.trim().split(" ")[3]!;
  }

  async voters(at: TestMachine): Promise<number> {
    const { data = [] } = JSON.parse((await this.admin(at, "node", "ls", "--json")).out);
    return data.filter(({ voter }: { voter: boolean }) => voter).length;
  }

  /** Expects that each of the nodes can write. */
  async expectWorking(...machines: readonly TestMachine[]): Promise<void> {
    for (const machine of machines) {
      expect(await this.admin(machine, "kv", "set", machine.name, "1"), machine.name).toMatchObject({ code: 0 });
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.machines.map((machine) => machine.stop()));
    rmSync(this.directory, { recursive: true, force: true });
  }
}

function send(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}
