import type { CatalogNode } from "@dister/model/consul-catalog";
import { retry } from "@dister/model/scheduling";
import { type Clock, isDisterError, type LogFields, type Logger, type Rng, type ServiceSpec } from "@dister/types";
import { type Check, checksOf, type DirectoryContent, type DirectoryMeta, type Finding } from "@dister/types/internal";
import type { AgentCredentials, AgentInstances, AssignedCheck } from "../../peers/agent-messages.ts";
import { instanceKeyOf } from "../health/instances.ts";
import type { AgentWrite } from "./agent-write.ts";
import { type Change, changesOf, keyOf } from "./directory-changes.ts";

/** The service files as they were read. It is a function, because the instances depend on the name and the address of the node. */
export interface ServiceFiles {
  (node: CatalogNode): DirectoryContent;
  /** Default: no metadata. */
  readonly meta?: DirectoryMeta;
}

const NO_META: DirectoryMeta = { values: {}, errors: new Map(), isComplete: true };

interface ServiceDirectoryParts {
  /** Reads the service files. @throws Error if the directory cannot be read. */
  readonly read: () => Promise<ServiceFiles>;
  /** Is called after each attempt to read the files. */
  readonly onMeta?: (meta: DirectoryMeta) => void;
  readonly credentials: () => Promise<Pick<AgentCredentials, "name" | "key">>;
  readonly stored: () => Promise<AgentInstances>;
  readonly write: AgentWrite;
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/**
 * Keeps the instances in the cluster in line with the service files of an agent.
 *
 * A *pass* compares the files with the cluster, and writes the difference. At most one pass runs at a time (`#isRunning`). A
 * request during a pass sets `#isDue`, which causes one more pass. No pass runs before the agent has joined (`#hasJoined`).
 */
export class ServiceDirectory {
  /** Resolves when the first attempt to read the files has ended. */
  readonly firstRead: Promise<unknown>;
  readonly #parts: ServiceDirectoryParts;
  /** The files from the last successful read. Undefined if the directory has never been readable. */
  #files: Promise<ServiceFiles | undefined>;
  /**
   * What the checks in the files do (see {@link actionOf}), by the key of their instance. They are never taken from the cluster, where any caller could
   * write them.
   */
  readonly #actions = new Map<string, Set<string>>();
  /** Resolves when the first attempt to apply the service files to the cluster has ended, successfully or not. */
  readonly #firstPass = Promise.withResolvers<void>();
  /** The warnings that have been logged since the files were last read, so that each is logged once. */
  readonly #warned = new Set<string>();
  /** Why the directory could not be read the last time; undefined if it could. */
  #readFailure: string | undefined;
  /** The files that the last pass has refused, each with the reason. */
  #refusals: ReadonlyMap<string, string> = new Map();
  #isDue = false;
  #isRunning = false;
  #hasJoined = false;

  constructor(parts: ServiceDirectoryParts) {
    this.#parts = parts;
    this.#files = this.#read(undefined);
    this.firstRead = this.#files;
  }

