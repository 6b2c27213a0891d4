// The rules for canaries, as the router applies them.

import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import type { CanaryComparison } from "../core/comparison.ts";
import type { TrialRoute } from "../core/traffic.ts";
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

test("a kept-alive connection that breaks is no failure, and a refused POST goes to an old process", () => {
  const { router, submit, seen } = setUp();
  const [get, post] = [submit("repeatable"), submit("single")];
  router.retry(get, "broken");
  router.answered(get, 200);
  router.retry(post, "refused");
  expect([get.ports, post.ports, seen().canary]).toMatchObject([[NEW, NEW], [NEW, OLD], { requests: 2, failures: 1 }]);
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
