import { reportedOutput } from "@dister/model/services";
import { type Member, ROLE, type Service, type ServiceInstance } from "@dister/types";
import type { PublicMachine } from "@dister/types/internal";
import { expect, test } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import { type ClusterFacts, clusterProblems } from "./cluster-problems.ts";
import { problemList, problemsOf } from "./problem-list.ts";

const HOST = "10.0.0.7";
const instance = (state: Partial<ServiceInstance>): ServiceInstance =>
  serviceOf({ name: "any", instances: [{ host: HOST, port: 1 }] }, state).instances[0]!;
const failed = (state: Partial<ServiceInstance> = {}) => instance({ health: "critical", ...state });
const passing = (host = "10.0.0.8") => instance({ health: "passing", host });
const servicesOf = (byName: Record<string, ServiceInstance[]>): Service[] =>
  Object.entries(byName).map(([name, instances]) => ({
    ...serviceOf({ name, lastResort: true, instances: [] }),
    instances,
  }));

const machine = (name: string, address = HOST): PublicMachine => ({
  name,
  address,
  aliases: [address],
  meta: {},
  mode: "active",
  modifyIndex: 1,
  agent: name,
});
const away = (name: string, address?: string) => ({ ...machine(name, address), awaySinceMs: 1 });

function listOf(facts: Partial<ClusterFacts>) {
  const raft = { leader: "0", lastIndex: 0, progress: [] };
  const empty = { others: [], members: [], owners: [], services: [], machines: [], stateBytes: 0, stateBytesMax: 1 };
  return problemList(problemsOf(clusterProblems({ ...empty, isUp: () => true, raft, ...facts })));
}
const typesOf = (facts: Partial<ClusterFacts>): string =>
  listOf(facts)
    .map(({ type }) => type)
    .join();

const START = {
  id: "1",
  status: "critical",
  output: reportedOutput("critical", "starting"),
  statusChangedAtMs: 0,
  sinceMs: 0,
} as const;

test.each<[string, ServiceInstance, string]>([
  ["has failed", failed(), "serviceHalfFailed"],
  ["is absent", failed({ installed: true }), "serviceHalfFailed"],
  ["is absent on a drained machine", failed({ installed: true, mode: "draining" }), ""],
  ["has failed in maintenance", failed({ mode: "maintenance" }), ""],
  ["has no result yet", instance({}), ""],
  ["waits for the checks of its machine", instance({ health: "passing", machineChecks: "unknown" }), ""],
  ["reports that it starts", { ...failed(), checkStates: [START] }, ""],
  ["was starting when its agent went away", { ...failed({ away: true }), checkStates: [START] }, "serviceHalfFailed"],
])("if one of two instances %s, the list is right", (_what, one, types) => {
  expect(typesOf({ services: servicesOf({ web: [one, passing()] }) })).toBe(types);
});

test("a machine that is away is one problem with its services, and as urgent as the worst of them", () => {
  const services = servicesOf({ a: [failed()], b: [failed(), passing()], c: [failed(), passing(), passing()] });
  expect(listOf({ machines: [away("vm7")], services })).toMatchObject([
    {
      type: "machineAway",
      severity: "critical",
      node: "vm7",
      address: HOST,
      impact: "Down: a. At least half failed: b. Served by other instances: c.",
      effects: [
        { type: "serviceDown", severity: "critical", service: "a" },
        { type: "serviceHalfFailed", severity: "warning", service: "b" },
        { type: "serviceDegraded", severity: "info", service: "c" },
      ],
    },
  ]);
});

test.each([
  { host: "127.0.0.1", local: HOST },
  { host: "h", machine: "VM7" },
  { host: "h", agent: "vm7" },
])("an instance with %j belongs to its machine", (fields) => {
  expect(typesOf({ machines: [away("vm7")], services: servicesOf({ a: [failed(fields)] }) })).toBe("machineAway");
});

test("a service that also fails elsewhere, or is down for another reason, keeps its problem", () => {
  const services = servicesOf({ a: [failed(), failed({ host: "10.0.0.9" })], b: [failed({ mode: "draining" })] });
  expect(typesOf({ machines: [away("vm7")], services })).toBe("serviceDown,serviceDown,machineAway");
});

test("an address that machines share is blamed on none of them", () => {
  const facts = { machines: [away("vm7"), machine("vm8")], services: servicesOf({ a: [failed()] }) };
  expect(typesOf(facts)).toBe("serviceDown,machineAway");
});

