import { spawn } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { relative, resolve } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "@dister/client";
import { lightFetch } from "@dister/client/internal";
import { localNodeKeyPath } from "@dister/model/access";
import { DisterError } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import { onDisk } from "@dister/types/internal/files";
import type { Program } from "../own-programs.ts";
import type { UpOptions } from "../session/session.ts";
import { EXIT, type ExitCode } from "../terminal/exit-code.ts";
import { type Io, onEnding } from "../terminal/io.ts";
import { type Reply, showReply, warn } from "../terminal/output.ts";
import { formatTable } from "../terminal/table.ts";

/** Distance between the first ports of two nodes. */
const PORT_STEP = 10;
const RESTART_MS = 1_000;
/** How long to wait before killing a node that does not stop. `disterd` ends within 8 s of a signal, unless it is suspended. */
const KILL_MS = 10_000;
const READY_POLL_MS = 100;
const SLOW_START_MS = 10_000;
/**
 * Client settings that ignore any token or trust file for another cluster, because the nodes of `dister up` use neither tokens
 * nor TLS.
 */
const WITHOUT_CREDENTIALS = { env: {}, localTrustFile: () => undefined };

/** One node of the cluster. */
interface LocalNode {
  readonly name: string;
  readonly directory: string;
  /** Address of its API. */
  readonly url: string;
  readonly ports: { readonly raft: number; readonly repl: number; readonly api: number };
  /** Flags of `disterd`. */
  readonly args: readonly string[];
  /** Process id of the last start. */
  pid: number;
  /** True once the node has logged its start. Before that, an answer on its API port could come from an earlier process. */
  isStarted: boolean;
}

/**
 * Runs a cluster on this machine until a signal arrives, and restarts nodes that end.
 * @throws DisterError `DISTER_ERR_STOPPED` if a node ends before the cluster is ready; all nodes are then stopped.
 */
export async function up(options: UpOptions, io: Io, daemon: Program): Promise<ExitCode> {
  const { json = false } = options;
  const output = json ? io.stderr : (io.stdoutLog ?? io.stdout);
  const ending = new AbortController();
  const { signal } = ending;
  const nodes = nodesOf(options);
  for (const path of nodes.map(({ ports }) => localNodeKeyPath(ports.api)).filter(existsSync)) {
    warn(io, `clients accept only the installed node at that port, because ${path} exists. Choose another --base-port`);
  }
  const endListening = onEnding(io, () => ending.abort());
  let isReady = false;
  const show = (node: LocalNode, line: LogLine): void => {
    // During the stop, each node would warn that it loses the others.
    if (line.level === "warn" && signal.aborted) return;
    if (line.level !== "info") return void output.write(`${node.name} | ${line.text}\n`);
    const news = isReady && !signal.aborted ? newsOf(node, line) : undefined;
    if (news !== undefined) output.write(`${news}\n`);
  };
  // The first node opens existing data alone. If it refuses the data, there is one error, and no other node has written anything.
  const opener = existsSync(nodes[0]!.directory) ? nodes[0] : undefined;
  const runs = nodes.map(async (node) => {
    while (!signal.aborted && node !== opener && opener?.isStarted === false) await pause(READY_POLL_MS, signal);
    while (!signal.aborted) {
      const result = await runDaemon(node, { daemon, env: io.env, show, signal });
      if (signal.aborted) return;
      if (!isReady) {
        const message = `${node.name} ended before the cluster was ready: ${result}. Its output is above, and the data of the cluster is in ${options.data}`;
        throw new DisterError("DISTER_ERR_STOPPED", {}, { message });
      }
      output.write(`${node.name} ended: ${result}; restarting\n`);
      await pause(RESTART_MS, signal);
    }
  });
  const announce = async (): Promise<void> => {
    const hint = `the cluster is not ready yet. If ${options.data} is from a larger cluster, raise --nodes, or choose another --data`;
    const hinting = setTimeout(() => warn(io, hint), SLOW_START_MS);
    const leader = await untilReady(nodes, signal).finally(() => clearTimeout(hinting));
    isReady = true;
    if (!signal.aborted) showReply(io, json, started(nodes, leader, { data: options.data, command: io.command }));
  };
  try {
    await Promise.all([...runs, announce()]);
    return EXIT.done;
  } finally {
    ending.abort();
    await Promise.allSettled(runs);
    endListening();
  }
}

