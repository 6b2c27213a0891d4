import { expect, test } from "vitest";
import { SETTINGS, version } from "../../test/written-shop.ts";
import { changesBetween, isSameContent, NO_VERSION, scaledCount, type Version, versionText } from "./version.ts";

test.each<[Partial<Version>, boolean]>([
  [{ number: 2, runId: "other", kind: "restart", author: "carol" }, true],
  [{ release: "v2" }, false],
  [{ release: undefined }, false],
  [{ variables: { A: "2" } }, false],
  [{ variables: { A: "1", B: "1" } }, false],
  [{ variables: {} }, false],
  [{ settings: { ...SETTINGS, soak: 0 } }, false],
])("a version with %j has the same content: %s", (fields, isSame) => {
  expect(isSameContent(version(1), version(1, fields))).toBe(isSame);
});

test("the changes lead from the earlier version to the later one", () => {
  const later = version(2, { variables: { B: "secret" }, settings: { ...SETTINGS, cwd: "/opt" } });
  expect(changesBetween(version(1), later)).toEqual({
    release: { before: "v1", after: "v2" },
    variables: { added: ["B"], changed: [], removed: ["A"] },
    settings: [{ name: "cwd", before: SETTINGS.cwd, after: "/opt" }],
  });
});

test("a version is named by its release, if it has one, and its number", () => {
  expect([version(12), NO_VERSION].map(versionText)).toEqual(["v12 (#12)", "#0"]);
});

test("a process type named like a property of all objects has no scaled count", () => {
  expect(["web", "constructor"].map((type) => scaledCount({ web: 0 }, type))).toEqual([0, undefined]);
});
