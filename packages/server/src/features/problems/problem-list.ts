// Turns findings into the one list of problems that the status, the console, the metrics, and the alerts show.

import { LIMITS, type NodeProblem } from "@dister/types";
import { type Finding, NODE_PROBLEMS, type ProblemType, SEVERITIES } from "@dister/types/internal";

import { REPORTED_CHARS_MAX, REPORTED_PROBLEMS_MAX } from "../../peers/client-messages.ts";
import { namesText } from "./names.ts";

type Effects = NonNullable<NodeProblem["effects"]>;

/** How the impact of a problem introduces the services with each effect. */
const IMPACTS = {
  serviceDown: "Down",
  serviceHalfFailed: "At least half failed",
  serviceDegraded: "Served by other instances",
} satisfies Partial<Record<ProblemType, string>>;

/** Adds the severity to each finding, and starts its title with its node. @param reporter - the node that has all these problems. */
export function problemsOf(findings: readonly Finding[], reporter?: string): NodeProblem[] {
  return findings.map(({ node = reporter, effects = [], ...finding }) => {
    const problem = {
      ...finding,
      severity: NODE_PROBLEMS[finding.type],
      ...(node !== undefined && { node, title: `${node}: ${finding.title}` }),
    };
    return withEffects(
      problem,
      effects.map((effect) => ({ ...effect, severity: NODE_PROBLEMS[effect.type] })),
    );
  });
}

/** A problem is as urgent as its worst effect. */
function withEffects(problem: NodeProblem, effects: Effects = []): NodeProblem {
  if (effects.length === 0) return problem;
  const severity = SEVERITIES.find((wanted) => [problem, ...effects].some((one) => one.severity === wanted))!;
  const sentences = Object.entries(IMPACTS).flatMap(([type, text]) => {
    const services = effects.filter((effect) => effect.type === type).map(({ service }) => service!);
    return services.length === 0 ? [] : `${text}: ${namesText(services)}.`;
  });
  if (effects.some(({ type }) => type === "noSpareVoter")) sentences.push("The cluster stops if one more voter fails.");
  return { ...problem, severity, effects, impact: sentences.join(" ") };
}

/** As {@link problemsOf}, for a client node. The titles name the role, because a member can have the same name. */
export function clientProblemsOf(findings: readonly Finding[], name: string): NodeProblem[] {
  return problemsOf(findings, name).map((problem) => ({ ...problem, title: `client node ${problem.title}` }));
}

/** Returns what a server accepts of the report of a client node: a few short warnings about the client node itself. */
export function boundedReport(reported: readonly Pick<NodeProblem, "type" | "title" | "advice">[]): Finding[] {
  return reported
    .filter(({ type }) => NODE_PROBLEMS[type as ProblemType] === "warning")
    .slice(0, REPORTED_PROBLEMS_MAX)
    .map(({ type, title, advice }) => ({
      type: type as ProblemType,
      title: title.slice(0, REPORTED_CHARS_MAX),
      advice: advice.slice(0, REPORTED_CHARS_MAX),
    }));
}

/** Removes duplicates, sorts by severity, and cuts the list to the number of services that the metrics show. */
export function problemList(problems: readonly NodeProblem[]): NodeProblem[] {
  const distinct = new Map<string, NodeProblem>();
  for (const problem of withRefusalsAsCauses(problems)) {
    const key = `${problem.title} ${problem.advice}`;
    // A node repeats its own problems without the effects that the leader has found.
    if (distinct.get(key)?.effects === undefined) distinct.set(key, problem);
  }
  const sorted = SEVERITIES.flatMap((severity) => [...distinct.values()].filter((one) => one.severity === severity));
  return sorted.slice(0, LIMITS.metricServicesMax);
}

/** If the servers refuse an agent, that is why its machine is away. The refusal takes the place of that problem, with its effects. */
function withRefusalsAsCauses(problems: readonly NodeProblem[]): NodeProblem[] {
  const isAbsence = ({ type }: NodeProblem): boolean => type === "machineAway" || type === "machineStopped";
  const refused = new Set(problems.filter(({ type }) => type === "agent").map(({ node }) => node));
  const away = new Map(problems.filter(isAbsence).map((one) => [one.node, one]));
  return problems
    .filter((one) => !isAbsence(one) || !refused.has(one.node))
    .map((one) => (one.type === "agent" ? withEffects(one, away.get(one.node)?.effects) : one));
}
