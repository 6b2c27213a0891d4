import { ManualClock, SeededRng } from "@dister/testing";
import { expect, test } from "vitest";
import { CUT_SPREAD_MS, HELD_COUNT_MAX, REFUSED_PAUSE_MS, Router, type RouterOptions } from "./router.ts";

const HOLD_MS = 10_000;

function setUp(atDrainLimit: RouterOptions["atDrainLimit"] = "cut") {
  const clock = new ManualClock();
  const router = new Router(clock, { holdMs: HOLD_MS, atDrainLimit, rng: new SeededRng(1) });
  const forward = (...ports: number[]) => router.route({ kind: "forward", ports });
  const submit = (affinity?: number) => {
    const events: (number | string)[] = [];
    const record = (event: number | string) => void events.push(event);
    const request = { events, affinity, start: record, reject: () => record("rejected"), cut: () => record("cut") };
    router.submit(request);
    return request;
  };
  return { clock, router, forward, submit };
}

test("a request goes to the process with the fewest open requests, and ties go in turn", () => {
  const { router, forward, submit } = setUp();
  forward(1, 2, 3);
  submit();
  const short = Array.from({ length: 4 }, () => {
    const request = submit();
    router.finish(request);
    return request.events[0];
  });
  expect(short).toEqual([2, 3, 2, 3]);
});

test("a held request starts at the next route, unless its caller has left or its time has passed", () => {
  const { clock, router, forward, submit } = setUp();
  const late = submit();
  clock.advance(HOLD_MS - 1);
  const [left, waiting] = [submit(), submit()];
  router.finish(left);
  router.route({ kind: "hold" });
  clock.advance(1);
  forward(1);
  expect([late.events, left.events, waiting.events, clock.pending]).toEqual([["rejected"], [], [1], 0]);
});

test("a request beyond the limit of held requests is rejected, and the route refuse rejects all", () => {
  const { router, submit } = setUp();
  const held = Array.from({ length: HELD_COUNT_MAX }, submit);
  expect([held.at(-1)!.events, submit().events]).toEqual([[], ["rejected"]]);
  router.route({ kind: "refuse" });
  expect(held.filter(({ events }) => events[0] !== "rejected")).toEqual([]);
});

test("a refused request tries each process, and tries again after a pause", () => {
  const { clock, router, forward, submit } = setUp();
  forward(1, 2);
  const request = submit();
  router.retry(request, "refused");
  router.retry(request, "refused");
  expect(request.events).toEqual([1, 2]);
  clock.advance(REFUSED_PAUSE_MS);
  expect(request.events).toEqual([1, 2, 1]);
});

test("a drain ends with the last open request, and the answers of its port are forgotten afterwards", async () => {
  const { clock, router, forward, submit } = setUp();
  forward(1);
  const request = submit();
  router.answered(request);
  forward(2);
  const drained = router.drain(1, 1_000);
  router.finish(request);
  await drained;
  expect(router.answerCount(1)).toBe(1);
  router.disconnect(1);
  expect([router.answerCount(1), clock.pending]).toEqual([0, 0]);
});

test("a drain cuts the requests that are open at its limit one by one", async () => {
  const { clock, router, forward, submit } = setUp();
  forward(1);
  const requests = [submit(), submit(), submit()];
  forward(2);
  const drained = router.drain(1, 1_000);
  const cutCounts = [999, 1, CUT_SPREAD_MS / 3, CUT_SPREAD_MS / 3].map((stepMs) => {
    clock.advance(stepMs);
    return requests.filter(({ events }) => events.includes("cut")).length;
  });
  expect(cutCounts).toEqual([0, 1, 2, 3]);
  await drained;
});

test.each([
  ["with tcp", "leave", 2],
  ["of a process that is back in use", "cut", 1],
] as const)("a drain %s ends without cutting a request", async (_, atDrainLimit, nextPort) => {
  const { clock, router, forward, submit } = setUp(atDrainLimit);
  forward(1);
  const request = submit();
  forward(2);
  const drained = router.drain(1, 1_000);
  forward(nextPort);
  clock.advance(1_000 + CUT_SPREAD_MS);
  await drained;
  expect(request.events).toEqual([1]);
});

test("a route's own time limit for held requests replaces the router's, also for later routes", () => {
  const { clock, router, submit } = setUp();
  router.route({ kind: "hold", limitMs: 2 * HOLD_MS });
  router.route({ kind: "hold" });
  const request = submit();
  clock.advance(2 * HOLD_MS - 1);
  expect(request.events).toEqual([]);
  clock.advance(1);
  expect(request.events).toEqual(["rejected"]);
});

