// Which version gets a request while two versions run, and what happens when that version fails.

import { describe, expect, test } from "vitest";
import type { Pair } from "../src/index.ts";
import { OVERLOAD_COUNT } from "../src/proxy/router.ts";
import { CALL, cookieOf, ENTRY, from, LINK, NEW, OLD, visitorStage } from "./visitor-stage.ts";

type Stage = ReturnType<typeof visitorStage>;
type Request = ReturnType<Stage["submit"]>;

const ANOMALY = { id: 1, route: "*", unit: "visitors", symptom: "failure" } as const;
const PHASES: readonly Partial<Pair>[] = [
  { share: 0.25 },
  { share: 1 },
  { share: 1, anomalies: [ANOMALY], isMarking: false, unmarkedPages: "new" },
];
const HTML = "Accept: text/html,*/*";
const REFERER = "Referer: http://shop.example/cart";
const FOREIGN = "Sec-Fetch-Site: cross-site";

/** Returns `drawn` if chance decides. */
function versionFor(pair: Partial<Pair>, line: string, headers: readonly string[]): string {
  const ports = [0.1, 0.9].map((value) => {
    const { judge, clock, chance, send } = visitorStage();
    judge(pair);
    clock.advance(3_000);
    chance.value = value;
    return send(line, headers)[0];
  });
  return ports[0] !== ports[1] ? "drawn" : ports[0] === NEW ? "new" : "old";
}

test.for<[string, string, string[], string]>([
  ["a new visitor", "GET /", ENTRY, "drawn new drawn"],
  ["a reload of an old page", "GET /", [...ENTRY, cookieOf("old")], "old new drawn"],
  ["a link on an old page", "GET /", [...LINK, cookieOf("old")], "old new old"],
  ["a link on a new page", "GET /", [...LINK, cookieOf("new")], "new new drawn"],
  ["a link in a tab without a cookie", "GET /", LINK, "old new drawn"],
  ["a page for a visitor in the comparison", "GET /", [...ENTRY, cookieOf("old", { round: 1 })], "old new old"],
  ["a call of an old page", "POST /api", [...CALL, cookieOf("old")], "old old old"],
  ["a call of a new page", "POST /api", [...CALL, cookieOf("new")], "new new new"],
  ["a call of a tab without a cookie", "POST /api", CALL, "old old new"],
  ["a call with an earlier deploy's cookie", "POST /api", [...CALL, cookieOf("new", { key: "v1" })], "old old new"],
  ["a forged cookie", "POST /api", ["Cookie: dister-app=7.0.AAAAAAAAAAA"], "drawn new drawn"],
  ["an asset of a new page", "GET /a.js", [...CALL, cookieOf("new")], "new new new"],
  ["an asset without a page", "GET /a.js", [], "old new new"],
  ["a form of an old page", "POST /cart", [...LINK, cookieOf("old")], "old old old"],
  ["a form of another site", "POST /paid", [FOREIGN, "Sec-Fetch-Dest: document"], "drawn new drawn"],
  ["a frame in an old page", "GET /", [CALL[0]!, "Sec-Fetch-Dest: iframe", cookieOf("old")], "old old old"],
  ["a frame in another site", "GET /", [FOREIGN, "Sec-Fetch-Dest: iframe"], "old old new"],
  ["a prefetch by an old page", "GET /", [...LINK, "Sec-Purpose: prefetch", cookieOf("old")], "old old old"],
  ["a prefetch without a cookie", "GET /", [...ENTRY, "Sec-Purpose: prefetch;prerender"], "old old new"],
  ["a page over plain HTTP", "GET /", [HTML, cookieOf("old")], "old new drawn"],
  ["a form over plain HTTP", "POST /cart", [HTML, REFERER, cookieOf("old")], "old old old"],
  ["jQuery over plain HTTP", "GET /", [HTML, "X-Requested-With: XMLHttpRequest", REFERER], "old old new"],
  ["a call from another site over plain HTTP", "GET /api", ["Referer: http://other.example/"], "drawn new drawn"],
  ["a call behind a bare proxy_pass", "GET /api", ["Host: 127.0.0.1:8000", REFERER], "old old new"],
  ["a call behind a bare proxy_pass on another machine", "GET /api", ["Host: 127.0.0.2:80", REFERER], "old old new"],
  ["a call behind a bare upstream", "GET /api", ["Host: backend", REFERER], "old old new"],
  ["a caller of an API", "POST /api", [], "drawn new drawn"],
  ["an upgrade without a page", "GET /ws", ["Connection: Upgrade", "Upgrade: websocket"], "old new new"],
])("%s (%s) gets its version before the switch, after it, and in a late comparison", ([, line, headers, versions]) => {
  expect(PHASES.map((pair) => versionFor(pair, line, headers)).join(" ")).toBe(versions);
});

