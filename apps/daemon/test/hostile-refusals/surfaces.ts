// The requests of the attack, for each surface of a node. They follow from the tables of operations, routes, and calls.

import { createSocket } from "node:dgram";
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { jsonSchemaOf, NODE_JSON, ORIGINAL_ROUTES, PEER_CALLS } from "@dister/server/internal";
import { until } from "@dister/testing/internal";
import { LIMITS, NO_LOGGER, type NodeInfo, RAFT_ROLE, ROLE } from "@dister/types";
import { hexIdOf, type OperationName, ROUTES, requestTarget } from "@dister/types/internal";
import { operationNamed, SMALL_BODY } from "@dister/types/internal/api";
import { systemClock, systemRng } from "@dister/types/system";
import { TcpPeers } from "@dister/wire";
import { expect, onTestFinished } from "vitest";
import { KIB, times } from "../hostile-tenant/attack.ts";
import type { AttackedCluster } from "../hostile-tenant/attacked-cluster.ts";
import { type Answer, get, type Request, SOCKET_TRANSPORTS, type Transport } from "../hostile-tenant/attacker.ts";
import { type Bodies, fill, inField, LARGEST, type Room, shapeless, spoiled } from "./bodies.ts";

/** Sends some requests, and asserts that they are refused. The test measures each probe by itself. */
export type Probe = readonly [name: string, send: () => Promise<void>];
export type Walk = (cluster: AttackedCluster) => Iterable<Probe> | AsyncIterable<Probe>;

const AT_SERVER_AND_CLIENT = ["HTTP", "HTTP at the client node"] as const;
const SOCKET_ROOM: Room = { bytesMax: LIMITS.socketMessageBytesMax - KIB, valuesMax: 2 * LIMITS.keysPerWriteMax };
/** Node.js allows 16 KiB for the URL and the headers. */
const URL_CHARS = 12 * KIB;
const SMALL_ROOM = SMALL_BODY as Room;

export function roomOf(name: OperationName): Room {
  return { ...SMALL_ROOM, ...operationNamed(name).body?.limits };
}

/** A request with a valid query if the operation has a large body, and otherwise with the names of its path. */
export function requestOf(name: OperationName, body: string): Request {
  const fields = [...ROUTES[name].route.matchAll(/\{(\w+)\}/g)].map(([, field]) => [
    field,
    field === "id" ? 1 : "shop",
  ]);
  // With an id of the caller's own, a node also hashes the request.
  const requestId = crypto.randomUUID();
  return { ...requestTarget(name, Object.fromEntries(fields)), body, requestId } as Request;
}

function expectRefused({ status, message }: Answer, what: string): void {
  expect.soft(status >= 400 && status < 500, `${what}: ${status} ${message.slice(0, 200)}`).toBe(true);
  expect.soft(message.length, `the length of the error for ${what}`).toBeLessThan(2 * KIB);
}

/** Returns the costliest bodies that an operation refuses. */
function refusedBodies(name: OperationName, room: Room): Bodies {
  const { body } = operationNamed(name);
  if (ROUTES[name].effect === "read" || body?.limits.valuesMax === undefined) return {};
  const plain = shapeless(room);
  const inFields = Object.keys(jsonSchemaOf(body.schema).properties ?? {}).map((field) => `"${field}"`);
  const variants = Object.entries(LARGEST[name] ?? {}).flatMap(([kind, largest]) =>
    Object.entries(spoiled(largest, room)).map(([mistake, text]) => [`${kind} with ${mistake}`, text]),
  );
  // All fields share the room, and an unknown field at the end makes sure that the body is invalid.
  const count = inFields.length;
  const shares =
    count === 0 ? {} : shapeless({ bytesMax: room.bytesMax / count + KIB / 2, valuesMax: room.valuesMax / count });
  const nested = Object.entries(shares).map(([kind, text]) => [
    `${kind} in each field`,
    `{${inFields.map((field) => `${field}:${text},`).join("")}"unknown":1}`,
  ]);
  return { ...plain, ...Object.fromEntries([...variants, ...nested]) };
}

/** Returns the costliest queries that an operation refuses, each of about this length. */
function refusedQueries(name: OperationName, chars: number): Record<string, string | string[]>[] {
  const fields = Object.keys(jsonSchemaOf(operationNamed(name).query).properties ?? {});
  const share = Math.floor(chars / Math.max(1, fields.length));
  const inEach = (value: string | string[]) => ({ ...Object.fromEntries(fields.map((one) => [one, value])), no: "" });
  return [
    Object.fromEntries(times(chars / 20, (at) => [`unknown${at}`, ""])),
    { ["q".repeat(chars)]: "" },
    inEach("x".repeat(share)),
    inEach(times(Math.min(share / 24, LIMITS.servicesPerWriteMax), () => "\u0000")),
  ];
}

