import type { WatchEvent } from "@dister/client";
import { isStartOutput } from "@dister/model/services";
import { countText, MEMBER_EVENT_TEXTS } from "@dister/model/text";
import type { MemberEvent } from "@dister/types/internal";
import { hrefOf } from "./address.ts";
import { progressText, rolloutTitle, rolloutTone, type ServiceRollout, statusText } from "./rollouts.ts";
import type { Leadership } from "./status.ts";

/** An entry of a timeline. */
export interface Happening {
  /** ISO 8601. */
  readonly time: string;
  readonly tone: string;
  readonly subject?: string | undefined;
  readonly href?: string | undefined;
  readonly text: string;
  readonly detail?: string | undefined;
}

export interface InstanceEvent extends Happening {
  readonly service: string;
  readonly id: string;
}

/** Equal events of different instances are merged into one timeline entry if they are at most this many milliseconds apart. */
const JOINED_MS = 10_000;

type Description = Pick<InstanceEvent, "tone" | "text" | "detail">;

interface Run {
  readonly ids: Set<string>;
  last: InstanceEvent;
}

/**
 * Converts a watch event to the timeline entries that matter to an operator. The watch must use the options `recent` and
 * `previous`.
 */
export function instanceEvents(event: WatchEvent): InstanceEvent[] {
  if (event.type !== "instance" || event.time === undefined) return [];
  const { name: service, id, time, instance, previous, output, expired } = event;
  const found: Description[] = [];
  if (instance === null) {
    found.push(expired ? { tone: "warning", text: "expired with its lease" } : { tone: "unknown", text: "removed" });
  } else if (previous) {
    const isStart = instance.state === "critical" && isStartOutput(output ?? "");
    const state = isStart ? "starting" : instance.state;
    if (instance.state !== previous.state)
      found.push({ tone: state, text: state, ...(!isStart && { detail: output }) });
  } else {
    found.push({ tone: "unknown", text: "registered" });
  }
  return found.map((description) => ({ service, id, time, ...description }));
}

/**
 * Builds the timeline of the cluster, newest first. Equal events of several instances at about the same time are merged into one
 * entry.
 */
export function clusterTimeline(
  events: readonly InstanceEvent[],
  rollouts: readonly ServiceRollout[],
  leaders: readonly Leadership[],
  memberEvents: readonly MemberEvent[] = [],
): Happening[] {
  const runs: Run[] = [];
  const open = new Map<string, Run>();
  for (const event of events) {
    const kind = JSON.stringify([event.service, event.text, event.detail]);
    let run = open.get(kind);
    if (!run || run.ids.has(event.id) || Date.parse(event.time) - Date.parse(run.last.time) > JOINED_MS) {
      run = { ids: new Set(), last: event };
      open.set(kind, run);
      runs.push(run);
    }
    run.ids.add(event.id);
    run.last = event;
  }
  const all = [
    ...memberEvents.toReversed().map(memberHappening),
    ...leaders.map(election),
    ...rollouts.flatMap(rolloutHappenings),
    ...runs.map(runHappening),
  ];
  return all.reverse().sort((a, b) => Date.parse(b.time) - Date.parse(a.time));
}

function runHappening({ ids, last }: Run): Happening {
  const { service, id, text } = last;
  const href = hrefOf(`services/${service}`, ids.size === 1 ? { instance: id } : {});
  const plural = `${countText(ids.size, "instance")}: ${text}`;
  return { ...last, subject: service, href, text: ids.size === 1 ? `${id}: ${text}` : plural };
}

function rolloutHappenings(rollout: ServiceRollout): Happening[] {
  const { service, status, startedAt, author, updatedAt, message } = rollout;
  const about = { subject: service, href: hrefOf(`services/${service}`) };
  const title = rolloutTitle(rollout);
  const start = { ...about, time: startedAt, tone: "trial", text: `${title} started by ${author}`, detail: message };
  if (status === "running") return [start];
  const end = { tone: rolloutTone(rollout), text: `${title}: ${statusText(rollout)}`, detail: progressText(rollout) };
  return [start, { ...about, time: updatedAt, ...end }];
}

function memberHappening({ time, name, type }: MemberEvent): Happening {
  const tone = type === "down" ? "critical" : "passing";
  return { time, tone, subject: name, href: hrefOf("members"), text: MEMBER_EVENT_TEXTS[type] };
}

function election({ name, leader, since, reason }: Leadership): Happening {
  const subject = name ?? leader;
  return { time: since, tone: "leader", subject, href: hrefOf("members"), text: "elected as leader", detail: reason };
}