test.for<[string, Partial<Pair>, string[], string]>([
  ["without cookies, a page's call is drawn", { hasCookies: false }, [...CALL, cookieOf("old")], "drawn"],
  ["if the pages come from elsewhere, their calls are drawn", { unmarkedPages: undefined }, CALL, "drawn"],
  ["a canary without a share gets no visitor", { share: 0 }, ENTRY, "old"],
  ["an old page without an old process gets the new version", { share: 1, oldPorts: [] }, CALL, "new"],
  ["an anomaly that may not compare draws nobody", { ...PHASES[2], canCompare: false }, ENTRY, "new"],
])("%s", ([, pair, headers, version]) => {
  expect(versionFor(pair, "GET /", headers)).toBe(version);
});

function duringTrial(pair: Partial<Pair> = {}): Stage {
  const stage = visitorStage();
  stage.judge(pair);
  return stage;
}

describe("a failure at the new version", () => {
  test.for<[string, (stage: Stage, request: Request) => unknown]>([
    ["a status of 500", ({ reply }, request) => reply(request, 500)],
    ["a status that the user has named", ({ reply }, request) => reply(request, 429)],
    ["a broken connection", ({ router }, request) => router.failed(request)],
  ])("counts once if it is %s, and only a GET is repeated at the old version", ([, fail]) => {
    for (const [line, ports] of [
      ["GET /", [NEW, OLD]],
      ["POST /", [NEW]],
    ] as const) {
      const stage = duringTrial({ failOn: ["429"] });
      const request = stage.submit(line);
      fail(stage, request);
      stage.reply(request);
      stage.router.finish(request);
      stage.clock.advance(250);
      expect([request.ports, stage.clock.pending]).toEqual([ports, 0]);
      const counts = { new: { requests: 1, errors: 1 }, old: { requests: 0 }, repeated: ports.length - 1 };
      expect(stage.judged()).toMatchObject(counts);
    }
  });

  test.for([false, true])("includes a slow GET, which runs only once (promoted: %s)", (isPromoted) => {
    const { clock, router, submit, judged } = duringTrial({ isPromoted, share: isPromoted ? 1 : 0.25 });
    const request = submit("GET /report");
    clock.advance(120_000);
    expect([router.answered(request), request.ports, clock.pending]).toEqual([true, [NEW], 0]);
    router.finish(request);
    expect(judged()).toMatchObject({ new: { requests: 1, errors: 1 }, repeated: 0 });
  });

  test("is repeated once, also after the switch, and not after its reply has begun", () => {
    const { send, submit, reply, router, judged } = duringTrial({ share: 1 });
    expect(send("GET /", [], 500, 500)).toEqual([NEW, OLD]);
    const request = submit("GET /");
    reply(request);
    expect([router.failed(request), judged().new]).toEqual([false, { requests: 2, errors: 2 }]);
  });

  test("is repeated for a request that was held since before the trial", () => {
    const { router, submit, judge, reply } = visitorStage();
    router.route({ kind: "hold" });
    const request = submit("GET /");
    judge({ share: 1 });
    reply(request, 500);
    expect(request.ports).toEqual([NEW, OLD]);
  });

  test("includes a GET whose connection is reset twice", () => {
    const { router, submit, judged } = duringTrial({ share: 1, oldPorts: [] });
    const request = submit("GET /");
    router.retry(request, "unread");
    router.failed(request);
    expect([request.ports, judged().new.errors]).toEqual([[NEW, NEW], 1]);
  });

  test.for(["refused", "unread", "resourceExhaustion"] as const)(
    "is not %s, if the old version then answers",
    (cause) => {
      const { router, submit, reply, judged } = duringTrial();
      const request = submit("GET /");
      router.retry(request, cause);
      reply(request, 500);
      expect([request.ports, judged().new.requests]).toEqual([[NEW, OLD], 0]);
    },
  );

  test("includes a caller that gives up, but not one that leaves at once or is still uploading", () => {
    const { clock, router, submit, judged } = duringTrial();
    router.finish(submit("POST /"));
    const patient = submit("POST /");
    const uploading = Object.assign(submit("POST /"), { isUploading: true });
    clock.advance(250);
    router.finish(patient);
    clock.advance(20_000);
    router.finish(uploading);
    expect(judged().new).toEqual({ requests: 1, errors: 1 });
  });

  test("that nobody could make good keeps POSTs away for a second", () => {
    const { clock, send } = duringTrial();
    expect([send("POST /", [], 500), send("POST /"), send("GET /")]).toEqual([[NEW], [OLD], [NEW]]);
    clock.advance(1_000);
    expect(send("POST /")).toEqual([NEW]);
  });

  test("is not repeated for a route that only the new version has, unless the request was drawn", () => {
    const { send, warm } = duringTrial();
    warm("GET /reviews", [...CALL, cookieOf("new")]);
    expect(send("GET /reviews", [...CALL, cookieOf("new")], 500)).toEqual([NEW]);
    expect(send("GET /reviews", [], 500, 404)).toEqual([NEW, OLD]);
  });

  test("is final for a GET that outlasts the drain of the canary", () => {
    const { clock, router, submit } = duringTrial();
    const request = submit("GET /");
    void router.drain(NEW, 0);
    clock.advance(0);
    expect(request.ports).toEqual([NEW]);
  });
});

