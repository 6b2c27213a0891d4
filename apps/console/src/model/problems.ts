import type { HealthReport, NodeView, Service } from "@dister/client";
import { type Application, problemsOf } from "@dister/deploy/browser";
import { bytesText, countText, durationText, numberText } from "@dister/model";
import { fullness, isInUse, type OwnerUsage } from "@dister/types/internal";
import { hrefOf } from "./address.ts";
import { isDown, isProtected, stateCounts } from "./services.ts";
import type { Status } from "./status.ts";

/** The levels of problems, most urgent first. */
const LEVELS = ["down", "critical", "warning"] as const;

export interface Problem {
  readonly level: (typeof LEVELS)[number];
  readonly title: string;
  readonly detail: string;
  readonly href: string;
}

const LAG_ENTRIES_MAX = 1_000;
const DISK_FREE_SHARE_MIN = 0.1;
/** The fraction of a limit from which usage is shown as a warning. */
export const WARNING_PART = 0.8;

/** Returns what needs attention, most urgent first. */
export function findProblems(
  health: HealthReport | undefined,
  status: Status | undefined,
  services: readonly Service[],
  applications: readonly Application[] = [],
): Problem[] {
  return [
    ...nodeProblems(health, status),
    ...(status?.members ?? []).flatMap(memberProblems),
    ...(status?.owners ?? []).flatMap(shareProblems),
    ...services.flatMap(serviceProblems),
    ...applications.flatMap(applicationProblems),
  ].sort((a, b) => LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level));
}

function* nodeProblems(health: HealthReport | undefined, status: Status | undefined): Generator<Problem> {
  const href = hrefOf("members");
  if (health?.ready === false) {
    const title = health.leader === null ? "No leader" : "This node is not ready";
    yield { level: "down", title, detail: status?.waitingFor ?? health.reason ?? "", href };
  }
  for (const { title, advice } of status?.nodeProblems ?? []) yield { level: "critical", title, detail: advice, href };
  if (status?.disk && status.disk.freeBytes < status.disk.totalBytes * DISK_FREE_SHARE_MIN) {
    const detail = `${bytesText(status.disk.freeBytes)} of ${bytesText(status.disk.totalBytes)} free`;
    yield { level: "warning", title: `The disk of ${status.node.name} is almost full`, detail, href };
  }
}

function memberProblems({ name, status, silentMs, mark, lag }: NodeView): Problem[] {
  const href = hrefOf("members");
  const contact = silentMs === null ? "No contact" : `No contact for ${durationText(silentMs)}`;
  if (status === 0) return [{ level: "critical", title: `${name} is dead`, detail: contact, href }];
  if (mark) return [{ level: "critical", title: `${name} has lost log entries`, detail: mark, href }];
  if (lag === null || lag <= LAG_ENTRIES_MAX) return [];
  return [{ level: "warning", title: `${name} lags`, detail: `${numberText(lag)} entries behind the leader`, href }];
}

function shareProblems(usage: OwnerUsage): Problem[] {
  const part = fullness(usage);
  if (part < WARNING_PART) return [];
  const title = `The share of ${usage.owner ?? "records without an owner"} is ${part < 1 ? "almost full" : "full"}`;
  const detail = `${Math.floor(100 * part)} % used; writes beyond it are refused`;
  return [{ level: "warning", title, detail, href: hrefOf("usage") }];
}

function serviceProblems(service: Service): Problem[] {
  const { name, instances } = service;
  const detail = `${numberText(instances.filter(isInUse).length)} of ${countText(instances.length, "instance")} in use`;
  const href = hrefOf(`services/${name}`);
  if (isDown(service)) return [{ level: "down", title: `${name} is down`, detail, href }];
  const worst = stateCounts(instances).find(({ state }) => state !== "absent");
  if (worst?.state !== "critical" && worst?.state !== "warning") return [];
  const title = isProtected(service)
    ? `${name} keeps using critical instances, because many failed at once`
    : `${name} has ${countText(worst.count, worst.state === "critical" ? "critical instance" : "warning")}`;
  return [{ level: worst.state, title, detail, href }];
}

function applicationProblems(application: Application): Problem[] {
  const href = hrefOf(`services/${application.service}`);
  return problemsOf(application).map(({ title, advice }) => ({
    level: "critical",
    title,
    detail: advice,
    href,
  }));
}
