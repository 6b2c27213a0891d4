import {
  CANARY_SERVICES,
  type Evidence,
  type InstanceEvent,
  MARGIN_MS,
  type ProgramEvent,
  slotName,
} from "./evidence.ts";
import { rollbackViolations } from "./rollback-checks.ts";
import { harmViolations, leftoverViolations } from "./trial-checks.ts";

/** A process or an instance begins or ceases to serve. */
interface Change {
  /** What must keep serving: a slot, or the instance of a member. */
  readonly place: string;
  /** The process, or the instance. */
  readonly id: string;
  readonly type: (ProgramEvent | InstanceEvent)["type"];
  readonly atMs: number;
  /** The first event of the process. */
  readonly start: ProgramEvent;
}

/** A time in which a slot or an instance does not serve. */
interface Gap {
  /** The first event of the last process that has served. */
  readonly last: ProgramEvent;
  readonly fromMs: number;
  toMs: number;
}

const UNKNOWN_OUTCOME = 5;
/** The exit code of a change that is stored, although a skipped instance has not followed. */
const NOT_FOLLOWED = 14;

export function rolloutViolations(evidence: Evidence): string[] {
  return [
    ...harmViolations(evidence),
    ...leftoverViolations(evidence),
    ...directoryViolations(evidence),
    ...boundViolations(evidence, "by their own logs", processGaps(evidence)),
    ...boundViolations(evidence, "by a watch", findGaps(instanceChanges(evidence))),
    ...exitViolations(evidence),
    ...rollbackViolations(evidence),
  ];
}

/** When only servers fail, at least nine in ten good rollouts must finish. */
export function progressViolations({ rollouts }: Pick<Evidence, "rollouts">): string[] {
  const doneCount = rollouts.filter(({ code }) => code === 0).length;
  const isEnough = doneCount > 0 && doneCount >= 0.9 * rollouts.length;
  return isEnough ? [] : [`only ${doneCount} of ${rollouts.length} good rollouts have finished`];
}

function directoryViolations({ programs }: Evidence): string[] {
  const ids = new Set(programs.filter(({ type }) => type === "incomplete").map(({ id }) => id));
  return [...ids].map((id) => `${id} has run in an incomplete directory`);
}

/** Free ports allow no gap, and fixed ports one at a time, because each of their stages adds one instance. */
function boundViolations(evidence: Evidence, source: string, found: readonly Gap[]): string[] {
  const gaps = found.filter((gap) => !isExcused(evidence, gap));
  const text = ({ last, fromMs, toMs }: Gap) => `${last.id} from ${fromMs} to ${toMs}`;
  return gaps.flatMap((gap, at) => {
    if (CANARY_SERVICES.includes(gap.last.service)) return [`a gap with free ports, ${source}: ${text(gap)}`];
    const other = gaps.slice(0, at).find(({ last, toMs }) => last.service === "fixed" && toMs > gap.fromMs);
    return other ? [`more than one stage does not serve, ${source}: ${text(other)}, and ${text(gap)}`] : [];
  });
}

/** Returns the gaps of the slots of `dister run`, by the logs of their processes. */
function processGaps(evidence: Evidence): Gap[] {
  const { programs } = evidence;
  const starts = new Map(programs.filter(({ type }) => type === "value").map((event) => [event.id, event]));
  const changes = programs.map(({ id, type, atMs }) => ({
    place: slotName(id),
    id,
    type,
    atMs,
    start: starts.get(id)!,
  }));
  return findGaps(changes).filter(
    (gap) => wasInUse(programs, gap) && !hasStandIn(programs, gap) && !isRolledBackSwitch(evidence, gap),
  );
}

/** Returns the changes of the instances, each with the last process that its member had started by then. */
function instanceChanges({ programs, instances }: Evidence): Change[] {
  const starts = programs.filter(({ type }) => type === "value");
  return instances.flatMap(({ member, type, atMs }) => {
    const start = starts.findLast((event) => event.member === member && event.atMs <= atMs);
    return start === undefined ? [] : [{ place: member, id: member, type, atMs, start }];
  });
}