test("a request that is always refused is rejected at its time limit, even within a pause", () => {
  const { clock, router, forward, submit } = setUp();
  const request = submit();
  clock.advance(HOLD_MS - 1);
  forward(1);
  router.retry(request, "refused");
  forward();
  clock.advance(1);
  expect(request.events).toEqual([1, "rejected"]);
  forward(1);
  router.retry(request, "refused");
  expect([request.events.length, router.failed(request), router.answered(request)]).toEqual([2, false, true]);
});

test("an unread request prefers another process, however busy, and otherwise returns to its own", () => {
  const { router, forward, submit } = setUp();
  forward(2);
  submit();
  forward(1, 2);
  const request = submit();
  router.retry(request, "unread");
  router.retry(request, "refused");
  router.retry(request, "unread");
  expect(request.events).toEqual([1, 2, 1, 1]);
});

test("a drain waits for all its requests, and cuts none that has ended or moved meanwhile", async () => {
  const { clock, router, forward, submit } = setUp();
  forward(1);
  const requests = [submit(), submit(), submit(), submit()];
  forward(2);
  const drained = router.drain(1, 0);
  clock.advance(0);
  router.finish(requests[1]!);
  router.retry(requests[2]!, "refused");
  clock.advance(CUT_SPREAD_MS);
  await drained;
  expect(requests.map(({ events }) => events)).toEqual([[1, "cut"], [1], [1, 2], [1, "cut"]]);
});

test("long-lived connections are no load, hold up no drain, and are closed one by one afterwards", async () => {
  const { clock, router, forward, submit } = setUp();
  forward(1);
  const sockets = [submit(), submit(), submit()];
  for (const socket of sockets.slice(1)) router.prolong(socket);
  forward(2);
  submit();
  const drained = router.drain(1, 1_000);
  router.prolong(sockets[0]!);
  await drained;
  forward(1, 2);
  expect(submit().events).toEqual([1]);
  forward(2);
  router.disconnect(1);
  const cutCounts = [0, CUT_SPREAD_MS / 3, CUT_SPREAD_MS / 3].map((stepMs) => {
    clock.advance(stepMs);
    return sockets.filter(({ events }) => events.includes("cut")).length;
  });
  router.finish(sockets[0]!);
  expect([cutCounts, clock.pending]).toEqual([[0, 1, 2], 0]);
});

test("clients with an affinity spread over the processes, and move only when their own process goes", () => {
  const { forward, submit } = setUp();
  const portsOfClients = () => Array.from({ length: 300 }, (_, client) => submit(client * 7_919).events[0]);
  forward(21_001, 21_002, 21_003);
  const before = portsOfClients();
  expect(portsOfClients()).toEqual(before);
  for (const port of new Set(before)) expect(before.filter((one) => one === port).length / 100).toBeCloseTo(1, 0);
  forward(21_003, 21_001);
  expect(portsOfClients().filter((port, at) => port !== before[at] && before[at] !== 21_002)).toEqual([]);
});

test("a process that is back in use keeps its count of answers", async () => {
  const { router, forward, submit } = setUp();
  forward(1);
  router.answered(submit());
  forward(2);
  const drained = router.drain(1, 1_000);
  forward(1);
  await drained;
  expect(router.answerCount(1)).toBe(1);
});

test("a stop rejects held and later requests, and cuts the open ones of all processes", async () => {
  const { clock, router, forward, submit } = setUp();
  forward(1, 2);
  const requests = [submit(), submit()];
  router.route({ kind: "hold" });
  requests.push(submit());
  const stopped = router.stop();
  clock.advance(0);
  await stopped;
  expect([...requests, submit()].map(({ events }) => events.at(-1))).toEqual(["cut", "cut", "rejected", "rejected"]);
});

test("a request that has ended or was rejected is not retried or finished again", () => {
  const { router, forward, submit } = setUp();
  const held = submit();
  router.retry(held, "refused");
  router.route({ kind: "refuse" });
  forward(1);
  const ended = submit();
  for (const request of [held, ended, ended]) {
    router.finish(request);
    router.retry(request, "unread");
  }
  expect([held.events, ended.events]).toEqual([["rejected"], [1]]);
});

test("a held request that has started is not started again by the next route", () => {
  const { forward, submit } = setUp();
  const request = submit();
  forward(1);
  forward(2);
  expect(request.events).toEqual([1]);
});

test("after its pause, a refused request tries all processes again", () => {
  const { clock, router, forward, submit } = setUp();
  forward(1, 2);
  const request = submit();
  router.retry(request, "refused");
  router.retry(request, "refused");
  clock.advance(REFUSED_PAUSE_MS);
  router.retry(request, "refused");
  expect(request.events).toEqual([1, 2, 1, 2]);
});
