// Runs the program of a supervisor as real processes: with their ports, their environment, and their checks.

import { realpathSync, statSync } from "node:fs";
import { httpProbe, type ProbeResult, tcpProbe } from "@dister/health";
import { RUN_VARIABLE } from "@dister/model/deploys";
import { isSealed, RELEASE_VARIABLE } from "@dister/model/environment";
import { durationText } from "@dister/model/text";
import { writtenAddress } from "@dister/types/internal/addresses";
import { pathProblem } from "@dister/types/internal/files";
import { sleep } from "@dister/types/internal/timers";
import { systemClock } from "@dister/types/system";
import { isResourceExhaustion } from "../core/blame.ts";
import type { FetchOutput } from "../core/fetch-output.ts";
import type {
  CheckResult,
  FetchFailure,
  Launch,
  Launcher,
  RunningProcess,
  RunningTask,
  Task,
} from "../core/launcher.ts";
import { ALIVE_PATH, type ProcessSpec, type Program, type Variables } from "../core/program.ts";
import { endText, exitOf } from "./exits.ts";
import { FetchOutputs } from "./fetch-outputs.ts";
import { accepts, HOST, isOpenToAll, readListeners } from "./listeners.ts";
import { maskedLines } from "./masking.ts";
import { CapturedOutput, type CaptureOptions, type LineSink, OutputBudget } from "./output.ts";
import { type ClaimedPort, claimPort } from "./ports.ts";
import { codeOfSignal, type ProcessTree, shellCommand, startTree, type TreeOptions } from "./process-tree.ts";
import { linkShared, makeReadOnly, withReadOnlyHint } from "./release-data.ts";
import type { ReleaseDirectory } from "./release-directory.ts";
import { type ReleaseLayout, releaseLayout, VARIABLE, workingPath } from "./release-layout.ts";
import { Releases } from "./releases.ts";
import { SharedPlace } from "./shared-place.ts";
import { hintFinder } from "./start-hints.ts";
import { waitForOrphans } from "./tree-stop.ts";

/** What all processes of one launcher share, whatever their version. */
export interface LauncherOptions {
  /** The base environment. A version adds variables to it, or overrides them. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The absolute path from which a relative `cwd` starts. */
  readonly directory: string;
  /** If true, a version whose `cwd` does not lie in or below `directory` cannot run. */
  readonly isConfined?: boolean | undefined;
  /** Distinguishes this launcher from others that share its releases. It must stay the same across restarts. */
  readonly owner: string;
  /**
   * A file in which the launcher remembers where the shared data lies. With it, a version cannot run if its shared directory lies
   * elsewhere. It must stay the same across restarts.
   */
  readonly sharedRecord?: string;
  /**
   * A word that only this instance has on its machine, also across restarts. With it, an exclusive program waits for the processes
   * that a killed launcher has left behind.
   */
  readonly family?: string;
  /**
   * Returns where the standard output and standard error of one process go. Their lines are marked with `[NUMBER:PID]`,
   * `[fetch RELEASE]`, or the name of a task.
   * @param ended - resolves when the process has ended. Its last lines can follow a moment later.
   */
  readonly sinksFor?: (spec: ProcessSpec, ended: Promise<unknown>) => readonly [LineSink, LineSink] | undefined;
  /**
   * Decrypts the encrypted (sealed) values among the variables, as `openVariables` of `@dister/secrets` does. Without this
   * function, a version with such values cannot run.
   */
  readonly open?: (variables: Variables) => Promise<Variables>;
}

const NOT_LISTENING = `the program does not listen on ${HOST} at the port in $PORT`;
const NO_HANDLER =
  "a worker was ended by SIGTERM, and may have lost a job. If it stops gracefully on another signal, as programs from PM2 do on SIGINT, set stop-signal";
/** Milliseconds for which a program without a check must run. */
const UNCHECKED_MS = 1_000;
/** Milliseconds for which a port stays claimed after its process has ended, so that no late request reaches another program. */
const PORT_REST_MS = 5_000;
/** Milliseconds between SIGTERM and SIGKILL for a task, in which a migration can roll back its transaction. */
const TASK_GRACE_MS = 10_000;
/** Names of variables whose values only this launcher can choose. */
const OWN_VARIABLES = ["PORT", "DISTER_PROCESS"];
/**
 * The variables that a fetch does not get. It runs the install scripts of other people's packages, so it gets neither access to
 * the cluster nor sealed values.
 */
