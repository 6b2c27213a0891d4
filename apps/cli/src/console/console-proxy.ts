// The port at which a browser reaches the console. A browser cannot verify who listens at a local port, so it never gets a token.
// It gets a random session key, which only this process accepts, and which this process replaces with the token.

import { randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import http, {
  type Agent,
  type ClientRequest,
  type IncomingHttpHeaders,
  type RequestOptions,
  type ServerResponse,
} from "node:http";
import https from "node:https";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream";
import { object, oneOf, parse, text } from "@dister/model/shape";
import { LIMITS } from "@dister/types";
import { SOCKET_PATH, SOCKET_PROTOCOL } from "@dister/types/internal";
import { WebSocket, WebSocketServer } from "ws";

/** How the proxy reaches a node. */
export interface Upstream {
  readonly url: string;
  readonly agent: Agent;
  /** Empty for none. */
  readonly token: string;
}

export interface ConsoleProxy extends Disposable {
  /** The address of the console, with the session key. */
  readonly link: string;
}

const HOST = "127.0.0.1";
/** The files of the console, which a browser loads without the key. */
const FILE = /^\/ui\/(?:\w[\w.-]*)?$/;
const AUTH = object<{ method: "AUTH"; token: string }>({ method: oneOf("AUTH"), token: text });

/** The system chooses the port, because whoever had a known port earlier could have left a service worker for it in the browser. */
export async function startConsoleProxy(upstream: Upstream): Promise<ConsoleProxy> {
  const key = randomBytes(32).toString("base64url");
  const server = http.createServer((request, response) => {
    const { method, url = "", headers } = request;
    if (isSame(headers.authorization, `Bearer ${key}`)) {
      request.pipe(
        forwardRequest({ method, path: url, headers: withToken(headers, upstream.token) }, response, upstream),
      );
    } else if (method === "GET" && FILE.test(url)) forwardRequest({ path: url }, response, upstream).end();
    else response.writeHead(403).end("Open the link that dister console has printed.\n");
  });
  const sockets = new WebSocketServer({ server, maxPayload: LIMITS.socketMessageBytesMax });
  sockets.on("connection", (browser) => {
    browser.on("error", () => {});
    browser.once("message", (frame: Buffer) => {
      const [first, ...calls] = String(frame).split("\n");
      if (isSame(parse(AUTH, first)?.token, key)) forwardSocket(browser, calls, upstream);
      else browser.terminate();
    });
  });
  await once(server.listen(0, HOST), "listening");
  return {
    link: `http://${HOST}:${(server.address() as AddressInfo).port}/ui/#token=${key}`,
    [Symbol.dispose]() {
      for (const browser of sockets.clients) browser.terminate();
      server.close().closeAllConnections();
    },
  };
}

function withToken(headers: IncomingHttpHeaders, token: string): IncomingHttpHeaders {
  // The key shows that the request comes from the console, whose origin the node does not know.
  const { host: _host, origin: _origin, authorization: _key, ...others } = headers;
  return { ...others, ...(token && { authorization: `Bearer ${token}` }) };
}

function forwardRequest(options: RequestOptions, response: ServerResponse, { url, agent }: Upstream): ClientRequest {
  const forwarded = (url.startsWith("https:") ? https : http).request(url, { ...options, agent }, (reply) => {
    pipeline(reply, response.writeHead(reply.statusCode!, reply.headers), () => {});
  });
  response.once("close", () => forwarded.destroy());
  return forwarded.on("error", () => response.destroy());
}

/** @param calls - the lines that have followed the key in the first frame. */
function forwardSocket(browser: WebSocket, calls: readonly string[], { url, agent, token }: Upstream): void {
  const node = new WebSocket(new URL(SOCKET_PATH, url), SOCKET_PROTOCOL, { agent, perMessageDeflate: false });
  const waiting = [JSON.stringify({ id: 0, method: "AUTH", token }), ...calls];
  node.once("open", () => {
    for (const frame of waiting.splice(0)) node.send(frame);
  });
  browser.on("message", (frame: Buffer) => {
    if (node.readyState === WebSocket.CONNECTING) waiting.push(String(frame));
    else node.send(String(frame));
  });
  node.on("message", (frame: Buffer) => {
    // A browser that does not read holds up the node, which has limits for that.
    node.pause();
    browser.send(String(frame), () => node.resume());
  });
  node.on("error", () => {}).once("close", () => browser.terminate());
  browser.once("close", () => node.terminate());
}

function isSame(given: string | undefined, secret: string): boolean {
  const [one, other] = [Buffer.from(given ?? ""), Buffer.from(secret)];
  return one.length === other.length && timingSafeEqual(one, other);
}