/** Returns the gaps in the order of their starts. */
function findGaps(changes: readonly Change[]): Gap[] {
  const places = new Map<string, { readonly serving: Set<string>; last: ProgramEvent; gap: Gap | undefined }>();
  const gaps: Gap[] = [];
  for (const { place: name, id, type, atMs, start } of changes) {
    const place = places.get(name) ?? { serving: new Set(), last: start, gap: undefined };
    places.set(name, place);
    if (type === "serving") {
      place.serving.add(id);
      if (place.gap !== undefined) place.gap.toMs = atMs;
      [place.last, place.gap] = [start, undefined];
    } else if (type === "ending" && place.serving.delete(id) && place.serving.size === 0) {
      place.gap = { last: place.last, fromMs: atMs, toMs: Number.POSITIVE_INFINITY };
      gaps.push(place.gap);
    }
  }
  return gaps;
}

/**
 * Whether the slot had been in use before the gap. A process listens before it has passed its check. If another version arrives
 * meanwhile, the first process of a slot is stopped at once, because no request has reached it.
 */
function wasInUse(programs: readonly ProgramEvent[], { last, fromMs }: Gap): boolean {
  if (!CANARY_SERVICES.includes(last.service)) return true;
  return programs.some(
    ({ type, id, atMs }) => type === "request" && atMs <= fromMs && slotName(id) === slotName(last.id),
  );
}

/** Whether an old process of another slot serves in place of this one, so that its member has one process for each slot all the time. */
function hasStandIn(programs: readonly ProgramEvent[], { last, fromMs, toMs }: Gap): boolean {
  const own = programs.filter(({ member }) => member === last.member);
  const slotCount = new Set(own.map(({ id }) => slotName(id))).size;
  const serving = new Set<string>();
  for (const { id, type, atMs } of own.toSorted((a, b) => a.atMs - b.atMs)) {
    if (type === "serving") serving.add(id);
    if (type === "ending" && serving.delete(id) && atMs >= fromMs && atMs < toMs && serving.size < slotCount)
      return false;
  }
  return toMs !== Number.POSITIVE_INFINITY;
}

/**
 * Whether a trial was rolled back while a standby served in place of the first slot. That leaves the standby alone until the first
 * slot has started again; see "During a rollout" in packages/supervisor/docs/supervisor.md.
 */
function isRolledBackSwitch({ programs, trials }: Evidence, { last, fromMs, toMs }: Gap): boolean {
  const first = `${last.member}/1`;
  const others = programs.filter(({ member, id }) => member === last.member && slotName(id) !== first);
  const hasEnded = ({ id }: ProgramEvent) =>
    others.some((one) => one.id === id && one.type === "ending" && one.atMs < toMs);
  const served = others.filter(({ type, atMs }) => type === "serving" && atMs < fromMs);
  const canary = served.at(-1);
  if (slotName(last.id) !== first || canary === undefined || !hasEnded(canary) || served.every(hasEnded)) return false;
  const trial = trials.findLast((one) => one.service === last.service && one.fromMs <= canary.atMs);
  return trial?.hasSwitched === true && fromMs <= trial.toMs + MARGIN_MS && toMs !== Number.POSITIVE_INFINITY;
}

function isExcused({ outages, stored, instances }: Evidence, { last, fromMs, toMs }: Gap): boolean {
  const own = outages.filter(({ member }) => member === last.member);
  if (own.some((outage) => outage.fromMs < toMs && fromMs < outage.toMs)) return true;
  if (CANARY_SERVICES.includes(last.service)) return false;
  // Callers had already stopped using the instance.
  const states = instances.filter(
    ({ member, type, atMs }) => member === last.member && type !== "ending" && atMs < toMs,
  );
  if (states.at(-1)?.type === "failed") return true;
  // A value that is stored without having been on trial at a fixed port stops it at once.
  const names = stored
    .filter(({ service, atMs }) => service === last.service && atMs <= fromMs)
    .map(({ name }) => name);
  return names.slice(0, -1).includes(last.setting!.NAME);
}

function exitViolations({ rollouts, stored }: Evidence): string[] {
  return rollouts.flatMap(({ name, code }) => {
    if (name === undefined || code === null || code === UNKNOWN_OUTCOME) return [];
    const isStored = stored.some((value) => value.name === name);
    if (isStored === (code === 0 || code === NOT_FOLLOWED)) return [];
    return [`the rollout of ${name} has ended with code ${code}, and the value is ${isStored ? "" : "not "}stored`];
  });
}
