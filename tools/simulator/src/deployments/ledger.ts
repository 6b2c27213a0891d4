import type { Counts, Head, Trial, Version } from "@dister/deploy/internal/browser";
import { deployKeys } from "@dister/model/deploys";
import type { World } from "../applications/world.ts";
import { JobRules } from "./job-rules.ts";
import { type Behavior, behaviorOf, SERVICE } from "./process.ts";
import { readRecord } from "./records.ts";
import { RejectionRules } from "./rejection-rules.ts";

const KEYS = deployKeys(SERVICE);
/** A restored cluster needs longer than this for its first write. */
const RESTORE_POLL_MS = 50;

/** What has really happened to the versions in the cluster, also across restores. The rules compare the machines with it. */
export class Ledger {
  /** The `runId` of each version that a rollout has tried, and of each that a rollback has restored. */
  readonly vouchedFor = new Set<string>();
  /** The `runId` of each version of which a process has started. */
  readonly started = new Set<string>();
  /** The current version, if a change after it was tried or rejected. */
  attemptedAfter: Version | undefined;
  /** When a `reconcile` has last run; infinite while one may be running. */
  decidedMs = Number.NEGATIVE_INFINITY;
  readonly rejections: RejectionRules;
  /** Present if the releases have a release command. */
  readonly jobs: JobRules | undefined;
  readonly #world: World;
  /** Each head that was ever written, by its position, with the position of the head that it has replaced. */
  readonly #heads = new Map<string, { readonly parent: string | undefined; readonly atMs: number }>();
  /** When each version was last written as the current one, by its `runId`. */
  readonly #storedMs = new Map<string, number>();
  /** When each trial has ended, by its `runId`. The running one has no entry. */
  readonly #trialEndsMs = new Map<string, number>();
  #trialId: string | undefined;
  #lastHead: Head | undefined;
  #historyCount = 1;

  constructor(world: World, hasJobs: boolean) {
    this.jobs = hasJobs ? new JobRules(world) : undefined;
    this.#world = world;
    this.rejections = new RejectionRules(world);
  }

  /** After an automatic rollback, it is the head that this amounts to. */
  get head(): Head | undefined {
    this.#noteRestore();
    return this.#lastHead;
  }

  get counts(): Counts {
    return (this.#read(KEYS.scale) ?? {}) as Counts;
  }

  /** Whether the current version waits for its release command. */
  get isHeld(): boolean {
    return this.#world.cluster.history.state.kv(KEYS.hold) !== undefined;
  }

  watch(): void {
    this.#world.cluster.listeners.add((event) => {
      if (event.type !== "kv") return;
      const { key, record, logId } = event;
      if (key === KEYS.trial) this.#noteTrial(record === null ? undefined : readRecord<Trial>(record.value).version);
      if (record === null) return;
      if (key === KEYS.bake) this.rejections.noteBake(record.value, logId);
      if (key === KEYS.alert) this.rejections.noteAlert(record.value);
      if (key === KEYS.verdict) this.#noteVerdict(record.value);
      if (key !== KEYS.head) return;
      const head = readRecord<Head>(record.value);
      this.rejections.noteHead(head, this.#lastHead, logId);
      this.#noteHead(head);
    });
    this.#watchRestores();
  }

  /** When a version was last written as the current one, if ever. */
  storedAtMs(runId: string): number | undefined {
    return this.#storedMs.get(runId);
  }

  /** When a head was written. Undefined for the head of a local rollback. */
  writtenAtMs(head: Head): number | undefined {
    return this.#heads.get(positionOf(head))?.atMs;
  }

  /** When the trial of a version has ended, unless that version was ever stored. */
  rolledBackAtMs(runId: string): number | undefined {
    return this.#storedMs.has(runId) ? undefined : this.#trialEndsMs.get(runId);
  }

  /** Whether a chain of changes in the cluster leads from one head to another. */
  leads(from: Head, to: Head): boolean {
    let position: string | undefined = positionOf(to);
    while (position !== undefined && position !== positionOf(from)) position = this.#heads.get(position)?.parent;
    return position !== undefined;
  }

  #watchRestores(): void {
    this.#noteRestore();
    this.#world.simulation.after(RESTORE_POLL_MS, "the ledger looks for a restore", () => this.#watchRestores());
  }

  /** A restore changes the keys without an event. It also ends the trial, even if the backup has it. */
  #noteRestore(): void {
    const { histories } = this.#world.cluster;
    if (histories.length === this.#historyCount) return;
    this.#historyCount = histories.length;
    this.#lastHead = this.rejections.noteRestore();
    this.attemptedAfter = undefined;
    this.#noteTrial(undefined);
  }

  #noteVerdict(text: string): void {
    const head = this.rejections.noteVerdict(text);
    if (head === undefined) return;
    this.#noteHead(head);
    // An automatic rollback has rolled back the last change, so a rollback without an argument must store nothing.
    this.attemptedAfter = head.current;
  }

  #noteHead(head: Head): void {
    const { nowMs } = this.#world;
    const { runId, kind } = head.current;
    this.#world.log(`the head is ${positionOf(head)}: ${kind} #${head.current.number} ${runId}`);
    this.#notePosition(head);
    this.#storedMs.set(runId, nowMs);
    if (kind === "rollback") this.vouchedFor.add(runId);
    if (kind === "rollback") this.jobs?.exempt(head.current);
    this.#lastHead = head;
    this.attemptedAfter = undefined;
  }

  #notePosition(head: Head): void {
    const parent = this.#lastHead && positionOf(this.#lastHead);
    this.#heads.set(positionOf(head), { parent, atMs: this.#world.nowMs });
  }

  #noteTrial(version: Version | undefined): void {
    if (this.#trialId !== undefined) this.#trialEndsMs.set(this.#trialId, this.#world.nowMs);
    this.#trialId = version?.runId;
    if (version === undefined) return;
    this.#trialEndsMs.delete(version.runId);
    this.vouchedFor.add(version.runId);
    if (version.kind !== "restart") this.attemptedAfter = this.#lastHead?.current;
  }

  #read(key: string): unknown {
    const record = this.#world.cluster.history.state.kv(key);
    return record && readRecord(record.value);
  }
}

export function behaviorOfVersion({ settings }: Version): Partial<Behavior> {
  return behaviorOf(settings.processes["web"]?.command);
}

/** Whether a version has a program that works. */
export function isSound(version: Version | undefined): boolean {
  if (version?.settings.processes["web"] === undefined) return false;
  const { defect, harm } = behaviorOfVersion(version);
  return defect === undefined && harm === undefined;
}

function positionOf({ history, revision }: Head): string {
  return `${history}/${revision}`;
}
