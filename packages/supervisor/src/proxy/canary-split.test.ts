// The rules for canaries, as the router applies them.

import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import type { CanaryComparison } from "../core/comparison.ts";
import type { TrialRoute } from "../core/traffic.ts";
import { CanarySplit } from "./canary-split.ts";
import { OVERLOAD_COUNT, type RoutedRequest, Router } from "./router.ts";

const [OLD, NEW] = [1, 2];
const RULES = {
  replyTimeoutMs: 10_000,
  failOn: [],
  hasPreview: false,
  isHarmful: ({ canary }: CanaryComparison) => canary.clientErrors >= 10,
};
/** How many times better the most fitting kind of harm explains the failures than chance does. */
const oddsOf = ({ sums }: CanaryComparison): number => Math.exp(Math.max(...sums));

/** With the usual share, each request that can go to the canary does. */
function setUp(more: Partial<TrialRoute> = {}) {
  const clock = new ManualClock();
  const router = new Router(clock, { holdMs: 1_000, atDrainLimit: "cut", rng: { next: () => 0.1 } });
  const route = (change: Partial<TrialRoute>, ports = [OLD]) =>
    router.route({
      kind: "forward",
      ports,
      trial: { ...RULES, id: "t", newPorts: [NEW], oldPorts: [OLD], share: 0.25, ...change },
    });
  route(more);
  const submit = (kind?: RoutedRequest["kind"]) => {
    const ports: number[] = [];
    const request = { kind, ports, start: (port: number) => void ports.push(port), reject() {}, cut() {} };
    router.submit(request);
    return request;
  };
  /** Answers each attempt of a request with the next status, and returns the ports of the attempts. */
  const send = (kind: RoutedRequest["kind"], ...statuses: number[]) => {
    const request = submit(kind);
    expect(statuses.map((status) => router.answered(request, status)).indexOf(true)).toBe(statuses.length - 1);
    router.finish(request);
    return request.ports;
  };
  const seen = () => router.observed("t").comparison!;
  return { clock, router, route, submit, send, seen };
}

type Failing = (router: Router, request: RoutedRequest, clock: ManualClock) => unknown;

test.each<[string, Failing]>([
  ["a status of 500", (router, request) => router.answered(request, 500)],
  ["a status that the user has named", (router, request) => router.answered(request, 429)],
  ["a broken connection", (router, request) => router.failed(request)],
  ["a hang", (_router, _request, clock) => clock.advance(10_000)],
])("%s at the canary counts once, and only a GET is repeated at an old process", (_name, fail) => {
  for (const [kind, ports] of [
    ["repeatable", [NEW, OLD]],
    ["single", [NEW]],
  ] as const) {
    const { clock, router, submit, seen } = setUp({ failOn: ["429"] });
    const request = submit(kind);
    fail(router, request, clock);
    router.answered(request, 200);
    router.finish(request);
    expect(request.ports).toEqual(ports);
    expect(seen()).toMatchObject({
      canary: { requests: 1, failures: 1 },
      old: { requests: 0 },
      repeated: ports.length - 1,
    });
    expect(clock.pending).toBe(0);
  }
});

test("a GET that the canary has not read, and a POST that it has refused, go to an old process", () => {
  const { router, submit, seen } = setUp();
  const [get, post] = [submit("repeatable"), submit("single")];
  router.retry(get, "unread");
  router.retry(post, "refused");
  expect([get.ports, post.ports, seen().canary]).toMatchObject([[NEW, OLD], [NEW, OLD], { requests: 2, failures: 2 }]);
});

test("a connection that the proxy cannot open does not count against the canary", () => {
  const { router, submit, seen } = setUp();
  const post = submit("single");
  router.retry(post, "shortage");
  router.answered(post);
  expect([post.ports, seen().canary]).toMatchObject([[NEW, OLD], { requests: 0, failures: 0 }]);
});

test("a body that breaks off is a failure, and is not repeated", () => {
  const { router, submit, seen } = setUp();
  const request = submit("repeatable");
  router.answered(request, 200);
  expect([router.failed(request), seen().canary]).toMatchObject([false, { requests: 1, failures: 1 }]);
});