const WITHHELD_FROM_FETCH = { DISTER_TOKEN: undefined, DISTER_TOKEN_FILE: undefined, [RUN_VARIABLE]: undefined };

/**
 * Starts a program as real operating system processes. Each process gets the variables `PORT`, `DISTER_PROCESS` (its number), and
 * `HOST`, unless its environment sets `HOST` itself. Encrypted (sealed) values are decrypted only here, so nothing that the
 * supervisor saves or reports contains their plaintext.
 */
export class SystemLauncher implements Launcher {
  readonly #options: LauncherOptions;
  readonly #log: (line: string) => void;
  readonly #trees = new Set<ProcessTree>();
  readonly #noted = new Set<string>();
  readonly #releases: Releases;
  readonly #sharedPlace: SharedPlace | undefined;
  readonly #budget = new OutputBudget();
  readonly #fetchOutputs = new FetchOutputs();
  /** Resolves when the processes of an earlier launcher have ended. Undefined until an exclusive program starts. */
  #orphansEnded: Promise<void> | undefined;
  /**
   * The decrypted variables of each version. They are kept so that a crashed process can restart even if the private key has been
   * removed since.
   */
  readonly #opened = new WeakMap<Variables, Variables>();

  constructor(options: LauncherOptions, log: (line: string) => void) {
    this.#options = options;
    this.#log = log;
    this.#releases = new Releases(options.owner, log);
    this.#sharedPlace = options.sharedRecord === undefined ? undefined : new SharedPlace(options.sharedRecord);
  }

  /**
   * Fetches the code of a version. It also decrypts its encrypted (sealed) values, so that a missing
   * private key fails the version before any running process is stopped for it.
   */
  fetch(spec: ProcessSpec, signal: AbortSignal): Promise<FetchFailure | undefined> | undefined {
    const { variables, program } = spec;
    if (program.command.length === 0) return undefined;
    if (sealedNames(variables).length === 0) return this.#provideRelease(spec, signal);
    return this.#open(variables).then(
      () => (signal.aborted ? undefined : this.#provideRelease(spec, signal)),
      ({ message }: Error) => ({ reason: message, output: [] }),
    );
  }

  /** Returns the output of a fetch command, while it runs and for a few seconds afterward. */
  fetchOutput(fetchId: string | undefined): FetchOutput | undefined {
    return this.#fetchOutputs.get(fetchId);
  }

