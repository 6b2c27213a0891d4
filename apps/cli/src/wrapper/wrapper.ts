import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import type { Client, Instance } from "@dister/client";
import { assertReportable, configReports, reportsMeta, sleep, trialStage } from "@dister/model";
import { isDisterError } from "@dister/types";
import { systemClock } from "@dister/types/system";
import { codeOfSignal } from "../processes/process-tree.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { printable } from "../terminal/table.ts";
import { defaultCacheDir, SavedEnvironment } from "./environment.ts";
import { InputFollower } from "./inputs.ts";
import { InstanceProcess, type ProcessParts, type RunRequest } from "./instance-process.ts";
import { isLaterStageBusy, reportsOf, satisfies, type Target, targetText, wantedTargets } from "./targets.ts";

/** A process and its replacements. */
interface Slot {
  readonly name: string;
  startCount: number;
  current: InstanceProcess;
  /** The last target that has passed outside of a trial; without one, the first. */
  fallback: Target;
  /** Since when its replacement waits for other instances. */
  waitingSinceMs?: number | undefined;
}

const STOP_SIGNALS = ["SIGTERM", "SIGINT"] as const;
const PASSED_SIGNALS = ["SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"] as const;
const [TERMINATED, KILLED] = [codeOfSignal("SIGTERM"), codeOfSignal("SIGKILL")];
/** Milliseconds between two reads of the service while a replacement waits. */
const WAIT_MS = 500;
/** Milliseconds until another attempt to return from a trial. */
const RETURN_RETRY_MS = 5_000;

/**
 * Runs a command as instances of a service, until a signal arrives or one ends by itself.
 * @returns the exit code of that command; 0 after a signal, unless a command has failed to end cleanly.
 */
export async function runService(
  client: Client,
  request: RunRequest,
  io: Io,
  urls: readonly string[],
): Promise<number> {
  if (request.env !== undefined) assertReportable(request.env);
  const source = [...urls.toSorted(), request.env ?? ""];
  const saved = new SavedEnvironment(request.cacheDir ?? defaultCacheDir(io.env), request.service, source);
  const wrapper = new Wrapper(client, request, io, saved);
  const listeners = [
    io.onSignal(() => wrapper.end({}), STOP_SIGNALS),
    io.onSignal((signal) => wrapper.passOn(signal), PASSED_SIGNALS),
  ];
  try {
    return await wrapper.run();
  } finally {
    for (const endListening of listeners) endListening();
  }
}

/** Replaces one process at a time, until each slot runs the best target that has not failed. */
class Wrapper {
  readonly #parts: ProcessParts;
  readonly #follower: InputFollower;
  readonly #saved: SavedEnvironment;
  readonly #slots: Slot[] = [];
  /** All that run or are registered. */
  readonly #processes = new Set<InstanceProcess>();
  /** Why targets have failed, by their ids. It applies to all slots, so that no further process gets such a target. */
  readonly #refusals = new Map<string, string>();
  readonly #ending = new AbortController();
  #outcome: { readonly exitCode?: number; readonly error?: unknown } | undefined;
  /** Aborts at the next change of anything. */
  #change = new AbortController();
  /** Whether the last read of the service has failed, so that this is one line of the log. */
  #isBlocked = false;
  #replacement: { readonly slot: Slot; readonly target: Target; readonly cancel: AbortController } | undefined;

  constructor(client: Client, request: RunRequest, io: Io, saved: SavedEnvironment) {
    const { signal } = this.#ending;
    const log = (line: string): void => void io.stderr.write(`dister: ${printable(line)}\n`);
    const metaOf = (process: InstanceProcess) =>
      reportsMeta(reportsOf(this.#follower, this.#follower.inputs, process, this.#refusals));
    this.#parts = { client, request, env: io.env, signal, log, metaOf };
    this.#follower = new InputFollower(request.service, request.env, {
      client,
      signal,
      log,
      onChange: () => this.#changed(),
    });
    this.#saved = saved;
  }

