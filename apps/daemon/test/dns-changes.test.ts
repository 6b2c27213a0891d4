// DNS on the real state machine: its indexes follow each change, and a change of one node rebuilds nothing else.

import { DnsServer } from "@dister/dns";
import { encodeCommand, openStore, type Store } from "@dister/store";
import { RANDOM_NAMES, RandomCluster, sampleSize } from "@dister/testing/internal";
import { type Command, type Member, NO_LOGGER, ROLE } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import { expect, onTestFinished, test, vi } from "vitest";

const { hosts: HOSTS, machines: MACHINES } = RANDOM_NAMES;
const TYPES = { A: 1, PTR: 12, SRV: 33 };

type Question = [type: keyof typeof TYPES, name: string];

const reverse = (address: string): Question => ["PTR", `${address.split(".").reverse().join(".")}.in-addr.arpa`];

function openDns(state: Store, members: () => readonly Member[] = () => state.appliedMembers()) {
  const freshness = () => ({ ageMs: 0, isStale: false, isBehind: false });
  const backend = { state, members, freshness, sync: async () => undefined, isPublic: () => true };
  const server = new DnsServer({ backend, rng: { next: () => 0 }, logger: NO_LOGGER }, { port: 0 });
  return {
    close: () => server.close(),
    /** Returns the reply in hexadecimal. */
    ask: async ([type, name]: Question): Promise<string> => {
      const labels = [...name.split("."), ""].map((label) => String.fromCharCode(label.length) + label).join("");
      const head = Buffer.from("000100000001000000000000", "hex");
      const query = Buffer.concat([head, Buffer.from(labels), Buffer.of(0, TYPES[type], 0, 1)]);
      return Buffer.from((await server.answer(query, "tcp", "127.0.0.1"))!).toString("hex");
    },
  };
}

async function emptyStore(): Promise<Store> {
  const store = await openStore({ path: ":memory:", logger: NO_LOGGER });
  onTestFinished(() => store.close());
  return store;
}

async function transfer(from: Store, to: Store): Promise<void> {
  const source = await from.snapshot();
  const sink = await to.restore(source.position, source.membership);
  for await (const chunk of source.chunks) await sink.write(chunk);
  await sink.commit();
  source.close();
}

const QUESTIONS: Question[] = [
  ...["web", "x.web", "db", "consul"].map((name): Question => ["SRV", `${name}.service.consul`]),
  ...[...MACHINES, "n2"].map((name): Question => ["A", `${name}.node.consul`]),
  ...HOSTS.map(reverse),
];

test.each(Array.from({ length: sampleSize(20, 2) }, (_, at) => at + 1))(
  "after any changes, and after a snapshot, the answers are those of a new server (seed %i)",
  async (seed) => {
    const [store, copy] = [await emptyStore(), await emptyStore()];
    const cluster = new RandomCluster(store, { seed, encodeCommand });
    const [following, restored] = [openDns(store), openDns(copy)];
    for (let step = 1; step <= 200; step++) {
      await store.apply(Array.from({ length: step % 3 === 0 ? 4 : 1 }, () => cluster.next()));
      if (step % 50 === 0) await transfer(store, copy);
      const fresh = openDns(store);
      for (const question of QUESTIONS) {
        const expected = await fresh.ask(question);
        for (const one of step % 50 === 0 ? [following, restored] : [following])
          expect(await one.ask(question), `${question.join(" ")} in step ${step}`).toBe(expected);
      }
      await fresh.close();
    }
    for (const one of [following, restored]) await one.close();
  },
);

const SIZE = 30;
const SERVER = { id: "1", role: ROLE.server, voter: true, address: { host: "127.0.0.1", ports: DEFAULT_PORTS } };

const placeOf = (at: number) => ({ machine: `m${at}`, host: `127.0.1.${at}` });
const machineAt = (at: number, rack = "a"): Command => {
  const { machine: name, host: address } = placeOf(at);
  return { type: "machineSet", name, address, meta: { rack } };
};
const WARNING = {
  id: "m0",
  ...placeOf(0),
  weight: 1,
  checks: [],
  consul: { checks: [{ id: "disk", status: "warning" as const }] },
};

test.each<[string, Command | Member[]]>([
  ["the checks of a machine", { type: "instanceSet", services: [{ name: "consul.checks", instances: [WARNING] }] }],
  ["the record of a machine", machineAt(0, "b")],
  ["the number of machines", machineAt(SIZE)],
  ["the members", [{ ...SERVER, name: "m0" }]],
])("the answers after a change of %s read no other machines", async (_name, change) => {
  const store = await emptyStore();
  const write = (command: Command) =>
    store.apply([{ index: store.applied().index + 1, payload: encodeCommand({ command }) }]);
  // The weight of these instances depends on the checks of their nodes.
  const fields = { port: 80, weight: 9, checks: [], start: "passing" as const, consul: { warningWeight: 1 } };
  const instances = Array.from({ length: SIZE }, (_, at) => ({ id: `i${at}`, ...placeOf(at), ...fields }));
  for (let at = 0; at < SIZE; at++) await write(machineAt(at));
  await write({ type: "instanceSet", services: [{ name: "shop", instances }] });
  const members = { list: [] as Member[] };
  const dns = openDns(store, () => members.list);
  onTestFinished(dns.close);
  const questions: Question[] = [
    ["SRV", "shop.service.consul"],
    ["A", "missing.node.consul"],
    reverse(placeOf(1).host),
  ];
  for (const question of questions) await dns.ask(question);
  const [one, all] = [vi.spyOn(store, "machine"), vi.spyOn(store, "machines")];
  if (Array.isArray(change)) members.list = change;
  else await write(change);
  const answers = await Promise.all(questions.map(dns.ask));
  expect([one.mock.calls.length < SIZE / 3, all.mock.calls.length]).toEqual([true, 0]);
  const fresh = openDns(store, () => members.list);
  onTestFinished(fresh.close);
  expect(answers).toEqual(await Promise.all(questions.map(fresh.ask)));
});
