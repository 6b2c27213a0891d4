// Every format that a person writes for dister, with the mistakes that a parser would hide, and every argument that names a file.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import { sampleOf } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { DISTER, start } from "../programs.ts";
import { ALONE, directoryWith, startLine } from "./stage.ts";

let node: TestNode;
beforeAll(async () => {
  node = await startTestNode();
});
afterAll(() => node.stop());

function run(line: string, cwd: string, input = "") {
  const child = startLine(line, { cwd, env: { DISTER_URL: node.url }, hasInput: true });
  child.process.stdin.end(input);
  return child.ended;
}

const INSTANCE = '"instances":[{"host":"127.0.0.1","port":1}]';
const SERVICE_MISTAKES = [
  [`{"name":"s",${INSTANCE},\n${INSTANCE}}`, /"instances" is set twice, in lines 1 and 2/],
  [`{"name":"s",${INSTANCE},"colour":1}`, /colour/],
  [`{"name":"s",${INSTANCE}}\n{"name":"t"}`, /line 2/],
] as const;
const UNKNOWN_CONSUL_FIELD = ['{"service":{"name":"a","address":"127.0.0.1","prot":1}}', /prot/] as const;
const CONSUL_MISTAKES = [
  ['{"service":{"name":"a"},\n"service":{"name":"b"}}', /"service" is set twice, in lines 1 and 2/],
  ['{"service":{"name":"a","port":1,\n"Port":2}}', /"service.Port" is set twice, in lines 1 and 2/],
] as const;

const WEB = "strategy: canary\nprocesses:\n  web: { command: node server.js }\n";

/** For each command that reads the file `f`: wrong contents, and what the error says. */
const FORMATS: Readonly<Record<string, readonly (readonly [content: string, error: RegExp])[]>> = {
  "disterd --cfg f": [
    ['{"Backups":{"directory":"b"},\n// more\n"Backups":{"keep":3}}', /"Backups" is set twice, in lines 1 and 3/],
    ['{"Checks":{"observers":1},\n"checks":{}}', /"checks" is set twice, in lines 1 and 2/],
    ['{"Checks":{"ca":"a",\n"ca":"b"}}', /"Checks.ca" is set twice, in lines 1 and 2/],
    ['{"Cheks":{}}', /Did you mean Checks/],
    ['{"Name":"a"}\n{"Name":"b"}', /in line 2/],
  ],
  "disterd --SecretFile f": [["\n", /a file with 1 to 8 lines/]],
  "disterd --AgentTokenFile f": [["one\ntwo\n", /a file with one token/]],
  "dister service add f": SERVICE_MISTAKES,
  "dister addservice f": SERVICE_MISTAKES.map(
    ([content, reason]) =>
      [
        content.replaceAll('"instances"', '"node"').replace('"s",', '"s","type":"tcp",'),
        new RegExp(reason.source.replace("instances", "node")),
      ] as const,
  ),
  "dister service import f": CONSUL_MISTAKES,
  "dister txn f": [
    ['{"then":[],\n"then":[]}', /"then" is set twice, in lines 1 and 2/],
    ['{"than":[]}', /than/],
    ['{"then":[]}\n{"then":[]}', /line 2/],
  ],
  "dister kv import f": [
    ['{"key":"a","value":"1"}\n\n{"key":"a","value":"2"}\n', /a is set twice, in lines 1 and 3/],
    ['{"key":"a","value":"1","value":"2"}', /"value" is set twice, in line 1/],
    ['{"key":"a","value":"1","ttl":1}', /line 1.*"ttl"/],
    ['\n{"key":"a","value":"1"}{"key":"b","value":"1"}', /line 2, column 24/],
  ],
  "dister deploy shop v1 --file f": [
    [`service: shop\n${WEB}${WEB}`, /f:5: .*unique/],
    [`service: shop\n${WEB}  web: { command: node other.js }\n`, /f:5: .*unique/],
    [`service: shop\nsaok: 1s\n${WEB}`, /f:2: there is no setting "saok"/],
    [`service: shop\n${WEB}soak: 30\n`, /f:5: soak must be a duration with a unit/],
    [`service: shop\n${WEB}check: /up\n`, /f:5: check belongs to a process type/],
    [`service: shop\n${WEB}---\nservice: shop\n`, /f:5: .*documents/],
    [`service: cart\n${WEB}`, /f is for the service cart/],
  ],
  "dister env import shop f": [
    ["A=1\nB=2\nA=3\n", /A is set twice, in lines 1 and 3/],
    ['{"A":"1",\n"A":"2"}', /"A" is set twice, in lines 1 and 2/],
    ["A=1\nB\n", /line 2/],
  ],
};

