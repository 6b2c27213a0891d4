import type { NodeView } from "@dister/client";
import { durationText } from "@dister/model/text";
import type { Column } from "../terminal/table.ts";

/** Columns of `node ls` and `status`. */
export const MEMBER_COLUMNS: readonly Column[] = [
  { title: "Name" },
  { title: "Id" },
  { title: "Api" },
  { title: "Role" },
  { title: "Status" },
  { title: "Lag", align: "right" },
  { title: "Contact", align: "right" },
  { title: "Version" },
];

/** One member as a row of {@link MEMBER_COLUMNS}. */
export function memberRow(member: NodeView, leader: string | null): string[] {
  const { name, id, ip, ports, lag, silentMs, version } = member;
  const host = ip.includes(":") ? `[${ip}]` : ip;
  const contact = typeof silentMs !== "number" ? "-" : `${durationText(silentMs)} ago`;
  const api = `${host}:${ports?.api ?? "?"}`;
  return [name, id, api, roleOf(member, leader), statusOf(member), lag?.toString() ?? "-", contact, version];
}

/** Returns a member's role for display. A server is shown as `leader`, `voter`, or `learner`. */
function roleOf({ id, role, voter }: NodeView, leader: string | null): string {
  if (id === leader) return "leader";
  if (role !== "server") return role;
  return voter ? "voter" : "learner";
}

function statusOf({ mark, status }: NodeView): string {
  return mark ?? status;
}
