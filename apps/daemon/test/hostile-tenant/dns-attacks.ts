import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { LIMITS } from "@dister/types";
import { expect, onTestFinished } from "vitest";
import {
  type Attack,
  type AttacksByLimit,
  counted,
  instances,
  keepUp,
  register,
  type Target,
  TestedElsewhere,
  times,
} from "./attack.ts";

const DNS_TESTS = "packages/dns/test/dns.test.ts";
const TRUNCATED = 0x02;

/** Asks for the SRV records of `shop`, and offers to receive 65,535 bytes. */
const QUERY = Buffer.concat([
  Buffer.from("0001 0000 0001 0000 0000 0001".replaceAll(" ", ""), "hex"),
  Buffer.from("\x04shop\x07service\x06consul\x00"),
  Buffer.from("0021 0001 00 0029 ffff 00000000 0000".replaceAll(" ", ""), "hex"),
]);
const TCP_QUERY = Buffer.concat([Buffer.of(0, QUERY.length), QUERY]);

/** Registers a service that fills any reply. @returns a function that asks for it over UDP. */
async function largeQuery({ writer }: Target): Promise<() => Promise<Buffer>> {
  await writer.must(register(instances(2_000, (at) => ({ port: at + 1 }))));
  const idle: Socket[] = [];
  onTestFinished(() => {
    for (const socket of idle) socket.close();
  });
  return async () => {
    const socket = idle.pop() ?? createSocket("udp4");
    socket.send(QUERY, writer.ports.DNS, "127.0.0.1");
    const [reply] = (await once(socket, "message")) as [Buffer];
    idle.push(socket);
    return reply;
  };
}

const at = (limit: keyof typeof LIMITS, attack: Attack): Attack =>
  counted(`dister_dns_limited_total{limit="${limit}"`, attack);

export const DNS_ATTACKS = {
  dnsUdpBytesMax: {
    "a small query for a large reply": async (target) => {
      const reply = await (await largeQuery(target))();
      expect(reply.length).toBeLessThanOrEqual(LIMITS.dnsUdpBytesMax);
      expect(reply[2]! & TRUNCATED).toBe(TRUNCATED);
    },
  },
  dnsBytesPerSecondMax: {
    "the same, as fast as it is answered": at("dnsBytesPerSecondMax", async (target) => {
      // One query at a time would stay below the rate on a busy machine.
      await keepUp(target, await largeQuery(target), { count: 2_000, atOnce: 16 });
    }),
  },
  dnsConnectionsMax: {
    "connections that ask for large replies and read none": at("dnsConnectionsMax", async (target) => {
      await largeQuery(target);
      const queries = Buffer.concat(times(100, () => TCP_QUERY));
      await Promise.all(times(2 * LIMITS.dnsConnectionsMax, () => target.stranger.connect("DNS", queries)));
    }),
  },
  // It would take ten seconds.
  dnsIdleMs: new TestedElsewhere(DNS_TESTS, "single bytes do not keep a connection open"),
  // It takes forged addresses.
  dnsAddressesMax: new TestedElsewhere(DNS_TESTS, "the addresses beyond the table share one rate"),
  // A node that has its state answers each query at once.
  dnsPendingMax: new TestedElsewhere(DNS_TESTS, "queries beyond those that can wait are dropped"),
} satisfies Partial<AttacksByLimit>;
