import { text } from "node:stream/consumers";
import { LIMITS } from "@dister/types";
import { expect } from "vitest";
import { type AttacksByLimit, atEach, expectRefusal, KIB, largest, MIB, nameOf, times } from "./attack.ts";
import {
  type AttackSocket,
  get,
  HTTP_TRANSPORTS,
  isDelayed,
  post,
  put,
  type Request,
  SOCKET_TRANSPORTS,
} from "./attacker.ts";

const ALL_HTTP = ["HTTP", "HTTP at the client node", "Consul"] as const;
const TOO_LARGE = { code: "DISTER_ERR_TOO_LARGE", transports: HTTP_TRANSPORTS } as const;

const nested = (depth: number): unknown => (depth === 0 ? 0 : [nested(depth - 1)]);

/** Sends writes and then a probe, which needs no time. @returns the writes that were unanswered at its reply. */
async function overtaken(socket: AttackSocket, frames: readonly (readonly Request[])[]): Promise<number> {
  const writes = frames.flatMap((frame) => socket.sendAll(frame));
  let unanswered = writes.length;
  for (const write of writes) void write.then(() => unanswered--);
  await socket.send(get("/health/live"));
  const count = unanswered;
  expect((await Promise.all(writes)).find((answer) => answer.status !== 200 && !isDelayed(answer))).toBeUndefined();
  return count;
}