test("a caller that gives up is a failure, and one that leaves at once is not", () => {
  const { clock, router, submit, seen } = setUp();
  router.finish(submit("single"));
  const patient = submit("single");
  clock.advance(250);
  router.finish(patient);
  expect(seen().canary).toMatchObject({ requests: 1, failures: 1 });
});

test("an upgrade never goes to the canary", () => {
  expect(setUp().submit().ports).toEqual([OLD]);
});

test("the rest of a canary doubles up to 8 s while it only fails", () => {
  const { clock, send } = setUp();
  const seconds: number[] = [];
  for (let second = 0; second < 25; second++, clock.advance(1_000))
    if (send("single", 500)[0] === NEW) seconds.push(second);
  expect(seconds).toEqual([0, 1, 3, 7, 15, 23]);
});

test("failures during the warm-up, of requests in flight, and during a rest are no evidence", () => {
  const { clock, router, submit, send, seen } = setUp();
  send("single", 500);
  clock.advance(3_000);
  send("single", 200);
  expect(oddsOf(seen())).toBe(1);
  for (const request of [submit("single"), submit("single")]) router.answered(request, 500);
  send("single", 500);
  expect(seen()).toMatchObject({ canary: { failures: 3 }, old: { failures: 1 } });
  expect(oddsOf(seen())).toBeCloseTo(3.99);
});

test("a canary that hangs gets eight requests, which are overdue and then prove the harm", () => {
  const { clock, submit, send, seen } = setUp();
  expect(Array.from({ length: 8 }, () => submit("single").ports[0])).toEqual(Array(8).fill(NEW));
  expect(send("single", 200)).toEqual([OLD]);
  clock.advance(2_000);
  expect(seen().overdue).toBe(8);
  clock.advance(8_000);
  expect(oddsOf(seen())).toBeGreaterThan(20_000);
});

test("a canary that has lost its routes rests as soon as that is proven", () => {
  const { route, send } = setUp({ share: 0.01 });
  for (let count = 0; count < 30; count++) send("single", 200);
  route({});
  expect(Array.from({ length: 11 }, () => send("single", 404)[0])).toEqual([...Array(10).fill(NEW), OLD]);
});

test("a long poll does not hang if the old version has needed as long", () => {
  const { clock, router, route, submit, seen } = setUp({ share: 0 });
  for (const port of [OLD, NEW]) {
    const poll = submit("repeatable");
    clock.advance(30_000);
    router.answered(poll, 200);
    expect(poll.ports).toEqual([port]);
    route({});
  }
  expect(seen().canary).toMatchObject({ requests: 1, failures: 0 });
});

test("long polls at the old version do not hide a canary that answers nothing", () => {
  const { clock, route, submit, seen } = setUp({ share: 0.05 });
  for (let count = 0; count < 100; count++) submit("repeatable");
  route({});
  const atCanary = Array.from({ length: 100 }, () => submit("single")).filter(({ ports }) => ports[0] === NEW);
  clock.advance(2_000);
  expect([atCanary.length, seen().overdue]).toEqual([16, 16]);
});

test("a missing asset is tried once at the other version, in every step of a rollout, and is not counted", () => {
  const { route, send, seen } = setUp({ share: 0 });
  expect([send("asset", 404, 200), send("asset", 404, 500, 404), send("repeatable", 404)]).toEqual([
    [OLD, NEW],
    [OLD, NEW, OLD],
    [OLD],
  ]);
  route({});
  expect(send("asset", 404, 404)).toEqual([NEW, OLD]);
  route({ share: 0 }, [NEW]);
  expect([send("asset", 404, 200), seen().canary.requests]).toEqual([[NEW, OLD], 0]);
});

test("after an undo, the new processes get only the requests that the old ones cannot carry", () => {
  const { router, submit } = setUp();
  router.route({ kind: "forward", ports: [OLD], overflow: [NEW] });
  const requests = Array.from({ length: OVERLOAD_COUNT + 1 }, () => submit("single"));
  expect(requests.flatMap(({ ports }) => ports)).toEqual([...Array(OVERLOAD_COUNT).fill(OLD), NEW]);
  // A reply to the latest request shows that the earlier ones are long polls.
  router.answered(requests.at(-2)!);
  expect([submit("single").ports, submit("single").ports]).toEqual([[OLD], [OLD]]);
});

