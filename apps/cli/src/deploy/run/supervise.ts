// Assembles `dister run` from the parts of `@dister/deploy` and `@dister/supervisor`, and takes it down in the right order.

import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import { resolve } from "node:path";
import type { Client } from "@dister/client";
import { freeDeadBuffers, keepHeapSmall, shrinkHeap } from "@dister/daemon/internal";
import { NO_VERSION } from "@dister/deploy/internal/browser";
import {
  DEFAULT_DRAIN_TIMEOUT_MS,
  likelyProtocol,
  openState,
  type Protocol,
  protocolOf,
  type StateKeeper,
  SupervisedInstance,
  statePath,
} from "@dister/deploy/internal/instance";
import { RUN_VARIABLE, type RunInstance, releasePart, serviceOfProcess } from "@dister/model/deploys";
import { durationText } from "@dister/model/text";
import { keyDirectories, openVariables } from "@dister/secrets";
import { type Launcher, type LauncherOptions, lossySink, SystemLauncher } from "@dister/supervisor";
import { codeOfSignal, StartError } from "@dister/supervisor/internal/processes";
import { DisterError } from "@dister/types";
import { systemClock, systemRng } from "@dister/types/system";
import { stateDirectory } from "../../files/state-directory.ts";
import { currentDirectory } from "../../machine/linux-process.ts";
import { DAY_MS } from "../../session/arguments.ts";
import type { Connection } from "../../session/connection.ts";
import { inheritedVariables } from "../../terminal/credentials.ts";
import { EXIT } from "../../terminal/exit-code.ts";
import type { Io } from "../../terminal/io.ts";
import { printable } from "../../terminal/table.ts";
import type { RunRequest } from "../units/run-request.ts";
import { openAddress } from "./address.ts";
import { journalSinks } from "./journal-sinks.ts";
import { startWatchdog } from "./watchdog.ts";

const PASSED_SIGNALS: readonly NodeJS.Signals[] = ["SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"];
/** A second SIGINT within this time is the same Ctrl-C, which `npm` or `sudo` has passed on. */
const ECHO_MS = 1_000;
/** How long `dister run` waits at its end for buffered output to be read, in milliseconds. */
const FLUSH_MS = 5_000;
/** By this time, the first start has usually loaded and compiled all the code that it needs. */
const SHRINK_AFTER_MS = 5_000;
/** Variables that systemd sets, and that the program does not inherit, because they are meant for `dister run` itself. */
const UNIT_VARIABLES = ["STATE_DIRECTORY", "CREDENTIALS_DIRECTORY", "NOTIFY_SOCKET", "WATCHDOG_PID", "WATCHDOG_USEC"];
const FIRST_PROCESS =
  "warning: dister run is process 1, and cannot collect the orphans of the program, which pile up as zombies. Start the container with --init, or put tini before dister";

/** What lasts as long as `dister run`, even if its instance is opened again with another protocol. */
interface Lasting {
  readonly client: Client;
  readonly keeper: StateKeeper;
  readonly launcher: SystemLauncher;
  /** The base environment of the processes. */
  readonly env: object;
  readonly startId: string;
  /** Aborts when a signal ends `dister run`. */
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
}

/**
 * Runs one process type of a service until a signal arrives.
 * @throws if the very first start shows a mistake of the user, such as a wrong token or command.
 */
