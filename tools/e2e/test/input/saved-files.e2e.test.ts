// Every reader of a file that a person writes, with that file as editors and Windows save it.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { start } from "../programs.ts";
import { ALONE, directoryWith, PROGRAMS, startLine } from "./stage.ts";

let node: TestNode;
beforeAll(async () => {
  node = await startTestNode();
});
afterAll(() => node.stop());

function run(line: string, files: Readonly<Record<string, Buffer>> = {}, env = {}) {
  const cwd = directoryWith();
  for (const [name, bytes] of Object.entries(files)) writeFileSync(join(cwd, name), bytes, { mode: 0o600 });
  return startLine(line, { cwd, env: { DISTER_URL: node.url, ...env } }).ended;
}

const lines = (...all: string[]): string => `${all.join("\n\n")}\n`;
const INSTANCE = '"host": "127.0.0.1", "port": 1,';

/** For each command: its file, with a comment, empty lines, and a trailing comma if the format has them, and the command that shows the result. */
const READERS: readonly (readonly [line: string, text: (name: string) => string, show: string])[] = [
  [
    "dister service add f",
    (name) => lines("// a", `{"name": "${name}", "instances": [{${INSTANCE} "tags": ["café",]}]}`),
    "dister service get",
  ],
  [
    "dister addservice f",
    (name) => lines("// a", `{"name": "${name}", "type": "tcp", "node": [{${INSTANCE} "meta": {"a": "café"}},]}`),
    "dister service get",
  ],
  [
    "dister service import f --address 127.0.0.1",
    (name) => lines("// a", `{"service": {"name": "${name}", "tags": ["café"],}}`),
    "dister service get",
  ],
  [
    "dister service import f.hcl --address 127.0.0.1",
    (name) => lines("# a", `service { name = "${name}", tags = ["café",] }`),
    "dister service get",
  ],
  [
    "dister txn f",
    (name) => lines("// a", `{"then": [{"op": "put", "key": "${name}", "value": "café"},]}`),
    "dister kv get",
  ],
  ["dister kv import f", (name) => lines("// a", " ", `{"key": "${name}", "value": "café",}`), "dister kv get"],
  [
    "dister kv import f.json",
    (name) => lines("// café", "[", `{"key": "${name}", "flags": 0, "value": "Y2Fmw6k="},`, "]"),
    "dister kv get",
  ],
  ["dister env import NAME f", () => lines("# a", "A=1", "B=café"), "dister env get NAME B"],
  ["dister env import NAME f.json", () => lines("// a", '{"A": 1, "B": "café",}'), "dister env get NAME B"],
];

const OTHER_ENCODINGS = [
  ["UTF-16", (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le")],
  ["Latin-1", (text: string) => Buffer.from(text, "latin1")],
] as const;
let count = 0;

describe.each(READERS)("%s", (line, textOf, show) => {
  async function read(save: (text: string) => Buffer) {
    const name = `n${++count}`;
    const file = line.split(" ").find((word) => /^f\b/.test(word))!;
    const result = await run(line.replace("NAME", name), { [file]: save(textOf(name)) });
    return { ...result, shown: await run(show.includes("NAME") ? show.replace("NAME", name) : `${show} ${name}`) };
  }

  test.each([
    ["Notepad", (text: string) => Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`)],
    ["an old Mac", (text: string) => Buffer.from(text.replaceAll("\n", "\r"))],
  ])("reads a file from %s", async (_editor, save) => {
    expect(await read(save)).toMatchObject({ code: 0, shown: { stdout: expect.stringMatching(/café("|\n?$)/) } });
  });

  test.each(OTHER_ENCODINGS)("refuses a file in %s, names the cause, and stores nothing", async (_encoding, save) => {
    const { code, stderr, shown } = await read(save);
    expect(stderr).toMatch(/cannot use f[.\w]*: it is not text in UTF-8/);
    expect([code === 0, shown.code]).toEqual([false, 4]);
  });
});

test.each<readonly [string, Record<string, string>]>([
  ...["--cfg", "--SecretFile", "--AgentTokenFile", "--ChecksCa"].map(
    (flag) => [`disterd ${ALONE} ${flag} f`, {}] as const,
  ),
  [`disterd ${ALONE} --TlsCert f --TlsKey f --TlsCa f`, {}],
  ["dister status", { DISTER_TOKEN_FILE: "f" }],
  ["dister deploy shop v1 --file f", {}],
])("`%s` with %j names the encoding of a file in UTF-16", async (line, env) => {
  const { code, stdout, stderr } = await run(line, { f: Buffer.from("\uFEFFa-long-enough-secret", "utf16le") }, env);
  expect(stdout + stderr).toContain("it is not text in UTF-8");
  expect(code).not.toBe(0);
});

test("the export of Consul keeps its bytes, and all 64 bits of its flags", async () => {
  const text = '[{"key": "exported", "flags": 3304740253564472345, "value": "/wA="}]';
  expect(await run("dister kv import f", { f: Buffer.from(text) })).toMatchObject({ code: 0 });
  const { value, flags } = (await node.client.kv.record("exported"))!;
  expect([[...(value as Uint8Array)], flags]).toEqual([[255, 0], "3304740253564472345"]);
});

test.each([
  ["dister", ["kv", "put", "argument"]],
  ["disterd", ["--Name"]],
])("%s refuses an argument in Latin-1", async (program, words) => {
  const shell = start(["sh", "-c", `"$@" "$(printf 'caf\\351')"`, "sh", ...PROGRAMS[program]!, ...words], {
    env: { DISTER_URL: node.url },
  });
  const { code, stdout, stderr } = await shell.ended;
  expect(stdout + stderr).toMatch(/argument \d is not UTF-8/);
  expect([code === 0, await node.client.kv.get("argument")]).toEqual([false, undefined]);
});
