// A command that dister suggests does what its text says, whatever the names and values in it are.

import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { eventually } from "@dister/testing/internal";
import { beforeAll, describe, expect, test } from "vitest";
import { AWKWARD_TEXTS, paste } from "../pasted.ts";
import { ROOT } from "../programs.ts";

let client: Client;
let env: Record<string, string>;

beforeAll(async () => {
  const node = await startTestNode();
  env = { DISTER_URL: node.url };
  client = connect({ urls: node.url });
  return async () => {
    await client.close();
    await node.stop();
  };
});

const instanceOf = async (name: string) => (await client.services.get(name))?.instances[0];

/** Runs a line, and then the command that its standard error suggests. */
async function follow(line: string, suggestion: RegExp, variables = {}): Promise<void> {
  const { stderr } = await paste(line, { ...env, ...variables });
  expect(stderr).toMatch(suggestion);
  expect(await paste(suggestion.exec(stderr)![1]!, env)).toMatchObject({ code: 0 });
}

describe.each(AWKWARD_TEXTS)("with %j, the advice of", (text) => {
  test("service add keeps the tags and the metadata", async () => {
    const kept = { tags: [text], meta: { "-note": text } };
    await client.services.replace({ name: "-web", instances: [{ host: "127.0.0.1", port: 1, checks: [], ...kept }] });
    await follow("dister service add --weight 5 -- -web 127.0.0.1:1", /To keep them, run:\n(.*)/);
    expect(await instanceOf("-web")).toMatchObject({ weight: 5, ...kept });
  });

  test("kv edit continues the edit", async () => {
    await client.kv.set(text, "old");
    const variables = { KEY: text, EDITOR: `sh -c 'echo new > "$0"; exit 1'` };
    const { stderr } = await paste('dister kv edit --yes --message="$KEY" -- "$KEY"', { ...env, ...variables });
    expect(await paste(/Continue with:\n(.*)/.exec(stderr)![1]!, { ...env, EDITOR: "true" })).toMatchObject({
      code: 0,
    });
    expect((await client.kv.history(text)).current).toMatchObject({ value: "new", message: text });
  });
});

test.each([
  ["a tag with a space at its end", { tags: ["a "] }, "", "edit the output of"],
  ["a hidden argument", { tags: ["a"] }, "--meta KEY=secret", "add these options:\n  --tag a\n"],
])("service add suggests no command that would change %s", async (_, fields, options, advice) => {
  await client.services.replace({ name: "odd", instances: [{ host: "127.0.0.1", port: 1, checks: [], ...fields }] });
  expect((await paste(`dister service add odd 127.0.0.1:1 --check none ${options}`, env)).stderr).toContain(advice);
});

test("a warning's command resumes an instance whose id looks like an option", async () => {
  await client.services.register({
    name: "idle",
    instances: [{ id: "-$(x)", host: "127.0.0.1", port: 1, checks: [] }],
  });
  await client.services.setMode({ name: "idle", id: "-$(x)", mode: "draining" });
  await follow("dister service add idle 127.0.0.1:1 --check none --id='-$(x)'", /until "(.*)"/);
  expect(await instanceOf("idle")).toMatchObject({ state: "passing" });
});

test("a problem's command removes a service whose name looks like an option", async () => {
  await client.services.register({ name: "--api", slowStartMs: 1_000, instances: [] });
  const advice = await eventually(async () => {
    const problems = JSON.stringify(await client.status());
    return /`(dister service rm [^`]*)`/.exec(problems)![1]!;
  });
  expect(await paste(advice, env)).toMatchObject({ code: 0 });
  expect(await client.services.get("--api")).toBeUndefined();
});

test("no source puts a variable into a command without the builder", () => {
  const byHand = [
    // The exceptions are constants, and words that the builder has quoted.
    /dister (?!run |as )[a-z]+(?: [a-z]+)?(?: [A-Z]+| --[\w-]+)*[ =]\$\{(?![A-Z_]+\}|shownWord|argumentsText|option\}|name\} shop)/,
    /commandLine\(`/,
    /commandLine\([^()]*\)\} --[a-z]/,
  ];
  const lines = globSync("{apps,packages}/*/src/**/*.{ts,tsx}", { cwd: ROOT })
    .filter((path) => !path.endsWith(".test.ts"))
    .flatMap((path) =>
      readFileSync(join(ROOT, path), "utf8")
        .split("\n")
        .map((line) => `${path}: ${line.trim()}`),
    );
  expect(lines.filter((line) => byHand.some((pattern) => pattern.test(line)))).toEqual([]);
});
