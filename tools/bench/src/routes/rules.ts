// The rules without a list of words that were tried in place of the default rule for the names of routes.

import { routeName } from "../../../../packages/supervisor/src/routes/route-name.ts";

export type Rule = (method: string, path: string) => string;

interface Position {
  readonly index: number;
  readonly segments: readonly string[];
  /** What the segment before has become: a word, or `*`. */
  readonly previous: string;
}

const VERSION = /^v\d$/;
const NUMBER = /^v?\d+$/;

export const RULES: Readonly<Record<string, Rule>> = {
  "every word": keeping(() => true),
  "the first two words, and beside a number": keeping((at) => at.index < 2 || isBesideNumber(at)),
  "the first word, and beside a number": keeping((at) => at.index === 0 || isBesideNumber(at)),
  "no word after a word": keeping(({ previous }) => previous === "*" || NUMBER.test(previous)),
  "no word after a final s": keeping(({ previous }) => !previous.endsWith("s")),
};

/** Returns a rule that keeps versions such as `v1`, and the words at some positions. */
function keeping(isKept: (position: Position) => boolean): Rule {
  return (method, path) => {
    const segments = decodeURI(path).split("/").filter(Boolean);
    const names: string[] = [];
    for (const [index, segment] of segments.entries()) {
      const position = { index, segments, previous: names.at(-1) ?? "*" };
      names.push(VERSION.test(segment) || (isWord(segment) && isKept(position)) ? segment : "*");
    }
    return `${method} /${names.join("/")}`;
  };
}

function isBesideNumber({ index, segments }: Position): boolean {
  return NUMBER.test(segments[index - 1] ?? "") || NUMBER.test(segments[index + 1] ?? "");
}

/** Uses the test of the default rule, which keeps any word after `/api/`, so that the rules differ only in their positions. */
function isWord(segment: string): boolean {
  return !/[.A-Z]/.test(segment) && !routeName("POST", `/api/${segment}`).includes("*");
}
