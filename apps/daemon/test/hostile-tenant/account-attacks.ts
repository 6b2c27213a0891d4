import type { Socket } from "node:net";
import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import type { LockView, NodeResource } from "@dister/types/internal";
import { expect } from "vitest";
import {
  type Attack,
  type AttacksByLimit,
  atEach,
  counted,
  instances,
  KIB,
  keepUp,
  MIB,
  nameOf,
  newLease,
  readUntil,
  register,
  report,
  sendAll,
  type Target,
  times,
} from "./attack.ts";
import {
  get,
  HTTP_TRANSPORTS,
  post,
  put,
  type Request,
  remove,
  SOCKET_TRANSPORTS,
  type Transport,
} from "./attacker.ts";

const ALL_HTTP = ["HTTP", "HTTP at the client node", "Consul"] as const;
const NODES = 4;

/**
 * An attack in which some node has to refuse or displace a holding of a resource.
 * @param attack - also gets the total of a node, which depends on the version of Node.js.
 */
function on(resource: NodeResource, attack: (target: Target, total: number) => Promise<void>): Attack {
  return counted(`dister_account_limited_total{resource="${resource}"`, async (target) =>
    attack(target, (await target.metric(`dister_account_allowed{caller="(all)",resource="${resource}"}`)) / NODES),
  );
}

/** Opens connections in batches that fit the backlog of a port. */
async function openMany<T>(count: number, open: (at: number) => Promise<T>): Promise<T[]> {
  const opened: T[] = [];
  while (opened.length < count) opened.push(...(await Promise.all(times(100, (at) => open(opened.length + at)))));
  return opened;
}

function largeWrite(transport: Transport): Request {
  if (transport === "Consul") return put("/v1/kv/shop", "x".repeat(LIMITS.consulValueBytesMax));
  return post("/api/v1/batch/set-keys", Object.fromEntries(times(3, (at) => [`shop/${at}`, "x".repeat(MIB)])));
}

const hangUp = (socket: Socket): Promise<unknown> =>
  new Promise((resolve) => socket.write("", () => resolve(socket.destroy())));

