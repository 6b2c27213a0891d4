import { countText } from "@dister/model";
import { printable, shortened } from "../terminal/table.ts";

/** How the keys of Consul differ from those of the cluster. */
export interface Difference {
  readonly added: number;
  readonly changed: number;
  readonly unchanged: number;
  /** Keys that have been written or locked in dister, and stay as they are. */
  readonly kept: readonly string[];
}

/** A key that dister cannot store. */
export interface Refusal {
  readonly key: string;
  readonly reason: string;
}

/** The result of `dister migrate`, which `--json` prints as `data`. */
export interface Report {
  readonly keys: Difference;
  readonly refused: readonly Refusal[];
  readonly notCopied: {
    readonly services: readonly string[];
    readonly sessions: number;
    readonly lockedKeys: readonly string[];
    /** The number of tokens in Consul; null if the token in use cannot list them. */
    readonly tokens: number | null;
    readonly preparedQueries: number;
  };
}

const NAME_CHARS_MAX = 80;
const NAMES_MAX = 10;

export function reportText({ keys, refused, notCopied }: Report): string {
  const { added, changed, unchanged, kept } = keys;
  return [
    ...section("Refused:", refused.map(refusalText)),
    ...section("Not copied:", notCopiedLines(notCopied)),
    ...section("Kept as they are, because they are in use in dister:", kept.length > 0 ? [namesText(kept)] : []),
    `keys: ${added} to add, ${changed} to change, ${unchanged} unchanged, ${kept.length} kept`,
  ].join("\n\n");
}

function refusalText({ key, reason }: Refusal): string {
  return printable(`key ${shortened(key, NAME_CHARS_MAX)}: ${reason}`);
}

function notCopiedLines({ services, sessions, lockedKeys, tokens, preparedQueries }: Report["notCopied"]): string[] {
  const lines: [count: number, text: string][] = [
    [services.length, `${countText(services.length, "service")} to register with dister: ${namesText(services)}`],
    [sessions, `${countText(sessions, "session")}: move all users of a lock together`],
    [lockedKeys.length, `${countText(lockedKeys.length, "key")} under a lock: ${namesText(lockedKeys)}`],
    [tokens ?? 0, `${countText(tokens ?? 0, "token")}: create new ones with dister token create`],
    [
      tokens === null ? 1 : 0,
      "tokens, and anything else that this token cannot read: Consul omits such data without an error",
    ],
    [preparedQueries, `${preparedQueries} prepared ${preparedQueries === 1 ? "query" : "queries"}`],
  ];
  return lines.filter(([count]) => count > 0).map(([, text]) => text);
}

function section(heading: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [[heading, ...lines].join("\n  ")];
}

function namesText(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_MAX).map((name) => shortened(name, NAME_CHARS_MAX));
  return printable(shown.join(", ")) + (names.length > NAMES_MAX ? ", …" : "");
}
