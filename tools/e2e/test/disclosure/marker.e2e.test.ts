// Plants two markers in environments, and searches every command, page, log, and file for them. The plain marker may appear only
// where the user asks for values, and the sealed marker only in the program. Later tests search what earlier tests have left behind.
import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { inspect } from "node:util";
import { RESERVED_PREFIX } from "@dister/model/keys";
import { type Child, sampleOf } from "@dister/testing/internal";
import { afterAll, beforeAll, expect, test } from "vitest";
import { z } from "zod";
import { run } from "../../../../apps/cli/src/index.ts";
import { buildProgram } from "../../../../apps/cli/src/program.ts";
import { Capture } from "../../../../apps/cli/test/capture.ts";
import { commandsOf, noSession } from "../../../../apps/cli/test/no-session.ts";
import { button, hasBrowser, open, page, see } from "../console/console-tab.ts";
import { NOT_RUN, ROWS, type Row } from "./marker-rows.ts";
import { contains, PLAIN, plantMarkers, SEALED, startStage } from "./marker-stage.ts";

const stage = await startStage();
const { client, url, secret } = stage;
const commands = new Map(commandsOf(buildProgram(noSession, () => {})));
let background: Child[];
let runCount = 0;

beforeAll(async () => {
  background = await plantMarkers(stage);
});
afterAll(stage.end);

function expectMarkers(where: string, output: string, expected: readonly string[] = []): void {
  const found = [PLAIN, SEALED].filter((marker) => contains(output, marker));
  expect.soft(found, `${where}\n${output.slice(0, 2_000)}`).toEqual(expected);
}

async function runRow(
  { line, fails, asks, changes, until }: Row,
  variables: { FORMAT: string; FLAG: string },
): Promise<void> {
  const child = stage.shell(line, { ...variables, N: String(++runCount) });
  if (until) await child.prints(until).then(() => child.signal("SIGINT"));
  const { code } = await child.ended;
  const where = `${line} ${JSON.stringify(variables)}`;
  expect.soft(code === 0, `${where}\n${child.output}`).toBe(fails === undefined);
  if (fails) expect.soft(child.output, where).toMatch(fails);
  const showsValues = variables.FLAG && !(changes && variables.FORMAT);
  expectMarkers(where, child.output, asks || showsValues ? [PLAIN] : []);
}

test("the program receives both markers", async () => {
  expect(await (await client.createFetch()("http://shop/")).text()).toBe(`${PLAIN} ${SEALED}`);
});

test("every command has a row, and every --show-values is tried", () => {
  expect([...Object.keys(ROWS), ...NOT_RUN].sort()).toEqual([...commands.keys()].sort());
  for (const [name, { options }] of commands) {
    if (options.some(({ long }) => long === "--show-values"))
      expect(JSON.stringify(ROWS[name])).toMatch(/\$FLAG|--show-values/);
  }
});

test.each(Object.entries(ROWS))("dister %s shows a value only if it is asked to", async (_name, rows) => {
  for (const row of rows.map((one) => (typeof one === "string" ? { line: one } : one))) {
    for (const FLAG of row.line.includes("$FLAG") ? ["", "--show-values"] : [""]) {
      for (const FORMAT of sampleOf(["", "--json"], 1, runCount)) await runRow(row, { FORMAT, FLAG });
    }
  }
});

test("no usage error repeats a value", async () => {
  for (const name of commands.keys()) {
    // Some commands pass unknown options on to the daemon, so those of `NOT_RUN` get only an invalid value.
    const unknown = NOT_RUN.includes(name) ? [] : [`-${PLAIN}`, `--db=${PLAIN}`];
    for (const word of [`--timeout=DB=${PLAIN}`, ...unknown]) {
      const io = new Capture(stage.env);
      expect(await run([...name.split(" "), word], io), name).not.toBe(0);
      expectMarkers(`${name} ${word}`, io.out + io.err);
    }
  }
});

test("no error of the library or of a server repeats a value", async () => {
  const quoting = z.object({ DB: z.number({ error: ({ input }) => `received ${String(input)}` }) });
  const throwing = z.object({ DB: z.string().transform((text) => BigInt(text)) });
  const calls = [
    () => client.config("forms/json", quoting),
    () => client.config("forms/json", throwing),
    () => client.config("forms/broken-json", quoting),
    () => client.kv.set("shop/env", `db=${PLAIN}`, { ifAbsent: true }),
    () => client.kv.set("tmp/env", `db=${PLAIN}${" ".repeat(1_048_576)}`),
  ];
  for (const call of calls) {
    const error = await call().catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(Error);
    expectMarkers(String(call), inspect(error, { depth: null }));
  }
  for (const [method, target, body] of [
    ["POST", `${url}/kv`, `{"tmp/env":${PLAIN}}`],
    ["POST", `${url}/kv`, `{"tmp/env":"db=${PLAIN}\\ud800"}`],
    ["POST", `${url}/api/v1/batch/set-keys`, `{"tmp/env":${PLAIN}}`],
    ["POST", `${url}/api/v1/batch/set-keys`, `{"tmp/env":"db=${PLAIN}\\ud800"}`],
    [
      "POST",
      `${url}/api/v1/transactions`,
      `{"then":[{"op":"put","key":"tmp/env","value":"db=${PLAIN}","encoding":"base64"}]}`,
    ],
    ["PUT", `${stage.env.CONSUL}/v1/txn`, `[{"KV":{"Verb":"set","Key":"tmp/env","Value":"db=${PLAIN}"}}]`],
  ] as const) {
    const response = await fetch(target, {
      method,
      body,
      headers: { authorization: `Bearer ${secret}`, "content-type": "application/json" },
    });
    expect(response.status, body).toBe(400);
    expectMarkers(body, await response.text());
  }
});