  async #open(variables: Variables): Promise<Variables> {
    const [name] = sealedNames(variables);
    if (name === undefined) return variables;
    const opened = this.#opened.get(variables) ?? (await this.#options.open?.(variables));
    if (opened === undefined) throw new Error(`${name} is sealed, and this launcher has no way to open it`);
    this.#opened.set(variables, opened);
    return opened;
  }

  #provideRelease(spec: ProcessSpec, signal: AbortSignal): Promise<FetchFailure | undefined> | undefined {
    try {
      const layout = this.#layoutWithData(spec);
      if (layout === undefined) return this.#checkLink(spec);
      if (!this.#releases.takeIfReady(layout.release, spec)) return this.#fetch(layout, spec, signal);
      // Called for its error: if nobody has copied the release here, fail before an exclusive process is stopped for it.
      this.resolveDirectory(spec);
      return linkProvided(layout, spec);
    } catch (error) {
      return Promise.resolve({ reason: (error as Error).message, output: [] });
    }
  }

  /** @throws as {@link releaseLayout}, and if the version would not find the shared data of this machine. */
  #layoutWithData(spec: ProcessSpec): ReleaseLayout | undefined {
    const layout = releaseLayout(spec, this.#options);
    if (layout !== undefined) this.#sharedPlace?.check(layout.shared.path, spec);
    return layout;
  }

  /** @throws Error if a rollback has no directory of its own here, and a link would lead it to the code that it is to undo. */
  #checkLink(spec: ProcessSpec): undefined {
    const { directory, laterDirectories = [], program } = spec;
    if (laterDirectories.length === 0 || (directory !== undefined && isDirectory(directory))) return;
    const target = this.resolveDirectory(spec);
    if (target === workingPath(spec, this.#options) || !laterDirectories.includes(target)) return;
    const advice = "Point the link at the earlier code, or run dister restart if the code is the same";
    throw new Error(`${program.cwd} leads to the code that is rolled back. ${advice}`);
  }

  /** Records that a version works, so that its release stays on disk, and removes older releases. Rejects if it cannot write. */
  async keepRelease(spec: ProcessSpec): Promise<void> {
    const layout = this.#usableLayout(spec);
    if (layout === undefined) return;
    await this.#sharedPlace?.remember(layout.shared.path, spec);
    await this.#releases.keepSaved(layout.release, spec);
  }

  /** Keeps a version's release on disk, however many follow, until another version is pinned. Rejects if it cannot write. */
  async pinRelease(spec: ProcessSpec): Promise<void> {
    const directory = this.#usableLayout(spec)?.release;
    if (directory !== undefined) await this.#releases.pin(directory);
  }

  /** Points the link `current`, which lies where a release of that name would, to a version's release. Rejects if it cannot write. */
  async linkRelease(spec: ProcessSpec): Promise<void> {
    const layout = this.#usableLayout(spec);
    await layout?.release.linkFrom(layout.currentLink);
  }

  #usableLayout(spec: ProcessSpec): ReleaseLayout | undefined {
    try {
      return releaseLayout(spec, this.#options);
    } catch {
      // A version that cannot have a directory here has nothing to keep.
      return undefined;
    }
  }

  resolveDirectory(spec: ProcessSpec): string {
    const path = workingPath(spec, this.#options);
    if (!isDirectory(path)) throw new Error(`the directory ${maskedLines([path], spec.variables)[0]} does not exist`);
    return realpathSync(path);
  }

  /** Returns the directory that a version had, unless it is gone. */
  #existingDirectory(spec: ProcessSpec, known: string | undefined): string {
    return known !== undefined && isDirectory(known) ? known : this.resolveDirectory(spec);
  }

  async start(launch: Launch): Promise<RunningProcess> {
    const { spec } = launch;
    const layout = this.#layoutWithData(spec);
    if (layout?.release.state === "partial")
      throw new Error(`${spec.variables[RELEASE_VARIABLE]} is not completely fetched`);
    if (spec.program.maxSurge === 0) await this.waitForOrphans(spec.program.stopTimeoutMs);
    const unlinked = layout && (await linkProvided(layout, spec));
    if (unlinked !== undefined) throw new Error(unlinked.reason);
    return await this.#spawn(launch, layout?.release);
  }

  async #spawn({ number, spec, directory }: Launch, releaseDirectory?: ReleaseDirectory): Promise<RunningProcess> {
    const { program, variables } = spec;
    const { command, stopSignal, stopTimeoutMs: graceMs } = program;
    const inherited = this.#options.env;
    const cwd = this.#existingDirectory(spec, directory);
    if (cwd !== directory) this.#note(`${directory} no longer exists, so processes start in ${cwd}`);
    const problem = pathProblem(cwd, { isShared: true });
    if (problem !== undefined) this.#note(`warning: other users can replace the code of the program: ${problem}`);
    const opened = await this.#open(variables);
    const { ports, release } = await claimPorts(program);
    const address: Variables = ports["PORT"] === undefined ? ports : { ...ports, HOST: opened["HOST"] ?? HOST };
    const own: Variables = { ...address, DISTER_PROCESS: String(number) };
    for (const name of [...OWN_VARIABLES, ...program.extraPorts]) {
      const isOverridden = variables[name] !== undefined && own[name] !== undefined && variables[name] !== own[name];
      if (isOverridden)
        this.#note(`ignoring the variable ${name} of the environment, because dister sets it for each process`);
    }
    const options = { env: { ...inherited, PWD: cwd, ...opened, ...own }, cwd, stdin: "ignore", graceMs } as const;
    const expand = (word: string): string =>
      word.replace(VARIABLE, (all, braced, plain) =>
        Object.hasOwn(address, braced ?? plain) ? address[braced ?? plain]! : all,
      );
    const { family } = this.#options;
    const tree = await startTree(command.map(expand), { ...options, family, stopSignal, output: "capture" }).catch(
      (error: unknown) => {
        release();
        throw error;
      },
    );
    const output = this.#capture(tree, spec, { mark: `${number}:${tree.pid}` });
    if (releaseDirectory !== undefined) this.#releases.keepUntil(releaseDirectory, tree.ended);
    this.#trees.add(tree);
    void tree.ended.then(() => {
      this.#trees.delete(tree);
      setTimeout(release, PORT_REST_MS).unref();
    });
    return this.#running(
      { tree, output, program, isReadOnly: releaseDirectory?.state === "complete" },
      ports["PORT"] === undefined ? undefined : Number(ports["PORT"]),
      options,
    );
  }

  run({ name, command, spec, variables, timeoutMs, keptLineCount }: Task): RunningTask {
    let output: CapturedOutput | undefined;
    let hasHint = false;
    const execute = async (): Promise<string | undefined> => {
      const cwd = this.#existingDirectory(spec, spec.directory);
      const releaseDirectory = releaseLayout(spec, this.#options)?.release;
      const env = { ...this.#options.env, PWD: cwd, ...(await this.#open(spec.variables)), ...variables };
      const options = { env, cwd, stdin: "ignore", output: "capture", graceMs: TASK_GRACE_MS } as const;
      const tree = await startTree(shellCommand(command), options);
      output = this.#capture(tree, spec, { mark: name, keptLineCount });
      if (releaseDirectory !== undefined) this.#releases.keepUntil(releaseDirectory, tree.ended);
      const code = await finish(tree, timeoutMs, new AbortController().signal);
      await output.exited;
      hasHint = code !== 0 && releaseDirectory?.state === "complete";
      return code === 0 ? undefined : code === undefined ? `took more than ${durationText(timeoutMs)}` : endText(code);
    };
    return {
      failure: execute().catch(({ message }: Error) => `could not start: ${message}`),
      output: () => {
        const lines = output?.lastLines() ?? [];
        const lineCount = output?.lineCount ?? 0;
        return hasHint
          ? { output: withReadOnlyHint(lines, keptLineCount), lineCount: lineCount + 1 }
          : { output: lines, lineCount };
      },
    };
  }

  /**
   * Sends a signal to every running copy of the program, but not to wrappers such as `npm` or to the program's own child
   * processes.
   */
  signal(signal: NodeJS.Signals): void {
    for (const tree of this.#trees) tree.signalProgram(signal);
  }

  /** Resolves when the processes of an earlier `dister run`, which was killed, have ended. Call it while no process runs. */
  async waitForOrphans(graceMs: number): Promise<void> {
    const { family } = this.#options;
    if (family === undefined) return;
    this.#orphansEnded ??= waitForOrphans(family, graceMs, () =>
      this.#log("waiting for the processes of an earlier dister run to end, because the program must not run twice"),
    );
    await this.#orphansEnded;
  }

  async #fetch(layout: ReleaseLayout, spec: ProcessSpec, signal: AbortSignal): Promise<FetchFailure | undefined> {
    const { variables, program } = spec;
    const release = variables[RELEASE_VARIABLE];
    const { fetchTimeoutMs, shared, writable } = program.releases;
    const directory = layout.release;
    const plain = Object.fromEntries(Object.entries(variables).filter(([, value]) => !isSealed(value)));
    const env = { ...this.#options.env, ...plain, PWD: directory.path, ...WITHHELD_FROM_FETCH };
    const options = { env, cwd: directory.path, stdin: "ignore", output: "capture", graceMs: 0 } as const;
    const prepare = async (): Promise<void> => {
      await linkShared(layout, shared);
      await makeReadOnly(directory.path, writable);
    };
    const fill = async (command: string): Promise<FetchFailure | undefined> => {
      this.#log(`fetching ${release} into ${directory.path}`);
      // The low priority leaves the CPU to the old version, which serves meanwhile.
      const tree = await startTree(["nice", ...shellCommand(command)], options);
      const output = this.#capture(tree, spec, { mark: `fetch ${release}` });
      this.#fetchOutputs.add(spec.fetchId, tree.pid, output);
      const code = await finish(tree, fetchTimeoutMs, signal);
      await output.exited;
      if (code === 0) return await failureOf(prepare(), variables);
      const end = code === undefined ? `took more than ${durationText(fetchTimeoutMs)} (fetch-timeout)` : endText(code);
      return { reason: `the fetch of ${release} ${end}`, output: output.lastLines() };
    };
    return await this.#releases.fetch(directory, spec, fill, signal).catch(({ message }: Error) => ({
      reason: `cannot fetch ${release}: ${maskedLines([message], variables)[0]}`,
      output: [],
    }));
  }

  #capture(tree: ProcessTree, spec: ProcessSpec, own: Pick<CaptureOptions, "mark" | "keptLineCount">): CapturedOutput {
    const { sinksFor, env } = this.#options;
    const { variables } = spec;
    return new CapturedOutput(tree, {
      ...own,
      sinks: sinksFor?.(spec, tree.ended),
      budget: this.#budget,
      variables: { DISTER_TOKEN: env["DISTER_TOKEN"] ?? "", ...(this.#opened.get(variables) ?? variables) },
      sealed: sealedNames(variables),
    });
  }

  #running(
    { tree, output, program, isReadOnly }: StartedProcess,
    port: number | undefined,
    options: TreeOptions,
  ): RunningProcess {
    const { stopSignal, stopTimeoutMs } = program;
    const startMs = systemClock.nowMs();
    let hasPassed = false;
    const findHint = hintFinder({ tree, output, program }, this.#log);
    return {
      pid: tree.pid,
      port,
      exited: output.exited.then((code) => exitOf(tree, code, { hasPassed, hasPort: port !== undefined, startMs })),
      lastLines: () => {
        // Without a check, nothing tells when the start of a program is over.
        const isStarting = !hasPassed || program.check.type === "none";
        return isReadOnly && isStarting ? withReadOnlyHint(output.lastLines()) : output.lastLines();
      },
      memoryBytes: () => tree.processes.memoryBytes().catch(() => undefined),
      check: async (signal, hasRecentReply = false) => {
        let result = await checkOnce(program, { port, options, hasPassed, hasRecentReply }, signal);
        if (!hasPassed && result.outcome === "passed" && port !== undefined)
          result = (await this.#checkListener(port, tree).catch(unknownResult)) ?? result;
        hasPassed ||= result.outcome === "passed";
        return hasPassed || port === undefined ? result : await findHint(port, result);
      },
      stop: async () => {
        const signalMs = systemClock.nowMs();
        // Only a worker has a job to finish. The requests of a server have been drained by now.
        const code = await tree.stop(stopSignal, port === undefined ? stopTimeoutMs / 2 : 0);
        if (port === undefined && stopSignal === "SIGTERM" && code === codeOfSignal(stopSignal)) this.#note(NO_HANDLER);
        if (systemClock.nowMs() - signalMs < stopTimeoutMs) return;
        this.#log(
          `pid ${tree.pid} did not end within ${durationText(stopTimeoutMs)} after ${stopSignal}, and was killed`,
        );
      },
    };
  }

  /**
   * Verifies that no other user is listening on the port of a process, before the process first counts as healthy. Otherwise any
   * user could bind the port while the program starts, answer its check, and receive its requests. Returns a failed check result,
   * or undefined if the port is fine or the system does not reveal its listeners.
   */
  async #checkListener(port: number, tree: ProcessTree): Promise<CheckResult | undefined> {
    const all = await readListeners();
    if (all.length === 0) return undefined;
    const listeners = all.filter((listener) => accepts(listener, port));
    if (listeners.length === 0) return { outcome: "unreachable", output: NOT_LISTENING };
    const others = listeners.filter(({ uid }) => uid !== 0 && uid !== process.geteuid?.());
    const users = others.length === 0 ? undefined : await tree.processes.users();
    const stranger = others.find(({ uid }) => !users?.has(uid));
    if (stranger)
      return { outcome: "unreachable", output: `another user (uid ${stranger.uid}) listens at port ${port}` };
    if (listeners.some(isOpenToAll)) {
      this.#note(
        `the program listens on all addresses, so other machines can bypass the proxy. Make it listen on $HOST, which is ${HOST}`,
      );
    }
    return undefined;
  }

  /** Logs a line once, and not for each process. */
  #note(line: string): void {
    if (!this.#noted.has(line)) this.#log(line);
    this.#noted.add(line);
  }
}