describe("after the promotion", () => {
  const PROMOTED = { share: 1, isPromoted: true };

  test.for<[string, string[]]>([
    ["GET /", ENTRY],
    ["GET /api", []],
    ["HEAD /api", []],
    ["GET /api", [...CALL, cookieOf("new")]],
    ["GET /a.js", [...CALL, cookieOf("new")]],
  ])("no failure takes %s with %j to the old version", ([line, headers]) => {
    const { send, submit, router } = duringTrial({ ...PROMOTED, failOn: ["403"] });
    const broken = submit(line, headers);
    router.failed(broken);
    expect([send(line, headers, 500), send(line, headers, 403), broken.ports]).toEqual([[NEW], [NEW], [NEW]]);
  });

  test("a comparison gives the old version only the callers that it draws, also if the new one is in trouble", () => {
    const { clock, send, submit } = duringTrial({ ...PROMOTED, anomalies: [ANOMALY] });
    clock.advance(3_000);
    send("POST /", [], 500);
    expect(Array.from({ length: 20 }, () => submit("POST /").ports[0])).not.toContain(OLD);
  });

  test("a failure in a comparison is final at the old version too", () => {
    const { clock, chance, send } = duringTrial({ ...PROMOTED, anomalies: [ANOMALY] });
    clock.advance(3_000);
    chance.value = 0.9;
    expect(send("GET /", ENTRY, 500)).toEqual([OLD]);
  });

  test("a GET at a canary is still repeated if its trial has given way to the bake of the old version", () => {
    const { clock, submit, judge, reply } = duringTrial({ anomalies: [ANOMALY] });
    clock.advance(3_000);
    const request = submit("GET /", ENTRY);
    judge({ isPromoted: true, id: "earlier", newPorts: [OLD], judgedPorts: [OLD], oldPorts: [] });
    reply(request, 500);
    expect(request.ports).toEqual([NEW, OLD]);
  });

  test("an old page gets its assets also through a CDN, and its GET returns from a failure", () => {
    const { send } = duringTrial(PROMOTED);
    expect(send("GET /old-1a2b.js", [], 404, 200)).toEqual([NEW, OLD]);
    expect(send("GET /api", [...CALL, cookieOf("old")], 500, 200)).toEqual([OLD, NEW]);
  });
});

