import { firstCharacters, formatTable, printable } from "../terminal/table.ts";
import { countText } from "../terminal/units.ts";

export interface Difference {
  added: number;
  changed: number;
  removed: number;
  unchanged: number;
  /** What is in use in dister, and stays as it is. */
  readonly kept: string[];
}

export interface Refusal {
  readonly kind: "key" | "node" | "instance" | "service";
  readonly name: string;
  readonly reason: string;
}

/** The `data` of `dister migrate`. */
export interface Report {
  readonly keys: Difference;
  readonly nodes: Difference;
  readonly instances: Difference;
  readonly refused: Refusal[];
  readonly notCopied: {
    readonly sessions: number;
    readonly lockedKeys: readonly string[];
    readonly checks: number;
    /** Null if the token cannot list them. */
    readonly tokens: number | null;
    readonly preparedQueries: number;
    readonly mesh: number;
  };
}

const NAME_CHARS_MAX = 80;
const NAMES_MAX = 10;

export function reportText(report: Report): string {
  const { keys, nodes, instances, refused, notCopied } = report;
  const columns = ["add", "change", "remove", "unchanged", "kept"].map((title) => ({ title, align: "right" as const }));
  const parts = Object.entries({ keys, nodes, instances });
  const rows = parts.map(([title, { added, changed, removed, unchanged, kept }]) =>
    [title, added, changed, removed, unchanged, kept.length].map(String),
  );
  const kept = parts.filter(([, part]) => part.kept.length > 0);
  return [
    ...section("Refused:", refused.map(refusalText)),
    ...section("Not copied:", notCopiedLines(notCopied)),
    ...section(
      "Kept as they are, because they are in use in dister:",
      kept.map(([title, part]) => `${title}: ${namesText(part.kept)}`),
    ),
    formatTable([{ title: "" }, ...columns], rows),
  ].join("\n\n");
}

export function refusalText({ kind, name, reason }: Refusal): string {
  return printable(`${kind} ${shortened(name)}: ${reason}`);
}

function notCopiedLines({
  sessions,
  lockedKeys,
  checks,
  tokens,
  preparedQueries,
  mesh,
}: Report["notCopied"]): string[] {
  const lines: [count: number, text: string][] = [
    [sessions, `${countText(sessions, "session")}: move all users of a lock together`],
    [lockedKeys.length, `${countText(lockedKeys.length, "key")} under a lock: ${namesText(lockedKeys)}`],
    [
      checks,
      `the definitions of ${countText(checks, "check")}: each keeps its status until its service registers here`,
    ],
    [tokens ?? 0, `${countText(tokens ?? 0, "token")}: create new ones with dister token create`],
    [tokens === null ? 1 : 0, "tokens, and all else that this token cannot read: Consul omits it without an error"],
    [preparedQueries, `${preparedQueries} prepared ${preparedQueries === 1 ? "query" : "queries"}`],
    [mesh, `${countText(mesh, "instance")} of the service mesh`],
  ];
  return lines.filter(([count]) => count > 0).map(([, text]) => text);
}

function section(heading: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [[heading, ...lines].join("\n  ")];
}

function namesText(names: readonly string[]): string {
  return printable(names.slice(0, NAMES_MAX).map(shortened).join(", ")) + (names.length > NAMES_MAX ? ", …" : "");
}

function shortened(name: string): string {
  const start = firstCharacters(name, NAME_CHARS_MAX);
  return start === name ? name : `${start}…`;
}
