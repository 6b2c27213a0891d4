import type { MachineView } from "@dister/client";
import type { NodeProblem } from "@dister/types/internal";
import { expect, test } from "vitest";
import { hostsOf } from "./hosts.ts";
import { findProblems, groupByHost, problemHref } from "./problems.ts";
import type { ShownInstance } from "./services.ts";

const HOST = "10.0.0.7";
const VM = { name: "vm7", address: HOST } as MachineView;
const AWAY = {
  type: "machineAway",
  severity: "warning",
  node: "vm7",
  title: "vm7 is away",
  advice: "Start it.",
} as const;
const failing = (fields: Partial<ShownInstance> = {}) =>
  ({ host: HOST, state: "critical", inUse: false, ...fields }) as ShownInstance;
const passing = () => failing({ host: "10.0.0.8", state: "passing", inUse: true });

function grouped(byName: Record<string, ShownInstance[]>, others: NodeProblem[] = [], machines: MachineView[] = []) {
  const services = Object.entries(byName).map(([name, instances]) => ({ name, instances }));
  const hosts = hostsOf(services, machines);
  return groupByHost([...findProblems(undefined, undefined, services), ...others], services, hosts);
}
const titles = (...given: Parameters<typeof grouped>) => grouped(...given).map(({ title }) => title);

test("failing instances at one address are one problem, which names the services that are down", () => {
  const problems = grouped({ a: [failing()], b: [failing(), passing()] });
  expect(problems).toMatchObject([
    { severity: "critical", title: "10.0.0.7 has 2 failing instances", advice: "Down: a" },
  ]);
  expect(problemHref(problems[0]!)).toBe("#/services?address=10.0.0.7");
});

test("an address whose services all work elsewhere is no more urgent than those services", () => {
  expect(grouped({ a: [failing(), failing(), passing()] })).toMatchObject([{ severity: "info", address: HOST }]);
});

test.each([{ state: "draining" }, { state: "unknown" }, { isStarting: true }, { host: "10.0.0.9" }] as const)(
  "an instance with %j is no second failure at the address",
  (fields) => {
    expect(titles({ a: [failing(), failing(fields), passing()] })).toEqual([expect.stringMatching(/^a has/)]);
  },
);

test("a service that also fails elsewhere, or is down for another reason, keeps its problem", () => {
  const services = {
    a: [failing()],
    b: [failing(), failing({ host: "10.0.0.9" })],
    c: [failing({ state: "draining" })],
  };
  expect(titles(services)).toEqual(["10.0.0.7 has 2 failing instances", "b is down", "c is down"]);
});

test.each([{ local: HOST }, { machine: "VM7" }])("an instance on loopback with %j belongs to its machine", (fields) => {
  const services = { a: [failing()], b: [failing({ host: "127.0.0.1", ...fields })] };
  expect(titles(services, [], [VM])).toEqual(["vm7 (10.0.0.7) has 2 failing instances"]);
});

test("a dead machine and its absent process are one problem, and other problems of the application stay", () => {
  const ofShop = ["absent", "crashLoop"].map((type) => ({
    type,
    severity: "warning" as const,
    service: "shop",
    title: type,
    advice: "",
  }));
  expect(grouped({ "shop:mailer": [failing({ state: "absent" }), passing()] }, [AWAY, ...ofShop], [VM])).toMatchObject([
    {
      severity: "warning",
      title: "vm7 (10.0.0.7) does not answer, and has 1 failing instance",
      advice: "vm7 is away. Start it. Served by other instances: shop:mailer",
    },
    { title: "crashLoop" },
  ]);
});

test("an address that machines share is blamed on none of them", () => {
  expect(titles({ a: [failing(), failing()] }, [AWAY], [VM, { ...VM, name: "vm8" }])).toEqual([
    "10.0.0.7 has 2 failing instances",
    "vm7 is away",
  ]);
});

test("the failing check of a machine is not counted as an instance", () => {
  const check = { ...AWAY, type: "machineCheck" };
  expect(grouped({ "consul.checks": [failing()] }, [check], [VM])).toEqual([check]);
});
