import { expect, test } from "vitest";
import { application, HEAD_INDEX, head, instance, refusal, report, version } from "../../test/written-shop.ts";
import type { Application } from "./application.ts";
import { addedProblems, assertAgreement, driftText, namesText, problemsOf } from "./problems.ts";

const kept = { head: head(version(2)), counts: {} };
const DRIFTED = instance("vm1", { report: report({ kept }) });
const LATE = instance("vm2", { report: report({ kept, headIndex: HEAD_INDEX - 1 }) });
const SILENT = instance("vm3", { report: undefined });
const CONTENT = instance("vm4");
const containing = (text: string) => expect.stringContaining(text);

test.each<[string, Partial<Application>, string | undefined]>([
  ["an instance keeps another version", { instances: [DRIFTED, LATE, CONTENT] }, "the cluster's version on vm1"],
  ["instances have not seen the present head", { instances: [LATE, SILENT] }, undefined],
  ["the same after a restore", { instances: [LATE, SILENT, CONTENT], isRestored: true }, "vm2, vm3 did not confirm"],
  ["all have confirmed a restored head", { instances: [CONTENT], isRestored: true }, undefined],
  [
    "one dissents and one is silent",
    { instances: [DRIFTED, SILENT], isRestored: true },
    "the cluster's version on vm1",
  ],
])("whether machines and cluster disagree if %s", (_name, fields, text) => {
  expect(driftText(application(fields))).toEqual(text && containing(text));
});

test("drift is a conflict with its reason and advice", () => {
  const expected = {
    ...refusal("DRIFTED", "dister reconcile shop"),
    details: { reason: containing("the cluster's version on vm1") },
  };
  expect(() => assertAgreement(application({ instances: [DRIFTED] }))).toThrow(expect.objectContaining(expected));
});

test("a restore is a problem of its own only while somebody is silent and nobody dissents", () => {
  const after = (...instances: Application["instances"]) => problemsOf(application({ instances, isRestored: true }));
  expect(after(SILENT)).toEqual([
    { type: "restored", service: "shop", title: containing("vm3"), advice: containing("dister reconcile shop") },
  ]);
  expect([after(SILENT, DRIFTED), after(CONTENT)]).toEqual([[], []]);
});

test("an absent instance is a problem, with a command that is safe to paste", () => {
  const instances = [CONTENT, instance("a b/mailer", { state: "absent" })];
  const advice = containing("dister service rm shop:mailer --instance 'a b'");
  expect(problemsOf(application({ instances }))).toEqual([
    { type: "absent", service: "shop", id: "a b/mailer", title: "shop is absent on a b/mailer", advice },
  ]);
});

test.for([
  ["crashLoop", "dister ps shop"],
  ["outdated", "dister logs shop"],
  ["drift", "dister reconcile shop"],
  ["unsaved", "may run an older version"],
] as const)("the reported problem %s has its own advice", ([type, advice]) => {
  const instances = [CONTENT, instance("vm1/mailer", { report: report({ problems: [{ type, text: "is ill" }] }) })];
  expect(problemsOf(application({ instances }))).toEqual([
    { type, service: "shop", id: "vm1/mailer", title: "shop on vm1/mailer is ill", advice: containing(advice) },
  ]);
});

test.for([
  { count: undefined, counts: {}, isProblem: true },
  { count: 0, counts: {}, isProblem: false },
  { count: 0, counts: { mailer: 1 }, isProblem: true },
  { count: 2, counts: { mailer: 0 }, isProblem: false },
])("a type without an instance, with the count $count and scaled to $counts, is a problem: $isProblem", (row) => {
  const processes = { web: { command: "x" }, mailer: { command: "x", count: row.count } };
  const current = head(version(1, { settings: { processes } }));
  const problems = problemsOf(application({ head: current, counts: row.counts as never, instances: [CONTENT] }));
  const advice = containing("dister run --install --process mailer shop");
  const problem = { type: "nowhere", service: "shop", title: containing("mailer"), advice };
  expect(problems).toEqual(row.isProblem ? [problem] : []);
});

test("a failed version that stays is one problem", () => {
  const alert = { ...version(2), failure: { reason: "GET / fails" } };
  const title = "shop stays at the failed v2 (#2): GET / fails";
  expect(problemsOf(application({ head: head(version(2)), alert, instances: [CONTENT] }))).toEqual([
    { type: "alert", service: "shop", title, advice: containing("dister rollout accept shop") },
  ]);
});

test("an application without a version and instances has no problems", () => {
  expect(problemsOf(application({ head: undefined }))).toEqual([]);
});

test("a list of names is cut after the tenth", () => {
  const textOf = (letters: string) => namesText(letters.split("").map((name) => ({ name })));
  const ten = "a, b, c, d, e, f, g, h, i, j";
  expect([textOf("abcdefghij"), textOf("abcdefghijk")]).toEqual([ten, `${ten}, …`]);
});

test.each([
  ["warning", "shop:mailer", []],
  ["info", "shop:mailer", ["warning"]],
  ["warning", "shop", ["warning"]],
] as const)("beside a machine's %s about %s, an absent mailer adds the problems %j", (severity, service, added) => {
  const applications = [application({ instances: [CONTENT, instance("vm7/mailer", { state: "absent" })] })];
  const effects = [{ type: "serviceDegraded", severity: "info", service }] as const;
  const listed = [{ type: "machineAway", severity, title: "", advice: "", effects }];
  expect(addedProblems(applications, listed).map((one) => one.severity)).toEqual(added);
});

test("the same problem of more than five instances is one problem", () => {
  const titlesWith = (count: number) => {
    const instances = Array.from({ length: count }, (_, n) => instance(`vm${n}`, { state: "absent" }));
    return addedProblems([application({ instances })], []).map(({ title }) => title);
  };
  expect(titlesWith(5)).toHaveLength(5);
  expect(titlesWith(1_000)).toEqual(["1,000 instances of shop have the problem absent"]);
});
