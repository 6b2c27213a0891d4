import { expect, test } from "vitest";
import { Agent } from "./agent.ts";

const PATHS = ["catalog/nodes", "catalog/service/web", "health/service/web", "health/checks/web", "health/state/any"];

test.each(PATHS)("near sorts %s by machine, and then by zone, also after a change of a zone", async (path) => {
  const agent = await Agent.openUpgraded();
  const register = (Node: string, zone: string) =>
    agent.json("PUT catalog/register", {
      Node,
      Address: `${Node}.invalid`,
      NodeMeta: { zone },
      Service: { Service: "web" },
      Check: { Name: "up", ServiceID: "web", Status: "passing" },
    });
  const nodesNear = async (name: string): Promise<string> => {
    const items: { Node: string | { Node: string } }[] = await agent.json(`GET ${path}?near=${name}`);
    const names = items
      .map(({ Node }) => (typeof Node === "string" ? Node : Node.Node))
      .filter((one) => one.length === 1);
    return names.filter((one, at) => one !== names[at - 1]).join("");
  };
  await register("a", "east");
  await register("b", "west");
  await register("c", "west");
  expect([await nodesNear("c"), await nodesNear("b")]).toEqual(["cba", "bca"]);
  await register("a", "west");
  await register("b", "east");
  expect(await nodesNear("c")).toBe("cab");
});