describe("the limit on waiting requests", () => {
  const admittedCount = ({ submit }: Stage): number =>
    Array.from({ length: 100 }, () => submit("POST /")).filter(({ ports }) => ports[0] === NEW).length;

  test("gives a silent version four requests, which become overdue, and one after a hang", () => {
    const stage = duringTrial();
    expect(admittedCount(stage)).toBe(4);
    stage.clock.advance(2_000);
    expect(stage.judged().overdue).toBe(4);
    stage.clock.advance(8_000);
    expect([stage.judged().new.errors, admittedCount(stage)]).toEqual([4, 1]);
  });

  test("grows with the long polls that were drawn for the old version", () => {
    const stage = duringTrial();
    stage.chance.value = 0.9;
    for (let count = 0; count < 20; count++) stage.submit("GET /poll");
    stage.chance.value = 0.1;
    expect(admittedCount(stage)).toBe(14);
  });

  test("cannot be used up by a visitor who chooses the new version", () => {
    const stage = duringTrial();
    for (let count = 0; count < 20; count++) stage.submit("POST /", [cookieOf("new")]);
    expect(admittedCount(stage)).toBe(4);
  });

  const EVENTS: Record<string, (stage: Stage, request: Request) => unknown> = {
    200: ({ reply }, request) => reply(request),
    404: ({ reply }, request) => reply(request, 404),
    500: ({ reply }, request) => reply(request, 500),
    broken: ({ router }, request) => router.failed(request),
    refused: ({ router }, request) => router.retry(request, "refused"),
    unread: ({ router }, request) => router.retry(request, "unread"),
    prolonged: ({ router }, request) => router.prolong(request),
    left: ({ router }, request) => router.finish(request),
    uploading: (_stage, request) => Object.assign(request, { isUploading: true }),
    waited: ({ clock }) => clock.advance(10_000),
    drained: ({ router }, { ports }) => router.drain(ports.at(-1)!, 0),
    gone: ({ judge }) => judge({ newPorts: [], judgedPorts: [] }),
  };

  test.for(Object.keys(EVENTS))(
    "is as before when a request has ended after the event %s and any two more",
    (first) => {
      const names = Object.keys(EVENTS);
      for (const events of names.flatMap((second) => names.map((third) => [first, second, third]))) {
        const stage = duringTrial();
        for (const value of [0.1, 0.9, 0.9, 0.9]) {
          stage.chance.value = value;
          const request = stage.submit("GET /");
          for (const event of events) EVENTS[event]!(stage, request);
          stage.router.finish(request);
          stage.judge();
        }
        stage.chance.value = 0.1;
        stage.clock.advance(1_000);
        stage.send("GET /");
        const ports = Array.from({ length: 9 }, () => stage.submit("POST /").ports[0]);
        expect(ports.indexOf(OLD), events.join()).toBe(4);
      }
    },
  );
});

