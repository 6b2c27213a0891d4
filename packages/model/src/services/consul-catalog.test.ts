import { type Member, ROLE, type ServiceInstance } from "@dister/types";
import { expect, test } from "vitest";
import { instance, machine, serviceRecord } from "../../test/samples.ts";
import { CatalogNodes, NODE_CHECKS_SERVICE, nodeInstanceId, unescapedId } from "./consul-catalog.ts";

const member = (name: string, role: Member["role"]) =>
  ({ name, role, address: { host: "10.0.0.9", ports: { raft: 7, repl: 8, api: 9 } } }) as Member;
const at = (node: string) => ({ machine: node });

function backend(members: Member[], ...checks: ServiceInstance[]) {
  const machines = [machine({ agent: "own" })];
  const service = { ...serviceRecord(1, NODE_CHECKS_SERVICE), instances: checks };
  return { members: () => members, state: { machines: () => machines, service: () => service } };
}

test("a member and a machine are one node if their names differ only in case", () => {
  expect(CatalogNodes.of(backend([member("BOX", ROLE.server)])).all()).toMatchObject([
    { name: "BOX", address: "10.0.0.9", machine: { name: "Box" } },
  ]);
});

test("the nodes are built again only after a change of the members, the machines, or their checks", () => {
  const first = backend([]);
  const known = CatalogNodes.of(first);
  expect(CatalogNodes.of(first, known)).toBe(known);
  expect(CatalogNodes.of({ ...first, members: () => [] }, known)).not.toBe(known);
  for (const change of [{ machines: () => [] }, { service: () => undefined }])
    expect(CatalogNodes.of({ ...first, state: { ...first.state, ...change } }, known)).not.toBe(known);
});

test("a node is found through the index of the state, and stays as it was when the state changes", () => {
  const box = machine({});
  let machines = new Proxy([box], { get: () => expect.fail("all machines were read") });
  const state = { machines: () => machines, machine: () => box, service: () => undefined };
  expect(CatalogNodes.of({ members: () => [], state }).get("box")?.machine).toBe(box);
  machines = [machine({ address: "10.0.0.2" })];
  const before = CatalogNodes.of({ members: () => [], state });
  machines = [box];
  expect(before.get("box")?.address).toBe("10.0.0.2");
});

test("the agent of another machine cannot add checks to a node", () => {
  const checksFrom = (agent: string) =>
    CatalogNodes.of(backend([], instance({ ...at("box"), agent }))).get("box")!.checks;
  expect(checksFrom("own")).toBeDefined();
  expect(checksFrom("other")).toBeUndefined();
});

test("an instance without a known node gets a node with its own address", () => {
  const nodes = CatalogNodes.of(backend([]));
  expect(nodes.nodeOf(instance(at("box"))).name).toBe("Box");
  expect(nodes.nodeOf(instance({ host: "10.0.0.5" }))).toEqual({ name: "10.0.0.5", address: "10.0.0.5" });
});

test("the service consul lists only the servers, with their Raft ports", () => {
  const nodes = CatalogNodes.of(backend([member("a", ROLE.client), member("b", ROLE.server)]));
  expect(nodes.servers()).toMatchObject({
    name: "consul",
    instances: [{ id: "consul@b", port: 7, health: "passing" }],
  });
});

test("a name with a space and its escaped form get different ids", () => {
  expect(["A b", "a%20b"].map(nodeInstanceId)).toEqual(["a%20b", "a%2520b"]);
  expect(["a%20b", "a%2520b", "a%40b%"].map(unescapedId)).toEqual(["a b", "a%20b", "a@b%"]);
});