describe.each(Object.entries(FORMATS))("%s", (line, mistakes) => {
  test.each(sampleOf(mistakes, 1, line.length))("refuses the file %j", async (content, error) => {
    const { code, stdout, stderr } = await run(line, directoryWith({ f: content }));
    expect(stderr + stdout).toMatch(error);
    expect(code).not.toBe(0);
  });
});

test.each([
  ["dister.yaml", /dister\.yaml:5: there is no setting "saok"/],
  ["dister.yml", /dister\.yml would be ignored/],
])("a wrong %s in the working directory is refused, and nothing is stored", async (name, error) => {
  const cwd = directoryWith({ [name]: `service: typo\n${WEB}saok: 1s\n` });
  expect(await run("dister deploy typo v1", cwd)).toMatchObject({ code: 2, stderr: expect.stringMatching(error) });
  expect(await run("dister history typo", directoryWith())).toMatchObject({ code: 4, stdout: "" });
});

test.each([
  ["dister.yaml", "host: vm1.invalid", /dister\.yaml:2: there is no setting "host"/],
  ["dister.yaml", "Hosts: vm1.invalid", /dister\.yaml:2: there is no setting "Hosts"/],
  ["dister.yml", "hosts: vm1.invalid", /dister\.yml would be ignored/],
])("beside a %s with %j, no command goes to the cluster of this machine instead", async (name, line, error) => {
  const cwd = directoryWith({ [name]: `service: far\n${line}\n${WEB}` });
  expect(await run("dister env set far A=1", cwd)).toMatchObject({ code: 2, stderr: expect.stringMatching(error) });
  expect(await run(`dister --api ${node.url} history far`, cwd)).toMatchObject({ code: 4, stdout: "" });
});

test("`dister service import` refuses a field of a service that it does not know", async () => {
  const result = await run("dister service import f", directoryWith({ f: UNKNOWN_CONSUL_FIELD[0] }));
  expect(result).toMatchObject({ code: 1, stderr: expect.stringMatching(UNKNOWN_CONSUL_FIELD[1]) });
});

test("a node reports each file of its service directory that it cannot use completely", async () => {
  const mistakes = [...SERVICE_MISTAKES, ...CONSUL_MISTAKES, UNKNOWN_CONSUL_FIELD];
  const files = Object.fromEntries(mistakes.map(([content], at) => [`services/${at}.json`, content]));
  const cwd = directoryWith({ ...files, "services/web.yaml": "" });
  const daemon = startLine(`disterd ${ALONE} --AgentDirectory services`, { cwd });
  await daemon.prints(/web\.yaml.*service file refused/);
  for (const [at, [, error]] of mistakes.entries()) {
    const [line] = await daemon.prints(new RegExp(`"${at}\\.json".*`));
    expect(line.replaceAll('\\"', '"')).toMatch(error);
  }
});

test.each([
  ["disterd --Peers a.invalid --peers b.invalid", /--peers is given twice/],
  ["disterd --Ports.api=0", /Did you mean --apiport/],
  ["disterd --State.bytesMax=1", /DISTER_STATE_BYTESMAX/],
])("`%s` is refused", async (line, error) => {
  expect((await run(line, directoryWith())).stderr).toMatch(error);
});

