// Instances that are registered by host name get addresses, and all hosts come first in proportion to their weights.
import { SeededRng } from "@dister/testing";
import { NO_LOGGER, type Service } from "@dister/types";
import packet from "dns-packet";
import { expect, onTestFinished, test } from "vitest";
import { DnsServer } from "../src/index.ts";
import { fixedBackend } from "./fixed-backend.ts";

const ADDRESSES: Readonly<Record<string, readonly string[]>> = {
  "one.invalid": ["192.0.2.1"],
  "both.invalid": ["192.0.2.2", "2001:db8::2"],
  "own.invalid": ["127.0.1.1"],
};

/** @param hosts - the weight of each host of the service `web`. The service `inner` has the host `one.invalid`. */
function open(hosts: Readonly<Record<string, number>>, addressesMax = 0) {
  const services = Object.entries({ web: hosts, inner: { "one.invalid": 1 } }).map(([name, weights]) => {
    const instances = Object.entries(weights).map(([host, weight], position) => {
      return { id: host, host, port: 80, weight: weight, position, health: "passing", mode: "active" };
    });
    return { name, modifyIndex: 1, instances } as unknown as Service;
  });
  const backend = fixedBackend(services);
  const lookup = async (name: string) => ADDRESSES[name]!.map((address) => ({ address }));
  const server = new DnsServer(
    { backend, rng: new SeededRng(1), logger: NO_LOGGER, lookup },
    { port: 0, addressesMax },
  );
  onTestFinished(() => server.close());
  return async (type: "A" | "AAAA" = "A", sender = "192.0.2.9") => {
    const query = packet.encode({ type: "query", questions: [{ type, name: "web.service.dister" }] });
    const { answers } = packet.decode((await server.answer(query, "tcp", sender))!);
    return answers!.map((one) => ("data" in one ? one.data : undefined));
  };
}

test.each([
  [["one.invalid"], "A", ["192.0.2.1"]],
  [["both.invalid"], "AAAA", ["2001:db8::2"]],
  [["one.invalid"], "AAAA", []],
  [["one.invalid", "both.invalid", "192.0.2.1"], "A", ["192.0.2.1", "192.0.2.2"]],
  [["lost.invalid", "192.0.2.3"], "A", ["192.0.2.3"]],
  [["lost.invalid"], "A", ["lost.invalid"]],
  [["inner.service.dister"], "A", ["192.0.2.1", "inner.service.dister"]],
  [["inner.service.dister", "192.0.2.3"], "A", ["192.0.2.1", "192.0.2.3"]],
  [["web.service.dister", "192.0.2.3"], "A", ["192.0.2.3"]],
] as const)("the hosts %j answer a question for %s with %j", async (hosts, type, data) => {
  const ask = open(Object.fromEntries(hosts.map((host) => [host, 1])));
  expect((await ask(type)).map(String).sort()).toEqual(data);
});

test("only an asker on the node's machine gets the loopback address of a name", async () => {
  const ask = open({ "own.invalid": 1 });
  expect([await ask("A", "127.0.0.1"), await ask()]).toEqual([["127.0.1.1"], ["own.invalid"]]);
});

test.each(["one.invalid", "192.0.2.1"])("the host %s comes first in proportion to its weight", async (host) => {
  const ask = open({ [host]: 80, "192.0.2.3": 20 });
  let firstCount = 0;
  for (let round = 0; round < 1_000; round++) if ((await ask())[0] === "192.0.2.1") firstCount++;
  expect(Math.abs(firstCount - 800)).toBeLessThan(50);
});

test.each(["one.invalid", "inner.service.dister", "192.0.2.1"])(
  "with addressesMax 1, the host %s is the only address in proportion to its weight",
  async (host) => {
    const ask = open({ [host]: 80, "192.0.2.3": 20 }, 1);
    const answers = (await Promise.all(Array.from({ length: 50 }, () => ask()))).flat();
    expect(answers).toHaveLength(50);
    expect(Math.abs(answers.filter((one) => one === "192.0.2.1").length - 40)).toBeLessThan(9);
  },
);

test("an alias does not count toward addressesMax", async () => {
  expect(await open({ "inner.service.dister": 1 }, 1)()).toEqual(["inner.service.dister", "192.0.2.1"]);
});
