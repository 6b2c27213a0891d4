import type { Instance } from "@dister/client";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { hrefOf, parseAddress } from "../src/model/address.ts";
import { clusterTimeline, instanceEvents } from "../src/model/events.ts";
import { visible } from "../src/model/format.ts";
import { ALL, mergeServices } from "../src/model/merge-services.ts";
import { findProblems, watchedProblems } from "../src/model/problems.ts";
import { missingRight } from "../src/model/rights.ts";
import { filterServices } from "../src/model/services.ts";
import type { Status } from "../src/model/status.ts";
import { displayText } from "../src/model/value.ts";

const instance = (id: string, state = "passing") => ({ id, state, inUse: true }) as Instance;

test("an address preserves any key", { tags: "slow" }, async () => {
  await fc.assert(
    fc.property(
      fc.string({ unit: "binary", minLength: 1 }),
      (key) => parseAddress(hrefOf("keys", { key })).query["key"] === key,
    ),
  );
});

test("JSON is indented without a change of its numbers or texts, and bytes are a hex dump", () => {
  expect(displayText('{"a, \\"":12345678901234567890, "1":[]}')).toBe(
    '{\n  "a, \\"": 12345678901234567890,\n  "1": []\n}',
  );
  expect(displayText(Uint8Array.of(0x41, 0x0a, 0xff))).toMatch(/^00000 {2}41 0a ff +A\.\.$/);
});

test("characters that hide or reorder text are shown as code points", () => {
  expect(visible("a\u202Eb\n")).toBe("a‹U+202E›b\n");
});

test("rules grant a right for their prefixes only", () => {
  const rules = ["kv:read a/b", "kv:read a/", "kv:read c d", "admin"] as const;
  expect([undefined, "a/x", "a", ""].map((name) => !missingRight(rules, "kv:read", name))).toEqual([
    true,
    true,
    false,
    false,
  ]);
  expect(missingRight(rules, "kv:write", "a/")).toBe("Needs the right kv:write for a/");
});

test("the state of a watch replaces the listed instances of its services", () => {
  const listed = ["listed", "web"].map((name) => ({ name, instances: [instance("1")] }));
  const event = { type: "instance", name: "web", id: "2", instance: instance("2"), logId: 1 } as const;
  const idsWith = (watched: string) =>
    mergeServices(listed, new Map([[watched, new Map([["web/2", event]])]])).flatMap(({ name, instances }) =>
      instances.map(({ id }) => `${name}/${id}`),
    );
  expect(idsWith(ALL)).toEqual(["web/2"]);
  expect(idsWith("web")).toEqual(["listed/1", "web/2"]);
});

test("the problems are those of the node, and those of the watched services only if the list lacks them", () => {
  const nodeProblems = [
    {
      type: "machineAway",
      severity: "critical",
      title: "b is away",
      advice: "",
      effects: [{ type: "serviceDown", severity: "critical", service: "web" }],
    },
  ] as const;
  const status: Partial<Status> = { nodeProblems };
  const watched = watchedProblems([
    { name: "web", instances: [{ ...instance("1", "critical"), inUse: false, lastResort: true }] },
  ]);
  expect(findProblems(undefined, status as Status, watched)).toEqual(nodeProblems);
  expect(findProblems(undefined, undefined, watched)).toMatchObject([
    { title: "web has no passing instance, so callers get a last resort" },
  ]);
});

test.each([{ state: "critical" }, { state: "unknown" }, { state: "draining" }, { inUse: true, weight: 0 }] as const)(
  "a service whose only instance has %j is down, and comes first",
  (fields) => {
    const services = [
      { name: "a", instances: [instance("1"), { ...instance("2", "critical"), inUse: false }] },
      { name: "z", instances: [{ ...instance("1"), inUse: false, ...fields }] },
    ];
    expect(watchedProblems(services).map(({ severity }) => severity)).toEqual(["warning", "critical"]);
    expect(filterServices(services, {}).map(({ name }) => name)).toEqual(["z", "a"]);
  },
);

test("the timeline has the newest event first, joins equal ones, and omits changes of other fields", () => {
  const changes: [Instance | null, Instance | null][] = [
    [null, instance("1")],
    [null, instance("2")],
    [instance("1"), { ...instance("1"), tags: ["new"] }],
    [instance("1"), instance("1", "critical")],
    [instance("2"), null],
  ];
  const events = changes.flatMap(([previous, instance], logId) => {
    const id = (instance ?? previous)!.id;
    const time = new Date(0).toISOString();
    return instanceEvents({ type: "instance", name: "web", id, instance, previous, time, logId });
  });
  expect(clusterTimeline(events, [], []).map(({ text }) => text)).toEqual([
    "2: removed",
    "1: critical",
    "2 instances: registered",
  ]);
});

test.each([
  ["reported dead: starting", "starting"],
  ["reported dead: fetching a release", "starting"],
  ["reported dead: no process is running", "critical"],
])("the event of an instance that is %s has the tone %s", (output, tone) => {
  const states = { instance: { state: "critical" }, previous: { state: "absent" } };
  const event = { type: "instance", name: "web", id: "1", time: "2026-12-30T10:00:00Z", output, ...states };
  expect(instanceEvents(event as Parameters<typeof instanceEvents>[0])).toMatchObject([{ tone }]);
});

test.each(["my%20app", "сервис", "a@b"])("the address of the service %s survives a browser", (name) => {
  const { hash } = new URL(hrefOf(`services/${name}`), "http://console.invalid");
  expect(parseAddress(hash).name).toBe(name);
});
