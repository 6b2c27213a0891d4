import { assertInstalled } from "@dister/store/internal";
import { type Config, type DisterError, isDisterError } from "@dister/types";
import { parseCommandLine } from "./config/command-line.ts";
import { fileWithSecret, loadConfig, unknownVariables } from "./config/config.ts";
import { helpText } from "./config/help.ts";
import { warnSecretFlags } from "./config/secrets.ts";
import { warnIfReadable } from "./config/tls-files.ts";
import { EXIT, exitCodeOf, stoppedCodeOf } from "./exit-code.ts";
import { type OpenLogger, openLogger } from "./logging/logger.ts";
import { isMemoryTight } from "./machine/memory.ts";
import { NodeSignals } from "./machine/signals.ts";
import { startNotifier } from "./machine/systemd.ts";
import { type Outputs, openNode, type RunningNode } from "./node/node.ts";
import { openTerminal } from "./offline/terminal.ts";
import { keepDebuggerClosed } from "./process/keep-debugger-closed.ts";
import { keepHeapSmall, letYoungHeapGrow } from "./process/keep-heap-small.ts";
import { optimizeEarly } from "./process/optimize-early.ts";
import { shrinkHeap } from "./process/shrink-heap.ts";
import { VERSION } from "./version.ts";

/** Time limit of a graceful stop, in milliseconds. After that, the process exits anyway. */
const STOP_MS = 8_000;
const SLOW_STOP = `the stop did not finish within ${STOP_MS / 1_000} s. No acknowledged write is lost. If this happens again, check whether the disk or the machine is overloaded.`;

async function main(): Promise<void> {
  keepDebuggerClosed();
  // This comes before `--version`, with which `dister init` tests the machine before it changes anything.
  assertInstalled();
  // A blocked disk occupies up to seven threads of the pool, whose default size is four. Name lookups get at most half of the pool:
  // six threads for DNS answers, and four more for health checks and peers.
  process.env["UV_THREADPOOL_SIZE"] ??= "20";
  const line = parseCommandLine(argv);
  const { command, options, config: flags } = line;
  if (command !== undefined || options.has("help") || options.has("version")) reportLostOutput();
  if (options.has("help")) return void process.stdout.write(helpText());
  if (options.has("version")) return void process.stdout.write(`disterd ${VERSION}\n`);
  if (command !== undefined) {
    const { runOffline } = await import("./offline/offline.ts");
    process.exitCode = await runOffline(command, line);
    return;
  }
  const isTight = isMemoryTight();
  keepHeapSmall({ growthPercent: isTight ? 25 : 50 });
  const signals = new NodeSignals().listen();
  const sources = { cfg: options.get("cfg"), env: process.env };
  const config = loadConfig({ ...sources, flags });
  const log = await openLogger({ directory: config.LogPath, level: config.LogLevel, fields: { pid: process.pid } });
  signals.logger = log.logger;
  log.logger.info("starting", { version: VERSION, node: process.version, savePath: config.SavePath });
  for (const variable of unknownVariables(process.env)) {
    log.logger.warn("unknown environment variable ignored", { variable });
  }
  warnSecretFlags(flags, log.logger);
  const withSecret = fileWithSecret(sources);
  if (withSecret !== undefined) warnIfReadable(withSecret, "Secret", log.logger);
  const notifyStarted = startNotifier(log.logger);
  const left = Promise.withResolvers<void>();
  const outputs = { ...log, onWaiting: notifyStarted, onLeft: left.resolve };
  // After the state is loaded, this would pause a member for as long as it takes to move all of that state.
  shrinkHeap();
  const opening = openNode(config, outputs).catch((error: unknown) => {
    if (!isDisterError(error) || !("leader" in error.details)) throw error;
    return joinAgain(config, outputs, error);
  });
  signals.onReload = () =>
    void opening.then(
      () => running.reload(),
      () => undefined,
    );
  let running = await opening;
  signals.onStop = gracefulStop(() => running.stop(), left.promise, log);
  notifyStarted();
  letYoungHeapGrow(() => clientCountOf(running));
  if (!isTight) optimizeEarly();
  for (;;) {
    const error = await running.failed.catch((reason: unknown) => reason);
    // After other errors, exit without closing the node. Closing would write to the disk, which may be the cause.
    if (!isDisterError(error, "DISTER_ERR_OUTDATED") && !isDisterError(error, "DISTER_ERR_DIVERGED")) {
      process.stderr.write(`disterd: stopped after a fatal error: ${(error as Error).message}\n`);
      process.exit(stoppedCodeOf(error));
    }
    await running.stop();
    running = await joinAgain(config, outputs, error);
  }
}

