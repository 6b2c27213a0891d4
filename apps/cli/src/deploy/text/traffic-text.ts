// The texts of what the proxies have counted for a version. Routes and anomalies come from other machines, so they are escaped.

import {
  namesText,
  proportionText,
  type RunningInstance,
  type Summary,
  type Totals,
} from "@dister/deploy/internal/browser";
import { countText, numberText } from "@dister/model/text";
import { formatTable, printable } from "../../terminal/table.ts";

/** The most routes or anomalies in one list. */
const ITEMS_SHOWN = 5;
const ROUTES_LEGEND = `HARMED counts the visitors whose request went wrong, even if the old version then answered it.
A verdict has other numbers, because it counts only the visitors of its comparison.`;
const NGINX_LINE = "proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;";

/** Returns a table with the requests and errors of both versions. */
export function totalsLines(traffic: Summary): string[] {
  const row = (name: string, { requests, errors }: Totals) => [name, numberText(requests), numberText(errors)];
  const columns = ["REQUESTS", "ERRORS"].map((title) => ({ title, align: "right" as const }));
  const table = formatTable([{ title: "VERSION" }, ...columns], [row("new", traffic.new), row("old", traffic.old)]);
  const repeated = `The old version answered ${countText(traffic.repeated, "GET request")} that failed at the new one.`;
  return [...table.split("\n"), ...(traffic.repeated > 0 ? [repeated] : [])];
}

export function countsText({ new: fresh, old }: Summary): string {
  return `so far ${countText(fresh.requests, "request")} with the change, and ${numberText(old.requests)} without it`;
}

export function anomalyLines({ anomalies }: Summary): string[] {
  return shortList(anomalies).map((text) => printable(`suspected: ${text}`));
}

/** @param except - the route of the verdict, whose counts are those of the comparison alone, and would seem to disagree. */
export function worseLines({ routes }: Summary, except?: string): string[] {
  const worse = routes
    .filter(({ route, state }) => state === "worse" && route !== except)
    .map(({ route, recent, baseline }) => {
      const before = baseline.callers === 0 ? "" : `, and for ${proportionText(baseline)} before`;
      return `${route} went wrong for ${proportionText(recent)} visitors${before}`;
    });
  return shortList(worse).map((text) => printable(`worse: ${text}`));
}

export function routeTable({ routes }: Summary): string | undefined {
  if (routes.length === 0) return undefined;
  const counts = ["VISITORS", "HARMED", "VISITORS BEFORE", "HARMED BEFORE"];
  const table = formatTable(
    [{ title: "ROUTE" }, { title: "STATE" }, ...counts.map((title) => ({ title, align: "right" as const }))],
    routes.map(({ route, state, recent, baseline }) => [
      route,
      state === "broken" ? "broken before too" : state,
      ...[recent.callers, recent.hits, baseline.callers, baseline.hits].map(numberText),
    ]),
  );
  return `${table}\n${ROUTES_LEGEND}`;
}

/** Returns a warning if a balancer hides the addresses of the visitors from any instance. */
export function addressWarnings(service: string, instances: readonly RunningInstance[]): string[] {
  const lacking = instances.filter(({ report }) => report?.traffic?.lacksAddresses);
  if (lacking.length === 0) return [];
  return [
    `warning: the balancer in front of ${service} on ${namesText(lacking)} does not pass on the addresses of visitors, so one visitor could count as many.`,
    `For nginx, add this line beside proxy_pass: ${NGINX_LINE}`,
  ];
}

function shortList(items: readonly string[]): string[] {
  const rest = items.length - ITEMS_SHOWN;
  return [...items.slice(0, ITEMS_SHOWN), ...(rest > 0 ? [`and ${rest} more`] : [])];
}
