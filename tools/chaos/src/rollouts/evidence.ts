import { existsSync, readFileSync } from "node:fs";

/** What a value does to a program: `later` is after {@link FAILS_AFTER_MS}. */
export const HARMS = ["crash", "crash-later", "error-later"] as const;
export const FAILS_AFTER_MS = 2_000;
/** Harms that the check does not show: every real request gets 404, or every third gets 500. */
export const REQUEST_HARMS = ["lost-routes", "some-errors"] as const;
/** With `broken-fetch`, the fetch of the release fails after half of its files. */
export type Harm = (typeof HARMS)[number] | (typeof REQUEST_HARMS)[number] | "broken-fetch";

/** The services whose instances run canaries, and get requests. */
export const CANARY_SERVICES: readonly string[] = ["free", "released"];
export const INSTANCE_LEASE_MS = 4_000;
export const ROLLOUT_LEASE_MS = 10_000;
/** What a busy machine may add to a lease, or to the way of a change. */
export const MARGIN_MS = 4_000;

/** The variables and the release of a version, here called its value. The name is unique. */
export interface Setting {
  readonly NAME: string;
  readonly HARM?: Harm | undefined;
  readonly RELEASE?: string | undefined;
}

/** A line that a program writes about itself. All times are from the wall clock of this machine. */
export interface ProgramEvent {
  readonly atMs: number;
  /** The `dister run` that has started it. */
  readonly member: string;
  readonly service: string;
  /** The id of its instance in the cluster. */
  readonly instance: string;
  /** Identifies the process: its slot, a dot, and its pid. A process and its replacements under one member share a slot. */
  readonly id: string;
  /** `request`: a real request, logged twice a second at most. `incomplete`: its directory lacks a file of its release. */
  readonly type: "value" | "serving" | "request" | "incomplete" | "ending";
  /** For `value`. */
  readonly setting?: Setting;
}

/** A change of an instance, from a watch of the services. */
export interface InstanceEvent {
  readonly atMs: number;
  /** The `dister run` that has registered the instance. Its successor uses the same id, so the id would not tell them apart. */
  readonly member: string;
  /** `failed`: it is critical, and callers do not use it. */
  readonly type: "serving" | "ending" | "failed";
}

/** A stored version, from a watch of the keys. */
export interface StoredValue {
  /** When its command made it, which is shortly before the write. */
  readonly atMs: number;
  readonly service: string;
  readonly name: string;
  readonly isRollback: boolean;
}

/** The trial of a value, from a watch of the keys. A rollout that begins again after an outage has several. */
export interface SeenTrial {
  readonly service: string;
  readonly name: string;
  readonly fromMs: number;
  toMs: number;
  /** Whether it has given any canary requests, and whether it has told any instance to switch. */
  hasCompared?: boolean;
  hasSwitched: boolean;
}

/** The end of a time that has not ended. Unlike infinity, it can be written as JSON. */
export const NEVER_MS = Number.MAX_SAFE_INTEGER;

/**
 * A time in which a nemesis has taken a member out. The members `nodes` and `agent` stand for the servers and the client node,
 * and `disk` for the disk of the state files.
 */
export interface Outage {
  readonly member: string;
  readonly fromMs: number;
  toMs: number;
}

export interface FinishedRollout {
  readonly service: string;
  /** Of its value; absent for a restart. */
  readonly name: string | undefined;
  readonly harm: Harm | undefined;
  readonly endMs: number;
  /** Null if a signal has ended it. */
  readonly code: number | null;
}

/** All that the checks use. None of it comes from the reports of instances, or from the status of a rollout. */
export interface Evidence {
  readonly programs: readonly ProgramEvent[];
  readonly instances: readonly InstanceEvent[];
  readonly stored: readonly StoredValue[];
  readonly trials: readonly SeenTrial[];
  readonly outages: readonly Outage[];
  readonly rollouts: readonly FinishedRollout[];
}

export function readProgramEvents(path: string): ProgramEvent[] {
  const lines = existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
  return lines.map((line) => JSON.parse(line) as ProgramEvent);
}

export function isRequestHarm(harm: Harm | undefined): boolean {
  return REQUEST_HARMS.some((one) => one === harm);
}

export function slotName(id: string): string {
  return id.replace(/\.\d+$/, "");
}

/** Returns the end of the first `calmMs` without an outage after `startMs`. The outages are in the order of their starts. */
export function afterCalm(startMs: number, calmMs: number, outages: readonly Outage[]): number {
  let endMs = startMs + calmMs;
  for (const { fromMs, toMs } of outages) if (fromMs < endMs) endMs = Math.max(endMs, toMs + calmMs);
  return endMs;
}
