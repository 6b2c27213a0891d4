// What a proxy counts: symptoms, votes, totals, evidence, and the rows of its table.

import { describe, expect, test } from "vitest";
import { ROUTES_MAX, TRAFFIC } from "../src/core/counts.ts";
import type { Pair } from "../src/index.ts";
import { SAVED_TABLE } from "../src/internal.ts";
import { CALL, cookieOf, ENTRY, from, LINK, NEW, OLD, visitorStage } from "./visitor-stage.ts";

const NEW_PAGE = [...CALL, cookieOf("new")];

/** Returns a stage that has switched, and on which `/cart` has worked before. */
function switched(pair: Partial<Pair> = {}) {
  const stage = visitorStage();
  stage.warm("GET /cart");
  stage.warm("POST /cart");
  stage.judge({ share: 1, ...pair });
  return stage;
}

describe("a symptom", () => {
  test.for<[string, string, string[], number, string]>([
    ["an error", "POST /cart", NEW_PAGE, 500, "failure"],
    ["a 404 after a link", "GET /cart", LINK, 404, "refusal"],
    ["a 401 for an app", "POST /cart", [], 401, "refusal"],
    ["a 404 after a stale link elsewhere", "GET /cart", ENTRY, 404, "not counted"],
    ["a link to a page that has never existed", "GET /other", LINK, 404, "failure"],
    ["a 404 for a call at a route that has never worked", "GET /other", NEW_PAGE, 404, "not counted"],
    ["a 410", "GET /cart", LINK, 410, "not counted"],
    ["a 429", "GET /cart", LINK, 429, "not counted"],
    ["a missing asset of a new page", "GET /a.js", NEW_PAGE, 404, "refusal"],
    ["a missing asset without a page", "GET /a.js", [], 404, "not counted"],
    ["a redirect", "GET /cart", LINK, 302, "none"],
  ])("is what %s (%s) shows", ([, line, headers, status, symptom]) => {
    const { send, recent } = switched();
    send(line, headers, status);
    const counted = symptom === "none" ? { callers: 1 } : { callers: 1, [symptom]: 1 };
    expect(recent()).toEqual(symptom === "not counted" ? { callers: 0 } : counted);
  });

  test.for<[string, Partial<Pair>, string[]]>([
    ["whose own version has stopped", { oldPorts: [] }, [...CALL, cookieOf("old")]],
    ["that may be old", { unmarkedPages: undefined }, CALL],
  ])("is not the missing asset of a page %s", ([, pair, headers]) => {
    const { send, recent } = switched(pair);
    expect([send("GET /a.js", headers, 404)[0], recent()]).toEqual([NEW, { callers: 0 }]);
  });

  test.for([
    ["/cart?a=1", 1],
    ["https://shop.example/cart?a=1", 1],
    ["/cart?a=2", undefined],
    ["https://www.shop.example/cart?a=1", undefined],
  ] as const)("of a redirect to %s is a loop only if that is the same address", ([location, loop]) => {
    const { submit, reply, router, recent } = switched();
    const request = submit("GET /cart?a=1", LINK);
    reply(request, 301, [`Location: ${location}`]);
    router.finish(request);
    expect(recent("GET /cart")).toEqual({ callers: 1, loop });
  });

  test("is a reply that takes long, or whose body does not end, but not a stream of events", () => {
    const { clock, submit, reply, router, recent } = switched();
    const [late, endless, stream] = [1, 2, 3].map((host) => submit("GET /cart", [...NEW_PAGE, from(host)]));
    reply(endless!);
    reply(stream!);
    router.prolong(stream!);
    clock.advance(1_000);
    reply(late!);
    router.finish(late!);
    expect(recent()).toEqual({ callers: 2, slow: 1 });
    clock.advance(2_000);
    expect(recent()).toEqual({ callers: 3, slow: 2 });
  });

  test("does not count at a route that is expected to change", () => {
    const { send, recent, judged } = switched({ expect: ["POST /cart"] });
    send("POST /cart", NEW_PAGE, 500);
    send("GET /cart", NEW_PAGE);
    expect([recent(), recent("POST /cart"), judged().new.errors]).toEqual([{ callers: 1 }, { callers: 0 }, 1]);
  });
});