export const TRANSPORT_ATTACKS = {
  httpBodyBytesMax: {
    "the largest body": largest(
      LIMITS.httpBodyBytesMax,
      (size) => post("/api/v1/batch/set-keys", '{"shop":""}'.padEnd(size)),
      TOO_LARGE,
    ),
    "the largest body at /kv": largest(
      LIMITS.httpBodyBytesMax,
      (size) => post("/kv", '{"shop":""}'.padEnd(size)),
      TOO_LARGE,
    ),
    "the largest body at /service": largest(
      LIMITS.httpBodyBytesMax,
      (size) => post("/service", '[{"name":"shop","slowstart":1,"node":[]}]'.padEnd(size)),
      TOO_LARGE,
    ),
    "the most values": async ({ stranger }) => {
      for (const path of ["/api/v1/batch/set-keys", "/api/v1/batch/set-services", "/kv", "/service"]) {
        expectRefusal(await stranger.send(post(path, `[${"{},".repeat(MIB)}`)), { code: "DISTER_ERR_BODY" });
      }
    },
  },
  httpSmallBodyBytesMax: {
    "the largest body": largest(
      LIMITS.httpSmallBodyBytesMax,
      (size) => post("/api/v1/leases", '{"ttlMs":1000}'.padEnd(size)),
      TOO_LARGE,
    ),
  },
  httpDiscardedBytesMax: atEach(ALL_HTTP, "a refused body without an end", (transport) => async ({ impostor }) => {
    const length = 16 * LIMITS.httpDiscardedBytesMax;
    const request = put(transport === "Consul" ? "/v1/kv/shop" : "/api/v1/keys/shop", "");
    const head = impostor.httpText(request, { "content-length": String(length) });
    const socket = await impostor.connect(transport, head);
    const chunk = Buffer.alloc(MIB);
    while (!socket.destroyed && socket.bytesWritten < length) await new Promise((sent) => socket.write(chunk, sent));
    expect(socket.bytesWritten).toBeLessThan(length);
  }),
  jsonDepthMax: {
    "the deepest body": async ({ stranger }) => {
      for (const transport of HTTP_TRANSPORTS) {
        for (const body of [nested(LIMITS.jsonDepthMax + 1), "[".repeat(LIMITS.httpBodyBytesMax)]) {
          const refusal = { code: "DISTER_ERR_BODY", naming: LIMITS.jsonDepthMax } as const;
          for (const path of ["/api/v1/batch/set-keys", "/kv", "/service"])
            expectRefusal(await stranger.send(post(path, body), transport), refusal, path);
        }
      }
      for (const transport of SOCKET_TRANSPORTS) {
        expectRefusal(await stranger.send(post("/api/v1/batch/set-keys", nested(LIMITS.jsonDepthMax)), transport), {
          code: "DISTER_ERR_BODY",
        });
      }
    },
  },
  httpPipelinedMax: atEach(ALL_HTTP, "requests behind one that waits", (transport) => async ({ reader }) => {
    const wait = await reader.waitingRead(transport);
    const requests = reader.httpText(wait).repeat(LIMITS.httpPipelinedMax + 2);
    const socket = await reader.connect(transport, requests);
    await new Promise((resolve) => socket.resume().once("close", resolve));
    expect(socket.bytesRead).toBe(0);
  }),
  httpHeadersMax: atEach(ALL_HTTP, "a token after too many headers", (transport) => async ({ stranger, reader }) => {
    const request = get(transport === "Consul" ? "/v1/kv/shop" : "/api/v1/values/shop");
    const headers = Object.fromEntries(times(10 * LIMITS.httpHeadersMax, (at) => [`h${at}`, ""]));
    const all = { connection: "close", ...headers, authorization: `Bearer ${reader.token}` };
    expect(await text(await stranger.connect(transport, stranger.httpText(request, all)))).toMatch(
      /^HTTP.1.1 4(03|31)/,
    );
  }),
  watchWaitMsMax: {
    "the longest wait": async (target) => {
      const { logId } = await target.writer.must<{ logId: number }>(put("/api/v1/keys/shop", "1"));
      // This change ends each wait at once.
      await target.writer.must(put("/api/v1/keys/shop", "2"));
      await largest(LIMITS.watchWaitMsMax, (waitMs) =>
        get(`/api/v1/watch/changes?prefix=shop&from=${logId}&waitMs=${waitMs}`),
      )(target);
    },
  },
  socketMessageBytesMax: atEach(SOCKET_TRANSPORTS, "the largest message", (transport) => async ({ writer }) => {
    const write = (size: number) => post("/api/v1/batch/set-keys", { shop: "x".repeat(size) });
    await writer.must(write(LIMITS.socketMessageBytesMax - 100), transport);
    expectRefusal(await writer.send(write(LIMITS.socketMessageBytesMax), transport), { naming: "closed with 1009" });
  }),
  socketCallsMax: atEach(SOCKET_TRANSPORTS, "thousands of writes at once", (transport) => async ({ writer }) => {
    const frames = times(3, () => times(1_000, () => post("/api/v1/batch/set-keys", { shop: "" })));
    expect(await overtaken(await writer.socket(transport), frames)).toBeLessThanOrEqual(LIMITS.socketCallsMax);
  }),
  socketCallsBytesMax: atEach(SOCKET_TRANSPORTS, "large writes at once", (transport) => async ({ writer }) => {
    const size = 200 * KIB;
    const frames = times(100, () => [post("/api/v1/batch/set-keys", { shop: "x".repeat(size) })]);
    expect(await overtaken(await writer.socket(transport), frames)).toBeLessThan(LIMITS.socketCallsBytesMax / size + 2);
  }),
  socketAuthBytesMax: atEach(
    SOCKET_TRANSPORTS,
    "large messages without a valid token",
    (transport) => async (target) => {
      const socket = await target.impostor.socket(transport);
      const request = post("/api/v1/transactions", { compare: times(9_900, () => ({})) });
      for (const { status } of await Promise.all(times(1_500, () => socket.send(request)))) {
        // The socket can also run out of time or of room.
        expect([401, 0]).toContain(status);
      }
      expectRefusal(
        await target.impostor.send(post("/api/v1/batch/set-keys", nameOf(LIMITS.socketAuthBytesMax)), transport),
        {
          status: 401,
        },
      );
    },
  ),
  socketAuthMsMax: {
    "sockets that never show a valid token": async ({ impostor }) => {
      const sockets = await Promise.all(SOCKET_TRANSPORTS.map((transport) => impostor.socket(transport)));
      for (const { closed } of sockets) expectRefusal(await closed, { naming: "closed with 1008" });
    },
  },
} satisfies Partial<AttacksByLimit>;
