// Starts `dister run` as a real process against a test node, with a program whose faults a test can order.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { startTestNode } from "@dister/daemon/testing";
import { deploy } from "@dister/deploy";
import { type ProcessReport, readApplication, type Settings } from "@dister/deploy/internal/browser";
import { parseEnvironment } from "@dister/model/environment";
import { removeTree, until, withFlags } from "@dister/testing/internal";
import { afterAll } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

export const MAIN = fileURLToPath(new URL("../dist/dister.cjs", import.meta.url));
/** Logs its start and its signals, and describes itself in each reply. */
const PROGRAM = `
const { NAME, FAILS, PORT, HOST } = process.env;
console.log("start", NAME);
if (FAILS === "start") process.exit(3);
for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => (console.log(signal, NAME), process.exit()));
process.on("SIGUSR2", () => console.log("SIGUSR2", NAME));
const describe = () => JSON.stringify({ pid: process.pid, env: process.env, args: process.argv.slice(2), cwd: process.cwd() });
let health = 200;
const open = [];
const server = require("node:http").createServer(({ url, headers }, response) => {
  if (url === "/up") return response.writeHead(headers.host === process.env.ALLOWED_HOST || !process.env.ALLOWED_HOST ? health : 400).end();
  if (FAILS === "requests") return console.error("\\x1b[31mno database\\x07"), response.writeHead(500).end();
  if (FAILS === "checkout" && url === "/checkout") return console.error("no coupon"), response.writeHead(500).end();
  if (url === "/child") return response.end(String(require("node:child_process").spawn("sleep", ["600"]).pid));
  if (url === "/open") return open.push(response), console.log("open", NAME);
  if (url === "/exit") process.exit(4);
  if (url === "/hang") Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  if (url === "/ill") health = 503;
  response.end(describe());
});
process.on("SIGHUP", () => open.splice(0).forEach((response) => response.end(describe())));
if (PORT) server.listen(PORT, HOST);
else setInterval(() => {}, 1000);`;
/** A rollout needs a soak of at least the sum of the first two times. */
const QUICK = ["--check-interval", "250ms", "--check-timeout", "2750ms", "--min-wait", "0"];
export const SOAK = ["--soak", "3s"];

/** What the program says about itself. */
export interface Described {
  readonly pid: number;
  readonly env: Readonly<Record<string, string>>;
  readonly args: readonly string[];
  readonly cwd: string;
}

export async function ask(port: number | undefined, path = "/", init?: RequestInit): Promise<Described> {
  return (await (await fetch(`http://127.0.0.1:${port}${path}`, init)).json()) as Described;
}

/** Starts a node. The node and all commands end after the tests of the file. */
export async function supervisedServices() {
  const node = await startTestNode();
  const directory = realpathSync(mkdtempSync(join(tmpdir(), "dister-run-")));
  const children: ChildProcess[] = [];
  const program = [process.execPath, join(directory, "program.cjs")];
  writeFileSync(program[1]!, PROGRAM);
  afterAll(async () => {
    for (const child of children) child.kill("SIGKILL");
    await node.stop();
    removeTree(directory);
  });

  /** @param options - may end with `--` and a command. */
  function startRun(service: string, options: readonly string[] = [], variables: Record<string, string> = {}) {
    const args = ["run", service, ...withFlags(QUICK, options), ...(options.includes("--") ? [] : ["--", ...program])];
    // A `dister run` that is killed leaves the directory of its socket behind, so TMPDIR is removed with the rest.
    const own = { DISTER_URL: node.url, STATE_DIRECTORY: join(directory, "state"), TMPDIR: directory };
    const env = { ...process.env, ...own, ...variables };
    const child = spawn(process.execPath, [MAIN, ...args], { cwd: directory, env });
    children.push(child);
    const output = new Capture();
    child.stdout.setEncoding("utf8").on("data", (text: string) => output.stdout.write(text));
    child.stderr.setEncoding("utf8").on("data", (text: string) => output.stderr.write(text));
    const ended = once(child, "close").then(([code]) => code as number);
    const stop = (): Promise<number> => {
      child.kill("SIGTERM");
      return ended;
    };
    return {
      child,
      output,
      ended,
      stop,
      lines: () =>
        output.out
          .replace(/^\[\d+:\d+\] /gm, "")
          .trimEnd()
          .split("\n"),
    };
  }

  const instancesOf = async (service: string) => (await readApplication(node.client, service)).instances;
  const currentOf = async (service: string) => (await readApplication(node.client, service)).head?.current;

  /** Returns the processes of all instances, as `dister ps` gets them. */
  async function processesOf(service: string): Promise<ProcessReport[]> {
    return (await instancesOf(service)).flatMap(({ report }) => report?.processes ?? []);
  }

  /** Stores a version with exactly the variables of some dotenv text, untried, and does not wait for the instances. */
  async function store(service: string, text: string, rollout?: Partial<Settings>): Promise<void> {
    const { RELEASE: release, ...variables } = parseEnvironment(text).variables!;
    const settings = release || rollout ? { processes: {}, ...rollout } : undefined;
    const stored = new AbortController();
    const options = { force: true, signal: stored.signal, onFollowing: () => stored.abort() };
    await deploy(node.client, { service, release, variables, prune: true, settings }, options);
  }

  /** Waits until the service passes, and has exactly this number of processes, which all serve a version such as `#1`. */
  async function settled(service: string, count: number, version: string) {
    let processes: ProcessReport[] = [];
    await until(async () => {
      processes = await processesOf(service);
      const isServing = processes.every((one) => one.state === "serving" && one.version === version);
      if (!isServing || processes.length !== count) return false;
      return (await instancesOf(service)).every(({ state, report }) => state === "passing" && !report?.isChanging);
    });
    return processes;
  }

  /** Stores `NAME=a`, and waits until one instance serves it. */
  async function startService(service: string, count: number, ...options: string[]) {
    await store(service, "NAME=a");
    const started = startRun(service, withFlags(["--count", String(count)], options));
    const processes = await settled(service, count, "#1").catch((cause: unknown) => {
      throw new Error(`${service} has not started:\n${started.output.err}`, { cause });
    });
    const [instance] = await instancesOf(service);
    return { ...started, pids: processes.map(({ pid }) => pid!), id: instance!.id, port: instance!.port! };
  }

  function dister(argv: readonly string[], input = "", variables: Record<string, string> = {}) {
    const io = new Capture({ ...process.env, DISTER_URL: node.url, ...variables });
    io.stdin = Readable.from([Buffer.from(input)]);
    return Object.assign(io, { ended: run(argv, io) });
  }

  const rollOut = (service: string, value: string, ...options: string[]) =>
    dister(["env", "import", service, "--prune", ...withFlags(SOAK, options)], value);
  const savedText = (service: string): string => readFileSync(join(directory, "state", `${service}.json`), "utf8");

  return {
    node,
    directory,
    program,
    startRun,
    startService,
    instancesOf,
    currentOf,
    store,
    processesOf,
    settled,
    dister,
    rollOut,
    savedText,
  };
}
