import { DisterError } from "@dister/types";
import { expect, test } from "vitest";
import { Agent } from "./agent.ts";

/** An agent with a leader whose confirmation does not arrive. */
async function staleAgent(): Promise<Agent> {
  const agent = await Agent.open();
  await agent.call("PUT kv/a", "1");
  agent.backend.freshness = () => ({ ageMs: 5_000, isStale: true, isBehind: true });
  agent.backend.sync = async (consistency) => {
    if (consistency === "linearizable") throw new DisterError("DISTER_ERR_NO_LEADER");
  };
  return agent;
}

test("a stale read has the age of the state as its last contact", async () => {
  const { headers } = await (await staleAgent()).call("GET kv/a?stale");
  expect(headers).toMatchObject({ "X-Consul-LastContact": "5000", "X-Consul-KnownLeader": "false" });
});

test.each([
  ["GET kv/a?max_stale=6s", 200],
  ["GET kv/a?stale&max_stale=4s", 500],
  ["GET kv/a?max_stale=4", 400],
  ["GET agent/services", 500],
  ["GET agent/checks", 500],
])("%s at a node that is five seconds behind has status %i", async (line, status) => {
  expect((await (await staleAgent()).call(line)).status).toBe(status);
});