describe("votes", () => {
  const hex = (at: number): string => at.toString(16);

  test.for<[string, (at: number) => string[], number]>([
    ["one browser", () => [from(1)], 1],
    ["many browsers at one address", (at) => [from(1), `User-Agent: ${at}`], 3],
    ["many addresses", (at) => [from(at)], 50],
    ["a forged start of X-Forwarded-For", (at) => [`${from(at)}, 127.2.0.1`], 1],
    ["a forged X-Forwarded-For of its own", (at) => [from(at), from(500)], 1],
    ["a forged start before two balancers", (at) => [`${from(at)}, 127.2.0.1, 127.0.0.9`], 1],
    ["many addresses behind two balancers", (at) => [`${from(at)}, 127.0.0.9`], 50],
    ["a forged X-Real-IP", (at) => [from(1), `X-Real-IP: 127.3.0.${at}`], 1],
    ["one address with many ports", (at) => [`${from(1)}:${1_000 + at}`], 1],
    ["one network of IPv6", (at) => [`X-Forwarded-For: 2001:db8::${hex(at)}:0:0:1`], 1],
    ["one network of IPv6 with ports", (at) => [`X-Forwarded-For: [2001:db8::${hex(at)}]:${1_000 + at}`], 1],
    ["many networks of IPv6", (at) => [`X-Forwarded-For: 2001:db8:0:${hex(at)}::1`], 50],
  ])("are limited for 50 failures from %s", ([, headersOf, count]) => {
    const { send, recent } = switched();
    for (let at = 1; at <= 50; at++) send("POST /cart", [...NEW_PAGE, ...headersOf(at)], 500);
    expect(recent("POST /cart")).toEqual({ callers: count, failure: count });
  });

  test("ignore a forged X-Forwarded-For if the balancer writes only X-Real-IP", () => {
    const { send, judge, recent } = visitorStage();
    send("GET /", ["X-Real-IP: 127.2.0.2"]);
    judge({ share: 1 });
    for (let at = 1; at <= 50; at++) send("POST /", [from(at), "X-Real-IP: 127.2.0.1"], 500);
    expect([recent(), recent("*", "requests")]).toEqual([1, 50].map((count) => ({ callers: count, failure: count })));
  });

  test("go by cookies behind a bare proxy_pass, which is reported", () => {
    const { send, recent, router } = switched();
    for (let at = 0; at < 20; at++) send("GET /cart", [...LINK, cookieOf("new", { visitor: 1_000 * (at % 5) })]);
    expect([recent().callers, router.report().lacksAddresses]).toEqual([5, true]);
    send("GET /cart", [...LINK, from(1)]);
    expect(router.report().lacksAddresses).toBe(false);
  });
});

test("evidence has only the callers after the pause, and a dismissed anomaly loses its counts", () => {
  const anomalies = [{ id: 1, route: "POST /cart", unit: "requests", symptom: "failure" }] as const;
  const { clock, chance, send, judge, judged, recent, router } = switched({ anomalies });
  send("POST /cart", [], 500);
  clock.advance(3_000);
  send("POST /cart", [], 500);
  clock.advance(1_000);
  chance.value = 0.9;
  expect([send("POST /cart"), send("GET /cart")]).toEqual([[OLD], [OLD]]);
  const hit = { callers: 1, hits: [{ second: 0 }] };
  expect(judged().evidence[0]).toMatchObject({ id: 1, fresh: hit, new: hit, old: { callers: 1, hits: [] } });
  expect([router.observed().suspectPort, TRAFFIC(router.report()).judged?.id]).toEqual([NEW, "v2"]);
  judge({ share: 1 });
  expect([judged().evidence, recent("POST /cart", "requests")]).toEqual([[], { callers: 0 }]);
});

test("a comparison counts nobody while one version has no process, as in an outage that fails the checks", () => {
  const anomalies = [{ id: 1, route: "POST /cart", unit: "visitors", symptom: "failure" }] as const;
  const { clock, send, judge, judged } = switched({ anomalies });
  const drawnPage = [...CALL, cookieOf("new", { round: 1 })];
  clock.advance(3_000);
  send("POST /cart", [...drawnPage, from(1)], 500);
  judge({ share: 1, anomalies, oldPorts: [] });
  send("POST /cart", [...drawnPage, from(2)], 500);
  expect(judged().evidence[0]).toMatchObject({ fresh: { callers: 2 }, new: { callers: 1 } });
});

test("a row lists its first hits, and each visitor once", () => {
  const { send, router } = switched();
  for (const host of [1, 1, 2, 3, 4, 5]) send("POST /cart", [...NEW_PAGE, from(host)], 500);
  const { recent, firstHits = [] } = TRAFFIC(router.report()).judged!.rows[0]!;
  expect([recent.failure, firstHits.length, new Set(firstHits.map(({ voter }) => voter)).size]).toEqual([5, 4, 4]);
});

describe("the totals", () => {
  test("have the errors that callers have got, and those of the last minutes", () => {
    const { clock, send, router } = switched();
    clock.advance(300_000);
    send("GET /cart", [], 500, 200);
    send("GET /cart", [], 404);
    send("POST /cart", [], 503);
    expect(router.report()).toMatchObject({ total: { requests: 23, errors: 1 }, lately: { requests: 3, errors: 1 } });
  });

  test.for([
    { good: 0, bad: 4, isFailing: false },
    { good: 4, bad: 5, isFailing: true },
    { good: 1_000, bad: 20, isFailing: false },
    { good: 1_000, bad: 40, isFailing: true },
  ])("say after $good replies and $bad errors that the site is failing: $isFailing", ({ good, bad, isFailing }) => {
    const { clock, send, router } = visitorStage();
    for (let at = 0; at < good + bad; at++) send("GET /", [], at < good ? 200 : 500);
    expect(router.report().isFailing).toBe(isFailing);
    clock.advance(300_000);
    expect(router.report().isFailing).toBe(false);
  });

  test("count a hang that its caller has left as an error, but not one that was answered at last", () => {
    const { clock, submit, reply, router } = visitorStage();
    const requests = [submit("GET /"), submit("GET /")];
    clock.advance(60_000);
    reply(requests[0]!);
    for (const request of requests) router.finish(request);
    expect(router.report().total).toEqual({ requests: 2, errors: 1 });
  });

  test("do not count the long-lived connections that a deploy closes as errors", () => {
    const { clock, submit, reply, router } = visitorStage();
    const request = submit("GET /events");
    reply(request);
    router.prolong(request);
    router.route({ kind: "forward", ports: [NEW] });
    router.disconnect(OLD);
    clock.advance(3_000);
    expect(router.report().total).toEqual({ requests: 1, errors: 0 });
  });
});

