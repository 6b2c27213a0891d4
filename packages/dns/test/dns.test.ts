import { createSocket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { connect } from "node:net";
import { buffer } from "node:stream/consumers";
import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { ManualClock, SeededRng } from "@dister/testing";
import { isLocalAddress, sampleSize } from "@dister/testing/internal";
import {
  type ChangeEvent,
  DisterError,
  LIMITS,
  NO_LOGGER,
  ROLE,
  type Service,
  type ServiceInstance,
} from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import packet, { type Answer, type Packet } from "dns-packet";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { type DnsBackend, type DnsCatalog, type DnsComponents, type DnsOptions, DnsServer } from "../src/index.ts";

function service(name: string, instances: Partial<ServiceInstance>[]): Service {
  const node = instances.map(
    (one, position): Partial<ServiceInstance> => ({
      id: `i${position}`,
      position,
      port: 80,
      weight: 100,
      health: "passing",
      mode: "active",
      ...one,
    }),
  );
  return { name, modifyIndex: 1, instances: node as readonly ServiceInstance[] } as Service;
}

const SERVICES = [
  service("web", [
    { host: "127.0.0.2", tags: ["V1.2"], consul: {} },
    { host: "127.0.0.2", port: 81, weight: 25, consul: {} },
    { host: "::1", health: "warning", consul: { warningWeight: 1 } },
    { host: "127.0.0.3", health: "critical" },
    { host: "127.0.0.4", mode: "draining" },
    { host: "127.0.0.5", weight: 0 },
    { host: "127.0.0.6", machineChecks: "critical", machine: "off" },
    { host: "x".repeat(64) },
  ]),
  service("WEB", [{ host: "127.0.0.66" }]),
  service("Redis", [{ host: "127.0.0.67" }]),
  service("v1.2.web", [{ host: "127.0.0.66" }]),
  service("db.eu", [{ host: "db.invalid" }]),
  ...Object.entries({ alias: "WEB", far: "alias", ping: "pong", pong: "ping", lost: "none", spy: "secret" }).map(
    ([name, target]) => service(name, [{ host: `${target}.service.consul` }]),
  ),
  ...Array.from({ length: 12 }, (_, n) => service(`c${n}`, [{ host: `c${n + 1}.service.consul` }])),
  service("down", [{ host: "127.0.0.3", health: "critical" }]),
  service("unreachable", [{ host: "127.0.0.7", health: "unreachable" }]),
  service("undecided", [
    { host: "127.0.0.7", machineChecks: "unknown" },
    { host: "127.0.0.3", machineChecks: "critical" },
  ]),
  service("secret", [{ host: "127.0.0.8" }]),
  service(
    "many",
    Array.from({ length: 40 }, (_, n) => ({ host: `127.0.1.${n}` })),
  ),
  service(NODE_CHECKS_SERVICE, [{ host: "127.0.0.6", health: "critical", machine: "off" }]),
  service("silent", [
    { host: "127.0.2.1", tags: ["a"] },
    { host: "127.0.2.2", tags: ["a", "b"], health: "silent" },
    { host: "127.0.2.3", tags: ["b"], health: "critical" },
    { host: "127.0.2.4", tags: ["b"], health: "silent", mode: "draining" },
  ]),
  service("expired", [{ host: "127.0.2.5", health: "silent", expired: true }]),
];
const MACHINES = [
  { name: "off", address: "127.0.0.6", aliases: [], mode: "active", meta: { rack: "r".repeat(300) }, modifyIndex: 1 },
  { name: "a.B.test", address: "127.0.0.10", aliases: [], mode: "active", meta: {}, modifyIndex: 1 },
] as const;
const MEMBERS = [
  { id: "1", name: "N1", role: ROLE.server, voter: true, address: { host: "127.0.0.1", ports: DEFAULT_PORTS } },
];

const CURRENT = { ageMs: 0, isStale: false, isBehind: false };

function open(
  { clock, onLimit, ...options }: Partial<DnsOptions & Pick<DnsComponents, "clock" | "onLimit">> = {},
  sync: () => Promise<void> = async () => undefined,
  freshness = CURRENT,
  state: Partial<DnsCatalog["state"]> = {},
): DnsServer {
  const never = () => () => undefined;
  const backend: DnsBackend = {
    self: "1",
    sync,
    freshness: () => freshness,
    members: () => MEMBERS,
    isPublic: (need) => "name" in need && need.name !== "secret",
    state: {
      appliedLogId: () => 10_000,
      services: () => SERVICES,
      machines: () => MACHINES,
      service: (name) => SERVICES.find((one) => one.name === name),
      machine: (name) => MACHINES.find((one) => one.name.toLowerCase() === name.toLowerCase()),
      onMachineChange: never,
      onChange: never,
      onReset: never,
      ...state,
    },
  };
  const server = new DnsServer(
    { backend, rng: new SeededRng(1), logger: NO_LOGGER, ...(clock && { clock }), ...(onLimit && { onLimit }) },
    { port: 0, ...options },
  );
  onTestFinished(() => server.close());
  return server;
}

/** @param line - such as `A web.service.consul`. */
function queryOf(line: string, edns?: object): Packet {
  const [type, name] = line.split(" ") as ["A", string];
  return {
    id: 7,
    type: "query",
    questions: [{ type, name }],
    additionals: edns ? [{ type: "OPT", name: ".", ...edns } as Answer] : [],
  };
}

async function ask(server: DnsServer, line: string, edns?: object) {
  const bytes = (await server.answer(packet.encode(queryOf(line, edns)), "udp"))!;
  const reply = packet.decode(bytes) as packet.DecodedPacket & { rcode: string };
  return { ...reply, bytes: bytes.length, data: reply.answers!.map((one) => "data" in one && one.data) };
}

test.each<[string, string, unknown[]]>([
  ["A web.service.consul", "NOERROR", ["127.0.0.2"]],
  ["A silent.service.consul", "NOERROR", ["127.0.2.1"]],
  ["A a.silent.service.consul", "NOERROR", ["127.0.2.1"]],
  ["A b.silent.service.consul", "NOERROR", ["127.0.2.2"]],
  ["A expired.service.consul", "NOERROR", ["127.0.2.5"]],
  ["A rEDIS.service.consul", "NOERROR", ["127.0.0.67"]],
  ["A WEB.Service.DC1.Dister", "NOERROR", ["127.0.0.2"]],
  ["AAAA web.service.consul", "NOERROR", ["::1"]],
  ["ANY v1.2.web.service.consul", "NOERROR", ["127.0.0.2"]],
  ["A _db.eu._tcp.consul", "NOERROR", ["db.invalid"]],
  ["SRV _db.eu._tcp.consul", "NOERROR", [{ target: "db.invalid" }]],
  ["A undecided.service.consul", "NOERROR", ["127.0.0.7"]],
  ["A unreachable.service.consul", "NOERROR", ["127.0.0.7"]],
  ["A n1.node.consul", "NOERROR", ["127.0.0.1"]],
  ["A consul.service.consul", "NOERROR", ["127.0.0.1"]],
  ["SRV consul.service.consul", "NOERROR", [{ port: DEFAULT_PORTS.raft }]],
  ["A far.service.consul", "NOERROR", ["alias.service.consul", "WEB.service.consul", "127.0.0.2"]],
  ["AAAA alias.service.consul", "NOERROR", ["WEB.service.consul", "::1"]],
  ["CNAME alias.service.consul", "NOERROR", ["WEB.service.consul"]],
  ["A ping.service.consul", "NOERROR", ["pong.service.consul", "ping.service.consul"]],
  ["A lost.service.consul", "NOERROR", ["none.service.consul"]],
  ["A spy.service.consul", "NOERROR", ["secret.service.consul"]],
  ["A c0.service.consul", "NOERROR", Array.from({ length: 9 }, (_, n) => `c${n + 1}.service.consul`)],
  ["TXT off.node.consul", "NOERROR", [[Buffer.from("rack=".padEnd(255, "r")), Buffer.from("r".repeat(50))]]],
  ["A 7f000009.addr.dc1.consul", "NOERROR", ["127.0.0.9"]],
  ["A 7f000009-8080.addr.dc1.dister", "NOERROR", ["127.0.0.9"]],
  ["PTR 1.0.0.127.in-addr.arpa", "NOERROR", ["N1.node.dc1.consul"]],
  [`PTR 1.${"0.".repeat(31)}ip6.arpa`, "NOERROR", ["web.service.dc1.consul"]],
  ["SOA consul", "NOERROR", [{ minimum: 0 }]],
  ["NS consul", "NOERROR", ["ns.consul"]],
  ["MX web.service.consul", "NOERROR", []],
  ["A service.consul", "NOERROR", []],
  ["A down.service.consul", "NXDOMAIN", []],
  ["A other.web.service.consul", "NXDOMAIN", []],
  ["A web.service.dc2.consul", "NXDOMAIN", []],
  ["A secret.service.consul", "NXDOMAIN", []],
  ["PTR 8.0.0.127.in-addr.arpa", "REFUSED", []],
  ["A web.service.notconsul", "REFUSED", []],
  ["AXFR consul", "REFUSED", []],
])("the question %s gets %s", async (line, rcode, data) => {
  const authorities = data.length === 0 && rcode !== "REFUSED" ? [{ type: "SOA", ttl: 0 }] : [];
  expect(await ask(open(), line)).toMatchObject({ id: 7, rcode, data, authorities, flag_aa: rcode !== "REFUSED" });
});

test.each([
  "a.b.test.node.consul",
  "a.b.test.node.dc1.dister",
  "v1.2.web.service.consul",
  "_web._tcp.service.dc1.consul",
  "_db.eu._tcp.consul",
  "_db.eu._tcp.service.consul",
  "7f000009.addr.dc1.consul",
])("%s has an address, so no name above it is denied (RFC 8020)", async (name) => {
  const server = open();
  expect((await ask(server, `A ${name}`)).data).not.toEqual([]);
  const labels = name.split(".");
  for (const at of labels.keys()) {
    const above = labels.slice(at).join(".");
    expect((await ask(server, `A ${above}`)).rcode, above).toBe("NOERROR");
  }
});

test.each(["est.node.consul", "a.b.node.consul", "1.2.web.service.consul", "2.down.service.consul"])(
  "%s has no name below it, and is denied",
  async (name) => {
    expect((await ask(open(), `A ${name}`)).rcode).toBe("NXDOMAIN");
  },
);

test.each([
  ["secret.service.consul", [18]],
  ["tag.secret.service.consul", [18]],
  ["_secret._tcp.consul", [18]],
  ["none.service.consul", []],
])("the denial of %s has the extended errors %j", async (name, codes) => {
  const { rcode, additionals } = await ask(open(), `A ${name}`, {});
  const { options } = additionals![0] as packet.OptAnswer;
  expect(rcode).toBe("NXDOMAIN");
  expect(options.map(({ data }) => data!.readUInt16BE())).toEqual(codes);
});

test.each(["A web.service.consul", "A none.service.consul", "A other.invalid"])(
  "the reply to %s repeats the DO bit (RFC 3225)",
  async (line) => {
    expect((await ask(open(), line, { flags: packet.DNSSEC_OK })).additionals).toMatchObject([{ flag_do: true }]);
    expect((await ask(open(), line, { flags: 1 })).additionals).toMatchObject([{ flags: 0 }]);
  },
);

test("a reply over TCP that lacks records is not marked as truncated, because nginx would discard it", async () => {
  const instances = Array.from({ length: 2_000 }, (_, n) => ({ host: "127.0.0.2", port: n + 1 }));
  const huge = service("huge", instances);
  const server = open({}, undefined, undefined, { services: () => [huge], service: () => huge });
  const reply = packet.decode((await server.answer(packet.encode(queryOf("SRV huge.service.consul")), "tcp"))!);
  expect(reply.answers!.length).toBeGreaterThan(500);
  expect(reply.answers!.length).toBeLessThan(instances.length);
  expect(reply.flag_tc).toBe(false);
});

test.each([
  [false, [65_535, 16_384, 656, 0]],
  [true, [100, 25, 1, 0]],
])("with plainWeights %s, SRV records have the weights %j", async (plainWeights, weights) => {
  expect(await ask(open({ plainWeights }), "SRV _web._tcp.service.consul", {})).toMatchObject({
    data: weights.map((weight) => ({ weight })),
    additionals: [{ name: "7f000002.addr.dc1.consul", data: "127.0.0.2" }, { data: "::1" }, {}, { type: "OPT" }],
  });
});

test("instances at one address have a target and an additional record each, as HAProxy needs it", async () => {
  const targets = ["7f000002-80.addr.dc1.dister", "7f000002-81.addr.dc1.dister"];
  const { data, additionals } = await ask(open(), "SRV _web._tcp.service.dister", {});
  expect(data.slice(0, 2)).toMatchObject(targets.map((target) => ({ target })));
  expect(additionals!.slice(0, 2)).toMatchObject(targets.map((name) => ({ name, data: "127.0.0.2" })));
});

test("an SRV record whose target is an alias in the zone has the records up to an address", async () => {
  expect((await ask(open(), "SRV far.service.consul")).additionals).toMatchObject([
    { name: "alias.service.consul", type: "CNAME" },
    { name: "WEB.service.consul", type: expect.stringMatching(/^A+$/) },
  ]);
});

test("a truncated reply has the same SRV records each time, each with its address, but other A records", async () => {
  const server = open();
  const first = await ask(server, "SRV many.service.consul");
  expect([first.flag_tc, first.bytes <= 512, first.data.length, first.additionals!.length]).toEqual([true, true, 4, 4]);
  expect(await ask(server, "SRV many.service.consul")).toEqual(first);
  expect((await ask(server, "A many.service.consul")).data).not.toEqual(
    (await ask(server, "A many.service.consul")).data,
  );
});

test("a reply over UDP is small, whatever the question allows, unless the options raise its size", async () => {
  const line = "SRV many.service.consul";
  const edns = { udpPayloadSize: 65_535 };
  const reply = await ask(open(), line, edns);
  expect([reply.flag_tc, reply.bytes <= LIMITS.dnsUdpBytesMax, reply.data.length >= 10]).toEqual([true, true, true]);
  expect((await ask(open({ udpBytesMax: 8_192 }), line, edns)).data).toHaveLength(40);
});

test.each([
  ["127.0.0.1", 0, true],
  ["::1", 0, true],
  ["::ffff:127.0.0.1", 0, true],
  ["192.0.2.1", 0, false],
  ["127.0.0.1", 1_232, false],
])("a query from %s with udpBytesMax %d gets all 40 instances over UDP: %s", async (sender, udpBytesMax, isWhole) => {
  const query = packet.encode(queryOf("SRV many.service.consul", { udpPayloadSize: 8_192 }));
  const reply = packet.decode((await open({ udpBytesMax }).answer(query, "udp", sender))!);
  expect(reply.answers!.length === 40).toBe(isWhole);
});

test.each([
  [undefined, 512],
  [100, 512],
  [700, 700],
  [4_096, LIMITS.dnsUdpBytesMax],
])("a question that allows %s bytes over UDP gets as many records as fit into %i", async (udpPayloadSize, bytesMax) => {
  const reply = await ask(open(), "SRV many.service.consul", udpPayloadSize ? { udpPayloadSize } : undefined);
  expect(reply.flag_tc).toBe(true);
  expect(reply.bytes).toBeLessThanOrEqual(bytesMax);
  expect(reply.bytes + reply.bytes / reply.data.length).toBeGreaterThan(bytesMax);
});

/** A server whose time stands still, with the limits that it has reported. */
function limited() {
  const clock = new ManualClock();
  const limits = [] as string[];
  return { clock, limits, server: open({ clock, onLimit: (limit) => limits.push(limit) }) };
}
const LARGE = packet.encode(queryOf("SRV many.service.consul", { udpPayloadSize: 4_096 }));

test("beyond its rate, an address gets empty truncated replies for the rest of the second, and others do not", async () => {
  const { clock, limits, server } = limited();
  const port = await server.listen();
  const socket = createSocket("udp4");
  onTestFinished(() => void socket.close());
  const exchange = async (): Promise<Buffer> => {
    socket.send(LARGE, port, "127.0.0.1");
    return (await once(socket, "message"))[0];
  };
  for (let bytes = 0; bytes < LIMITS.dnsBytesPerSecondMax;) bytes += (await exchange()).length;
  const reply = await exchange();
  expect(reply).toHaveLength(LARGE.length);
  expect(packet.decode(reply)).toMatchObject({ flag_tc: true, answers: [] });
  expect(limits).toEqual(["dnsBytesPerSecondMax"]);
  expect((await server.answer(LARGE, "udp", "127.0.0.2"))!.length).toBeGreaterThan(1_000);
  await clock.pass(1_000, 1_000);
  expect((await exchange()).length).toBeGreaterThan(1_000);
});

test("the addresses beyond the table share one rate", async () => {
  const { limits, server } = limited();
  const small = packet.encode(queryOf("A other.invalid"));
  for (let n = 0; n < LIMITS.dnsAddressesMax; n++) await server.answer(small, "udp", `127.1.${n >> 8}.${n & 255}`);
  for (let n = 0; n < 256; n++) await server.answer(LARGE, "udp", `127.2.0.${n}`);
  expect(limits).toContain("dnsBytesPerSecondMax");
});

test("queries beyond those that can wait are dropped", async () => {
  const limits = [] as string[];
  const state = Promise.withResolvers<void>();
  let arrived = Promise.withResolvers<void>();
  const onLimit = (limit: string): void => {
    limits.push(limit);
    arrived.resolve();
  };
  const sync = (): Promise<void> => {
    arrived.resolve();
    return state.promise;
  };
  const port = await open({ onLimit }, sync).listen();
  const socket = createSocket("udp4");
  onTestFinished(() => void socket.close());
  for (let n = 0; n <= LIMITS.dnsPendingMax; n++) {
    arrived = Promise.withResolvers();
    socket.send(packet.encode(queryOf("A web.service.consul")), port, "127.0.0.1");
    await arrived.promise;
  }
  expect(limits).toEqual(["dnsPendingMax"]);
});

test.runIf(await isLocalAddress("127.0.0.2"))(
  "many connections of one address displace each other, and not an older one of another",
  async () => {
    const { limits, server } = limited();
    const port = await server.listen();
    const query = packet.streamEncode(queryOf("A web.service.consul"));
    const answered = async (localAddress: string) => {
      const socket = connect({ port, host: "127.0.0.1", localAddress });
      socket.write(query);
      await once(socket, "data");
      return socket;
    };
    const modest = await answered("127.0.0.2");
    for (let n = 0; n < LIMITS.dnsConnectionsMax; n++) await answered("127.0.0.1");
    expect(limits).toEqual(["dnsConnectionsMax"]);
    modest.write(query);
    await once(modest, "data");
  },
);

test("single bytes do not keep a connection open", async () => {
  const { clock, limits, server } = limited();
  const socket = connect(await server.listen(), "127.0.0.1").on("error", () => {});
  const query = packet.streamEncode(queryOf("A web.service.consul"));
  socket.write(query);
  await once(socket, "data");
  const closed = new Promise((resolve) => socket.on("close", resolve));
  for (const byte of query.subarray(0, 11)) {
    socket.write(Buffer.of(byte));
    await clock.pass(LIMITS.dnsIdleMs / 10, LIMITS.dnsIdleMs / 10);
  }
  await closed;
  expect(limits).toEqual(["dnsIdleMs"]);
});

test("the first matching rule is the TTL of a service", async () => {
  const server = open({ ttls: ["we=1", "db*=10", "*=2"] });
  expect((await ask(server, "A _db.eu._tcp.consul")).answers).toMatchObject([{ ttl: 10 }]);
  expect((await ask(server, "A web.service.consul")).answers).toMatchObject([{ ttl: 2 }]);
});

test("a node that has never been up to date fails instead of denying a name", async () => {
  const server = open({}, () => Promise.reject(new DisterError("DISTER_ERR_NO_LEADER")));
  expect((await ask(server, "A new.service.consul")).rcode).toBe("SERVFAIL");
});

test("a damaged query gets a valid reply or none, and a reply gets none", async () => {
  const server = open();
  const valid = packet.encode(queryOf("SRV web.service.consul", {}));
  const damages = fc.array(fc.tuple(fc.nat(valid.length - 1), fc.nat(255)), { maxLength: 3 });
  const property = fc.asyncProperty(damages, fc.nat(valid.length * 4), async (changes, length) => {
    const bytes = Buffer.from(valid);
    for (const [at, byte] of changes) bytes[at] = byte;
    const reply = await server.answer(bytes.subarray(0, length), "udp");
    if (reply === undefined) return;
    expect(packet.decode(reply)).not.toMatchObject({ rcode: "SERVFAIL" });
    expect(await server.answer(reply, "udp")).toBeUndefined();
  });
  await fc.assert(property, { numRuns: sampleSize(3_000) });
});

test("a resolver gets all records over TCP, and a connection takes several queries", async () => {
  const server = open();
  const port = await server.listen();
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port}`]);
  expect(await resolver.resolveSrv("many.service.consul")).toHaveLength(40);
  const query = packet.streamEncode(queryOf("A web.service.consul"));
  const replies = await buffer(connect(port, "127.0.0.1").end(Buffer.concat([query, query])));
  expect(replies).toHaveLength(2 * (2 + (await ask(server, "A web.service.consul")).bytes));
});

test("a stale node marks its answers, forbids caching them, and denies no name", async () => {
  const server = open({ ttls: ["*=30"] }, undefined, { ageMs: 5_000, isStale: true, isBehind: false });
  const { answers, additionals } = await ask(server, "A web.service.consul", {});
  expect(answers).toMatchObject([{ data: "127.0.0.2", ttl: 0 }]);
  expect(additionals).toMatchObject([{ options: [{ code: 15, data: Buffer.of(0, 3) }] }]);
  expect((await ask(server, "A missing.service.consul")).rcode).toBe("SERVFAIL");
});

test("a node that is behind fails, so that resolvers ask another one", async () => {
  const server = open({}, undefined, { ageMs: 5_000, isStale: true, isBehind: true });
  expect((await ask(server, "A web.service.consul")).rcode).toBe("SERVFAIL");
});

test("after any changes of single instances, the answers are those of a new server", async () => {
  const anyInstance = fc.record({
    host: fc.constantFrom("127.0.0.2", "127.0.0.3", "127.0.0.4", "::1", "db.invalid"),
    weight: fc.constantFrom(0, 1, 50),
    health: fc.constantFrom("critical", "unreachable", "passing", "passing"),
    tags: fc.subarray(["a", "b"]),
  });
  const anyChange = fc.tuple(fc.constantFrom(..."uvwxyz".split("")), fc.option(anyInstance, { freq: 3 }));
  const property = fc.asyncProperty(fc.array(anyChange, { minLength: 20, maxLength: 20 }), async (changes) => {
    let web: Service = { ...service("web", [{ host: "127.0.0.9", health: "critical" }]), nextPosition: 1 };
    const listeners: ((event: ChangeEvent) => void)[] = [];
    const state = { services: () => [web], service: (name: string) => (name === "web" ? web : undefined) };
    const onChange = (listener: (event: ChangeEvent) => void) => {
      listeners.push(listener);
      return () => undefined;
    };
    const following = open({}, undefined, CURRENT, { ...state, onChange });
    for (const [id, given] of changes) {
      const before = web;
      const previous = web.instances.find((one) => one.id === id) ?? null;
      const instance = given && {
        ...web.instances[0]!,
        ...given,
        id,
        position: previous?.position ?? web.nextPosition,
      };
      const node = web.instances
        .filter((one) => one !== previous)
        .concat(instance ?? [])
        .sort((a, b) => a.position - b.position);
      web = { ...web, instances: node, modifyIndex: web.modifyIndex + 1, nextPosition: web.nextPosition + 1 };
      const instances = [{ id, instance, previous }];
      for (const listener of listeners)
        listener({ type: "service", logId: 1, name: "web", service: web, previous: before, instances });
      const fresh = open({}, undefined, CURRENT, state);
      for (const line of ["SRV web", "SRV a.web", "A web", "ANY b.web"]) {
        const replies = await Promise.all(
          [following, fresh].map((one) => ask(one, `${line}.service.consul`, { udpPayloadSize: 4_096 })),
        );
        // The order of addresses is random.
        const [got, expected] = replies.map(({ rcode, data }) => [
          rcode,
          line.startsWith("SRV") ? data : data.map(String).sort(),
        ]);
        expect(got).toEqual(expected);
      }
    }
  });
  await fc.assert(property, { numRuns: sampleSize(20) });
});
