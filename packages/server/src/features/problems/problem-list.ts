// Turns findings into the one list of problems that the status, the console, the metrics, and the alerts show.
import {
  type Finding,
  LIMITS,
  NODE_PROBLEMS,
  type NodeProblem,
  type ProblemType,
  SEVERITIES,
} from "@dister/types/internal";

import { REPORTED_CHARS_MAX, REPORTED_PROBLEMS_MAX } from "../../peers/client-messages.ts";

/** Adds the severity to each finding, and starts its title with its node. @param reporter - the node that has all these problems. */
export function problemsOf(findings: readonly Finding[], reporter?: string): NodeProblem[] {
  return findings.map(({ node = reporter, ...finding }) => ({
    ...finding,
    severity: NODE_PROBLEMS[finding.type],
    ...(node !== undefined && { node, title: `${node}: ${finding.title}` }),
  }));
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
  // If the servers refuse an agent, that is why its machine is away.
  const refused = new Set(problems.filter(({ type }) => type === "agent").map(({ node }) => node));
  const causes = problems.filter(({ type, node }) => type !== "machineAway" || !refused.has(node));
  const distinct = [...new Map(causes.map((one) => [`${one.title} ${one.advice}`, one])).values()];
  const sorted = SEVERITIES.flatMap((severity) => distinct.filter((one) => one.severity === severity));
  return sorted.slice(0, LIMITS.metricServicesMax);
}