/** Returns the document, once all its parts have loaded. */
async function loadedPage(): Promise<string> {
  await page.evaluate("new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))");
  await expect.poll(() => page.getByText("Loading…").count()).toBe(0);
  return await page.content();
}

/** Presses each button of the page that does not ask for values, and cancels its dialog. Returns the labels. */
async function pressButtons(hash: string): Promise<string[]> {
  const labels: string[] = [];
  for (const one of await page.locator("main button:not([aria-disabled=true])").elementHandles()) {
    const label = (await one.textContent())!;
    if (label === "Show values" || label === "Edit") continue;
    labels.push(label);
    await one.dispatchEvent("click");
    // These dialogs open only after a read.
    if (label.startsWith("Roll back") || label === "Delete folder") await page.locator("dialog").waitFor();
    expectMarkers(`${hash}: ${label}`, await loadedPage());
    await page.keyboard.press("Escape");
    await page.locator("dialog").waitFor({ state: "detached" });
  }
  return labels;
}

test.runIf(hasBrowser)("no page or dialog that the links of the console lead to contains a value", async () => {
  await open(url, "#/", secret);
  await see("Rollouts");
  const hashes = new Set(["#/", "#/keys?search=env", "#/keys?key=tmp/env", "#/keys?prefix=@deploy/cart/now/"]);
  const pressed: string[] = [];
  for (const hash of hashes) {
    await page.goto(`${url}/ui/${hash}`);
    expectMarkers(hash, await loadedPage());
    const links = await page.evaluate<string[]>(
      "[...document.querySelectorAll('a[href^=\"#/\"]')].map((link) => link.hash)",
    );
    // The results of a search are also in their directories.
    const followed = links.filter((link) => !link.includes("search="));
    // Each numbered version or rollout has a page like the others.
    const isNumbered = (link: string): boolean => /\/\d{9}\b/.test(link);
    const sample = sampleOf(followed.filter(isNumbered));
    for (const link of followed) if (!isNumbered(link) || sample.includes(link)) hashes.add(link);
    pressed.push(...(await pressButtons(hash)));
  }
  expect([...hashes].join()).toMatch(/key=%40deploy\/cart\/now\/trial/);
  expect(pressed).toEqual(expect.arrayContaining(["Roll back", "Show change", "Delete", "Abort", "Drain", "Revoke"]));
});

test.runIf(hasBrowser)("the console shows plain values after a click, but never in a command line", async () => {
  await open(url, "#/keys?key=@deploy/shop/now/head", secret);
  await see("(hidden)");
  await button("Show values").click();
  expectMarkers("Show values", await loadedPage(), [PLAIN]);
  for (const key of ["shop/env", "forms/lines"]) {
    await page.goto(`${url}/ui/#/keys?key=${key}`);
    expectMarkers(key, await loadedPage());
    await button("Edit").click();
    await see(PLAIN);
    await button("Review").click();
    await see("On the command line");
    expectMarkers("On the command line", (await page.locator(".copyable pre").allTextContents()).join("\n"));
    await page.keyboard.press("Escape");
  }
});

test("no log, metric, or report contains a value", async () => {
  expectMarkers("the log of the node", stage.log());
  const metrics = await (await fetch(`${url}/metrics`, { headers: { authorization: `Bearer ${secret}` } })).text();
  expect(metrics).toContain("shop");
  expectMarkers("the metrics", metrics);
  const output = background.map((child) => child.output).join("\n");
  // `dister run` passes on what the program prints, with the number and the pid of the process before each line.
  expectMarkers("the lines of the program", output, [PLAIN, SEALED]);
  expectMarkers("the own lines of dister run", output.replace(/^\[\d+:\d+\] .*/gm, ""));
  for await (const { key } of client.kv.list(RESERVED_PREFIX)) {
    if (/\/(rollouts|reports)\//.test(key)) expectMarkers(key, JSON.stringify(await client.kv.history(key)));
  }
});

test("the sealed marker is in no file, and in no byte that the node has sent", async () => {
  await stage.stop();
  const files = readdirSync(stage.directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  const sources = new Map(files.map((path) => [relative(stage.directory, path), readFileSync(path)])).set(
    "traffic",
    stage.traffic(),
  );
  const containing = (marker: string) => [...sources].flatMap(([name, bytes]) => (contains(bytes, marker) ? name : []));
  expect(containing(SEALED)).toEqual([]);
  // The plain marker proves that the search can read each kind of source.
  for (const kind of [/^traffic/m, /dister\.db\/log/, /state\.db/, /^backup/m, /^state\/shop/m, /\.jsonl/]) {
    expect(containing(PLAIN).join("\n")).toMatch(kind);
  }
});