/** An operation of `/api/v1`, over HTTP and the WebSocket, at a server and at a client node. */
export function operationWalk(name: OperationName): Walk {
  return function* ({ writer, stranger }) {
    yield [
      "queries",
      async () => {
        for (const query of refusedQueries(name, URL_CHARS)) {
          const request = requestTarget(name, query) as Request;
          for (const transport of AT_SERVER_AND_CLIENT) expectRefused(await writer.send(request, transport), transport);
        }
        for (const transport of SOCKET_TRANSPORTS) {
          const socket = await writer.socket(transport);
          for (const query of refusedQueries(name, SOCKET_ROOM.bytesMax - 16 * KIB))
            expectRefused(await socket.send({ op: name, query }), transport);
          socket.webSocket.close();
        }
      },
    ];
    const room = roomOf(name);
    const forSocket = refusedBodies(name, {
      ...SOCKET_ROOM,
      valuesMax: Math.min(room.valuesMax, SOCKET_ROOM.valuesMax),
    });
    for (const [kind, body] of Object.entries(refusedBodies(name, room))) {
      yield [
        kind,
        async () => {
          for (const transport of AT_SERVER_AND_CLIENT)
            expectRefused(await writer.send(requestOf(name, body), transport), `${kind} over ${transport}`);
          for (const transport of SOCKET_TRANSPORTS) {
            const socket = await writer.socket(transport);
            expectRefused(await socket.sendText(requestOf(name, forSocket[kind]!)), `${kind} over ${transport}`);
            socket.webSocket.close();
          }
        },
      ];
    }
    for (const [kind, largest] of Object.entries(LARGEST[name] ?? {})) {
      const body = JSON.stringify(largest(room, (item) => item));
      for (const [caller, text] of [
        [stranger, body],
        [writer, body.replaceAll('"shop', '"bank')],
      ] as const) {
        const request = requestOf(name, text);
        const foreign = { ...request, path: request.path.replace("/shop", "/bank") };
        yield [
          `${kind} without rights, ${caller.token ? "with" : "without"} a token`,
          async () => {
            for (const transport of AT_SERVER_AND_CLIENT) expectRefused(await caller.send(foreign, transport), kind);
          },
        ];
      }
    }
  };
}

/** A route of 2018. */
export function originalWalk(route: string): Walk {
  const [method, path] = route.split(" ") as [Request["method"], string];
  const { operation, body } = ORIGINAL_ROUTES.get(route as never)!.call(undefined);
  return function* ({ writer }) {
    const probe = (kind: string, request: Request): Probe => [
      kind,
      async () => {
        for (const transport of AT_SERVER_AND_CLIENT) expectRefused(await writer.send(request, transport), kind);
      },
    ];
    yield probe("many parameters", { method, path: `${path}?${times(URL_CHARS / 6, (at) => `a${at}`).join("&")}` });
    if (method === "GET") return;
    const room = { ...roomOf(operation), ...body?.limits };
    for (const [kind, text] of Object.entries({ ...refusedBodies(operation, room), ...shapeless(room) }))
      yield probe(kind, { method, path, body: text.replace('"instances":', '"node":') });
  };
}

/** The adapter keeps its routes to itself, so they are read from its source. */
export function consulRoutes(): string[] {
  const files = globSync(join(import.meta.dirname, "../../../../packages/consul/src/**/!(*.test).ts"));
  const routes = files.flatMap((file) => readFileSync(file, "utf8").match(/(?<=")(?:GET|PUT|DELETE) [a-z/-]+(?=":)/g));
  return [...new Set(routes.filter((route) => route !== null))];
}

const FILTERS = [
  "(".repeat(LIMITS.consulFilterCharsMax),
  "not ".repeat(LIMITS.consulFilterCharsMax / 4),
  `${"a[".repeat(LIMITS.consulFilterCharsMax / 2)}`,
  "a==1 or ".repeat(LIMITS.consulFilterCharsMax / 8),
  `"${"\\".repeat(LIMITS.consulFilterCharsMax - 1)}`,
];
/** The fields of Consul's bodies that contain lists or objects. */
const CONSUL_FIELDS = ["Checks", "Check", "Tags", "Meta", "NodeMeta", "TaggedAddresses", "Service", "Header", "KV"];

function consulBodies(route: string): Bodies {
  const isTransaction = route === "PUT txn";
  const bytesMax = isTransaction ? LIMITS.consulValueBytesMax : LIMITS.consulBodyBytesMax;
  const room = { bytesMax, valuesMax: bytesMax };
  const withinLimits = { bytesMax, valuesMax: LIMITS.keysPerWriteMax };
  const levels = Math.floor((bytesMax - KIB) / '{"Check":}'.length);
  const plain = {
    ...shapeless(room),
    "many small objects": JSON.stringify(fill(room, () => ({ ID: 1 }))),
    "as many objects as are parsed": JSON.stringify(fill(withinLimits, () => ({ ID: 1 }))),
    "as many fields as are parsed": shapeless(withinLimits)["many fields"]!,
    "checks in checks": `${'{"Check":'.repeat(levels)}1${"}".repeat(levels)}`,
  };
  if (!isTransaction && !/\/(?:register|create)$/.test(route)) return plain;
  const others = isTransaction
    ? ""
    : route.includes("catalog")
      ? '"Node":"shop","Address":"127.0.0.1",'
      : '"Name":"shop",';
  const nested = CONSUL_FIELDS.flatMap((field) => Object.entries(inField(field, plain, others)));
  return { ...plain, ...Object.fromEntries(nested.map(([kind, text]) => [kind, isTransaction ? `[${text}]` : text])) };
}

