import type { LockView, WatchEvent } from "@dister/client";
import type { MemberView } from "@dister/types/internal";
import type { ShowFlag } from "../kv/hidden.ts";
import { pairText } from "../kv/kv.ts";
import { stateText } from "../service/instance-table.ts";
import { printable } from "../terminal/table.ts";

/** Formats an event as one line. Returns undefined for `progress` events, which only programs need. */
export function eventText(event: WatchEvent, flag: ShowFlag): string | undefined {
  switch (event.type) {
    case "put":
      return `put ${pairText(event, flag)}`;
    case "delete":
    case "expire":
      return printable(`${event.type} ${event.key}`);
    case "settings":
      return printable(`${event.settings === null ? "delete" : "service"} ${event.name}`);
    case "instance":
      return printable(`${event.name} ${event.id}: ${event.instance === null ? "removed" : stateText(event.instance)}`);
    case "lock":
      return printable(`${event.name}: ${lockText(event.lock)}`);
    case "members":
      return printable(event.members.map(memberText).join(", "));
    case "compacted":
      return "changes may be missing; the current state follows";
    case "progress":
      return undefined;
  }
}

function lockText(lock: LockView | null): string {
  if (lock === null) return "free";
  const { holder, waiting } = lock;
  const value = holder === null || holder.value === "" ? "" : ` by ${holder.value}`;
  const state = holder === null ? "free" : `held${value} (token ${holder.token})`;
  return waiting === 0 ? state : `${state}, ${waiting} waiting`;
}

function memberText({ name, role, voter }: MemberView): string {
  return `${name} (${role !== "server" ? role : voter ? "voter" : "learner"})`;
}
