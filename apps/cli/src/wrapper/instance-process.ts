import type { CheckDefinition, Client, Registration } from "@dister/client";
import { durationText, sleep } from "@dister/model";
import { isDisterError, LIMITS } from "@dister/types";
import { systemClock } from "@dister/types/system";
import { type ProcessTree, startTree } from "../processes/process-tree.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { claimPort } from "./ports.ts";
import { type CheckOption, isInUse, probe, within } from "./probe.ts";
import type { Target } from "./targets.ts";

/** The arguments and options of `dister run`. Durations are in milliseconds. */
export interface RunRequest {
  readonly service: string;
  readonly command: readonly string[];
  /** The key of the environment. */
  readonly env?: string;
  readonly check: CheckOption;
  readonly checkInterval: number;
  readonly count: number;
  readonly port?: number;
  readonly host?: string;
  readonly tag?: readonly string[];
  readonly weight?: number;
  readonly ttl?: number;
  /** Least time of a drain. */
  readonly minWait: number;
  readonly startTimeout: number;
  readonly stopTimeout: number;
  readonly cacheDir?: string;
}

export interface ProcessParts {
  readonly request: RunRequest;
  readonly client: Client;
  readonly env: Io["env"];
  /** Aborts when `dister run` is to end. */
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
  /** Returns the reports of a process. */
  readonly metaOf: (process: InstanceProcess) => Record<string, string>;
}

/** Milliseconds for which a drain waits for callers, beyond its least time. */
const DRAIN_WAIT_MS = 15_000;
/** Milliseconds for one attempt to reach the cluster with a drain. */
const DRAIN_TIMEOUT_MS = 3_000;
const RETRY_MS = 200;
/** Milliseconds for which closed connections keep a program without `SO_REUSEADDR` from their port. */
const CLOSING_MS = 60_000;

/** One run of the command, which is one instance of the service. */
export class InstanceProcess {
  readonly id: string;
  readonly slot: string;
  readonly port: number;
  readonly tree: ProcessTree;
  /** Changes when another target has the same environment. */
  target: Target;
  /**
   * Resolves when it is registered, or has ended: with the failure of its check from this machine, if there is one. Rejects if the
   * registration is refused.
   */
  readonly started: Promise<string | undefined>;
  /** Undefined while it runs. */
  exitCode: number | undefined;
  /** Whether its end was requested. */
  isStopping = false;
  readonly #parts: ProcessParts;
  /** Aborts when it has ended, or is to. */
  readonly #ending = new AbortController();
  #registration: Registration | undefined;
  #drained: Promise<void> | undefined;

  /** @throws CommandError if the command cannot be run. */
  static async start(parts: ProcessParts, names: { id: string; slot: string }, target: Target) {
    const { command, host, port: fixed, stopTimeout } = parts.request;
    if (fixed !== undefined && (await isInUse({ host, port: fixed })))
      throw new CommandError("DISTER_ERR_INVALID", `port ${fixed} is in use`, EXIT.failed);
    const { port, release } = fixed === undefined ? await claimPort() : { port: fixed, release: () => {} };
    const env = { ...parts.env, ...target.environment.variables, PORT: String(port), DISTER_INSTANCE: names.id };
    const starting = startTree(command, { env, stdin: "ignore", graceMs: stopTimeout });
    void starting.then(({ ended }) => ended).then(() => setTimeout(release, CLOSING_MS).unref(), release);
    const tree = await starting;
    return new InstanceProcess(parts, { ...names, port, tree }, target);
  }

  private constructor(
    parts: ProcessParts,
    own: Pick<InstanceProcess, "id" | "slot" | "port" | "tree">,
    target: Target,
  ) {
    this.#parts = parts;
    this.id = own.id;
    this.slot = own.slot;
    this.port = own.port;
    this.tree = own.tree;
    this.target = target;
    void this.tree.ended.then((code) => {
      this.exitCode = code;
      this.#ending.abort();
    });
    this.started = this.#register();
    this.started.catch(() => undefined);
  }

