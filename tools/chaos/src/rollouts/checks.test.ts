import { expect, test } from "vitest";
import { rolloutViolations } from "./checks.ts";
import type { Evidence, ProgramEvent } from "./evidence.ts";

const NONE: Evidence = { programs: [], instances: [], stored: [], outages: [], rollouts: [] };

/** The events of a process whose id starts with the name of its member. */
function life(service: string, id: string, name: string, [fromMs, toMs]: readonly number[]): ProgramEvent[] {
  const own = { member: id[0]!, service, instance: id[0]!, id };
  const setting = { NAME: name, HARM: name === "bad" ? ("crash-later" as const) : undefined };
  return [
    { ...own, atMs: fromMs!, type: "value", key: "key", setting },
    { ...own, atMs: fromMs!, type: "serving" },
    ...(toMs === undefined ? [] : [{ ...own, atMs: toMs, type: "ending" } as const]),
  ];
}

/** A seat that does not serve between two times. */
function gap(service: string, seat: string, [fromMs, toMs]: readonly number[], name = "old"): ProgramEvent[] {
  return [...life(service, `${seat}.1`, name, [0, fromMs!]), ...life(service, `${seat}.2`, "new", [toMs!])];
}

const overlap = [...gap("fixed", "a", [10, 20]), ...gap("fixed", "b", [15, 25])];
const store = (atMs: number, ...names: string[]) => names.map((name) => ({ atMs, key: "key", name }));
const ended = (code: number | null) => [{ service: "free", name: "new", isHarmful: false, code }];
const drained = (["serving", "ending"] as const).map((type, atMs) => ({ atMs, member: "a", type }));

test.each<[string, Partial<Evidence>, string?]>([
  ["a harmful value at one instance", { programs: gap("free", "a", [10, 20], "bad") }],
  [
    "a harmful value at two of its processes",
    { programs: ["a/1.1", "a/2.2"].flatMap((id) => life("free", id, "bad", [0])) },
  ],
  ["a harmful value at two", { programs: ["a.1", "b.1"].flatMap((id) => life("free", id, "bad", [0])) }, "its stage"],
  ["a stored harmful value", { programs: life("free", "a.1", "bad", [0]), stored: store(1, "bad") }, "is stored"],
  ["a replacement without a gap", { programs: gap("free", "a", [20, 10]) }],
  ["a gap with free ports", { programs: gap("free", "a", [10, 20]) }, "by their own logs"],
  [
    "a gap beside a serving process",
    { programs: [...gap("free", "a/1", [10, 20]), ...life("free", "a/2.3", "old", [0])] },
    "own logs",
  ],
  ["a drain with free ports", { programs: life("free", "a.1", "old", [0]), instances: drained }, "by a watch"],
  ["one fixed port after the other", { programs: [...gap("fixed", "a", [10, 20]), ...gap("fixed", "b", [21, 25])] }],
  ["two fixed ports at once", { programs: overlap }, "more than one stage"],
  ["two after a plain write", { programs: overlap, stored: store(5, "old", "new") }],
  ["two before a plain write", { programs: overlap, stored: store(30, "old", "new") }, "more than one stage"],
  ["two, of which one was paused", { programs: overlap, outages: [{ member: "a", fromMs: 12, toMs: 14 }] }],
  ["two, of which one had failed", { programs: overlap, instances: [{ atMs: 8, member: "a", type: "failed" }] }],
  ["code 0 without the value", { rollouts: ended(0) }, "is not stored"],
  ["code 11 with the value", { rollouts: ended(11), stored: store(1, "new") }, "value is stored"],
  ["an unknown outcome", { rollouts: [...ended(5), ...ended(null)], stored: store(1, "new") }],
])("the checks of rollouts evaluate %s", (_name, { programs = [], ...rest }, violation) => {
  const evidence = { ...NONE, ...rest, programs: programs.toSorted((a, b) => a.atMs - b.atMs) };
  expect(rolloutViolations(evidence)).toEqual(violation ? [expect.stringContaining(violation)] : []);
});
