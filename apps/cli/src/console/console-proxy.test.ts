import { once } from "node:events";
import { Agent, createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { startConsoleProxy } from "./console-proxy.ts";

/** Starts a proxy in front of a node that records the token of each request, and each frame. */
async function proxied() {
  const received: string[] = [];
  const node = createServer(({ url, headers }, response) => {
    received.push(`${url} ${headers.authorization}`);
    response.end();
  });
  new WebSocketServer({ server: node }).on("connection", (socket) =>
    socket.on("message", (frame: Buffer) => received.push(String(frame))),
  );
  await once(node.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(node.address() as AddressInfo).port}`;
  const proxy = await startConsoleProxy({ url, agent: new Agent(), token: "lasting" });
  onTestFinished(() => {
    proxy[Symbol.dispose]();
    node.close();
  });
  const { origin, hash } = new URL(proxy.link);
  return { received, origin, key: hash.slice("#token=".length) };
}

test("only a request with the key gets the token, and only the files of the console need no key", async () => {
  const { received, origin, key } = await proxied();
  const statusOf = async (path: string, secret: string) =>
    (await fetch(origin + path, { headers: { authorization: `Bearer ${secret}` } })).status;
  for (const path of ["/api/v1/keys", "/kv", "/ui/..%2fapi/v1/keys", "/ui/..%2fkv"])
    for (const secret of ["", "lasting", "x".repeat(key.length)]) expect(await statusOf(path, secret)).toBe(403);
  expect([await statusOf("/ui/main.js", "other"), await statusOf("/api/v1/keys", key)]).toEqual([200, 200]);
  expect(received).toEqual(["/ui/main.js undefined", "/api/v1/keys Bearer lasting"]);
});

test("a WebSocket must begin with the key, which is replaced nowhere else", async () => {
  const { received, origin, key } = await proxied();
  const auth = (token: string) => JSON.stringify({ id: 0, method: "AUTH", token });
  const send = (frame: string) => {
    const socket = new WebSocket(`${origin}/api/v1/ws`);
    return socket.once("open", () => socket.send(frame));
  };
  for (const frame of ["null", auth(""), auth("lasting"), `{}\n${auth(key)}`]) await once(send(frame), "close");
  send(`${auth(key)}\nput ${key}`);
  await expect.poll(() => received).toEqual([auth("lasting"), `put ${key}`]);
});
