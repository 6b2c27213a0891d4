import { ManualClock } from "@dister/testing";
import { DisterError, NO_LOGGER } from "@dister/types";
import { expect, it } from "vitest";
import type { ObserverReport } from "../../peers/member-messages.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import type { Peers } from "../../peers/peers.ts";
import { HeardAgents } from "./heard-agents.ts";

const VOTE: ObserverReport = { key: "web/1 1", definedIndex: 1, status: 1, output: "", latencyMs: null, checks: 1 };

function server() {
  const clock = new ManualClock();
  const leader = {
    calls: [] as PeerRequest<"health.heartbeats">[],
    lacks: [] as string[],
    isDown: false,
    isWaiting: false,
  };
  const atLeader = async (_name: string, request: PeerRequest<"health.heartbeats">) => {
    if (leader.isDown) throw new DisterError("DISTER_ERR_NO_LEADER");
    leader.calls.push(request);
    return leader.isWaiting ? { wanted: leader.lacks, isWaiting: true } : leader.lacks;
  };
  const heard = new HeardAgents({ peers: { atLeader } as Pick<Peers, "atLeader">, clock, logger: NO_LOGGER });
  return { heard, leader, tick: () => clock.pass(100, 100) };
}

it("the heartbeats and the results of a thousand agents reach the leader in one call", async () => {
  const { heard, leader, tick } = server();
  const agents = Array.from({ length: 1_000 }, (_, at) => String(at));
  for (const agent of agents) heard.add(agent);
  const reported = Promise.all(agents.map((agent) => heard.report(agent, [VOTE], true)));
  await tick();
  await reported;
  expect(leader.calls).toEqual([
    { agents, reports: agents.map((agent) => ({ agent, votes: [VOTE], isAll: true })), asksForWait: true },
  ]);
});

it("a member without agents can ask whether the leader waits, and keeps the answer while its calls fail", async () => {
  const { heard, leader, tick } = server();
  Object.assign(leader, { isWaiting: true, lacks: ["a"] });
  heard.askLeader();
  await tick();
  expect([heard.isLeaderWaiting, heard.takeWanted("a")]).toEqual([true, true]);
  Object.assign(leader, { isWaiting: false, isDown: true });
  heard.askLeader();
  for (let count = 0; count < 100; count++) await tick();
  expect(heard.isLeaderWaiting).toBe(true);
  leader.isDown = false;
  await tick();
  expect(heard.isLeaderWaiting).toBe(false);
});

it("large reports are spread over several calls, and an agent cannot queue a second one", async () => {
  const { heard, leader, tick } = server();
  const reported = Promise.all(["a", "b", "c"].map((agent) => heard.report(agent, Array(1_000).fill(VOTE), true)));
  await expect(heard.report("a", [], true)).rejects.toMatchObject({ code: "DISTER_ERR_BUSY" });
  await tick();
  await tick();
  await reported;
  expect(leader.calls.map(({ reports }) => reports.map(({ agent }) => agent))).toEqual([["a", "b"], ["c"]]);
});

it("an agent learns that its results have not reached the leader", async () => {
  const { heard, leader, tick } = server();
  leader.isDown = true;
  const failure = heard.report("a", [VOTE], true).catch((error: unknown) => error);
  await tick();
  expect(await failure).toMatchObject({ code: "DISTER_ERR_NO_LEADER" });
});

it("an agent is asked once for the results that the leader lacks, unless it has sent them all meanwhile", async () => {
  const { heard, leader, tick } = server();
  leader.lacks = ["a", "b"];
  for (const agent of ["a", "b", "c"]) heard.add(agent);
  await tick();
  leader.lacks = [];
  await Promise.all([heard.report("a", [VOTE], false), heard.report("b", [], true), tick()]);
  expect(["a", "a", "b", "c"].map((agent) => heard.takeWanted(agent))).toEqual([true, false, false, false]);
});
