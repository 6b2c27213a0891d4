import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { type ProbeSettings, probeFor } from "../src/internal.ts";
import { redirected } from "../src/probes/http-request.ts";
import { definedCheck } from "./defined-check.ts";

const REQUEST = { method: "POST", headers: "x-key: s3cret", body: "ä" };

/** Redirects `/STATUS?LOCATION`, and accepts all other requests. */
async function target() {
  const requests: string[] = [];
  const server = createServer((request, response) => void answer(request, response));
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method, url = "", headers } = request;
    requests.push([method, headers["x-key"], headers.authorization, await text(request)].filter(Boolean).join(" "));
    const [, status = "200", location = url] = /^\/(\d+)(?:\?(.+))?/.exec(url) ?? [];
    response.writeHead(Number(status), { location }).end("page");
  };
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return { port, url: `http://127.0.0.1:${port}/`, requests };
}

function probe(url: string, fields: object, settings?: ProbeSettings) {
  const check = definedCheck("http", { url, timeoutMs: 60_000, redirects: 10, ...fields });
  return probeFor("http", check, settings)();
}

test("an http check sends its method, its body, and the login of its URL", async () => {
  const { url, requests } = await target();
  expect(await probe(url.replace("//", "//u:p@"), REQUEST)).toMatchObject({ ok: true });
  expect(requests).toEqual(["POST s3cret Basic dTpw ä"]);
});

test.each([
  [301, "GET s3cret"],
  [302, "GET s3cret"],
  [303, "GET s3cret"],
  [307, "POST s3cret ä"],
  [308, "POST s3cret ä"],
])("after status %i, the same server gets %s, and another one no secret", async (status, request) => {
  const own = await target();
  const other = await target();
  const url = `${own.url}${status}?/${status}?${other.url}${status}?${own.url}`;
  expect(await probe(url, { ...REQUEST, contains: "page" })).toMatchObject({ ok: true, output: "status 200" });
  expect([own.requests, other.requests]).toEqual([["POST s3cret ä", request, "GET"], ["GET"]]);
});

test.each([
  ["302", { redirects: 3 }, false, "status 302, more than 3 redirects", 4],
  ["302?file:///etc/passwd", {}, false, "status 302, invalid location", 1],
  ["302?/503", {}, false, "status 503", 2],
  ["302?/503", { expect: "302" }, true, "status 302", 1],
])("an http check of /%s with %j ends with %s, %s", async (...[path, fields, ok, output, count]) => {
  const { url, requests } = await target();
  expect(await probe(url + path, fields)).toMatchObject({ ok, output });
  expect(requests).toHaveLength(count);
});

test("every redirect passes the filter of addresses", async () => {
  const { url, port } = await target();
  const allow = (address: string): boolean => address === "127.0.0.1";
  expect(await probe(`${url}302?http://127.0.0.2:${port}/`, {}, { allow })).toMatchObject({
    failure: "unreachable",
    output: "address refused",
  });
});

test.each(["127.0.0.1", "[::1]", "localhost"])("another machine cannot redirect a check to %s", async (host) => {
  const { url, port, requests } = await target();
  const lookup = async () => [{ address: "127.0.0.1", family: 4 }];
  const moved = `${url.replace("127.0.0.1", "web.invalid")}302?http://${host}:${port}/`;
  expect(await probe(moved, {}, { lookup })).toMatchObject({ ok: false, output: "address refused" });
  expect(requests).toHaveLength(1);
});

test.each([
  ["http://a.invalid/", "https://a.invalid/", true],
  ["https://a.invalid/", "http://a.invalid/", false],
  ["https://a.invalid/", "https://b.a.invalid/", false],
])("a redirect from %s to %s keeps the headers: %s", (from, to, keeps) => {
  const headers = [["x-key", "s3cret"]] as const;
  const request = { url: new URL(from), method: "GET", headers, body: undefined, allow: () => true };
  expect(redirected(request, 302, to)!.headers).toEqual(keeps ? headers : []);
});