const BY_RESOURCE = {
  connections: {
    ...atEach(ALL_HTTP, "connections that send nothing, or half a request", (transport) =>
      on("connections", async ({ stranger }, total) => {
        const half = `GET /health/ready HTTP/1.1\r\nx: ${nameOf(15 * KIB)}`;
        await openMany(1.1 * total, (at) => stranger.connect(transport, at % 2 === 0 ? "" : half));
      }),
    ),
    "WebSockets without a valid token": on("connections", async ({ impostor }, total) => {
      // Nodes close such WebSockets within seconds, so the first ones must reach the total.
      await openMany(0.9 * total, () => impostor.connect("HTTP"));
      await openMany(0.4 * total, () => impostor.socket("WebSocket"));
    }),
  },
  lastingConnections: {
    ...atEach(ALL_HTTP, "reads that wait", (transport) =>
      on("lastingConnections", async ({ reader }, total) => {
        const request = reader.httpText(await reader.waitingRead(transport));
        await openMany(0.55 * total, () => reader.connect(transport, request));
      }),
    ),
    "streams and WebSockets of three callers": on("lastingConnections", async ({ stranger, reader, writer }, total) => {
      await openMany(0.5 * total, () => reader.connect("HTTP", reader.httpText(get("/api/v1/watch?prefix=shop"))));
      await openMany(0.5 * total, () => stranger.connect("HTTP", stranger.httpText(get("/api/v1/watch?service=shop"))));
      await openMany(0.1 * total, () => writer.socket("WebSocket"));
    }),
  },
  waitBytes: {
    ...atEach(SOCKET_TRANSPORTS, "the most watches of three callers", (transport) =>
      on("waitBytes", async ({ stranger, reader, writer }, total) => {
        for (const attacker of [stranger, reader, writer]) {
          const socket = await attacker.socket(transport);
          const watches = times(1_000, (at) => get(`/api/v1/watch?service=shop${at}`));
          for (let bytes = 0; bytes < total / 2; bytes += 1_000 * 4 * KIB) await Promise.all(socket.sendAll(watches));
        }
      }),
    ),
    ...atEach(ALL_HTTP, "waits with large headers, whose callers hang up", (transport) => async (target) => {
      const { reader } = target;
      const request = reader.httpText(await reader.waitingRead(transport), { x: nameOf(15 * KIB) });
      const wave = on(
        "waitBytes",
        async (_, total) => void (await openMany(total / 2 / (30 * KIB), () => reader.connect(transport, request))),
      );
      for (let round = 0; round < 5; round++) {
        await wave(target);
        reader.leave();
      }
    }),
    ...atEach(
      ["HTTP", "HTTP at the client node", ...SOCKET_TRANSPORTS],
      "a wait for a lock, whose caller hangs up",
      (transport) => {
        return async ({ writer, admin }) => {
          const lease = await newLease(writer);
          await writer.must(post("/api/v1/locks/shop", { lease }));
          const lock = () => admin.must<LockView>(get("/api/v1/locks/shop"));
          void writer.send(post("/api/v1/locks/shop?waitMs=600000", { ttlMs: 3_600_000 }), transport);
          await until(async () => (await lock()).waiting === 1);
          writer.leave();
          await until(async () => (await lock()).waiting === 0);
          await writer.must(remove(`/api/v1/leases/${lease}`));
          expect((await lock()).holder).toBeNull();
        };
      },
    ),
  },
  callBytes: {
    ...atEach(ALL_HTTP, "large bodies without their last byte", (transport) =>
      on("callBytes", async ({ stranger, reader, writer }) => {
        for (const attacker of [stranger, reader, writer]) {
          const bytes = Buffer.from(attacker.httpText(largeWrite(transport))).subarray(0, -1);
          await openMany(100, () => attacker.connect(transport, bytes));
        }
      }),
    ),
    ...atEach([...HTTP_TRANSPORTS, "Consul"], "large writes, whose callers hang up", (transport) =>
      on("callBytes", (target) => {
        const bytes = Buffer.from(target.writer.httpText(largeWrite(transport)));
        const write = async () => hangUp(await target.writer.connect(transport, bytes));
        return keepUp(target, write, { count: 100, atOnce: 30 });
      }),
    ),
    "large writes, as fast as they are answered": on("callBytes", (target) => {
      const request = largeWrite("HTTP");
      const write = (at: number) => target.writer.send(request, HTTP_TRANSPORTS[at % HTTP_TRANSPORTS.length]);
      return keepUp(target, write, { count: 100, atOnce: 12 });
    }),
    "small writes on many WebSockets": on("callBytes", async (target) => {
      const transports = times(20, (at) => SOCKET_TRANSPORTS[at % 2]!);
      const sockets = await Promise.all(transports.map((transport) => target.writer.socket(transport)));
      const writes = times(LIMITS.socketCallsMax, () => post("/api/v1/batch/set-keys", { shop: "" }));
      await keepUp(target, (at) => Promise.all(sockets[at % 20]!.sendAll(writes)), { count: 40, atOnce: 20 });
    }),
    ...atEach(SOCKET_TRANSPORTS, "messages without their end", (transport) =>
      on("callBytes", async ({ impostor, reader }) => {
        const start = "x".repeat(LIMITS.socketMessageBytesMax - KIB);
        for (const attacker of [impostor, reader]) {
          await openMany(200, async () =>
            (await attacker.socket(transport)).webSocket.send(start, { fin: false }, () => {}),
          );
        }
      }),
    ),
  },
  renewalBytes: {
    "the most renewals at once": on("renewalBytes", async (target) => {
      const renewal = post(
        "/api/v1/batch/renew-leases",
        Array(LIMITS.leasesPerWriteMax).fill(await newLease(target.writer)),
      );
      const sockets = await Promise.all(SOCKET_TRANSPORTS.map((transport) => target.writer.socket(transport)));
      const renew = (at: number) => Promise.all(times(200, () => sockets[at % 2]!.send(renewal)));
      await keepUp(target, renew, { count: 4, atOnce: 2 });
    }),
    "reports that change the status of many instances": on("renewalBytes", async (target) => {
      await target.writer.must(register(instances(1_000, () => ({ checks: [{ type: "ttl", ttlMs: 3_600_000 }] }))));
      const ids = times(1_000, (at) => `i${at}`);
      const reportOf = (round: number) => report(ids, { status: round % 2 === 0 ? "critical" : "passing" });
      await keepUp(target, (round) => target.writer.send(reportOf(round), "HTTP at a follower"), {
        count: 120,
        atOnce: 60,
      });
    }),
  },
  replyBytes: {
    ...atEach(ALL_HTTP, "large replies that are not read", (transport) =>
      on("replyBytes", async ({ writer, reader }) => {
        for (let at = 0; at < 12; at++) await writer.must(put(`/api/v1/keys/shop/${at}`, "\u0001".repeat(MIB - KIB)));
        const request = reader.httpText(
          get(transport === "Consul" ? "/v1/kv/shop/?recurse" : "/api/v1/keys?prefix=shop/"),
        );
        await openMany(100, () => reader.connect(transport, request.repeat(3)));
      }),
    ),
    ...atEach(SOCKET_TRANSPORTS, "large replies that are not read", (transport) =>
      on("replyBytes", async ({ writer, reader }) => {
        await writer.must(put("/api/v1/keys/shop", "\u0001".repeat(MIB)));
        for (const socket of await openMany(100, () => reader.socket(transport))) {
          socket.webSocket.pause();
          void socket.sendAll(times(20, () => get("/api/v1/values/shop")));
        }
      }),
    ),
    ...atEach(["HTTP", "HTTP at the client node"], "large events for 600 watches that are not read", (transport) =>
      on("replyBytes", async ({ writer, reader }) => {
        // Those of one prefix share their events.
        const prefixOf = (at: number) => nameOf(at < 400 ? 0 : at);
        const watches = await openMany(600, (at) =>
          reader.connect(transport, reader.httpText(get(`/api/v1/watch?prefix=${prefixOf(at)}`))),
        );
        await Promise.all(watches.map((watch) => new Promise((resolve) => watch.once("readable", resolve))));
        for (let at = 0; at < 8; at++) await writer.must(put(`/api/v1/keys/${nameOf(600)}`, "x".repeat(MIB)));
      }),
    ),
  },
  queueBytes: {
    "watches that are not read while their own keys overtake the history": async ({ writer, reader }) => {
      const request = reader.httpText(get("/api/v1/watch?prefix=shop"));
      const watches = await Promise.all(times(4, () => reader.connect("HTTP", request)));
      await Promise.all(watches.map((watch) => new Promise((resolve) => watch.once("readable", resolve))));
      const count = (LIMITS.watchQueueBytesMax + LIMITS.changesRetainedBytesMax) / MIB;
      await sendAll(() => writer.send(put("/api/v1/keys/shop", "x".repeat(MIB))), { count, atOnce: 1 });
      expect(await readUntil(watches[0]!, /"compacted"/)).toBe('"compacted"');
    },
  },
} satisfies Record<NodeResource, Record<string, Attack>>;

export const ACCOUNT_ATTACKS = {
  connectionsMax: { ...BY_RESOURCE.connections, ...BY_RESOURCE.lastingConnections },
  waitBytesMax: BY_RESOURCE.waitBytes,
  callBytesMax: BY_RESOURCE.callBytes,
  renewalBytesMax: BY_RESOURCE.renewalBytes,
  replyBytesMax: BY_RESOURCE.replyBytes,
  watchQueueBytesMax: BY_RESOURCE.queueBytes,
} satisfies Partial<AttacksByLimit>;
