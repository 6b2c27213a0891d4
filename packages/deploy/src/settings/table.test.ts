import { describe, expect, test } from "vitest";
import { SHARED_SETTINGS } from "./settings.ts";
import {
  CHANGE_SETTINGS,
  PROCESS_SETTINGS,
  RELEASE_SETTINGS,
  readSetting,
  type SettingTable,
  writtenName,
} from "./table.ts";

const ALL: SettingTable = { ...SHARED_SETTINGS, ...PROCESS_SETTINGS };
const DAY_MS = 86_400_000;
const read = (name: string, text: string): unknown => readSetting(ALL[name]!, text);

describe.for([
  { unit: "", ranges: { keepReleases: [2, 1_000], count: [0, 256], maxSurge: [0, 256], port: [1, 65_535] } },
  { unit: "", ranges: { minRequests: [0, Number.MAX_SAFE_INTEGER] } },
  {
    unit: "ms",
    ranges: { checkInterval: [100, 60_000], checkTimeout: [100, 600_000], responseTimeout: [100, DAY_MS] },
  },
  { unit: "ms", ranges: { stopTimeout: [0, DAY_MS], drainTimeout: [0, DAY_MS], soak: [0, DAY_MS] } },
  { unit: "ms", ranges: { fetchTimeout: [1_000, DAY_MS], startTimeout: [1_000, DAY_MS] } },
  { unit: "ms", ranges: { hangTimeout: [1_000, DAY_MS], stageTimeout: [1_000, DAY_MS] } },
])("the range", ({ unit, ranges }) => {
  test.for(Object.entries<number[]>(ranges as never))("of %s is %j", ([name, [min = 0, max = 0]]) => {
    const numbers = [min - 1, min, max, max + 1];
    expect(numbers.map((number) => read(name, `${number}${unit}`))).toEqual([undefined, min, max, undefined]);
    expect([min - 1, min + 0.5, `${min}`].filter((stored) => ALL[name]!.kind.isValid(stored))).toEqual([]);
  });
});

test.each<[string, string[], string[]]>([
  ["cwd", ["./-", "-a", "/a b"], ["-", "", "a\nb", "a\rb", "a\0b"]],
  ["fetch", ["a\nb", "x".repeat(4_096)], ["", " ", "x".repeat(4_097)]],
  ["checkCommand", ["true"], [" "]],
  ["protocol", ["http", "tcp", "none"], ["HTTP", ""]],
  ["extraPort", ["PORT2", "_a", "MY_HOST"], ["PORT", "HOST", "2A", "A-B"]],
  ["check", ["/", "/up?a=b", "tcp", "none"], ["//other.invalid", "/a b", "up/", "tcp2"]],
  ["checkHeader", ["X-A: b c", "A:"], ["A", ": b", "A B: c", "A: b\r\nC: d"]],
  ["stages", ["1", "999999", "1%", "99%", "100%"], ["0", "01", "0%", "101%", "1000000", "1x"]],
  ["failOn", ["200", "429", "4xx", "599"], ["199", "600", "42x", "4290", "x429"]],
  ["count", [], ["", " 1", "1e2", "0x1", "1.0"]],
  ["stopSignal", ["SIGTERM", "SIGINT", "SIGQUIT", "SIGHUP", "SIGUSR1", "SIGUSR2", "SIGWINCH", "SIGKILL"], ["SIGSTOP"]],
  ["expect", ["/", "/search", "POST /checkout", "GET /products/*"], ["checkout", "post /x", "GET /a b", "*"]],
  ["expect", ["GET /корзина"], ["/a\u202eb", "/a\u009bb"]],
  [
    "routes",
    ["/", "POST /a/:id/b", "/@:user/:id.json", "/корзина/*rest"],
    ["a", "get /a", "/a b", "//a", "/a/*", "/a/:"],
  ],
  ["routes", ["/a".repeat(95)], ["/a".repeat(96), "/{id}", "/<id>", "/:a-:b", "/*a/*b", "/:a(x+)", "/a?b", "/a%20b"]],
  ["skewProtection", [], ["yes", "TRUE", ""]],
  ["soak", [], ["30", "", "soon"]],
])("%s takes its valid texts as they are, and refuses others", (name, valid, invalid) => {
  expect(valid.map((text) => read(name, text))).toEqual(valid);
  expect(invalid.filter((text) => read(name, text) !== undefined)).toEqual([]);
});

test.for([
  ["skewProtection", "true", true],
  ["skewProtection", "false", false],
  ["soak", "1.6ms", 2],
  ["soak", "1.4ms", 1],
  ["stopSignal", "hup", "SIGHUP"],
  ["stopSignal", "sigUsr1", "SIGUSR1"],
] as const)("%s reads %j as %j", ([name, text, value]) => {
  expect(read(name, text)).toBe(value);
});

test.for([
  ["skewProtection", "true"],
  ["fetch", ["x"]],
] as const)("a stored %s of %j has the wrong type", ([name, value]) => {
  expect(ALL[name]!.kind.isValid(value)).toBe(false);
});

test("only the strategy, the bake, and the protocol offer choices, and only flags have no argument", () => {
  const entries = Object.entries(ALL);
  expect(entries.flatMap(([, { kind }]) => kind.choices ?? [])).toEqual([
    "canary",
    "rolling",
    "recreate",
    "rollback",
    "warn",
    "off",
    "http",
    "tcp",
    "none",
  ]);
  const options: SettingTable = { ...RELEASE_SETTINGS, ...PROCESS_SETTINGS, ...CHANGE_SETTINGS };
  expect(Object.keys(options).filter((name) => !options[name]!.argument)).toEqual(["keepalive"]);
});

test("a name is written with a hyphen before each of its words", () => {
  expect(writtenName("oneTwoThree")).toBe("one-two-three");
});
