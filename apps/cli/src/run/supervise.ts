// Assembles `dister run` from the parts of `@dister/supervisor`, and takes it down in the right order.

import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import { resolve } from "node:path";
import { durationText, RUN_VARIABLE, type RunInstance, releasePart } from "@dister/model";
import { keyFolders, openVariables } from "@dister/secrets";
import {
  type InstanceOptions,
  type Launcher,
  lossySink,
  type Program,
  SupervisedInstance,
  SystemLauncher,
} from "@dister/supervisor";
import { codeOfSignal, StartError } from "@dister/supervisor/processes";
import { DisterError } from "@dister/types";
import { shrinkHeap, systemClock, systemRng } from "@dister/types/system";
import { DAY_MS } from "../session/arguments.ts";
import { type Connection, inheritedVariables } from "../session/connection.ts";
import { currentFolder } from "../setup/linux-process.ts";
import { EXIT } from "../terminal/exit-code.ts";
import type { Io } from "../terminal/io.ts";
import { printable } from "../terminal/table.ts";
import { openAddress } from "./address.ts";
import type { RunRequest } from "./request.ts";
import { StateFile, statePath } from "./state-file.ts";

const PASSED_SIGNALS: readonly NodeJS.Signals[] = ["SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"];
/** A second SIGINT within this time is the same Ctrl-C, which `npm` or `sudo` has passed on. */
const ECHO_MS = 1_000;
/** How long `dister run` waits at its end for buffered output to be read, in milliseconds. */
const FLUSH_MS = 5_000;
/** By this time, the first start has usually loaded and compiled all the code that it needs. */
const SHRINK_AFTER_MS = 5_000;
/** Variables that systemd sets, and that the program does not inherit, because they point to the files of `dister run` itself. */
const UNIT_VARIABLES = ["STATE_DIRECTORY", "CREDENTIALS_DIRECTORY"];

/**
 * Runs a program as an instance of a service until a signal arrives.
 * @throws if the very first start shows a mistake of the user, such as a wrong token, key, or command.
 */
export async function supervise(request: RunRequest, { client, urls }: Connection, io: Io): Promise<number> {
  const sinks = [lossySink(io.stdout), lossySink(io.stderr)] as const;
  const log = (line: string): void => sinks[1](Buffer.from(`dister: ${printable(line)}\n`));
  const program = programOf(request, io);
  // DISTER_RUN is added to this environment once the address of the instance is known.
  const env = { ...program.env };
  const launcher = new SystemLauncher({ ...program, env, sinks }, log);
  const ending = new AbortController();
  const { signal } = ending;
  const ended = once(signal, "abort");
  // This timer keeps Node.js running while there is no process and no port. Neither the client nor a signal handler would.
  using _alive = setInterval(() => {}, DAY_MS);
  using _shrinking = setTimeout(shrinkHeap, SHRINK_AFTER_MS);
  using _signals = handleSignals(io, ending, launcher);
  using _claim = await claimInstance(request, urls);

  const file = StateFile.open(statePath(request, io.env), log);
  const source = JSON.stringify([urls.toSorted(), request.keys, program.cwd, program.command]);
  const saved = file.state.source === source ? file.state.version : undefined;
  let instance: SupervisedInstance | undefined;
  const isHealthy = (): boolean => instance?.supervisor.status.isHealthy === true;
  const address = await openAddress(request, { client, file, signal, log, isHealthy }).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  if (address === undefined) return EXIT.done;

  const { proxy } = address;
  const options = { ...instanceOptions(request), ...address.current(), saved };
  const { service, id, port } = options;
  const describe = (): RunInstance => ({ service, id, host: address.current().host, port });
  // Use a getter, so that each new process gets the address that the machine has at that time.
  Object.defineProperty(env, RUN_VARIABLE, { enumerable: true, get: () => JSON.stringify(describe()) });
  const first = watchFirstStart(launcher);
  instance = new SupervisedInstance(
    {
      ...{ client, clock: systemClock, rng: systemRng, log, launcher: first.launcher, traffic: proxy },
      machine: address,
      save: (version) =>
        void file
          .update({ version, source })
          .then(() => launcher.keepRelease(version.variables))
          .catch(({ message }: Error) => log(message)),
    },
    options,
  );
  // A failed first start ends `dister run`, with three exceptions: a saved version has run before; it is a systemd unit, which
  // stays so that `dister ps` shows the cause; or it uses releases, where a deploy can fix the problem.
  const mistakes = saved || request.installed || releasePart(program.cwd) ? [] : [first.failed];
  const error = await Promise.race([ended.then(() => undefined), instance.refused, ...mistakes]);

  if (error === undefined) {
    if (proxy) log(`stopping when the open requests have finished, or after ${durationText(request.drainTimeout)}`);
    await instance.drain();
  }
  await proxy?.close(error === undefined ? request.drainTimeout : 0);
  await instance.stop();
  await file.update({});
  // Force an exit after a while if output is still buffered, because a stuck reader would keep this process alive.
  if (process.stdout.writableLength + process.stderr.writableLength > 0)
    setTimeout(() => process.exit(), FLUSH_MS).unref();
  if (error !== undefined) throw error;
  return EXIT.done;
}