test("the counts begin with the canary's share, outlast it, and begin afresh for another trial", () => {
  const { router, route, send, seen } = setUp({ share: 0 });
  expect(router.observed("t")).toEqual({});
  route({});
  send("single", 200);
  route({});
  route({ share: 0 });
  send("single", 200);
  expect([seen().canary.requests, seen().old.requests, router.observed("u")]).toEqual([1, 0, {}]);
  route({ id: "u" });
  expect(router.observed("u").comparison!.canary.requests).toBe(0);
});

test.for([
  { status: 399, failOn: [], counts: { failures: 0, clientErrors: 0 } },
  { status: 400, failOn: [], counts: { failures: 0, clientErrors: 1 } },
  { status: 499, failOn: ["429"], counts: { failures: 0, clientErrors: 1 } },
  { status: 403, failOn: ["429", "4xx"], counts: { failures: 1, clientErrors: 0 } },
  { status: 204, failOn: ["4xx"], counts: { failures: 0, clientErrors: 0 } },
])("an asset's status $status with fail-on $failOn counts as $counts", ({ status, failOn, counts }) => {
  const { router, submit, seen } = setUp({ failOn });
  router.answered(submit("asset"), status);
  expect(seen().canary).toMatchObject({ requests: 1, ...counts });
});

test("at the old version, an error, a hang, a refusal, and an unread request count", () => {
  const { clock, router, submit, send, seen } = setUp({ share: 0.01 });
  expect(send("repeatable", 500)).toEqual([OLD]);
  const broken = submit("repeatable");
  router.retry(broken, "unread");
  router.answered(broken);
  router.retry(submit("single"), "refused");
  const hanging = submit("repeatable");
  clock.advance(10_000);
  expect([hanging.ports, seen()]).toMatchObject([[OLD], { old: { requests: 4, failures: 4 }, repeated: 0 }]);
});

test("a connection that breaks at a canary that is gone is a failure, and is repeated at an old process", () => {
  const { router, route, submit, seen } = setUp();
  const request = submit("repeatable");
  route({ newPorts: [], share: 0 });
  router.retry(request, "unread");
  expect([request.ports, seen()]).toMatchObject([[NEW, OLD], { canary: { failures: 1 }, repeated: 1 }]);
});

test("the drain of a canary repeats its GET instead of cutting it", () => {
  const { clock, router, submit } = setUp();
  const request = submit("repeatable");
  void router.drain(NEW, 0);
  clock.advance(0);
  expect(request.ports).toEqual([NEW, OLD]);
});

test("an asset that a canary lacks goes to an ordinary process after the trial, and otherwise stays missing", () => {
  const { router, submit, send } = setUp();
  const request = submit("asset");
  router.route({ kind: "forward", ports: [OLD] });
  router.answered(request, 404);
  expect([request.ports, send("asset", 404)]).toEqual([[NEW, OLD], [OLD]]);
});

test("a missing asset is not counted later, either as overdue or by its second reply", () => {
  const { clock, send, seen } = setUp();
  send("asset", 404, 200);
  clock.advance(2_000);
  expect(seen()).toMatchObject({ overdue: 0, canary: { requests: 0 } });
});

test("an asset that hangs at the other version returns, but an ordinary request has no time limit", () => {
  const { clock, router, submit } = setUp({ share: 0 });
  const request = submit("asset");
  expect(clock.pending).toBe(0);
  router.answered(request, 404);
  clock.advance(10_000);
  expect(request.ports).toEqual([OLD, NEW, OLD]);
});

