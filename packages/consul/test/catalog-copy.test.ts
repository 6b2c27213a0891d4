import { isCopy } from "@dister/model";
import { expect, test } from "vitest";
import { copyOfCatalog } from "../src/index.ts";
import { Agent } from "./agent.ts";

const Node = { Node: "n1", Address: "127.0.1.1", Datacenter: "dc1" };
const Service = { ID: "web", Service: "web", Port: 80, Tags: ["a"], Meta: { rack: "1" } };
const check = { CheckID: "old", ServiceID: "web", Status: "critical", Type: "http" };

function copies(Output = "") {
  return copyOfCatalog({ nodes: [Node], checks: [], instances: [{ Node, Service, Checks: [{ ...check, Output }] }] });
}

test("a copy does not depend on the output of a check", () => {
  expect(copies("took 1 ms")).toEqual(copies("took 2 ms"));
});

test.each([
  ["PUT agent/service/register", { Name: "web", Check: { CheckID: "new", TTL: "5s" } }, ["new"]],
  ["PUT agent/service/register", { Name: "web" }, []],
  ["PUT agent/check/register", { Name: "new", ServiceID: "web", TTL: "5s" }, ["new"]],
])("%s with %j takes a copy over, without the copied checks", async (line, body, ids) => {
  const agent = await Agent.open();
  await agent.write({ type: "instanceSet", services: copies().services });
  expect(await agent.json("GET health/service/web")).toMatchObject([
    { Service, Checks: [{ CheckID: "serfHealth" }, { CheckID: "old", Status: "critical" }] },
  ]);
  await agent.json(line, body);
  expect(await agent.json("GET health/checks/web")).toMatchObject(ids.map((CheckID) => ({ CheckID })));
  expect(isCopy(agent.store.instance({ service: "web", id: "web@n1" })!)).toBe(false);
});

test("an instance with a field that dister lacks is refused, and one of the mesh is only counted", () => {
  const others = [{ SocketPath: "/run/web" }, { Kind: "connect-proxy" }, { Connect: { Native: true } }];
  const instances = others.map((more) => ({ Node, Service: { ...Service, ...more } }));
  expect(copyOfCatalog({ nodes: [], checks: [], instances })).toMatchObject({
    services: [],
    refused: [{ name: "web of web on n1", reason: "SocketPath is not supported by dister" }],
    mesh: 2,
  });
});
