// Compares what the program and the caller receive through nginx, through the proxy, and through both. It also puts the proxy behind
// the cache of nginx.

import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer, get as httpGet, request as httpRequest, type IncomingMessage } from "node:http";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { isDeepStrictEqual } from "node:util";
import { reservePorts, startNginx, WEB_SERVERS } from "@dister/testing/internal";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { startProxy } from "../src/proxy/proxy.ts";
import { type Case, METHODS, REPLIES, REQUESTS } from "./nginx-cases.ts";
import { setUp } from "./proxy-stage.ts";
import { JUDGING } from "./stage.ts";

/** What a program or a caller has received: its first line, each header, its body, and so on. */
type Received = Record<string, unknown>;

const NGINX = WEB_SERVERS.nginx;
const DOCS = new URL("../docs/proxy.md", import.meta.url);

describe.skipIf(!existsSync(NGINX))("the proxy and nginx", () => {
  let received: Received = {};
  let rawReply: string | undefined;
  const program = createServer({ maxHeaderSize: 100_000 }, (request, response) => {
    const reply = (body: string): void => {
      const { method, url, headers, trailers } = request;
      received = { method, url, ...headers, body, trailers };
      if (rawReply === undefined) response.end();
      else request.socket.end(rawReply, "latin1");
    };
    text(request).then(reply, () => {});
  });
  let ports: Record<"nginx" | "alone" | "behind nginx", number>;

  beforeAll(async () => {
    const [port, programPort] = (await reservePorts(2)) as [number, number];
    await once(program.listen(programPort, "127.0.0.1"), "listening");
    const options = { hosts: ["127.0.0.1"], port, trustedPeers: [], holdMs: 0, isHealthy: () => true, log() {} };
    const proxy = await startProxy({ protocol: "http", ...options });
    proxy.route({ kind: "forward", ports: [programPort] });
    const direct = await startNginx(programPort, "proxy_set_header Host $http_host;");
    const front = await startNginx(port, "proxy_set_header Host $http_host;");
    ports = { nginx: direct.port, alone: port, "behind nginx": front.port };
    return async () => {
      await Promise.all([direct.stop(), front.stop(), proxy.close(0)]);
      program.close();
    };
  });

  async function receivedByProgram(port: number, bytes: string): Promise<Received> {
    [received, rawReply] = [{}, undefined];
    const socket = connect(port, "127.0.0.1");
    socket.write(bytes, "latin1");
    const [reply] = await once(socket, "data");
    socket.destroy();
    return { status: Number(String(reply).split(" ")[1]), ...received };
  }

  /** Whether a broken reply shows as 502 or as a broken connection depends on timing, so both count as `failed`. */
  async function receivedByCaller(port: number, method: string): Promise<Received> {
    const request = httpRequest({ host: "127.0.0.1", port, method, agent: false }).on("error", () => {});
    try {
      const [reply] = (await once(request.end(), "response")) as [IncomingMessage];
      const body = await text(reply);
      const { statusCode: status, statusMessage, trailers } = reply;
      // nginx writes the headers Server and Date itself.
      const headers = { ...reply.headers, server: undefined, date: undefined };
      return status === 502 ? { status: "failed" } : { status, statusMessage, ...headers, body, trailers };
    } catch {
      return { status: "failed" };
    }
  }

  /** Returns a line for each way in which the proxy changes what is received. */
  async function compare(receive: (port: number) => Promise<Received>): Promise<string[]> {
    const theirs = await receive(ports.nginx);
    const lines: string[] = [];
    for (const way of ["alone", "behind nginx"] as const) {
      const ours = await receive(ports[way]);
      const keys = Object.keys({ ...theirs, ...ours }).filter((key) => !isDeepStrictEqual(theirs[key], ours[key]));
      for (const key of keys.includes("status") ? ["status"] : keys)
        lines.push(`${way}: ${key} is ${JSON.stringify(ours[key])}, and not ${JSON.stringify(theirs[key])}`);
    }
    return lines;
  }

  function expectAsListed([, , difference]: Case, lines: readonly string[]): void {
    if (difference === undefined) return expect(lines).toEqual([]);
    expect(readFileSync(DOCS, "utf8")).toContain(`\n| ${difference} |`);
    expect([...new Set(lines)].join("\n")).toMatchSnapshot();
  }

  test.for(REQUESTS)("pass on the same for a request with %s, or differ as listed", async (row) => {
    expectAsListed(row, await compare((port) => receivedByProgram(port, row[1])));
  });

  test.for(REPLIES)("pass on the same for a reply with %s, or differ as listed", async (row) => {
    rawReply = row[1];
    const lines: string[] = [];
    for (const method of METHODS) lines.push(...(await compare((port) => receivedByCaller(port, method))));
    expectAsListed(row, lines);
  });
});

test.skipIf(!existsSync(NGINX)).for([
  ["that obeys the program", ""],
  ["that stores every page", "proxy_ignore_headers Cache-Control Expires Set-Cookie; proxy_cache_valid 200 1m;"],
])("a cache %s hands nobody another visitor's cookie, and keeps the assets", async ([, rules]) => {
  const { proxy, options, programPort, requests, forward } = await setUp(({ url }, response) => {
    const type = url === "/a.js" ? "text/javascript" : "text/html";
    response.writeHead(200, { "content-type": type, "cache-control": "public, s-maxage=600", "x-accel-expires": 600 });
    response.end("content");
  });
  const ports = [programPort];
  const pair = { ...JUDGING, newPorts: ports, judgedPorts: ports, oldPorts: [], share: 1 };
  proxy.route({ kind: "forward", ports, pair });
  const { port, stop } = await startNginx(options.port, `proxy_cache pages; ${rules}`);
  onTestFinished(stop);
  /** Returns the cookies of three visitors. */
  const visit = async (path: string, accept: string) => {
    const cookies: (string | undefined)[] = [];
    for (let visitor = 0; visitor < 3; visitor++) {
      const request = httpGet({ host: "127.0.0.1", port, path, headers: { accept }, agent: false });
      const [reply] = (await once(request, "response")) as [IncomingMessage];
      expect(await text(reply)).toBe("content");
      cookies.push(reply.headers["set-cookie"]?.[0]);
    }
    return cookies;
  };
  const none = [undefined, undefined, undefined];
  expect(new Set((await visit("/", "text/html")).filter(Boolean)).size).toBe(3);
  expect(await visit("/a.js", "*/*")).toEqual(none);
  forward();
  expect(await visit("/", "text/html")).toEqual(none);
  expect(requests.map(({ url }) => url)).toEqual(["/", "/", "/", "/a.js", "/"]);
});