  async run(): Promise<number> {
    try {
      await this.#startSlots();
      while (this.#outcome === undefined) await this.#reconcile();
    } catch (error) {
      this.end({ error });
    }
    const processes = [...this.#processes];
    await Promise.all(processes.map((process) => this.#remove(process)));
    const { exitCode, error } = this.#outcome!;
    if (error !== undefined) throw error;
    return exitCode ?? processes.find((process) => ![0, TERMINATED].includes(process.exitCode!))?.exitCode ?? EXIT.done;
  }

  end(outcome: { readonly exitCode?: number; readonly error?: unknown }): void {
    this.#outcome ??= outcome;
    this.#ending.abort();
    this.#changed();
  }

  passOn(signal: NodeJS.Signals): void {
    for (const { tree } of this.#processes) tree.signal(signal);
  }

  async #startSlots(): Promise<void> {
    const { client, request, signal } = this.#parts;
    // Only a replacement needs this right, which can be weeks later. In the background, because the cluster can be down.
    client.services.get(request.service, { signal }).catch((error: unknown) => {
      if (isDisterError(error, "DISTER_ERR_DENIED")) this.end({ error });
    });
    const environment = request.env === undefined ? undefined : await this.#saved.read();
    const saved = environment && { id: "saved", environment };
    await this.#follower.start(saved);
    const { stored } = this.#follower.inputs;
    const { problem } = stored.environment;
    if (problem !== undefined) {
      if (saved === undefined) throw new CommandError("DISTER_ERR_INVALID", `${request.env}: ${problem}`, EXIT.failed);
      this.#parts.log(`${request.env}: ${problem}`);
      this.#refuse(stored, problem);
    }
    while (this.#slots.length < request.count && this.#outcome === undefined) {
      await this.#startSlot(problem === undefined ? stored : saved!, saved ?? stored);
    }
  }

  async #startSlot(target: Target, fallback: Target): Promise<void> {
    const { request, log } = this.#parts;
    const name = `${hostname().replace(/\..*/, "")}-${randomBytes(3).toString("hex")}`;
    const current = await this.#start({ name, startCount: 0 }, target);
    this.#slots.push({ name, startCount: 1, current, fallback });
    const onStarted = (failure: string | undefined): void => {
      if (current.isStopping || current.exitCode !== undefined) return;
      if (failure === undefined) return this.#passed(current);
      log(`${current.id} does not pass its check at ${request.host ?? "127.0.0.1"}:${current.port}: ${failure}`);
      if (!satisfies(current.target, fallback))
        this.#refuse(current.target, `the new process fails its check: ${failure}`);
    };
    // In the background, because another value can be what a program that does not pass is waiting for.
    current.started.then(onStarted, (error: unknown) => this.end({ error }));
  }

  /** Replaces one process, or else waits for a change. */
  async #reconcile(): Promise<void> {
    const change = new AbortController();
    this.#change = change;
    const due = this.#slots.filter((slot) => this.#isDue(slot));
    // A slot without a process comes first.
    const slot = due.find(({ current }) => current.exitCode !== undefined) ?? (await this.#firstReplaceable(due));
    if (change.signal.aborted) return;
    if (slot === undefined) return await sleep(systemClock, due.length > 0 ? WAIT_MS : 3_600_000, change.signal);
    const target = this.#targetOf(slot);
    if (target === undefined) return this.end({ exitCode: slot.current.exitCode! || EXIT.failed });
    this.#replacement = { slot, target, cancel: new AbortController() };
    await this.#replace(slot, target, this.#replacement.cancel.signal);
    this.#replacement = undefined;
    this.#changed();
  }

  #targetOf({ name, fallback }: Slot): Target | undefined {
    return [...wantedTargets(this.#follower.inputs, name), fallback].find(({ id }) => !this.#refusals.has(id));
  }

  #isDue(slot: Slot): boolean {
    const target = this.#targetOf(slot);
    return slot.current.exitCode !== undefined || (target !== undefined && !satisfies(slot.current.target, target));
  }

  async #firstReplaceable(due: readonly Slot[]): Promise<Slot | undefined> {
    const { client, request, log } = this.#parts;
    const { signal } = this.#change;
    if (due.length === 0) return undefined;
    const service = await client.services
      .get(request.service, { signal, consistency: "linearizable" })
      .catch((error: Error) => {
        if (!signal.aborted && !this.#isBlocked) log(`cannot replace a process yet: ${error.message}`);
        return null;
      });
    if (!signal.aborted) this.#isBlocked = service === null;
    return service === null ? undefined : due.find((slot) => this.#isReplaceable(slot, service?.instances ?? []));
  }

  #isReplaceable(slot: Slot, instances: readonly Instance[]): boolean {
    const { port, startTimeout } = this.#parts.request;
    const { id, target } = slot.current;
    const { state, retained } = instances.find((instance) => instance.id === id) ?? {};
    // An operator has taken it out of use, and its replacement would be in use.
    if (state === "draining" || state === "maintenance") return false;
    // All instances can be critical and still serve, if only the node that checks them has failed.
    if (port === undefined || target.trial === undefined || (state === "critical" && !retained)) return true;
    // A replacement leaves a gap here, so the instances return from a trial stage by stage.
    const { trial } = target;
    slot.waitingSinceMs ??= systemClock.nowMs();
    const waitedMs = systemClock.nowMs() - slot.waitingSinceMs;
    if (waitedMs > startTimeout * (trial.stages.length - trialStage(trial, slot.name))) return true;
    const reports = instances.flatMap(({ meta }) => configReports(meta));
    // The first read can lack the drain of a stage that has just begun.
    return waitedMs >= WAIT_MS && !isLaterStageBusy(trial, slot.name, reports);
  }

  async #replace(slot: Slot, target: Target, signal: AbortSignal): Promise<void> {
    const { request, log } = this.#parts;
    const old = slot.current;
    let next: InstanceProcess | undefined;
    let failure = target.environment.problem;
    slot.waitingSinceMs = undefined;
    try {
      if (failure === undefined) {
        if (request.port !== undefined) await old.stop();
        signal.throwIfAborted();
        next = await this.#start(slot, target);
        failure = await next.passes(signal);
      }
    } catch (error) {
      if (!signal.aborted) failure = (error as Error).message;
      else if (next !== undefined && this.#outcome === undefined) return await this.#remove(next);
      else return;
    }
    if (failure === undefined) {
      slot.current = next!;
      this.#passed(next!);
      this.#changed();
      return await this.#remove(old);
    }
    log(`${next?.id ?? slot.name} has failed ${targetText(target, request.env)}: ${failure}`);
    // A process must not remain on a trial that has ended.
    const isRepeated = old.exitCode === undefined && old.target.trial !== undefined && target.id === slot.fallback.id;
    if (!isRepeated) this.#refuse(target, failure);
    if (next !== undefined) await this.#remove(next);
    if (isRepeated) await sleep(systemClock, RETURN_RETRY_MS, signal);
  }

  async #start(slot: Pick<Slot, "name" | "startCount">, target: Target): Promise<InstanceProcess> {
    const { request, log } = this.#parts;
    const names = { id: `${slot.name}.${++slot.startCount}`, slot: slot.name };
    const process = await InstanceProcess.start(this.#parts, names, target);
    this.#processes.add(process);
    log(`${process.id} starts at port ${process.port} ${targetText(target, request.env)}`.trimEnd());
    void process.tree.ended.then(() => this.#ended(process));
    return process;
  }

  #passed(process: InstanceProcess): void {
    this.#parts.log(`${process.id} passes`);
    // It can have ended while it was a candidate, which `#ended` ignores.
    if (process.exitCode === undefined) this.#keep(process);
    else this.#ended(process);
  }

  /** Makes the target of a process that has passed the one to return to, unless it is a trial. */
  #keep({ slot: name, target }: InstanceProcess): void {
    const { request, log } = this.#parts;
    if (target.trial !== undefined) return;
    this.#slots.find((slot) => slot.name === name)!.fallback = {
      ...target,
      restart: undefined,
      id: `kept ${target.id}`,
    };
    if (request.env === undefined) return;
    this.#saved.save(target.environment).catch((error: Error) => log(`cannot save ${request.env}: ${error.message}`));
  }

  #ended(process: InstanceProcess): void {
    const { log } = this.#parts;
    const slot = this.#slots.find(({ current }) => current === process);
    if (process.isStopping || slot === undefined) return;
    log(`${process.id} has ended by itself with code ${process.exitCode}`);
    // Otherwise its environment is on trial, or has never passed.
    const isProven = process.target.trial === undefined && satisfies(process.target, slot.fallback);
    if (isProven) return this.end({ exitCode: process.exitCode! });
    void process.stop();
    this.#refuse(process.target, process.endText);
  }

  #refuse({ id }: Target, reason: string): void {
    this.#refusals.set(id, reason);
    this.#changed();
  }

  async #remove(process: InstanceProcess): Promise<void> {
    await process.stop();
    await process.leave();
    this.#processes.delete(process);
    this.#parts.log(`${process.id} has stopped${process.exitCode === KILLED ? " by SIGKILL" : ""}`);
  }

  /** Brings all that needs no waiting up to date. */
  #changed(): void {
    for (const slot of this.#slots) {
      const [{ current }, target] = [slot, this.#targetOf(slot)];
      if (target === undefined || current.isStopping || !satisfies(current.target, target)) continue;
      const wasOnTrial = current.target.trial !== undefined;
      current.target = target;
      if (wasOnTrial) this.#keep(current);
    }
    for (const process of this.#processes) process.report();
    if (this.#replacement !== undefined) {
      const { slot, target, cancel } = this.#replacement;
      const wanted = this.#targetOf(slot);
      if (this.#outcome !== undefined || wanted === undefined || !satisfies(target, wanted)) cancel.abort();
    }
    this.#change.abort();
  }
}
