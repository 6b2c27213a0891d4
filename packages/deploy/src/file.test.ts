import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { deployFileSchema, parseDeployFile } from "./file.ts";

const HEAD = "service: shop\nprocesses:\n  web:\n    command: node server.js\n";
const VALID = `strategy: canary\n${HEAD}`;

test("a file becomes the settings that it names, with durations in milliseconds and no defaults", () => {
  const text = `
service: shop
cwd: /srv/shop/releases/$RELEASE
fetch: git clone https://git.invalid/shop.git . && git checkout "$RELEASE"
stages: 1, 100%
fail-on: [429, 4xx]
strategy: rolling
processes:
  web: { command: [java, -Dversion=1.10, 1.10], check: /up, count: 2, check-header: "Host: a, b" }
  mail-2: { command: node mailer.js, protocol: none, stop-timeout: 10m, stop-signal: int, drain-timeout: 0 }
`;
  expect(parseDeployFile(text)).toEqual({
    service: "shop",
    settings: {
      cwd: "/srv/shop/releases/$RELEASE",
      fetch: 'git clone https://git.invalid/shop.git . && git checkout "$RELEASE"',
      stages: ["1", "100%"],
      failOn: ["429", "4xx"],
      strategy: "rolling" as const,
      processes: {
        web: { command: ["java", "-Dversion=1.10", "1.10"], check: "/up", count: 2, checkHeader: ["Host: a, b"] },
        "mail-2": {
          command: "node mailer.js",
          protocol: "none",
          stopTimeout: 600_000,
          stopSignal: "SIGINT",
          drainTimeout: 0,
        },
      },
    },
  });
});

test.for([
  [`${HEAD}    cout: 2`, 5, 'there is no setting "cout". The settings here are command, protocol, count'],
  [`${HEAD}    count: two`, 5, "count must be an integer from 0 to 256"],
  [`${HEAD}    count: 257`, 5, "count must be an integer from 0 to 256"],
  [`${HEAD}    count:`, 5, "count must be an integer"],
  [`${HEAD}    stop-timeout: 30`, 5, "stop-timeout must be a duration with a unit"],
  [`${HEAD}    start-timeout: 10ms`, 5, "from 1s to 1d"],
  [HEAD, 1, "strategy: recreate  # never"],
  [`${HEAD}    strategy: rolling\nstrategy: recreate`, 5, "recreate applies to the whole application"],
  [`${HEAD}    port: 80\n    max-surge: 1`, 6, "port allows no extra process"],
  [`${HEAD}    protocol: udp`, 5, "one of http, tcp, none"],
  [`${HEAD}    check: up`, 5, "a path that starts with /"],
  [`${HEAD}    routes:\n      - /a/:id\n      - /b/<id>`, 7, "routes must be a pattern such as"],
  [`${HEAD}    routes: [${"/a,".repeat(101)}]`, 5, "up to 100 items"],
  [`${HEAD}    extra-port: [ADMIN, PORT]`, 5, "other than PORT and HOST"],
  [`${HEAD}    strategy: recreate`, 5, "write max-surge: 0"],
  [`${HEAD}    count: 2\n    port: 80`, 5, "port allows only one process"],
  [`${HEAD}    protocol: none\n    port: 80`, 6, "Leave out port"],
  [`${HEAD}    protocol: none\n    check: /up`, 6, "use check-command"],
  [`${HEAD}    check: /up\n    check-command: "true"`, 6, "exclude each other"],
  [`${HEAD}    check-header: "A: b"\n    check: tcp`, 5, "needs a path in check"],
  [`${HEAD}    command: again`, 5, "unique"],
  [`${HEAD}    cwd: /srv`, 5, "cwd belongs at the top"],
  [`${HEAD}    listen: 80`, 5, 'listen belongs to a machine. Give it to "dister run"'],
  [`${HEAD}count: 2`, 5, "count belongs to a process type"],
  [`${HEAD}env: { A: 1 }`, 5, "dister env set"],
  [`${HEAD}fetch: git clone x`, 5, "fetch needs $RELEASE in cwd"],
  [`${HEAD}stages: [0]`, 5, "a number of instances"],
  [`${HEAD}expect: [checkout]`, 5, "a method and a path"],
  [`${HEAD}  "a\\nUser=root": { command: x }`, 5, "the name of a process type"],
  [`${HEAD}  __proto__: { command: x }`, 5, "the name of a process type"],
  [`${HEAD}  mailer: node mailer.js`, 5, "a process type must have settings"],
  [`${HEAD}  mailer: { check: /up }`, 5, "needs a command"],
  [`${HEAD}  mailer: { command: " " }`, 5, "command must be a shell command"],
  [`${HEAD}  mailer: { command: "a\\0b" }`, 5, "command must be a shell command"],
  [`${HEAD}    check: /up\n    cout: 2\n    count: x`, 6, 'no setting "cout"'],
  [`${HEAD}sook: 1s`, 5, "The settings here are service, hosts, processes, cwd, fetch, fetch-timeout"],
  [`${HEAD}command: x`, 5, "command belongs to a process type"],
  [`${HEAD}stop-timeout: 1s`, 5, "stop-timeout belongs to a process type"],
  [`${HEAD}    fail-on: 429`, 5, "fail-on belongs at the top"],
  [`${HEAD}verify: ./smoke-test`, 5, 'there is no setting "verify"'],
  [`${HEAD}soak: [1s]`, 5, "soak must be a duration"],
  [`${HEAD}stages: { a: 1 }`, 5, "stages must be a number of instances"],
  [`${HEAD}  Mailer: { command: x }`, 5, "the name of a process type"],
  ["service: shop\nprocesses:\n  web: { command: [[x]] }", 3, "needs a command"],
  ["", 1, "the file must contain settings"],
  [`${HEAD}\tcount: 2`, 5, "Tabs"],
  [`${HEAD}---\n${HEAD}`, 5, "multiple documents"],
  [`${HEAD}cwd: !!js/function x`, 5, "tag"],
  [`${HEAD}cwd: *missing`, 1, "alias"],
  [`\n${HEAD.replace("shop", "a/b")}`, 2, "the name of the service"],
  ["service: shop\nprocesses: {}", 2, "at least one process type"],
  ["service: shop", 1, "processes must list"],
  ["- shop", 1, "the file must contain settings"],
  [`# ${"x".repeat(70_000)}`, 1, "more than 65536 characters"],
] as const)("wrong file %# is refused at line $1: $2", ([text, line, message]) => {
  expect(() => parseDeployFile(text, "staging.yaml")).toThrow(`staging.yaml:${line}: `);
  expect(() => parseDeployFile(text)).toThrow(message);
});