/** A route of the Consul API. Like Consul, it ignores much of what it does not know, so some of these requests succeed. */
export function consulWalk(route: string): Walk {
  const [method, prefix] = route.split(" ") as [Request["method"], string];
  const path = `/v1/${prefix}${prefix.endsWith("/") ? "bank" : ""}`;
  return function* ({ writer }) {
    const send = async (request: Request, transport: Transport = "Consul") => {
      const { status, message } = await writer.send(request, transport);
      expect.soft(status, message).not.toBe(0);
      if (status >= 400) expect.soft(message.slice(0, 4 * KIB)).not.toMatch(/internal error|^.{2048}/is);
    };
    const queries = [...FILTERS.map((one) => `filter=${encodeURIComponent(one)}`), "a&".repeat(URL_CHARS / 2)];
    yield [
      "queries",
      async () => void (await Promise.all(queries.map((one) => send({ method, path: `${path}?${one}` })))),
    ];
    if (method !== "PUT") return;
    for (const [kind, bodies] of Map.groupBy(Object.entries(consulBodies(route)), ([name]) => name.split(" in ")[0]!)) {
      yield [
        kind,
        async () => {
          for (const [, body] of bodies) await send({ method, path, body });
        },
      ];
    }
  };
}

/** Queries of the largest size whose names are as hard to read as possible. */
export const dnsWalk: Walk = function* ({ stranger }) {
  const header = Buffer.from("0001 0000 0001 0000 0000 0002".replaceAll(" ", ""), "hex");
  const names = {
    "many labels": Buffer.alloc(1_000, "\x01a"),
    "a pointer to itself": Buffer.alloc(1_000, Buffer.of(0xc0, header.length)),
    "long labels": Buffer.alloc(1_000, `\x3f${"a".repeat(63)}`),
    "too many bytes": Buffer.alloc(60_000, "\x01a"),
  };
  for (const [kind, name] of Object.entries(names)) {
    const query = Buffer.concat([header, name]);
    yield [
      kind,
      async () => {
        await using udp = createSocket("udp4");
        udp.send(query, stranger.ports.DNS, "127.0.0.1");
        const [reply] = (await once(udp, "message")) as [Buffer];
        expect.soft(reply[3]! & 0xf, kind).not.toBe(0);
        const tcp = await stranger.connect(
          "DNS",
          Buffer.concat([Buffer.of(query.length >> 8, query.length & 0xff), query]),
        );
        await new Promise((resolve) => tcp.end().resume().once("close", resolve));
      },
    ];
  }
};

/** All calls between nodes, from a client node that has the credentials of one, but follows no rules. */
export const peerWalk: Walk = async function* (cluster) {
  const { leader, peers } = await hostileClientNode(cluster);
  const bytesMax = LIMITS.frameBytesMax - KIB;
  // The first room is all that a frame holds. The second one just passes the limits of a call, and so reaches its schema.
  for (const room of [{ bytesMax, valuesMax: bytesMax / 32 }, NODE_JSON]) {
    for (const [kind, text] of Object.entries(shapeless(room))) {
      const json = Buffer.from(text);
      const length = Buffer.alloc(4);
      length.writeUInt32BE(json.length);
      yield [
        `${kind} in ${room.bytesMax} bytes`,
        async () => {
          for (const [name, { request }] of Object.entries(PEER_CALLS)) {
            const body = request === "bytes" ? Buffer.concat([length, json]) : json;
            const error = await peers.call(leader, name, body, { timeoutMs: 60_000 }).catch((one: unknown) => one);
            expect.soft(error, name).toMatchObject({ code: expect.stringMatching(/FORBIDDEN|INVALID|MESSAGE/) });
          }
        },
      ];
    }
  }
};

async function hostileClientNode({ admin, leaderPorts }: AttackedCluster) {
  const status = await admin.must<{ cluster: string; raft: { leader: string } }>(get("/api/v1/cluster/status"));
  const { leader } = status.raft;
  const id = hexIdOf(systemRng.bytes(8));
  const group = "default.group.dister";
  const ports = { raft: 0, repl: 0, api: 1 };
  const kind = {
    group,
    status: 1,
    role: ROLE.client,
    raft: RAFT_ROLE.follower,
    stateVersion: 1,
    version: "0",
  } as const;
  const own = { name: "hostile", id, boot: id, ip: "127.0.0.1", logid: 0, serviceid: 0, ports };
  const info: NodeInfo = { ...kind, ...own, cluster: status.cluster };
  const peers = await TcpPeers.listen({
    host: "127.0.0.1",
    ports,
    group,
    self: () => info,
    clock: systemClock,
    rng: systemRng,
    logger: NO_LOGGER,
  });
  onTestFinished(() => peers.close());
  peers.setPeer(leader, { host: "127.0.0.1", ports: leaderPorts });
  await until(() => peers.isUp(leader));
  return { leader, peers };
}