  /** The files, or the whole directory, whose services are not registered as they are written. */
  get problems(): Finding[] {
    const titles = Array.from(
      this.#refusals,
      ([file, reason]) => `The service file ${file} is not in effect (${reason})`,
    );
    if (this.#readFailure !== undefined) titles.push(`Agent.directory cannot be read (${this.#readFailure})`);
    return titles.map((title) => ({
      type: "serviceFile",
      title,
      advice: "Correct that, and send SIGHUP to the node.",
    }));
  }

  /** Reads the files again, and applies them as soon as a server answers. */
  reload(): void {
    this.#files = this.#files.then((before) => this.#read(before));
    if (this.#hasJoined) this.apply();
  }

  /**
   * Starts a pass that writes the difference between the files and the cluster. This is needed after each reconnect, because the
   * cluster may have lost instances in a restore.
   */
  apply(): void {
    this.#hasJoined = true;
    this.#isDue = true;
    if (!this.#isRunning) void this.#run();
  }

  /**
   * True if the local service files define exactly this script command or HTTP request for the check's instance. After the node has
   * started, the answer for a script waits until the first attempt to apply the files has ended, because it decides whether the script runs.
   */
  async hasCheck({ key, definition }: AssignedCheck): Promise<boolean> {
    if (definition.type === "custom") await this.#firstPass.promise;
    return this.#actions.get(instanceKeyOf(key))?.has(actionOf(definition)) ?? false;
  }

  async #read(before: ServiceFiles | undefined): Promise<ServiceFiles | undefined> {
    try {
      const files = await this.#parts.read();
      this.#warned.clear();
      this.#readFailure = undefined;
      this.#parts.onMeta?.(files.meta ?? NO_META);
      return files;
    } catch (error) {
      this.#readFailure = (error as Error).message;
      this.#parts.logger.error("service directory not read", { reason: this.#readFailure });
      this.#parts.onMeta?.({ ...NO_META, isComplete: false });
      return before;
    }
  }

  async #run(): Promise<void> {
    const { clock, rng, logger, signal } = this.#parts;
    this.#isRunning = true;
    while (this.#isDue && !signal.aborted) {
      this.#isDue = false;
      try {
        await retry(() => this.#pass(), { clock, rng, signal, isRepeated: (error) => !isRefusal(error) });
      } catch (error) {
        if (signal.aborted) break;
        // No retry is needed: the agent's own calls are refused too, and it applies the files when it has joined again.
        logger.warn("service files not applied", { reason: (error as Error).message });
      }
      this.#firstPass.resolve();
    }
    this.#isRunning = false;
  }

  async #pass(): Promise<void> {
    const files = await this.#files;
    if (files === undefined) return;
    const { name, key: secret } = await this.#parts.credentials();
    const stored = await this.#parts.stored();
    const { instances, errors, omitted } = files({ name, address: stored.node.host! });
    for (const [file, fields] of omitted) this.#warn("fields of a service file ignored", { file, fields });
    for (const [file, reason] of errors) this.#warn("service file refused", { file, reason });
    for (const { service } of instances) {
      this.#actions.set(keyOf(service), new Set([...(this.#actions.get(keyOf(service)) ?? []), ...actionsOf(service)]));
    }
    const changes = changesOf(instances, stored, secret);
    const refused = new Map(errors);
    const [set, removed] = await this.#write(changes, refused);
    this.#refusals = refused;
    if (set + removed > 0) this.#parts.logger.info("service files applied", { set, removed });
    // An instance that could not be changed keeps its old actions.
    const open = new Set(changes.filter(({ isDone }) => !isDone).map(({ key }) => key));
    for (const key of this.#actions.keys()) if (!open.has(key)) this.#actions.delete(key);
    for (const { service } of instances) {
      if (!open.has(keyOf(service))) this.#actions.set(keyOf(service), new Set(actionsOf(service)));
    }
  }

  /**
   * Registers the instances of each file atomically, and then removes the instances that no file defines. A change that involves
   * a refused file is skipped.
   * @returns the numbers of registered and of removed instances.
   */
  async #write(changes: readonly Change[], refused: Map<string, string>): Promise<[number, number]> {
    const { write } = this.#parts;
    const isDue = ({ isDone, files }: Change): boolean => !isDone && !files.some((file) => refused.has(file));
    const attempt = async (file: string, due: readonly Change[], written: Promise<void>): Promise<void> => {
      try {
        await written;
        for (const change of due) change.isDone = true;
      } catch (error) {
        if (!isRefusal(error)) throw error;
        refused.set(file, (error as Error).message);
        this.#warn("service file refused", { file, reason: (error as Error).message });
      }
    };
    const sets = changes.filter((one) => "set" in one);
    const removals = changes.filter((one) => "remove" in one);
    for (const file of new Set(sets.flatMap(({ files }) => files))) {
      const due = sets.filter((change) => change.files.includes(file) && isDue(change));
      if (due.length > 0) await attempt(file, due, this.#register(due));
    }
    for (const change of removals) {
      if (isDue(change)) await attempt(change.files[0]!, [change], write("instance.deleteMany", [change.remove]));
    }
    return [sets.filter(({ isDone }) => isDone).length, removals.filter(({ isDone }) => isDone).length];
  }

  async #register(changes: readonly (Change & { readonly set: ServiceSpec })[]): Promise<void> {
    const { write } = this.#parts;
    await write(
      "service.setMany",
      changes.map(({ set }) => set),
    );
    for (const { set, reports = [] } of changes) {
      for (const report of reports) await write("check.report", report, { name: set.name, id: set.instances[0]!.id });
    }
  }

  #warn(message: string, fields: LogFields): void {
    const line = JSON.stringify([message, fields]);
    if (!this.#warned.has(line)) this.#parts.logger.warn(message, fields);
    this.#warned.add(line);
  }
}

/** True unless the error passes by itself. A full state or table may last, so an operator must hear of it. */
export function isRefusal(error: unknown): boolean {
  return !isDisterError(error) || !error.retryable || ["DISTER_ERR_STATE_FULL", "DISTER_ERR_BUSY"].includes(error.code);
}

function actionsOf(service: ServiceSpec): string[] {
  return checksOf(service.instances[0]!).map(actionOf);
}

/** Returns a text with everything that decides what a script or an HTTP request returns. */
function actionOf({ type, script, url, method, headers, body, verify }: Check): string {
  return JSON.stringify([type, script, url, method, headers, body, verify]);
}