describe("a dash in place of a file", () => {
  test.each([
    ["dister kv put piped -", "one"],
    ["dister kv put piped @-", "two"],
    ["dister kv put piped --file -", "three"],
    ["dister kv import -", '{"key":"piped","value":"four"}'],
    ["dister txn -", '{"then":[{"op":"put","key":"piped","value":"five"}]}'],
  ])("is standard input in `%s`", async (line, input) => {
    expect(await run(line, directoryWith(), input)).toMatchObject({ code: 0 });
    expect(input).toContain(await node.client.kv.get("piped"));
  });

  test.each(["dister env import shop -", "dister deploy shop v1 --file -"])(
    "is standard input in `%s`",
    async (line) => {
      expect((await run(line, directoryWith(), "\n")).stderr).toContain("standard input is empty");
    },
  );

  test("is standard output in `dister kv export -`", async () => {
    const cwd = directoryWith();
    await node.client.kv.set("out/a", "1");
    const { stdout } = await run("dister kv export - --prefix out/", cwd);
    expect([JSON.parse(stdout), readdirSync(cwd)]).toEqual([{ key: "out/a", value: "1" }, []]);
  });

  test("is standard output in `dister snapshot save -`, which gets nothing but the backup", async () => {
    const cwd = directoryWith();
    const script = '"$@" snapshot save - | gzip > b.gz && gunzip b.gz && "$@" snapshot inspect b';
    const shell = start(["sh", "-c", script, "sh", ...DISTER], { cwd, env: { DISTER_URL: node.url } });
    expect(await shell.ended).toMatchObject({ code: 0, stderr: expect.stringContaining("saved to standard output") });
    expect(readdirSync(cwd)).toEqual(["b"]);
  });

  test("fails in `dister snapshot save -` if nobody reads the backup", async () => {
    const child = startLine("dister snapshot save -", { env: { DISTER_URL: node.url } });
    child.process.stdout.destroy();
    expect(await child.ended).toMatchObject({ code: 1, stderr: expect.stringContaining("the backup is incomplete") });
  });

  test.each([
    ...["inspect", "keys", "restore"].flatMap((name) => [`dister snapshot ${name} -`, `disterd ${name} --from -`]),
    ...["service add", "service import", "addservice", "kv edit a --file"].map((words) => `dister ${words} -`),
    ...["init --dir", "join token --dir", "leave --dir", "up --data"].map((words) => `dister ${words} -`),
    "dister run web --cwd - -- true",
    "dister run web --state-dir - -- true",
    "dister run web --base-dir - -- true",
    "dister rollback web --local --state-dir -",
    ...["cfg", "SavePath", "LogPath", "SecretFile", "ClientSecretFile"].map((flag) => `disterd --${flag} -`),
    ...["ChecksCa", "BackupsDirectory", "AgentTokenFile", "AgentDirectory"].map((flag) => `disterd --${flag} -`),
    "disterd --TlsCert - --TlsKey k --TlsCa a",
    "disterd --TlsCert c --TlsKey - --TlsCa a",
    "disterd --TlsCert c --TlsKey k --TlsCa -",
  ])("is refused in `%s`", async (line) => {
    const cwd = directoryWith();
    const { code, stdout, stderr } = await run(line, cwd);
    expect(stderr).toMatch(/write \.\/-|cannot be read from -/);
    expect([code === 0, stdout, readdirSync(cwd)]).toEqual([false, "", []]);
  });
});

test("a directory holds keys that end with a slash, and keys that are the directory of others", async () => {
  const cwd = directoryWith();
  const names = ["", "a", "a-b", "a/", "a/b", "a/b/c", "shop/"];
  for (const name of names) await node.client.kv.set(`tree/${name}`, `value of ${name}`);
  expect(await run("dister kv export out/ --prefix tree/", cwd)).toMatchObject({ code: 0 });
  expect(readFileSync(join(cwd, "out/a/b/c"), "utf8")).toBe("value of a/b/c");
  const { stdout } = await run("dister kv import out --prefix tree/ --prune --check", cwd);
  expect(stdout).toContain(`0 added, 0 changed, 0 removed, ${names.length} unchanged`);
});
