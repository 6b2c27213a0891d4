// Joins the equal problems of many client nodes. Each server joins those of its own client nodes, and the leader joins the results.
import { countText } from "@dister/model/text";
import type { NodeProblem } from "@dister/types";
import { NAMES_MAX, namesText } from "./names.ts";

/**
 * Returns one entry for each type of problem that more than a few client nodes have, and the other problems unchanged.
 * @param problems - problems of single client nodes, and earlier results for disjoint groups of client nodes.
 */
export function joinedByType(problems: readonly NodeProblem[]): NodeProblem[] {
  return [...Map.groupBy(problems, ({ type }) => type).values()].flatMap(joined);
}

/**
 * Adds the problems of a server's client nodes to the list from the leader, which lacks them only if the leader cannot reach that
 * server. A type that the list already counts is left out, because its client nodes could be counted twice.
 */
export function withUncounted(list: readonly NodeProblem[], ofClients: readonly NodeProblem[]): NodeProblem[] {
  const counted = new Set(list.filter(({ count }) => count !== undefined).map(({ type }) => type));
  return [...list, ...ofClients.filter(({ type }) => !counted.has(type))];
}

/** @param problems - problems of one type. A client node can have several. */
function joined(problems: readonly NodeProblem[]): readonly NodeProblem[] {
  const groups = problems.filter((one) => one.count !== undefined);
  const nodes = new Set(problems.flatMap(({ node }) => node ?? []));
  const count = groups.reduce((sum, group) => sum + group.count!, nodes.size);
  if (count <= NAMES_MAX) return problems;
  // Sorted, so that the text does not change with the order in which the client nodes have connected.
  const names = [...nodes, ...groups.flatMap((group) => group.names ?? [])].sort().slice(0, NAMES_MAX);
  const first = problems.find((one) => (one.node ?? one.names?.[0]) === names[0]) ?? problems[0]!;
  const { type, severity } = first;
  const title = `${countText(count, "client node")} have the problem ${type}: ${namesText(names, count)}`;
  const advice = first.count === undefined ? `For example, ${first.title}. ${first.advice}` : first.advice;
  return [{ type, severity, count, names, title, advice }];
}