function nodesOf({ nodes, data, basePort, host, consul }: UpOptions): LocalNode[] {
  const basePortMax = 65_535 - PORT_STEP * (nodes - 1) - 2;
  if (basePort > basePortMax) {
    const allowed = `at most ${basePortMax} for ${nodes} nodes`;
    throw new DisterError("DISTER_ERR_INVALID", { field: "--base-port", got: basePort, allowed });
  }
  const address = host.includes(":") ? `[${host}]` : host;
  const firstPorts = Array.from({ length: nodes }, (_, i) => basePort + PORT_STEP * i);
  const peers = firstPorts.map((port) => `${address}:${port}`).join(",");
  return firstPorts.map((raft, i) => {
    const name = `node${i + 1}`;
    const directory = resolve(data, name);
    const ports = { raft, repl: raft + 1, api: raft + 2 };
    const args = [
      ...[`--Name=${name}`, "--Group=default.group.dister", `--SavePath=${directory}`, "--LogPath="],
      ...[`--MinNode=${nodes}`, `--Peers=${peers}`, `--Ip=${host}`, `--Listen=${host}`, `--ApiHost=${host}`],
      ...[`--RaftPort=${ports.raft}`, `--ReplPort=${ports.repl}`, `--ApiPort=${ports.api}`],
      ...(consul ? adapterArgs(host, i) : []),
    ];
    return { name, directory, url: `http://${address}:${ports.api}`, ports, args, pid: 0, isStarted: false };
  });
}

function adapterArgs(host: string, offset: number): string[] {
  return [`--ConsulHost=${host}`, `--ConsulPort=${8500 + offset}`, `--DnsHost=${host}`, `--DnsPort=${8600 + offset}`];
}

interface LogLine {
  readonly level?: string;
  readonly event?: string;
  /** True if the event is about the node that logs it, as that of a new leader can be. */
  readonly self?: boolean;
  readonly text: string;
}

interface DaemonContext {
  readonly daemon: Program;
  readonly env: Io["env"];
  readonly show: (node: LocalNode, line: LogLine) => void;
  readonly signal: AbortSignal;
}

/** The name of an event in docs/reference/log-events.md. */
const STARTED_EVENT = "node started";

/** Returns what a line of the level info means for somebody who tries the cluster, or undefined for a routine step. */
function newsOf({ name, pid }: LocalNode, { event, self, text }: LogLine): string | undefined {
  if (event === STARTED_EVENT) return `${name} runs again, with the process id ${pid}`;
  if (event === "leader elected" && self) return `${name} is now the leader, with the process id ${pid}`;
  return event === "instance changed" ? `${name} | ${text}` : undefined;
}

/** Runs `disterd` until it ends or `signal` aborts; resolves with its exit code or signal, as text. */
function runDaemon(node: LocalNode, { daemon, env, show, signal }: DaemonContext): Promise<string> {
  onDisk("create", node.directory, () => mkdirSync(node.directory, { recursive: true, mode: 0o700 }));
  // Detached, so that Ctrl-C reaches only `up`. The IPC channel closes when `up` ends, even if it is killed, and the daemon
  // then stops. Its own working directory keeps it from reading another dister.json.
  const child = spawn(daemon[0], [...daemon.slice(1), ...node.args], {
    cwd: node.directory,
    env: { ...env },
    detached: true,
    windowsHide: true,
    signal,
    stdio: ["ignore", "pipe", "pipe", "ipc"],
  });
  node.pid = child.pid ?? 0;
  for (const input of [child.stdout!, child.stderr!]) {
    createInterface({ input }).on("line", (line) => {
      const logged = readable(line);
      node.isStarted ||= logged.event === STARTED_EVENT;
      show(node, logged);
    });
  }
  const killLater = (): void => void setTimeout(() => child.kill("SIGKILL"), KILL_MS).unref();
  signal.addEventListener("abort", killLater);
  return new Promise((done) => {
    // Emitted when `signal` ends the process; `close` follows.
    child.on("error", () => {});
    child.on("close", (code, killedBy) => {
      signal.removeEventListener("abort", killLater);
      done(killedBy === null ? `exit code ${code}` : `killed by ${killedBy}`);
    });
  });
}