function programOf(request: RunRequest, io: Io): Program {
  const { command, cwd = ".", protocol, port = "free", extraPort: extraPorts = [], check, stopSignal } = request;
  const inherited = inheritedVariables(io.env, request).filter(([name]) => !UNIT_VARIABLES.includes(name));
  return {
    ...{ command, extraPorts, check, stopSignal },
    // Leave a path that starts with a variable unresolved, because the variable can expand to an absolute path.
    cwd: cwd.startsWith("$") ? cwd : resolve(currentFolder(io), cwd),
    env: { ...Object.fromEntries(inherited), DISTER_INSTANCE: request.instance },
    port: protocol === "none" ? "none" : port,
    open: (variables) => openVariables(request.keys, variables, { folders: keyFolders(io.env) }),
    checkTimeoutMs: request.checkTimeout,
    stopTimeoutMs: request.stopTimeout,
    releases: {
      owner: request.name === undefined ? request.service : `${request.service}+${request.name}`,
      fetch: request.fetch,
      fetchTimeoutMs: request.fetchTimeout,
      keepCount: request.keepReleases,
    },
  };
}

function instanceOptions(request: RunRequest): Omit<InstanceOptions, "host" | "port"> {
  const { service, count, installed } = request;
  return {
    ...{ service, count, installed },
    id: request.instance,
    startId: randomUUID(),
    envKeys: request.env ?? [],
    needsRelease: releasePart(request.cwd ?? "") !== undefined,
    tags: request.tag,
    weight: request.weight * count,
    isHttp: request.protocol === "http",
    isExclusive: request.exclusive,
    ttlMs: request.ttl,
    minWaitMs: request.minWait,
    checkIntervalMs: request.checkInterval,
    checkTimeoutMs: request.checkTimeout,
    startTimeoutMs: request.startTimeout,
    hangTimeoutMs: request.hangTimeout,
    drainTimeoutMs: request.drainTimeout,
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

/**
 * Keeps a second `dister run` on this machine from using the same instance id, by listening on an abstract socket. Linux frees
 * the socket when the process ends.
 */
async function claimInstance({ service, instance }: RunRequest, urls: readonly string[]): Promise<Disposable | null> {
  if (process.platform !== "linux") return null;
  const hash = createHash("sha256").update(JSON.stringify([urls.toSorted(), service, instance]));
  const server = createServer((socket) => socket.destroy()).unref();
  await once(server.listen(`\0dister-run-${hash.digest("hex")}`), "listening").catch(() => {
    const message = `${service} already runs on this machine as ${instance}. For a second instance, use --name; for more processes, --count`;
    throw new DisterError("DISTER_ERR_CONFLICT", {}, { message });
  });
  return { [Symbol.dispose]: () => void server.close() };
}

/** Wraps a launcher. `failed` resolves if it cannot even start its first process. */
function watchFirstStart(inner: Launcher): { launcher: Launcher; failed: Promise<Error> } {
  let report: ((error: Error) => void) | undefined;
  const failed = new Promise<Error>((resolve) => (report = resolve));
  const fail = (error: Error): never => {
    report?.(
      error instanceof StartError ? error : new DisterError("DISTER_ERR_INVALID", {}, { message: error.message }),
    );
    throw error;
  };
  const launcher: Launcher = {
    fetch: (variables, signal) => inner.fetch?.(variables, signal),
    resolveFolder(variables) {
      try {
        return inner.resolveFolder(variables);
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