interface StartedProcess {
  readonly tree: ProcessTree;
  readonly output: CapturedOutput;
  readonly program: Program;
  readonly isReadOnly: boolean;
}

interface CheckedProcess {
  readonly port: number | undefined;
  readonly options: TreeOptions;
  readonly hasPassed: boolean;
  readonly hasRecentReply: boolean;
}

async function checkOnce(
  program: Program,
  { port = 0, options, hasPassed, hasRecentReply }: CheckedProcess,
  signal: AbortSignal,
): Promise<CheckResult> {
  const { check, checkTimeoutMs: timeoutMs } = program;
  switch (check.type) {
    case "http": {
      const url = `http://${writtenAddress(HOST, port)}${check.path}`;
      return resultOf(await httpProbe({ url, headers: check.headers.join("\n"), expect: "2xx", timeoutMs, signal }));
    }
    case "reply": {
      if (hasRecentReply) return resultOf(await tcpProbe({ host: HOST, port, timeoutMs, signal }));
      const url = `http://${writtenAddress(HOST, port)}${ALIVE_PATH}`;
      return signOfLife(await httpProbe({ url, method: "HEAD", headers: check.headers.join("\n"), timeoutMs, signal }));
    }
    case "tcp":
      return resultOf(await tcpProbe({ host: HOST, port, timeoutMs, signal }));
    case "command":
      return await runCheck(check.command, { ...options, timeoutMs }, signal);
    case "none":
      if (!hasPassed) await sleep(systemClock, UNCHECKED_MS, signal);
      return { outcome: "passed", output: "" };
  }
}

