import { globSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const sources = globSync("{packages/*,apps/daemon}/src/**/*.ts", { cwd: ROOT })
  .filter((path) => !path.endsWith(".test.ts") && !/packages\/(types|client|raft\/src\/replica)\//.test(path))
  .map((path) => ({ path, text: readFileSync(`${ROOT}${path}`, "utf8") }));

/** Logger calls with a literal message. Others are only covered by the second test. */
const CALL = /logger(?:\.(info|warn|error)|\[[^\]]*\])\(\s*"((?:[^"\\]|\\.)*)"/gi;

function logged(): { level: string | undefined; message: string; path: string }[] {
  return sources.flatMap(({ path, text }) =>
    [...text.matchAll(CALL)].map(([, level, message]) => ({ level, message: message!, path })),
  );
}

function documented(): Map<string, string> {
  const text = readFileSync(`${ROOT}docs/reference/log-events.md`, "utf8");
  const rows = text.matchAll(/^\| `((?:[^`\\]|\\.)+)` \| (info|warn|error) \|/gm);
  return new Map([...rows].map(([, message, level]) => [message!.replaceAll("\\`", "`"), level!]));
}

describe("docs/reference/log-events.md", () => {
  it("lists every event of the code with its level", () => {
    const known = documented();
    const calls = logged();
    expect(calls.length).toBeGreaterThan(50);
    const wrong = calls.filter(({ level, message }) => {
      const documentedLevel = known.get(message);
      return documentedLevel === undefined || (level !== undefined && documentedLevel !== level);
    });
    expect(wrong, "add these events to docs/reference/log-events.md, or correct their level there").toEqual([]);
  });

  it("lists only events of the code", () => {
    const all = sources.map(({ text }) => text).join("\n");
    const gone = [...documented().keys()].filter((message) => !all.includes(`"${message}"`));
    expect(gone, "remove these events from docs/reference/log-events.md").toEqual([]);
  });
});

it("log messages are fixed texts; variable parts are fields", () => {
  const varying = sources.filter(({ text }) => /logger(?:\.\w+|\[[^\]]*\])\(\s*`/i.test(text)).map(({ path }) => path);
  expect(varying).toEqual([]);
});