test("an address is the cause only if all its checked instances have failed, in several services", () => {
  const both = { a: [failed()], b: [failed()] };
  expect(listOf({ services: servicesOf({ ...both, unchecked: [{ ...passing(HOST), checks: [] }] }) })).toMatchObject([
    { severity: "critical", title: "10.0.0.7: All 2 checked instances there have failed", impact: "Down: a, b." },
  ]);
  expect(typesOf({ services: servicesOf({ ...both, c: [passing(HOST)] }) })).toBe("serviceDown,serviceDown");
  expect(typesOf({ services: servicesOf({ a: [failed(), failed()] }) })).toBe("serviceDown");
});

test("1,000 of 5,000 machines that are away are one problem", () => {
  const hosts = Array.from({ length: 5_000 }, (_, n) => `10.0.${n >> 8}.${n & 255}`);
  const machines = hosts.map((host, n) => (n < 1_000 ? away : machine)(`vm${n}`, host));
  const [up, down] = [passing(), failed()];
  const web = hosts.map((host, n) => ({ ...(n < 1_000 ? down : up), host }));
  expect(listOf({ machines, services: servicesOf({ web, db: web.slice(0, 2) }) })).toMatchObject([
    {
      type: "machineAway",
      severity: "critical",
      count: 1_000,
      title: "1,000 machines are away: vm0, vm1, vm2, vm3, vm4, and 995 more",
      impact: "Down: db. Served by other instances: web.",
    },
  ]);
});

test("the refusal of an agent takes over the effects of its machine, also if a node adds the refusal again", () => {
  const refusal = problemsOf([{ type: "agent", title: "refused", advice: "" }], "vm7");
  const collected = problemList([
    ...listOf({ machines: [away("vm7")], services: servicesOf({ a: [failed()] }) }),
    ...refusal,
  ]);
  for (const all of [collected, [...collected, ...refusal], [...refusal, ...collected]])
    expect(problemList(all)).toMatchObject([{ type: "agent", severity: "critical", impact: "Down: a." }]);
});

/** Each letter is a member: a voter, a learner, or a monitor. A capital letter is down. */
function clusterOf(letters: string): Partial<ClusterFacts> {
  const members = letters
    .toLowerCase()
    .split("")
    .map(
      (letter, at): Member => ({
        id: String(at),
        name: `node${at}`,
        role: letter === "m" ? ROLE.monitor : ROLE.server,
        voter: letter === "v",
        address: { host: `10.0.1.${at}`, ports: { raft: 1, repl: 2, api: 3 } },
      }),
    );
  return { members, isUp: (id) => /[a-z]/.test(letters[Number(id)]!) };
}

test.each([
  ["v", ""],
  ["vmm", ""],
  ["vv", "noSpareVoter"],
  ["vl", "noSpareVoter"],
  ["vvm", "noSpareVoter"],
  ["vvL", "memberDown,noSpareVoter"],
  ["vvv", ""],
  ["vvvM", "memberDown"],
  ["vvV", "memberDown>noSpareVoter"],
  ["vvvV", "memberDown>noSpareVoter"],
  ["vvvvV", "memberDown"],
  ["vvvVV", "memberDown>noSpareVoter,memberDown>noSpareVoter"],
])("the members %s have the problems and effects [%s]", (letters, expected) => {
  const chains = listOf(clusterOf(letters)).map((one) =>
    [one, ...(one.effects ?? [])].map(({ type }) => type).join(">"),
  );
  expect(chains.join()).toBe(expected);
});

test("a voter with a damaged log is no spare, and a node without a leader does not judge", () => {
  const peer = { id: "1", match: 0, next: 1, state: "probe", silentMs: 0, damaged: true, lostData: false } as const;
  expect(typesOf({ ...clusterOf("vvv"), raft: { leader: "0", lastIndex: 0, progress: [peer] } })).toBe("noSpareVoter");
  expect(typesOf({ ...clusterOf("vv"), raft: { leader: null, lastIndex: 0, progress: [] } })).toBe("");
});

test.each([
  ["other instances serve", [passing(), passing()], "info"],
  ["half of a service is lost", [passing()], "warning"],
  ["a service is down", [], "critical"],
])("a node that was stopped in good order is as urgent as its effect when %s", (_when, others, severity) => {
  for (const one of [machine("vm7"), away("vm7")]) {
    const services = servicesOf({ web: [failed(), ...others] });
    const list = listOf({ machines: [{ ...one, stopped: true }], services });
    expect(list).toMatchObject([{ type: "machineStopped", node: "vm7", severity }]);
  }
});
