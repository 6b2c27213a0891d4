import type { HealthReport, NodeView, Service } from "@dister/client";
import { isInUse } from "@dister/types";
import { hrefOf } from "./address.ts";
import { bytesText, countText, durationText, numberText } from "./format.ts";
import { isProtected, stateCounts } from "./services.ts";
import type { Status } from "./status.ts";

export interface Problem {
  readonly level: "critical" | "warning";
  readonly title: string;
  readonly detail: string;
  readonly href: string;
}

const LAG_ENTRIES_MAX = 1_000;
const DISK_FREE_SHARE_MIN = 0.1;

/** Returns what needs attention, critical problems first. */
export function findProblems(
  health: HealthReport | undefined,
  status: Status | undefined,
  services: readonly Service[],
): Problem[] {
  return [
    ...nodeProblems(health, status),
    ...(status?.members ?? []).flatMap(memberProblems),
    ...services.flatMap(serviceProblems),
  ].sort((a, b) => a.level.localeCompare(b.level));
}

function* nodeProblems(health: HealthReport | undefined, status: Status | undefined): Generator<Problem> {
  const href = hrefOf("members");
  if (health?.ready === false) {
    const title = health.leader === null ? "No leader" : "This node is not ready";
    yield { level: "critical", title, detail: status?.waitingFor ?? health.reason ?? "", href };
  }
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

function serviceProblems(service: Service): Problem[] {
  const { name, instances } = service;
  const [worst] = stateCounts(instances);
  if (worst?.state !== "critical" && worst?.state !== "warning") return [];
  const title = isProtected(service)
    ? `${name} is protected after a mass failure`
    : `${name} has ${countText(worst.count, worst.state === "critical" ? "critical instance" : "warning")}`;
  const detail = `${numberText(instances.filter(isInUse).length)} of ${countText(instances.length, "instance")} in use`;
  return [{ level: worst.state, title, detail, href: hrefOf(`services/${name}`) }];
}