test.for([
  {
    replies: "a slow one, then a quick one",
    steps: [
      [0, 20],
      [0, 1],
    ],
    limit: 30,
  },
  { replies: "a very slow one", steps: [[0, 100]], limit: 90 },
  {
    replies: "a slow one in the period before",
    steps: [
      [0, 20],
      [300, 1],
      [1, 1],
    ],
    limit: 30,
  },
  { replies: "a slow one that begins a period", steps: [[300, 20]], limit: 30 },
  {
    replies: "a slow one two periods ago",
    steps: [
      [0, 20],
      [300, 1],
      [300, 1],
    ],
    limit: 10,
  },
])("after old replies of which there was $replies, a request hangs at $limit s", ({ steps, limit }) => {
  const { clock, router, route, submit } = setUp({ share: 0 });
  for (const [idleSeconds, replySeconds] of steps) {
    clock.advance(1_000 * idleSeconds!);
    const old = submit("single");
    clock.advance(1_000 * replySeconds!);
    router.answered(old);
  }
  route({});
  const request = submit("repeatable");
  clock.advance(1_000 * limit - 1);
  expect(request.ports).toEqual([NEW]);
  clock.advance(1);
  expect(request.ports).toEqual([NEW, OLD]);
});

test("slow replies of the canary do not raise its own time limit", () => {
  const { clock, router, submit } = setUp();
  const slow = submit("single");
  clock.advance(9_000);
  router.answered(slow);
  const hanging = submit("repeatable");
  clock.advance(10_000);
  expect(hanging.ports).toEqual([NEW, OLD]);
});

test("a caller that gives up while its request is held is a failure", () => {
  const { clock, router, submit, seen } = setUp({ share: 0.01 });
  const request = submit("repeatable");
  router.route({ kind: "hold" });
  router.retry(request, "unread");
  clock.advance(200);
  router.finish(request);
  expect(seen().old.failures).toBe(1);
});

test("a late reply to an early request does not make a process look overloaded", () => {
  const { router, submit } = setUp();
  router.route({ kind: "forward", ports: [OLD], overflow: [NEW] });
  const requests = Array.from({ length: OVERLOAD_COUNT }, () => submit("single"));
  for (const request of requests.toReversed()) router.answered(request);
  expect([submit("single").ports, submit("single").ports]).toEqual([[OLD], [OLD]]);
});

test.for([
  { ordinaryCount: 8, isRelieved: true },
  { ordinaryCount: 9, isRelieved: false },
])("beside $ordinaryCount overloaded processes, an undone one gets only an equal share", (row) => {
  const { router, submit } = setUp();
  const ports = Array.from({ length: row.ordinaryCount }, (_, at) => 10 + at);
  router.route({ kind: "forward", ports, overflow: [NEW] });
  for (let count = 0; count < OVERLOAD_COUNT * ports.length; count++) submit("single");
  expect(submit("single").ports[0] === NEW).toBe(row.isRelieved);
});

/** A split whose warm-up ends at the time 0. A share of 0.5 draws the canary if it can, and 0.25 the old version. */
function warmSplit(isHarmful = false) {
  const split = new CanarySplit({ next: () => 0.3 }, -3_000, () => isHarmful);
  return { split, draw: (nowMs = 0) => split.draw(0.5, nowMs), drawOld: (nowMs = 0) => split.draw(0.25, nowMs) };
}

test("after a rest the canary gets one request at a time, until a request of its own succeeds", () => {
  const { split, draw, drawOld } = warmSplit();
  const [failing, earlier] = [draw(), draw()];
  split.failed(failing, "error", 0);
  split.replied(earlier, 200, 0);
  split.replied(drawOld(), 200, 0);
  const probe = draw(1_000);
  expect([probe.side, draw(1_000).side]).toEqual(["canary", "old"]);
  split.replied(probe, 200, 1_000);
  expect([draw(1_000).side, draw(1_000).side]).toEqual(["canary", "canary"]);
});

test("a burst of failures causes one rest, and a failure of the old version none", () => {
  const { split, draw, drawOld } = warmSplit();
  split.failed(drawOld(), "error", 0);
  for (const one of [draw(), draw()]) split.failed(one, "error", 0);
  expect([split.comparison(0).canary.failures, draw(1_000).side]).toEqual([2, "canary"]);
});

test("a request that began during the warm-up is no evidence, even if it fails after it", () => {
  const { clock, router, submit, seen } = setUp();
  clock.advance(2_999);
  const request = submit("single");
  clock.advance(100);
  router.failed(request);
  expect([seen().canary.failures, oddsOf(seen())]).toEqual([1, 1]);
});

