import { describe, expect, test } from "vitest";
import { head, version } from "../../test/written-shop.ts";
import { purged, type Version } from "../records/version.ts";
import { type Destination, furtherBack, type RollbackSource, restoredVersion } from "./rollback-target.ts";

const [V1, V2, V3] = [version(1), version(2), version(3)];

/** The last version is current. */
function wayOf(versions: Version[], fields: Partial<RollbackSource> = {}): RollbackSource {
  const last = head(versions.at(-1)!, { previous: versions.at(-2) });
  return { service: "shop", head: last, versions, hasLaterAttempt: false, ...fields };
}

describe("the version that a rollback restores", () => {
  const mixed = (old: Version, today: Version) => ({ ...old, variables: today.variables, runId: "new" });
  const sameVariables = version(2, { variables: V1.variables });
  const noVariables = version(2, { variables: {} });
  const againV1 = version(2, { release: "v1" });
  const undoing = version(3, { release: "v0", restores: 1 });

  test.each<[string, Version[], Destination, Version | undefined]>([
    ["is the previous one, with its variables", [V1, V2, V3], {}, V2],
    ["has today's variables if the previous ones were purged", [purged(V1), V2], {}, mixed(V1, V2)],
    ["is the one with the given number", [V1, V2, V3], { to: 1 }, V1],
    ["is none if the numbered one already runs", [V1, version(2, { runId: V1.runId })], { to: 1 }, undefined],
    ["is none if the release already runs", [V1, againV1], { release: "v1" }, undefined],
    ["is the release with today's variables, under a new id", [V1, V2], { release: "v1" }, mixed(V1, V2)],
    ["keeps its id if today's variables are its own", [V1, sameVariables], { release: "v1" }, V1],
    ["gets a new id if it was purged", [purged(V1), noVariables], { release: "v1" }, mixed(V1, noVariables)],
    ["is the newest of a release", [V1, againV1, V3], { release: "v1" }, mixed(againV1, V3)],
    ["is not one that was rolled back", [V1, againV1, undoing], { release: "v1" }, mixed(V1, V3)],
    [
      "is the newest of a release if all were rolled back",
      [V1, V2, version(3, { release: "v2" }), version(4, { restores: 1 })],
      { release: "v2" },
      mixed(version(3, { release: "v2" }), version(4)),
    ],
  ])("%s", (_name, versions, destination, expected) => {
    expect(restoredVersion(wayOf(versions), destination, "new")).toEqual(expected);
  });

  test.for([{ hasLaterAttempt: true }, { head: head(V2, { isRolledBack: true }) }])(
    "is none once the last change is rolled back, unless it is named (%#)",
    (fields) => {
      const way = wayOf([V1, V2], fields);
      const restored = [{}, { to: 1 }, { release: "v1" }].map((one) => restoredVersion(way, one, "new")?.number);
      expect(restored).toEqual([undefined, 1, 1]);
    },
  );

  test.each<[Version[], Destination, RegExp]>([
    [[V1, V2], { release: "v1", to: 1 }, /not both/],
    [[V1, V2], { to: 7 }, /no version #7 .*"dister history shop"/],
    [[purged(V1), V2], { to: 1 }, /purge .*"dister rollback shop v1"/],
    [[purged(version(1, { release: undefined })), V2], { to: 1 }, /purge .*"dister env set"/],
    [[V1, V2], { release: "v17" }, /history shop.*--to 17$/],
    [[V1, V2], { release: "17" }, /--to 17$/],
    [[V1, V2], { release: "v1.7" }, /lists the versions$/],
    [[V1], {}, /v1 \(#1\) is the first version/],
    [[purged(V1), againV1], {}, /one of variables, and a purge .*history shop/],
  ])("is refused with advice if it cannot be had (%#)", (versions, destination, message) => {
    expect(() => restoredVersion(wayOf(versions), destination, "new")).toThrow(message);
  });

  test("is refused on a machine with a list of what it has saved, each version once", () => {
    const way = wayOf([V1, V2, V2], { isLocal: true });
    expect(() => restoredVersion(way, { to: 7 }, "new")).toThrow(/has saved v1 \(#1\), v2 \(#2\)$/);
  });
});

describe("the way further back", () => {
  const like = (other: Version, number: number, fields: Partial<Version> = {}) => ({ ...other, number, ...fields });

  test.each<[string, Version[], string | undefined]>([
    ["names the release of the newest earlier version", [V1, V2, V3], "shop v2"],
    ["names a number if only the variables differ", [V1, version(2, { release: "v1" })], "shop --to 1"],
    ["names a number if the version has no release", [version(1, { release: undefined }), V2], "shop --to 1"],
    ["skips a version with the present content", [V1, V2, like(V2, 3)], "shop v1"],
    ["skips a purged version of the present release", [V1, purged(V2), like(V2, 3)], "shop v1"],
    ["takes a purged version of another release", [purged(V1), V2], "shop v1"],
    ["skips a version that was rolled back", [V1, V2, V3, like(V2, 4, { restores: 2 })], "shop v1"],
    ["does not exist before the first version", [V1], undefined],
  ])("%s", (_name, versions, expected) => {
    expect(furtherBack(wayOf(versions))?.command).toBe(expected && `dister rollback ${expected}`);
  });

  test("never leads to a later version, and stays on the machine if the rollback is local", () => {
    const way = wayOf([V1, V2, V3], { head: head(V2), isLocal: true });
    expect(furtherBack(way)).toEqual({ version: V1, command: "dister rollback shop v1 --local" });
  });
});

describe("among several fetches of one name", () => {
  const main = (number: number, hash?: string) =>
    version(number, { release: "main", fetchId: `0000000${number}`, commit: hash?.padEnd(40, "0"), variables: {} });
  const way = wayOf([version(1, { release: "0123456789ab" }), main(2, "abcd1"), main(3, "abcd2"), main(4, "ef01")]);

  test.for([
    ["main", undefined],
    ["ef01", undefined],
    ["abcd1", 2],
    ["main-00000003", 3],
    ["0123456", 1],
    ["0123456789ab".padEnd(40, "c"), 1],
  ] as const)("a rollback to %s restores the version %s", ([release, number]) => {
    expect(restoredVersion(way, { release }, "new")?.number).toBe(number);
  });

  test("a hash that fits two commits is refused", () => {
    expect(() => restoredVersion(way, { release: "abcd" }, "new")).toThrow("Give more digits");
  });

  test.for<[string, Version[]]>([
    ["abcd100", [main(1, "abcd1"), main(2, "abcd2")]],
    ["main-00000001", [main(1, "abcd1"), main(2, "abcd1")]],
    ["main-00000001", [purged(main(1)), main(2)]],
  ])("the way further back is %s (%#)", ([words, versions]) => {
    expect(furtherBack(wayOf(versions))?.command).toBe(`dister rollback shop ${words}`);
  });
});