/** Links the shared directories of a release that the user provides, and can replace. A fetched release keeps the links of its fetch. */
function linkProvided(layout: ReleaseLayout, spec: ProcessSpec): Promise<FetchFailure | undefined> | undefined {
  const { shared } = spec.program.releases;
  if (shared === undefined || layout.release.state !== "unknown" || !isDirectory(layout.release.path)) return undefined;
  return failureOf(linkShared(layout, shared), spec.variables);
}

/** Returns the error of some work on a release. The error is masked, because a path can contain the value of a variable. */
function failureOf(work: Promise<void>, variables: Variables): Promise<FetchFailure | undefined> {
  return work.then(
    () => undefined,
    ({ message }: Error) => ({ reason: maskedLines([message], variables)[0]!, output: [] }),
  );
}

/** Claims the ports for one process. Returns them as environment variables, with a function that releases them. */
async function claimPorts(program: Program): Promise<{ ports: Variables; release: () => void }> {
  const { port, extraPorts, checkTimeoutMs: timeoutMs } = program;
  // Refuse a fixed port that is in use, because the program listening there would pass the check in place of the new process.
  if (typeof port === "number" && (await tcpProbe({ host: HOST, port, timeoutMs })).ok) {
    throw new Error(`another program listens at port ${port}`);
  }
  const claims = new Map<string, ClaimedPort>(typeof port === "number" ? [["PORT", { port, release() {} }]] : []);
  const release = (): void => {
    for (const claim of claims.values()) claim.release();
  };
  try {
    for (const name of port === "free" ? ["PORT", ...extraPorts] : extraPorts) claims.set(name, await claimPort());
  } catch (error) {
    release();
    throw error;
  }
  return { ports: Object.fromEntries([...claims].map(([name, claim]) => [name, String(claim.port)])), release };
}