test("an error names dister.yaml by default, and has the line in its details", () => {
  const expected = {
    code: "DISTER_ERR_INVALID",
    message: expect.stringMatching(/^dister\.yaml:5: /),
    details: { line: 5 },
  };
  expect(() => parseDeployFile(`${HEAD}soak: x`)).toThrow(expect.objectContaining(expected));
});

test.for(["user", "listen", "host", "trust-proxy", "base-dir", "state-dir", "pass-token", "tag", "weight"])(
  "%s is refused with the advice to give it to dister run",
  (name) => {
    expect(() => parseDeployFile(`${HEAD}${name}: x`)).toThrow(`"dister run" as --${name}`);
  },
);

test("a file can have 65,536 characters, and not one more", () => {
  expect(parseDeployFile(VALID.padEnd(65_536, "#")).service).toBe("shop");
  expect(() => parseDeployFile(VALID.padEnd(65_537, "#"))).toThrow("more than 65536");
});

test("commas separate statuses, but not the names of extra ports", () => {
  expect(parseDeployFile(`${VALID}fail-on: 429 ,4xx`).settings.failOn).toEqual(["429", "4xx"]);
  expect(() => parseDeployFile(`${VALID}    extra-port: A,B`)).toThrow("extra-port must be");
});

test("aliases that would expand to a huge value are refused", () => {
  const levels = Array.from({ length: 30 }, (_, at) => `l${at + 1}: &l${at + 1} [*l${at}, *l${at}, *l${at}]`);
  expect(() => parseDeployFile(["l0: &l0 x", ...levels].join("\n"))).toThrow("alias");
});

test("dister.schema.json is the schema of the settings; `pnpm --filter @dister/deploy schema` writes it again", () => {
  expect(JSON.parse(readFileSync(new URL("../dister.schema.json", import.meta.url), "utf8"))).toEqual(
    deployFileSchema(),
  );
});
