// The tables of errors, limits, problems, and exit codes. Each function gets the source text of its constant, for the comments.

import { EXIT } from "../../../../apps/cli/src/terminal/exit-code.ts";
import { NODE_PROBLEMS, type ProblemType } from "../../../../packages/types/src/admin/node-problems.ts";
import { CONFLICT_CONDITIONS, ERRORS, type ErrorCode } from "../../../../packages/types/src/base/errors.ts";
import { LIMITS } from "../../../../packages/types/src/base/limits.ts";
import { type Property, propertiesOf } from "./doc-comments.ts";
import { code, formatNumber, prose, type Row, table } from "./markdown.ts";
import type { Regions } from "./regions.ts";

const SIZE_UNITS = { MiB: 2 ** 20, KiB: 2 ** 10, bytes: 1 };
const TIME_UNITS = { h: 3_600_000, min: 60_000, s: 1_000, ms: 1 };

export function errorRegions(source: string): Regions {
  const codes = tablesByGroup(
    propertiesOf(source, "ERRORS"),
    ["code", "status", "retryable", "effect", "message"],
    ({ name }) => {
      const { status, retryable, effect, message } = ERRORS[name as ErrorCode];
      return [code(name), String(status), retryable ? "yes" : "no", effect, code(message)];
    },
  );
  return new Map([...codes, ["conflicts", conflictTable(source)]]);
}

function conflictTable(source: string): string {
  const rows = CONFLICT_CONDITIONS.map((name) => {
    const summary = new RegExp(`/\\*\\* (.+) \\*/\\s+"${name}",`).exec(source)?.[1] ?? "";
    return [code(name), meaningOf({ name, summary })];
  });
  return table(["condition", "what was found instead"], rows);
}

export function limitRegions(source: string): Regions {
  return tablesByGroup(propertiesOf(source, "LIMITS"), ["limit", "value", "meaning"], (limit) => [
    code(limit.name),
    formatLimit(limit.name as keyof typeof LIMITS),
    meaningOf(limit),
  ]);
}

export function problemRegions(source: string): Regions {
  return tablesByGroup(propertiesOf(source, "NODE_PROBLEMS"), ["type", "severity", "what is wrong"], (problem) => [
    code(problem.name),
    NODE_PROBLEMS[problem.name as ProblemType],
    meaningOf(problem),
  ]);
}

export function exitCodeRegions(source: string): Regions {
  const rows = propertiesOf(source, "EXIT").map((exit) => [
    String(EXIT[exit.name as keyof typeof EXIT]),
    meaningOf(exit),
  ]);
  return new Map([["exit codes", table(["exit code", "meaning"], rows)]]);
}

function tablesByGroup(properties: readonly Property[], header: Row, rowOf: (property: Property) => Row): Regions {
  const groups = Map.groupBy(properties, ({ group }) => group);
  return new Map([...groups].map(([group, members]) => [group, table(header, members.map(rowOf))]));
}

function meaningOf({ name, summary }: Pick<Property, "name" | "summary">): string {
  if (summary === "") throw new Error(`${name} needs a doc comment, which becomes its text in the reference.`);
  return prose(summary);
}

/** The name of a limit contains its unit. */
function formatLimit(name: keyof typeof LIMITS): string {
  if (name.includes("Bytes")) return inLargestUnit(LIMITS[name], SIZE_UNITS);
  if (name.includes("Ms")) return inLargestUnit(LIMITS[name], TIME_UNITS);
  return formatNumber(LIMITS[name]);
}

function inLargestUnit(value: number, units: Readonly<Record<string, number>>): string {
  const [unit, size] = Object.entries(units).find(([, candidate]) => value % candidate === 0)!;
  return `${formatNumber(value / size)} ${unit}`;
}