/** Shortens a log line of `disterd` to `info leader elected {"term":2}`. Other lines remain unchanged. */
function readable(line: string): LogLine {
  try {
    const {
      level,
      msg,
      time: _time,
      pid: _pid,
      ...fields
    } = JSON.parse(line) as { level: string; msg: string; [field: string]: unknown };
    const { error } = fields as { error?: { message?: string } };
    const shown = error?.message === undefined ? fields : { ...fields, error: error.message };
    return { level, event: msg, self: fields["self"] === true, text: `${level} ${msg} ${JSON.stringify(shown)}` };
  } catch {
    return { text: line };
  }
}

/** Waits until every node is ready. @returns the name of the leader, if known. */
async function untilReady(nodes: readonly LocalNode[], signal: AbortSignal): Promise<string | undefined> {
  const clients = nodes.map(({ url }) =>
    connect({
      urls: url,
      timeoutMs: 1_000,
      retries: 0,
      transport: "http",
      // The nodes are on this machine, so use no proxy.
      fetch: lightFetch(),
      platform: WITHOUT_CREDENTIALS,
    }),
  );
  for (const [at, node] of nodes.entries()) {
    const isReady = async (): Promise<boolean> =>
      node.isStarted && (await clients[at]!.health().catch(() => undefined))?.ready === true;
    while (!signal.aborted && !(await isReady())) await pause(READY_POLL_MS, signal);
  }
  const [health, members] = await Promise.all([clients[0]!.health(), clients[0]!.nodes.list()]).catch(() => []);
  return members?.find(({ id }) => id === health?.leader)?.name;
}

/** Sleeps; returns early if `signal` aborts. */
function pause(ms: number, signal: AbortSignal): Promise<void> {
  return delay(ms, undefined, { signal }).catch(() => {});
}

function started(
  nodes: readonly LocalNode[],
  leaderName: string | undefined,
  { data, command }: { readonly data: string; readonly command: string },
): Reply {
  const rows = nodes.map(({ name, url, ports, directory, pid }) => {
    return { name, api: url, ports, data: directory, pid, leader: name === leaderName };
  });
  const at = (i: number): string => (rows[i] ?? rows.at(-1)!).api;
  const target = rows.find(({ leader }) => leader) ?? rows[0]!;
  const api = rows[0]!.ports.api === DEFAULT_PORTS.api ? "" : ` --api ${at(0)}`;
  const table = formatTable(
    ["Node", "Api", "Pid", "Data"].map((title) => ({ title })),
    rows.map((row) => [row.name, row.api, String(row.pid), relative("", row.data)]),
  );
  // The shells of Windows have no `kill -9`, and each has its own rules for quotes.
  const [put, get, kill] =
    process.platform === "win32"
      ? [
          `${command} --api ${at(1)} kv put greeting hello`,
          `${command} --api ${at(2)} kv get greeting`,
          "taskkill /F /PID",
        ]
      : [`curl -X PUT -d hello ${at(1)}/api/v1/keys/greeting`, `curl ${at(2)}/api/v1/keys/greeting`, "kill -9"];
  const text = `
${table}

Try in another terminal:
  ${put}
  ${get}
  ${command}${api} status
  ${kill} ${target.pid}    # ${target.leader ? "the leader" : target.name}; restarts after a second

Console: ${at(0)}/ui/
Press Ctrl-C to stop the cluster. The data remains in ${data}.
`;
  return { data: { nodes: rows }, text };
}