export async function supervise(given: RunRequest, { client, urls }: Connection, io: Io): Promise<number> {
  const request = withAbsoluteDirectory(given, io);
  const sinks = [lossySink(io.stdoutLog ?? io.stdout), lossySink(io.stderr)] as const;
  const log = (line: string): void => sinks[1](Buffer.from(`dister: ${printable(line)}\n`));
  const options = launcherOptions(request, io);
  const key = instanceKey(request, urls);
  const sinksFor = journalSinks(serviceOfProcess(request.service, request.type), sinks, io.env);
  const stateFile = statePath(request.stateDir ?? stateDirectory(io.env), request);
  const launcher = new SystemLauncher({ ...options, sinksFor, family: key, sharedRecord: `${stateFile}.shared` }, log);
  if (process.pid === 1) log(FIRST_PROCESS);
  const ending = new AbortController();
  // This timer keeps Node.js running while there is no process and no port. Neither the client nor a signal handler would.
  using _alive = setInterval(() => {}, DAY_MS);
  // Each byte that passes through the proxy leaves a dead buffer behind.
  keepHeapSmall({ growthPercent: 25 });
  freeDeadBuffers(8);
  using _shrinking = setTimeout(shrinkHeap, SHRINK_AFTER_MS);
  using _signals = handleSignals(io, ending, launcher);
  using _watchdog = startWatchdog(io.env, log);
  using _claim = await claimInstance(request, key);

  const keeper = openState(stateFile, log);
  const { env } = options;
  const lasting = { client, keeper, launcher, env, startId: randomUUID(), signal: ending.signal, log };
  const current = keeper.localState.head?.current ?? NO_VERSION;
  let protocol: Protocol | undefined =
    protocolOf(current, request) ?? likelyProtocol(request, request.listen !== undefined);
  try {
    while (protocol !== undefined && !ending.signal.aborted)
      protocol = await runInstance({ ...request, protocol }, lasting);
  } finally {
    await keeper.close();
    // Force an exit after a while if output is still buffered, because a stuck reader would keep this process alive.
    if (process.stdout.writableLength + process.stderr.writableLength > 0)
      setTimeout(() => process.exit(), FLUSH_MS).unref();
  }
  return EXIT.done;
}

/** Runs an instance until the signal aborts, or a version needs another protocol. Returns that protocol. */
async function runInstance(
  request: RunRequest & { readonly protocol: Protocol },
  lasting: Lasting,
): Promise<Protocol | undefined> {
  const { client, keeper, launcher, startId, signal, log } = lasting;
  const { service, type, overrides, protocol, instance: id, installed, weight } = request;
  const ended = once(signal, "abort").then(() => undefined);
  // The proxy answers checks before the instance exists.
  let instance: SupervisedInstance | undefined;
  const isHealthy = (): boolean => instance?.supervisor.status.isHealthy === true && !instance.isOutOfUse;
  const parts = { client, keeper, signal, log, isHealthy };
  const address = await openAddress(request, parts).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  if (address === undefined) return undefined;

  const { proxy } = address;
  const describe = (): RunInstance => {
    const { host, port } = address.current();
    return { service: serviceOfProcess(service, type), id, host, port };
  };
  // Use a getter, so that each new process gets the address that the machine has at that time.
  Object.defineProperty(lasting.env, RUN_VARIABLE, {
    enumerable: true,
    configurable: true,
    get: () => JSON.stringify(describe()),
  });
  // A failed first start ends `dister run` only if the user is there to mend the command line. In all other cases it stays, so
  // that `dister ps` shows the cause, and a deploy can fix it.
  const isTyped = overrides.command !== undefined && !installed && releasePart(overrides.cwd ?? "") === undefined;
  const first = watchFirstStart(launcher, { hasWorked: keeper.localState.worked.length > 0 });
  const mistakes = isTyped ? [first.failed] : [];
  keeper.update({ pid: process.pid });
  instance = new SupervisedInstance(
    {
      client,
      clock: systemClock,
      rng: systemRng,
      log,
      keeper,
      launcher: first.launcher,
      releases: launcher,
      orphans: launcher,
      links: launcher,
      traffic: proxy,
      machine: address,
    },
    {
      ...address.current(),
      service,
      type,
      overrides,
      protocol,
      id,
      startId,
      installed,
      weight,
      tags: request.tag,
      ttlMs: request.ttl,
      minWaitMs: request.minWait,
    },
  );
  const cause = await Promise.race([ended, instance.outgrown, instance.refused, ...mistakes]);

  const { target, isHealthy: isServing } = instance.supervisor.status;
  // The proxy accepts requests before the instance knows its version. They wait for the first process, also during a stop.
  const drainMs = cause instanceof Error ? 0 : (target?.program.drainTimeoutMs ?? DEFAULT_DRAIN_TIMEOUT_MS);
  if (typeof cause === "string" && isServing) log(`starting again with the protocol ${cause}`);
  if (cause === undefined && proxy)
    log(`stopping when the open requests have finished, or after ${durationText(drainMs)}`);
  if (cause === undefined || isServing) await instance.drain();
  await proxy?.close(drainMs);
  await instance.stop();
  if (cause instanceof Error) throw cause;
  return cause;
}