/**
 * Handles errors of standard output and standard error. A failed output must not end a command halfway, or make it look as if the
 * command had changed nothing.
 */
function reportLostOutput(): void {
  process.stderr.on("error", () => {});
  process.stdout.on("error", ({ code, message }: NodeJS.ErrnoException) => {
    if (code === "EPIPE") return;
    process.stderr.write(`disterd: cannot write the output: ${message}\n`);
    process.once("beforeExit", () => (process.exitCode ||= EXIT.outputLost));
  });
}

function clientCountOf({ node }: RunningNode): number {
  return "components" in node ? (node.components.host?.clientNodes?.().count ?? 0) : 0;
}

/** Moves the data aside and starts a new member. */
async function joinAgain(config: Config, outputs: Outputs, cause: DisterError): Promise<RunningNode> {
  const { moveDataAside } = await import("./node/member.ts");
  const { aside } = await moveDataAside(config.SavePath);
  outputs.logger.error("data directory moved aside, joining as a new member", { reason: cause.message, aside });
  // Add the leader to `Peers`, and ignore `MinNode`. The first node of a cluster can have no peers and `MinNode` 1, and would
  // otherwise bootstrap an empty cluster.
  const { leader } = cause.details;
  const Peers = typeof leader === "string" ? [...config.Peers, leader] : config.Peers;
  return openNode({ ...config, Peers, MinNode: 0 }, outputs);
}

/** Returns the function that stops the node and ends the process. It also runs when the node leaves or loses its parent process. */
function gracefulStop(stopNode: () => Promise<void>, left: Promise<void>, log: OpenLogger): (reason: string) => void {
  let stopping = false;
  let hasLeft = false;
  const stop = (reason: string): void => {
    // Ignore a signal while leaving. After `ExecStop=consul leave`, systemd sends SIGTERM too.
    if (stopping && hasLeft) return;
    if (stopping)
      exitAfterFailedStop(`${reason} during the stop, so the node exits at once. No acknowledged write is lost.`);
    stopping = true;
    log.logger.info("stopping", { reason });
    setTimeout(() => exitAfterFailedStop(SLOW_STOP), STOP_MS).unref();
    stopNode().then(
      async () => {
        log.logger.info("stopped", {});
        await log.flush();
        process.exit(EXIT.stopped);
      },
      (error: unknown) => exitAfterFailedStop((error as Error).message),
    );
  };
  void left.then(() => {
    hasLeft = true;
    stop("consul leave");
  });
  // A node of `dister up` ends with its parent process.
  if (process.channel !== undefined && process.channel !== null)
    process.on("disconnect", () => stop("parent process ended"));
  return stop;
}

function exitAfterFailedStop(message: string): never {
  process.stderr.write(`disterd: ${message}\n`);
  process.exit(EXIT.failed);
}

const argv = process.argv.slice(2);
main().catch((error: unknown) => {
  if (isDisterError(error)) openTerminal({ json: argv.includes("--json"), yes: false }).fail(error.code, error.message);
  else process.stderr.write(`disterd: ${(error as Error).stack ?? String(error)}\n`);
  process.exit(exitCodeOf(error));
});