describe("a long poll", () => {
  test.for([
    { caller: "a page", headers: [...CALL, cookieOf("new")], seconds: 20, limit: 30 },
    { caller: "an app", headers: [], seconds: 20, limit: 30 },
    { caller: "a page", headers: [...CALL, cookieOf("new")], seconds: 100, limit: 90 },
  ])("of $caller that has taken $seconds s with the old version hangs after $limit s", (row) => {
    const { clock, router, judge, judged, submit, reply } = visitorStage();
    for (let host = 0; host < 4; host++) {
      const poll = submit("GET /poll", [...row.headers, from(host)]);
      clock.advance(1_000 * row.seconds);
      reply(poll);
      router.finish(poll);
    }
    judge();
    submit("GET /poll", row.headers);
    clock.advance(1_000 * row.limit - 250);
    expect(judged().new.errors).toBe(0);
    clock.advance(1_000);
    expect(judged().new.errors).toBe(1);
  });

  test("of the new version does not raise its own time limit", () => {
    const { clock, judge, judged, warm, submit, reply } = visitorStage();
    warm("GET /poll");
    judge();
    const slow = submit("GET /poll");
    clock.advance(9_000);
    reply(slow);
    submit("GET /poll");
    clock.advance(10_000);
    expect(judged().new.errors).toBe(1);
  });
});

describe("a missing asset", () => {
  test("is tried once at the other version, in every step of a rollout", () => {
    const { judge, send } = duringTrial({ share: 0 });
    expect([send("GET /a.js", [], 404, 200), send("GET /a.js", [], 404, 500, 404), send("GET /a", [], 404)]).toEqual([
      [OLD, NEW],
      [OLD, NEW, OLD],
      [OLD],
    ]);
    judge({ share: 1 });
    expect(send("GET /a.js", [], 404, 404)).toEqual([NEW, OLD]);
  });

  test("goes to an ordinary process if the trial has ended meanwhile, and otherwise stays missing", () => {
    const { router, submit, reply, send } = duringTrial();
    const request = submit("GET /a.js", [cookieOf("new")]);
    router.route({ kind: "forward", ports: [OLD] });
    reply(request, 404);
    expect([request.ports, send("GET /a.js", [], 404)]).toEqual([[NEW, OLD], [OLD]]);
  });

  test("stays at the other version if it is slow there", () => {
    const { clock, submit, reply } = duringTrial({ share: 0 });
    const request = submit("GET /a.js");
    reply(request, 404);
    clock.advance(10_000);
    expect(request.ports).toEqual([OLD, NEW]);
  });
});

test("a page without a cookie gets a route that only the new version has, because its browser may refuse cookies", () => {
  const { send } = duringTrial({ share: 1, unmarkedPages: "old" });
  expect(send("GET /reviews", CALL, 404, 200)).toEqual([OLD, NEW]);
  expect(send("GET /reviews", LINK, 200)).toEqual([NEW]);
  expect(send("GET /reviews", [...CALL, cookieOf("old")], 404), "a page that is known to be old").toEqual([OLD]);
  expect(send("POST /reviews", CALL, 404), "a request that must not be repeated").toEqual([OLD]);
});

describe("after a rollback, a new process", () => {
  function rolledBack(ports = [OLD]): Stage {
    const stage = duringTrial();
    stage.router.route({ kind: "forward", ports, overflow: [NEW] });
    return stage;
  }

  test("gets only the requests that the old ones cannot carry, whatever their cookie", () => {
    const { submit, reply } = rolledBack();
    const requests = Array.from({ length: OVERLOAD_COUNT + 1 }, () => submit("POST /", [cookieOf("new")]));
    expect(requests.flatMap(({ ports }) => ports)).toEqual([...Array(OVERLOAD_COUNT).fill(OLD), NEW]);
    // A reply to the latest request shows that the earlier ones are long polls, and a late reply does not change that.
    reply(requests.at(-2)!);
    reply(requests[0]!);
    expect([submit("POST /").ports, submit("POST /").ports]).toEqual([[OLD], [OLD]]);
  });

  test.for([
    { oldCount: 8, isRelieved: true },
    { oldCount: 9, isRelieved: false },
  ])("gets only an equal share beside $oldCount overloaded processes", ({ oldCount, isRelieved }) => {
    const { submit } = rolledBack(Array.from({ length: oldCount }, (_, at) => 10 + at));
    for (let count = 0; count < OVERLOAD_COUNT * oldCount; count++) submit("POST /");
    expect(submit("POST /").ports[0] === NEW).toBe(isRelieved);
  });
});
