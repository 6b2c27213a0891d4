import { SeededRng } from "@dister/testing";
import { NO_LOGGER, type Service, type ServiceInstance } from "@dister/types";
import packet from "dns-packet";
import { expect, onTestFinished, test } from "vitest";
import { DnsServer } from "../src/index.ts";
import { fixedBackend } from "./fixed-backend.ts";

function service(name: string, given: Partial<ServiceInstance>[]): Service {
  const passing = { port: 80, weight: 100, health: "passing", mode: "active" };
  const instances = given.map((one, position) => ({ id: `i${position}`, position, ...passing, ...one }));
  return { name, modifyIndex: 1, instances } as unknown as Service;
}

const SERVICES = [
  service("zoned", [
    { host: "10.0.1.1", machineZone: "east", tags: ["few"], weight: 25 },
    { host: "10.0.1.2", machineZone: "west", meta: { zone: "east" } },
    { host: "10.0.2.1", machineZone: "west", tags: ["few", "idle"] },
    { host: "fd00::1", machineZone: "west" },
    { host: "10.0.1.3", machineZone: "east", tags: ["idle"], weight: 0 },
    { host: "10.0.1.4", machineZone: "east", tags: ["few", "lost"], health: "unreachable" },
    { host: "10.0.2.2", machineZone: "west", tags: ["lost"], health: "unreachable" },
  ]),
  service("zoned-alias", [{ host: "zoned.service.consul" }]),
];

/** A server on a machine with the address 192.0.2.1. */
function open(preferredZone: () => string | undefined): DnsServer {
  const backend = fixedBackend(SERVICES);
  const interfaces = () => [{ address: "192.0.2.1" }];
  const server = new DnsServer(
    { backend, rng: new SeededRng(1), logger: NO_LOGGER, preferredZone, interfaces },
    { port: 0 },
  );
  onTestFinished(() => server.close());
  return server;
}

async function hostsFor(server: DnsServer, line: string, sender: string): Promise<string[]> {
  const [type, name] = line.split(" ") as ["A", string];
  const query = packet.encode({ type: "query", questions: [{ type, name }] });
  const { answers, additionals } = packet.decode((await server.answer(query, "tcp", sender))!);
  return [...answers!, ...additionals!]
    .flatMap((one) => (one.type === "A" || one.type === "AAAA" ? one.data : []))
    .sort();
}

test.each<[string, string, string[]]>([
  ["A zoned", "127.0.0.1", ["10.0.1.1", "10.0.1.2"]],
  ["A zoned", "::ffff:192.0.2.1", ["10.0.1.1", "10.0.1.2"]],
  ["A zoned", "192.0.2.2", ["10.0.1.1", "10.0.1.2", "10.0.2.1"]],
  ["SRV zoned", "127.0.0.1", ["10.0.1.1", "10.0.1.2", "10.0.1.3"]],
  ["A zoned-alias", "127.0.0.1", ["10.0.1.1", "10.0.1.2"]],
  ["A zoned-alias", "192.0.2.2", ["10.0.1.1", "10.0.1.2", "10.0.2.1"]],
  // The zone has no address of this type, too little weight with this tag, only weight 0, and only last resorts.
  ["AAAA zoned", "127.0.0.1", ["fd00::1"]],
  ["A few.zoned", "127.0.0.1", ["10.0.1.1", "10.0.2.1"]],
  ["A idle.zoned", "127.0.0.1", ["10.0.2.1"]],
  ["A lost.zoned", "127.0.0.1", ["10.0.1.4", "10.0.2.2"]],
])("a node that prefers the zone east answers %s from %s with %j", async (question, sender, hosts) => {
  const server = open(() => "east");
  const line = `${question}.service.consul`;
  for (const earlier of ["127.0.0.1", "192.0.2.2"]) await hostsFor(server, line, earlier);
  expect(await hostsFor(server, line, sender)).toEqual(hosts);
});

test("answers follow a change of the node's zone", async () => {
  let zone: string | undefined;
  const server = open(() => zone);
  const counts: number[] = [];
  for (zone of [undefined, "east", "west", undefined]) {
    counts.push((await hostsFor(server, "A zoned.service.consul", "::1")).length);
  }
  expect(counts).toEqual([3, 2, 1, 3]);
});
