import { type ChangeEvent, type Member, ROLE, type ServiceInstance } from "@dister/types";
import { expect, test } from "vitest";
import { instance, machine, serviceRecord } from "../../test/samples.ts";
import { CatalogNodes, NODE_CHECKS_SERVICE, type NodesState, nodeInstanceId, unescapedId } from "./consul-catalog.ts";

const member = (name: string, role: Member["role"]) =>
  ({ name, role, address: { host: "10.0.0.9", ports: { raft: 7, repl: 8, api: 9 } } }) as Member;
const at = (node: string) => ({ machine: node });

/** The nodes of a state with the machine `Box`. */
function open(members: Member[], ...checks: ServiceInstance[]) {
  let box = machine({ agent: "own" });
  let listCount = 0;
  const service = { ...serviceRecord(1, NODE_CHECKS_SERVICE), instances: checks };
  let onMachine: Parameters<NodesState["onMachineChange"]>[0];
  let onEvent: (event: ChangeEvent) => void;
  const state: NodesState = {
    machine: (name) => (name.toLowerCase() === "box" ? box : undefined),
    machines() {
      listCount++;
      return [box];
    },
    service: () => service,
    onReset: () => () => undefined,
    onChange(listener) {
      onEvent = listener;
      return () => undefined;
    },
    onMachineChange(listener) {
      onMachine = listener;
      return () => undefined;
    },
  };
  return {
    nodes: new CatalogNodes(state, () => members),
    listCount: () => listCount,
    move: (address: string): void => {
      const previous = box;
      box = { ...box, address };
      onMachine({ machine: box, previous });
    },
    changeChecks: (instance: ServiceInstance | null, previous: ServiceInstance | null): void => {
      const instances = [{ id: (instance ?? previous)!.id, instance, previous }];
      onEvent({ type: "service", logId: 1, name: NODE_CHECKS_SERVICE, service, previous: service, instances });
    },
  };
}

test("a member and a machine are one node if their names differ only in case", () => {
  const { nodes } = open([member("BOX", ROLE.server)]);
  expect(nodes.allFrozen().all()).toMatchObject([{ name: "BOX", address: "10.0.0.9", machine: { name: "Box" } }]);
});

test("the list of all nodes is built again only after a change of a machine or of its checks", () => {
  const { nodes, move, changeChecks } = open([]);
  const lists = [nodes.allFrozen(), nodes.allFrozen()];
  move("10.0.0.2");
  lists.push(nodes.allFrozen());
  changeChecks(instance(at("box")), null);
  lists.push(nodes.allFrozen());
  expect(lists.map((one) => lists.indexOf(one))).toEqual([0, 0, 2, 3]);
});

test("a node is found without the list of machines, and a frozen one stays as it was", () => {
  const { nodes, move, listCount } = open([]);
  move("10.0.0.2");
  const frozen = nodes.frozen(["box"]);
  move("10.0.0.3");
  expect([frozen.get("BOX")?.address, nodes.get("box")?.address, listCount()]).toEqual(["10.0.0.2", "10.0.0.3", 0]);
});

test("the last checks of a node count, also after they have changed or moved", () => {
  const [first, last] = [0, 1].map((position) => instance({ ...at("box"), id: `i${position}`, position }));
  const { nodes, changeChecks } = open([], first!, last!);
  changeChecks({ ...first!, health: "critical" }, first!);
  expect(nodes.get("box")!.checks!.instance).toBe(last);
  changeChecks({ ...last!, ...at("other") }, last!);
  expect(nodes.get("box")!.checks!.instance).toMatchObject({ id: "i0", health: "critical" });
});

test("the agent of another machine cannot add checks to a node", () => {
  const checksFrom = (agent: string) => open([], instance({ ...at("box"), agent })).nodes.get("box")!.checks;
  expect(checksFrom("own")).toBeDefined();
  expect(checksFrom("other")).toBeUndefined();
});

test("an instance without a known node gets a node with its own address", () => {
  const { nodes } = open([]);
  expect(nodes.nodeOf(instance(at("box"))).name).toBe("Box");
  expect(nodes.nodeOf(instance({ host: "10.0.0.5" }))).toEqual({ name: "10.0.0.5", address: "10.0.0.5" });
});

test("the service consul lists only the servers, with their Raft ports", () => {
  const { nodes } = open([member("a", ROLE.client), member("b", ROLE.server)]);
  expect(nodes.servers()).toMatchObject({
    name: "consul",
    instances: [{ id: "consul@b", port: 7, health: "passing" }],
  });
});

test("a name with a space and its escaped form get different ids", () => {
  expect(["A b", "a%20b"].map(nodeInstanceId)).toEqual(["a%20b", "a%2520b"]);
  expect(["a%20b", "a%2520b", "a%40b%"].map(unescapedId)).toEqual(["a b", "a%20b", "a@b%"]);
});
