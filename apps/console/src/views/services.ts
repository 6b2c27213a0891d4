import { type InstanceState, type InstanceView, type ServiceView, STATUS, writtenAddress } from "@dister/types";
import type { Part } from "../model.ts";
import { badge, type Cell, type Column, nothing, table } from "./table.ts";
import { foreignText } from "./text.ts";
import { element, type Tree } from "./tree.ts";

const COLUMNS: readonly Column[] = [
  { title: "Service" },
  { title: "Type" },
  { title: "Instance", class: "wide" },
  { title: "Address", class: "wide" },
  { title: "Priority", class: "number" },
  { title: "Checked every", class: "number" },
  { title: "State" },
];

/** Maximum number of instances in the table; tens of thousands would block the browser. */
export const INSTANCES_SHOWN_MAX = 500;

/** Color of each state. */
const BADGES: Readonly<Record<InstanceState, "good" | "warn" | "bad" | "plain">> = {
  passing: "good",
  warning: "warn",
  critical: "bad",
  unknown: "plain",
  draining: "warn",
  maintenance: "warn",
};

/** The services with their instances and their states. */
export function servicesView(part: Part<readonly ServiceView[]>): Tree {
  if (!part.ok) return nothing(`Cannot read the services: ${part.message}`);
  if (part.data.length === 0) return nothing("There are no services.");
  const instances = part.data.flatMap((service) => service.node.map((node) => ({ service, node })));
  const used = instances.filter(({ node }) => node.status === STATUS.alive).length;
  const caption = `${counted(part.data.length, "service")}, ${used} of ${counted(instances.length, "instance")} in use`;
  const rows = instances.slice(0, INSTANCES_SHOWN_MAX).map(({ service, node }) => rowOf(service, node));
  const left = instances.length - rows.length;
  const more = left === 0 ? [] : [nothing(`${counted(left, "more instance")} not shown.`)];
  const guarded = part.data.filter(({ protection }) => protection !== undefined).map(({ name }) => name);
  const protection = guarded.length === 0 ? [] : [nothing(`Mass-failure protection active: ${guarded.join(", ")}.`)];
  return element("div", {}, ...protection, table(caption, COLUMNS, rows), ...more);
}

function rowOf(service: ServiceView, node: InstanceView): Cell[] {
  const checks = node.checks ?? [{ type: service.type, interval: node.interval }];
  return [
    foreignText(service.name),
    checks.map(({ type }) => type).join(", ") || "-",
    foreignText(node.id),
    foreignText(addressOf(node)),
    String(node.priority),
    checks.map(({ interval = node.interval }) => `${interval} ms`).join(", ") || "-",
    badge(BADGES[node.state], stateText(node)),
  ];
}

function stateText({ state, status }: InstanceView): string {
  return status === STATUS.alive && state !== "passing" ? `${state} (in use)` : state;
}

/** URL or address of an instance, without user and password. */
function addressOf({ url, host, port }: InstanceView): string {
  if (url !== undefined && url !== "") return url;
  return writtenAddress(host ?? "", port ?? null);
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