function withAbsoluteDirectory(request: RunRequest, io: Io): RunRequest {
  const { cwd } = request.overrides;
  // Leave a path that starts with a variable unresolved, because the variable can expand to an absolute path.
  if (cwd === undefined || cwd.startsWith("$")) return request;
  return { ...request, overrides: { ...request.overrides, cwd: resolve(currentDirectory(io), cwd) } };
}

function launcherOptions(request: RunRequest, io: Io): LauncherOptions {
  const { service, type, name, baseDir, overrides } = request;
  const inherited = inheritedVariables(io.env, request).filter(([variable]) => !UNIT_VARIABLES.includes(variable));
  return {
    env: { ...Object.fromEntries(inherited), DISTER_INSTANCE: request.instance },
    directory: resolve(currentDirectory(io), baseDir ?? "."),
    isConfined: baseDir !== undefined && overrides.cwd === undefined,
    owner: serviceOfProcess(service, type) + (name === undefined ? "" : `+${name}`),
    open: (variables) => openVariables(service, variables, { directories: keyDirectories(io.env) }),
  };
}

/** SIGTERM and SIGINT end `dister run`, and so does the SIGHUP of its terminal. Other signals go to the program. */
function handleSignals(io: Io, ending: AbortController, launcher: SystemLauncher): Disposable {
  let firstMs: number | undefined;
  const onSignal = (name: NodeJS.Signals): void => {
    if (PASSED_SIGNALS.includes(name) && !(name === "SIGHUP" && io.stderr.isTTY)) return launcher.signal(name);
    firstMs ??= performance.now();
    ending.abort();
    // A second Ctrl-C exits at once. Each of the program's processes is then stopped by its guard process.
    if (name === "SIGINT" && performance.now() - firstMs > ECHO_MS) process.exit(codeOfSignal(name));
  };
  return { [Symbol.dispose]: io.onSignal(onSignal, ["SIGTERM", "SIGINT", ...PASSED_SIGNALS]) };
}

/** Returns a word that identifies an instance on its machine. */
function instanceKey({ service, type, instance }: RunRequest, urls: readonly string[]): string {
  const identity = [urls.toSorted(), serviceOfProcess(service, type), instance];
  return createHash("sha256").update(JSON.stringify(identity)).digest("hex");
}

/**
 * Keeps a second `dister run` on this machine from using the same instance id, by listening on an abstract socket. Linux frees
 * the socket when the process ends.
 */
async function claimInstance(request: RunRequest, key: string): Promise<Disposable | null> {
  const { instance } = request;
  const service = serviceOfProcess(request.service, request.type);
  if (process.platform !== "linux") return null;
  const server = createServer((socket) => socket.destroy()).unref();
  await once(server.listen(`\0dister-run-${key}`), "listening").catch(() => {
    const message = `${service} already runs on this machine as ${instance}. For a second instance, use --name; for more processes, dister scale`;
    throw new DisterError("DISTER_ERR_CONFLICT", { condition: "nameFree" }, { message });
  });
  return { [Symbol.dispose]: () => void server.close() };
}

/**
 * Wraps a launcher. `failed` resolves if it cannot even start its first process. If a version has worked here before, only a missing
 * program counts, because that version can take the place of one whose directory is missing.
 */
function watchFirstStart(
  inner: SystemLauncher,
  { hasWorked }: { readonly hasWorked: boolean },
): { launcher: Launcher; failed: Promise<Error> } {
  let report: ((error: Error) => void) | undefined;
  const failed = new Promise<Error>((resolve) => (report = resolve));
  const fail = (error: Error): never => {
    if (error instanceof StartError) report?.(error);
    else if (!hasWorked) report?.(new DisterError("DISTER_ERR_INVALID", {}, { message: error.message }));
    throw error;
  };
  const launcher: Required<Launcher> = {
    fetchOutput: (fetchId) => inner.fetchOutput(fetchId),
    fetch: (spec, signal) => inner.fetch(spec, signal),
    run: (task) => inner.run(task),
    resolveDirectory(spec) {
      try {
        return inner.resolveDirectory(spec);
      } catch (error) {
        return fail(error as Error);
      }
    },
    async start(launch) {
      const started = await inner.start(launch).catch(fail);
      report = undefined;
      return started;
    },
  };
  return { launcher, failed };
}