test("a caller that gives up in the first seconds of the share is no evidence", () => {
  const { clock, router, route, submit, seen } = setUp({ share: 0 });
  clock.advance(60_000);
  route({});
  const request = submit("single");
  clock.advance(200);
  router.finish(request);
  expect([seen().canary.failures, oddsOf(seen())]).toEqual([1, 1]);
});

test("a canary rests for its 4xx only when they are more than half of its replies", () => {
  const { split, draw } = warmSplit(true);
  const sides = [200, 404, 404, 200].map((status) => {
    const one = draw();
    split.replied(one, status, 0);
    return one.side;
  });
  expect(sides).toEqual(["canary", "canary", "canary", "old"]);
});

test("latencies are counted from the start of each request, and a report does not change afterwards", () => {
  const { split, draw } = warmSplit();
  split.replied(draw(100), 200, 100.3);
  const before = split.comparison(200);
  split.replied(draw(100), 200, 100.3);
  expect([before, split.comparison(200)].map(({ canary }) => canary.latencies)).toEqual([
    [0, 0, 1],
    [0, 0, 2],
  ]);
});

test("a body is unfinished after 3 s, on its own side, and not if it has failed or never begun", () => {
  const { split, draw, drawOld } = warmSplit();
  const [lasting, failing, unanswered] = [drawOld(), draw(), draw()];
  for (const one of [lasting, failing]) split.bodyBegun(one);
  split.failed(failing, "error", 0);
  for (const one of [failing, unanswered]) split.bodyEnded(one, false);
  expect(split.comparison(3_000).old.unfinished).toBe(0);
  expect(split.comparison(3_001)).toMatchObject({ old: { unfinished: 1 }, canary: { unfinished: 0 } });
});

test("long polls at the old version excuse some overdue requests of a canary that has replied", () => {
  const { split, draw, drawOld } = warmSplit();
  split.replied(draw(), 200, 0);
  const waiting = [draw(), draw(), draw()];
  for (const startMs of [0, 0, 0, 0, 900, 900]) drawOld(startMs);
  split.abandoned(draw(), 0);
  expect([1_000, 1_001].map((nowMs) => split.comparison(nowMs).overdue)).toEqual([0, 1]);
  for (const one of waiting) split.discard(one);
  expect(split.comparison(1_001).overdue).toBe(0);
});

test("an old request that has ended excuses no waiting request of the canary", () => {
  const { split, draw, drawOld } = warmSplit();
  for (const old of Array.from({ length: 10 }, () => drawOld())) {
    split.replied(old, 200, 0);
    split.failed(old, "error", 0);
  }
  expect(Array.from({ length: 9 }, () => draw().side).indexOf("old")).toBe(8);
});

test("a caller that leaves within 200 ms is not counted", () => {
  const { split, draw } = warmSplit();
  split.abandoned(draw(), 199);
  expect(split.comparison(2_000)).toMatchObject({ canary: { requests: 0 }, overdue: 0 });
});

test("only a body that its caller has left stays unfinished", () => {
  const { clock, router, submit, seen } = setUp();
  for (const isComplete of [true, true, false]) {
    const request = submit("single");
    router.answered(request);
    router.finish(request, isComplete);
  }
  clock.advance(4_000);
  expect(seen().canary.unfinished).toBe(1);
});

test("a request that fails again at the old version counts once, and no longer holds up the canary's drain", async () => {
  const { clock, router, submit, seen } = setUp();
  const request = submit("repeatable");
  const drained = router.drain(NEW, 60_000);
  router.answered(request, 500);
  await drained;
  router.answered(request, 500);
  expect([seen().canary.failures, clock.pending]).toEqual([1, 0]);
});

test("a missing asset that then fails at the other version is not counted", () => {
  const { send, seen } = setUp();
  send("asset", 404, 500);
  expect(seen()).toMatchObject({ canary: { failures: 0 }, old: { failures: 0 } });
});

test("a request that is rejected after a broken connection does not stay overdue", () => {
  const { clock, router, submit, seen } = setUp();
  const request = submit("repeatable");
  clock.advance(2_000);
  router.route({ kind: "refuse" });
  router.retry(request, "unread");
  expect(seen().overdue).toBe(0);
});
