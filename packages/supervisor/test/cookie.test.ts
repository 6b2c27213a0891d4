// The cookie that keeps a page on its version, through a real proxy.

import type { OutgoingHttpHeaders } from "node:http";
import { expect, test } from "vitest";
import type { Pair } from "../src/index.ts";
import { get, setUp } from "./proxy-stage.ts";
import { JUDGING } from "./stage.ts";
import { CALL, cookieOf, ENTRY } from "./visitor-stage.ts";

const PAGE = { "content-type": "text/html" };

/** Starts a proxy that has switched. Both programs answer with their version, but `/broken` fails in the new one. */
async function setUpVersions(change: Partial<Pair> = {}, headers: OutgoingHttpHeaders = PAGE) {
  const old = await setUp((_request, response) => response.writeHead(200, headers).end("old version"));
  const next = await setUp(({ url }, response) =>
    response.writeHead(url === "/broken" ? 500 : 200, headers).end(url === "/empty" ? "" : "new version"),
  );
  const ports = [next.programPort];
  const pair = { ...JUDGING, oldPorts: [old.programPort], newPorts: ports, judgedPorts: ports, share: 1, ...change };
  old.proxy.route({ kind: "forward", ports, pair });
  const ask = async (path: string, lines: readonly string[]) => {
    const caller = old.call(get(path, [...lines, "Connection: close", ""].join("\r\n")));
    await caller.closed;
    return caller.text;
  };
  return { ask, old, next };
}

const cookieIn = (reply: string): string => `Cookie: ${/Set-Cookie: (dister-[^;]*)/.exec(reply)![1]}`;

test("a page gets a cookie that scripts cannot read, and its calls follow that cookie", async () => {
  const { ask } = await setUpVersions();
  const page = await ask("/", ENTRY);
  expect(page).toMatch(/\r\nSet-Cookie: dister-app=[\w.-]+; Max-Age=3600; Path=\/; HttpOnly; SameSite=Lax\r\n/);
  expect(await ask("/api", [...CALL, cookieIn(page)])).toContain("new version");
  expect(await ask("/api", CALL)).toContain("old version");
});

test("a page that the old version has answered instead keeps its calls there, until the next page load", async () => {
  const { ask } = await setUpVersions({ isMarking: false, unmarkedPages: "new" });
  const cookie = cookieIn(await ask("/broken", ENTRY));
  expect(await ask("/api", [...CALL, cookie])).toContain("old version");
  const page = await ask("/", [...ENTRY, cookie]);
  expect(await ask("/api", [...CALL, cookieIn(page)])).toContain("new version");
});

test("a changed cookie, or that of an earlier deploy, does not choose the old version", async () => {
  const { ask } = await setUpVersions({ unmarkedPages: "new" });
  const valid = cookieOf("old");
  expect(await ask("/api", [...CALL, valid])).toContain("old version");
  const changed = [valid.replace("=7.", "=8."), valid.replace(".0.", ".1."), valid.slice(0, -1)];
  for (const cookie of [...changed, cookieOf("old", { key: "v1" })])
    expect(await ask("/api", [...CALL, cookie])).toContain("new version");
});

test("the program never sees the cookie, in any of several headers, and also outside of a deploy", async () => {
  const { ask, old } = await setUpVersions();
  const own = cookieOf("old").slice("Cookie: ".length);
  const lines = [`Cookie: a=1; ${own}; b=2`, `cookie: ${own}`, "Cookie: dister-app=x;dister-app2=3; my-dister-app=4"];
  await ask("/", lines);
  old.forward();
  await ask("/", lines);
  const seen = ["a=1; b=2", "dister-app2=3; my-dister-app=4"];
  expect(old.requests.map(({ headersDistinct }) => headersDistinct["cookie"])).toEqual([seen, seen]);
});

const CACHED = {
  "cache-control": "public, max-age=60, s-maxage=600",
  "cdn-cache-control": "max-age=600",
  "surrogate-control": "max-age=600",
  "x-accel-expires": "600",
  "set-cookie": "session=1",
};

test("no cache in front may store a page with the cookie, and the program's own cookie stays", async () => {
  const { ask } = await setUpVersions({}, { ...PAGE, ...CACHED });
  const lines = (await ask("/", ENTRY)).split("\r\n");
  expect(lines.filter((line) => /control|expires|session/i.test(line))).toEqual([
    "set-cookie: session=1",
    "Cache-Control: private, max-age=60",
    "X-Accel-Expires: 0",
  ]);
});

test("a new page for a crawler gets no cookie, and no cache may hand it to browsers while pages need one", async () => {
  const headers = { ...PAGE, "cache-control": "s-maxage=600" };
  const marked = await (await setUpVersions({}, headers)).ask("/", []);
  expect([marked.includes("Set-Cookie"), marked.includes("Cache-Control: private\r\n")]).toEqual([false, true]);
  expect(await (await setUpVersions({ isMarking: false }, headers)).ask("/", [])).toContain("s-maxage=600");
});

test.for<[string, Partial<Pair>, string, string[], string]>([
  ["an asset", {}, "/a.js", CALL, "text/javascript"],
  ["an image in a tab of its own", {}, "/a.png", ENTRY, "image/png"],
  ["a part of a page", {}, "/part", CALL, "text/html"],
  ["a caller of an API", {}, "/", [], "application/json"],
  ["a page when the cookie is turned off", { hasCookies: false }, "/", ENTRY, "text/html"],
  ["a page late in a bake", { isMarking: false }, "/", ENTRY, "text/html"],
])("the reply for %s is left as it is", async ([, change, path, lines, type]) => {
  const { ask } = await setUpVersions(change, { ...CACHED, "content-type": type });
  const reply = await ask(path, lines);
  expect(reply).not.toContain("dister-app");
  for (const [name, value] of Object.entries(CACHED)) expect(reply).toContain(`${name}: ${value}\r\n`);
});

test("a page without a body counts as empty, and such a reply to a call does not", async () => {
  const { ask, old } = await setUpVersions();
  await ask("/empty", [...ENTRY, "X-Real-IP: 127.0.0.2"]);
  await ask("/empty", [...CALL, cookieOf("new"), "X-Real-IP: 127.0.0.3"]);
  await ask("/", [...ENTRY, "X-Real-IP: 127.0.0.4"]);
  expect(old.proxy.report().judged!.rows[0]!.recent).toEqual({ callers: 3, empty: 1 });
});