  /**
   * Waits until callers can choose the instance; without the cluster, until that returns.
   * @returns why it has failed, or undefined if it has passed.
   * @throws the reason of the signal.
   */
  async passes(signal: AbortSignal): Promise<string | undefined> {
    const { client, request } = this.#parts;
    const aborted = new Promise<undefined>((resolve) => signal.addEventListener("abort", () => resolve(undefined)));
    signal.throwIfAborted();
    let output = await Promise.race([this.started, aborted]);
    for (;;) {
      signal.throwIfAborted();
      if (this.exitCode !== undefined) return this.endText;
      if (output !== undefined)
        return `the new process fails its check for ${durationText(request.startTimeout)}: ${output}`;
      const isReady = await within(request.startTimeout, [signal, this.#ending.signal], (waiting) =>
        this.#registration!.ready({ signal: waiting }).then(
          () => true,
          (error: unknown) => (waiting.aborted ? false : Promise.reject(error)),
        ),
      );
      if (isReady) return undefined;
      if (this.#ending.signal.aborted) continue;
      const results = await client.services.checks(request.service, { signal }).catch(() => undefined);
      const [check] = results?.instances.find(({ id }) => id === this.id)?.checks ?? [];
      if (check?.state === "critical") output = `${check.observers[0]?.output}, as the cluster checks it`;
    }
  }

  get endText(): string {
    return `the new process has ended with code ${this.exitCode}`;
  }

  report(): void {
    this.#registration?.setMeta(this.#parts.metaOf(this));
  }

  /** Drains the instance, and then ends its processes. It remains registered. */
  async stop(): Promise<void> {
    this.isStopping = true;
    this.#ending.abort();
    this.#drained ??= this.#drain();
    await this.#drained;
    await this.tree.stop();
  }

  async leave(): Promise<void> {
    await this.#registration?.leave();
  }

  async #register(): Promise<string | undefined> {
    const { client, request, metaOf } = this.#parts;
    const { service, check, host, tag: tags, weight, ttl: ttlMs, startTimeout } = request;
    const { id, port } = this;
    const failure = await probe({ check, host, port }, startTimeout, this.#ending.signal);
    if (this.#ending.signal.aborted) return failure;
    const options = { id, host, tags, weight, ttlMs, check: clusterChecks(request), meta: metaOf(this) };
    this.#registration = await client.register(service, { port }, options);
    this.report();
    return failure;
  }

  /** A process that serves is not ended without its drain, unless `dister run` itself is to end. */
  async #drain(): Promise<void> {
    const { request, signal, log } = this.#parts;
    await this.started.catch(() => undefined);
    const waitMs = Math.min(request.minWait + DRAIN_WAIT_MS, LIMITS.propagationWaitMsMax);
    const limits = this.exitCode === undefined ? { waitMs, minWaitMs: request.minWait } : { waitMs: 0 };
    this.report();
    while (this.#registration !== undefined) {
      try {
        const { pending } = await this.#registration.drain({ ...limits, timeoutMs: DRAIN_TIMEOUT_MS });
        if (pending.length > 0) log(`the drain of ${this.id} was not acknowledged in time by ${pending.join(", ")}`);
        return;
      } catch (error) {
        const isRepeated = isDisterError(error) && error.retryable && !signal.aborted && this.exitCode === undefined;
        if (!isRepeated) return log(`${this.id} cannot be drained: ${(error as Error).message}`);
      }
      await sleep(systemClock, RETRY_MS, signal);
    }
  }
}

function clusterChecks({ check, checkInterval: intervalMs }: RunRequest): CheckDefinition[] {
  const timing = { intervalMs, timeoutMs: Math.min(2 * intervalMs, 60_000) };
  if (check === "none") return [];
  return [check === "tcp" ? { type: "tcp", ...timing } : { type: "http", url: check, expect: "2xx", ...timing }];
}
