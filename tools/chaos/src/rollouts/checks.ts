import { type Evidence, type InstanceEvent, type ProgramEvent, slotName } from "./evidence.ts";

/** A time in which no process of a slot serves. */
interface Gap {
  /** The first event of the last process that has served. */
  readonly last: ProgramEvent;
  readonly fromMs: number;
  toMs: number;
}

const UNKNOWN_OUTCOME = 5;

export function rolloutViolations(evidence: Evidence): string[] {
  return [
    ...harmViolations(evidence),
    ...boundViolations(evidence, "by their own logs", evidence.programs),
    ...boundViolations(evidence, "by a watch", evidence.instances),
    ...exitViolations(evidence),
  ];
}

/** The first stage of each rollout has one slot. */
function harmViolations({ programs, stored }: Evidence): string[] {
  const harmed = programs.filter(({ setting }) => setting?.HARM !== undefined);
  return [...Map.groupBy(harmed, ({ setting }) => setting!.NAME)].flatMap(([name, events]) => {
    const slots = [...new Set(events.map(({ id }) => slotName(id)))];
    return [
      ...(slots.length > 1 ? [`the harmful ${name} has passed its stage: ${slots.join(", ")}`] : []),
      ...(stored.some((value) => value.name === name) ? [`the harmful ${name} is stored`] : []),
    ];
  });
}

/** Free ports allow no gap, and fixed ports one at a time, because each of their stages adds one instance. */
function boundViolations(
  evidence: Evidence,
  source: string,
  events: readonly (ProgramEvent | InstanceEvent)[],
): string[] {
  const gaps = findGaps(evidence, events).filter((gap) => !isExcused(evidence, gap));
  const text = ({ last, fromMs, toMs }: Gap) => `${last.id} of ${last.member} from ${fromMs} to ${toMs}`;
  return gaps.flatMap((gap, at) => {
    if (gap.last.service === "free") return [`a slot with free ports does not serve, ${source}: ${text(gap)}`];
    const other = gaps.slice(0, at).find(({ last, toMs }) => last.service === "fixed" && toMs > gap.fromMs);
    return other ? [`more than one stage does not serve, ${source}: ${text(other)}, and ${text(gap)}`] : [];
  });
}

/** Returns the gaps of the slots of `dister run`, in the order of their starts. */
function findGaps({ programs }: Evidence, events: readonly (ProgramEvent | InstanceEvent)[]): Gap[] {
  const wrapped = programs.filter(({ type, service }) => type === "value" && service !== "library");
  const starts = new Map(wrapped.map((event) => [event.id, event]));
  const slots = new Map<string, { readonly serving: Set<string>; last: ProgramEvent; gap: Gap | undefined }>();
  const gaps: Gap[] = [];
  for (const { id, type, atMs } of events) {
    const start = starts.get(id);
    if (start === undefined) continue;
    const slot = slots.get(slotName(id)) ?? { serving: new Set(), last: start, gap: undefined };
    slots.set(slotName(id), slot);
    if (type === "serving") {
      slot.serving.add(id);
      if (slot.gap !== undefined) slot.gap.toMs = atMs;
      [slot.last, slot.gap] = [start, undefined];
    } else if (type === "ending" && slot.serving.delete(id) && slot.serving.size === 0) {
      slot.gap = { last: slot.last, fromMs: atMs, toMs: Number.POSITIVE_INFINITY };
      gaps.push(slot.gap);
    }
  }
  return gaps;
}

function isExcused({ outages, stored, instances }: Evidence, { last, fromMs, toMs }: Gap): boolean {
  const own = outages.filter(({ member }) => member === last.member);
  if (own.some((outage) => outage.fromMs < toMs && fromMs < outage.toMs)) return true;
  if (last.service === "free") return last.setting!.HARM !== undefined;
  // Callers had already stopped using it.
  if (instances.findLast(({ id, type }) => id === last.id && type !== "ending")?.type === "failed") return true;
  // A value that is stored without having been on trial at a fixed port stops it at once.
  const names = stored.filter(({ key, atMs }) => key === last.key && atMs <= fromMs).map(({ name }) => name);
  return names.slice(0, -1).includes(last.setting!.NAME);
}

function exitViolations({ rollouts, stored }: Evidence): string[] {
  return rollouts.flatMap(({ name, code }) => {
    if (name === undefined || code === null || code === UNKNOWN_OUTCOME) return [];
    const isStored = stored.some((value) => value.name === name);
    if (isStored === (code === 0)) return [];
    return [`the rollout of ${name} has ended with code ${code}, and the value is ${isStored ? "" : "not "}stored`];
  });
}
