import { ManualClock } from "@dister/testing";
import type { OperationName } from "@dister/types/internal";
import { expect, test } from "vitest";
import { FallbackTransport } from "./fallback-transport.ts";
import type { Attempt, Outcome } from "./transport.ts";

const REPLY = { data: null } as const;

/** A node that is silent until `answer` is called. */
function silentNode(url: string) {
  const open = new Set<Attempt>();
  const send = (attempt: Attempt) => {
    open.add(attempt);
    return () => open.delete(attempt);
  };
  const answer = (): void => {
    for (const attempt of open) if (open.delete(attempt)) attempt.onOutcome(REPLY);
  };
  return { url, answer, open, transport: { send, canPush: () => true, close() {} } };
}

function startCall(name: OperationName) {
  const clock = new ManualClock();
  const local = silentNode("local");
  const first = silentNode("first");
  const second = silentNode("second");
  const transport = new FallbackTransport(local, { clock, servers: () => [first, second], report() {} });
  const outcomes: Outcome[] = [];
  const call = { name, query: undefined, body: undefined, requestId: undefined };
  const onOutcome = (outcome: Outcome): void => void outcomes.push(outcome);
  transport.send({ call, url: "local", token: "", isWaiting: false, onPush: undefined, onOutcome });
  return { clock, local, first, second, transport, outcomes };
}

test("a read goes past a silent node and a silent server", async () => {
  const { clock, second, outcomes } = startCall("kv.value");
  await clock.pass(5_000, 50);
  second.answer();
  expect(outcomes).toEqual([REPLY]);
});

test("a read returns to the local node if that wakes up before a server has answered", async () => {
  const { clock, local, transport, outcomes } = startCall("kv.value");
  await clock.pass(3_000, 50);
  expect(transport.fallbackUrl).toBe("first");
  local.answer();
  expect([outcomes, transport.fallbackUrl]).toEqual([[REPLY], undefined]);
});

test("a read fails with the error of the local node when all nodes are silent", async () => {
  const { clock, outcomes } = startCall("kv.value");
  await clock.pass(7_500, 50);
  expect(outcomes).toMatchObject([{ details: { peer: "local" } }]);
});

test("a call that cannot be repeated stays at the node that may have received it", async () => {
  const { clock, local, first, outcomes } = startCall("token.create");
  await clock.pass(3_000, 50);
  expect(first.open.size).toBe(0);
  local.answer();
  expect(outcomes).toEqual([REPLY]);
});