describe("the table", () => {
  const routesOf = ({ router }: ReturnType<typeof visitorStage>) => router.save().routes.map(({ route }) => route);

  test("gives no row to a path that two people use now and then, or that only gets 404", () => {
    const stage = visitorStage();
    stage.warm("GET /how-to-bake");
    for (let at = 0; at < 10; at++) stage.send("GET /alice", [from(at % 2)]);
    for (let at = 0; at < 100; at++) stage.send("GET /backup", [from(at)], 404);
    expect(routesOf(stage)).toEqual(["*", "GET /*"]);
  });

  test.for([
    ["/T", "GET /*"],
    ["/api/T", "GET /api/*"],
    ["/reset/12/T", "GET /reset/*/*"],
  ] as const)("keeps out the tokens in %s that pass for words, and counts their visitors at %s", ([path, route]) => {
    const stage = visitorStage();
    for (const [host, token] of ["kalomi", "burate", "fodanu"].entries())
      for (let at = 0; at < 19; at++) stage.send(`GET ${path.replace("T", token)}`, [from(2 * host + (at % 2))]);
    expect(routesOf(stage)).toEqual(["*", route]);
  });

  test("gives the route of a pattern a row at its first visitor, so that sound pages do not hide it", () => {
    const { warm, send, judge, recent } = visitorStage();
    judge({ share: 1 }, ["/shop/payment"]);
    warm("POST /shop/basket", NEW_PAGE);
    send("POST /shop/payment", NEW_PAGE, 500);
    expect([recent("POST /shop/payment"), recent("POST /shop/*")]).toEqual([
      { callers: 1, failure: 1 },
      { callers: 8 },
    ]);
  });

  test("keeps the rows that new patterns confirm or divide, and removes those that they replace", () => {
    const stage = visitorStage();
    for (const path of ["/orders/1/ship", "/shop/basket", "/api/kalomine"]) stage.warm(`GET ${path}`);
    stage.judge({}, ["/orders/:id/ship", "/shop/basket", "/api/:key"]);
    expect(routesOf(stage)).toEqual(["*", "GET /orders/*/ship", "GET /shop/*"]);
  });

  test("leaves out an expected path before and after the promotion has given it a pattern", () => {
    const { send, judge, recent } = visitorStage();
    for (const routes of [[], ["/shop/payment"]]) {
      judge({ share: 1, expect: ["/shop/payment"] }, routes);
      send("POST /shop/payment", NEW_PAGE, 500);
    }
    expect(recent()).toEqual({ callers: 0 });
  });

  test("outlasts a restart in the middle of a bake, also if it is saved after the proxy has stopped", async () => {
    const before = switched();
    before.send("POST /cart", NEW_PAGE, 500);
    const { rows } = before.judged();
    await before.router.stop();
    const after = visitorStage(SAVED_TABLE(JSON.parse(JSON.stringify(before.router.save()))));
    after.judge({ share: 1 });
    expect(after.judged().rows, "all but who was counted").toEqual(
      rows.map((row) => ({ ...row, firstHits: undefined })),
    );
    after.send("GET /cart", LINK, 404);
    expect(after.recent("GET /cart")).toEqual({ callers: 1, refusal: 1 });
  });

  test("adds the counts of a version to the baseline, unless they were worse", () => {
    const { send, judge, judged } = switched();
    send("GET /cart", NEW_PAGE);
    send("POST /cart", NEW_PAGE, 500);
    judge({ id: "v3" });
    const rows = judged().rows.filter(({ route }) => route !== "*");
    expect(rows.map(({ baseline }) => baseline)).toEqual([{ callers: 9 }, { callers: 8 }]);
  });

  test("keeps a rare checkout among the pages of many users, and beside other routes without a coarser form", () => {
    const stage = visitorStage();
    const use = (line: string, count: number): void => {
      for (let host = 0; host < count; host++) stage.send(line, [...CALL, from(host)]);
    };
    use("POST /checkout", 4);
    for (const line of ["GET /", "GET /cart", "POST /cart", "GET /checkout", "GET /account", "GET /admin"])
      use(line, 50);
    const syllables = ["b", "d", "f", "g", "k", "l"].flatMap((consonant) => [`${consonant}a`, `${consonant}o`]);
    for (const first of syllables) for (const second of syllables) use(`GET /${first}${second}`, 40);
    expect(routesOf(stage)).toContain("POST /checkout");
    expect(routesOf(stage)).toHaveLength(ROUTES_MAX + 1);
  });
});