async function runCheck(
  command: string,
  { timeoutMs, ...options }: TreeOptions & { readonly timeoutMs: number },
  signal: AbortSignal,
): Promise<CheckResult> {
  const tree = await startTree(shellCommand(command), { ...options, output: "ignore", graceMs: 0 }).catch(
    (error: Error) => error,
  );
  if (tree instanceof Error)
    return { outcome: isResourceExhaustion(tree) ? "unknown" : "failed", output: tree.message };
  const code = await finish(tree, timeoutMs, signal);
  if (code === undefined)
    return { outcome: "timeout", output: `the check command took more than ${durationText(timeoutMs)}` };
  return { outcome: code === 0 ? "passed" : "failed", output: `the check command ${endText(code)}` };
}

/** Waits for a command, and stops whatever is left of it. Returns its exit code, or undefined after the time limit or an abort. */
async function finish(tree: ProcessTree, timeoutMs: number, signal: AbortSignal): Promise<number | undefined> {
  const over = new AbortController();
  const end = (): void => over.abort();
  signal.addEventListener("abort", end);
  const code = await Promise.race([tree.exited, sleep(systemClock, signal.aborted ? 0 : timeoutMs, over.signal)]);
  signal.removeEventListener("abort", end);
  end();
  await tree.stop();
  return code ?? undefined;
}

function resultOf({ ok, failure, output, status }: ProbeResult): CheckResult {
  if (ok) return { outcome: "passed", output };
  if (failure === "rejected") return { outcome: "failed", output, status };
  if (failure === "timeout") return { outcome: "timeout", output };
  // No network lies between this process and its program, so the trouble is that of this process.
  if (failure === "unreachable" || failure === "notRun") return { outcome: "unknown", output };
  return { outcome: "unreachable", output: failure === "refused" ? NOT_LISTENING : output };
}

/** Any status passes. So do a malformed reply and a closed connection, because a frozen process causes neither. */
function signOfLife(result: ProbeResult): CheckResult {
  const { failure, output } = result;
  return failure === "rejected" || failure === "broken" ? { outcome: "passed", output } : resultOf(result);
}

function unknownResult({ message }: Error): CheckResult {
  return { outcome: "unknown", output: message };
}

function sealedNames(variables: Variables): string[] {
  return Object.keys(variables).filter((name) => isSealed(variables[name]!));
}

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}
