// The real handlers of a server, its Consul API, and its DNS on the store of a fleet, without a network and without Raft.

import { type Command, NO_LOGGER as logger } from "@dister/types";
import { type AdapterRequest, type Backend, nodeTokenName } from "@dister/types/internal";
import { systemClock as clock, systemRng as rng } from "@dister/types/system";
import { ConsulApi } from "../../../../packages/consul/src/index.ts";
import { DnsServer } from "../../../../packages/dns/src/index.ts";
import { machineHandlers } from "../../../../packages/server/src/features/agents/handlers.ts";
import { leaseHandlers } from "../../../../packages/server/src/features/leases/handlers.ts";
import { ownerHandlers } from "../../../../packages/server/src/features/owners/handlers.ts";
import { serviceReadHandlers } from "../../../../packages/server/src/features/services/read-handlers.ts";
import { memberServiceReads } from "../../../../packages/server/src/features/services/service-reads.ts";
import { tokenHandlers } from "../../../../packages/server/src/features/tokens/handlers.ts";
import { addressOf, agentOf, type Fleet, nameOf } from "../../../../packages/store/test/fleet.ts";

/** Items in a page. Even a small fleet fills it. */
const LIMIT = 20;
const DNS_TYPES = { A: 1, PTR: 12, SRV: 33 };
const NO_MEMBERS = [] as const;
const SIGNAL = new AbortController().signal;
/** A caller with all rights, at a node that is not busy. */
const CALL = {
  auth: { confirm: () => ({ allows: () => true }) },
  accept: ({ value }: { value: unknown }) => value,
  turn: async () => undefined,
  signal: SIGNAL,
  waitMs: 0,
};
const ACCESS = {
  endEarlierAttempts() {},
  identify: () => undefined,
  require: () => undefined,
  names: () => [],
  prefixes: () => [""],
  policyRules: () => [],
  end() {},
};

type Handler = (input: object, call: typeof CALL) => Promise<{ items?: Iterable<unknown> }>;

export class Readers {
  readonly fleet: Fleet;
  readonly #handlers: Readonly<Record<string, Handler>>;
  readonly #consul: ConsulApi;
  readonly #dns: DnsServer;

  /** Gives each machine a session with a lock, and a service of its own. */
  static async of(fleet: Fleet): Promise<Readers> {
    for (let at = 0; fleet.store.machine(nameOf(at)) !== undefined; at++) {
      await fleet.write({ type: "leaseAdd", lease: { ttlMs: 0, name: "session", agent: agentOf(at) } }, at);
      const lock = { name: nameOf(at), lease: fleet.store.appliedLogId(), value: "", delayMs: 0, waits: false };
      await fleet.write({ type: "txn", compare: [], then: [{ type: "lock", ...lock }], else: [] });
      const instance = {
        id: "own",
        host: addressOf(at),
        port: 81,
        weight: 1,
        checks: [{ type: "tcp" as const }],
        machine: nameOf(at),
      };
      await fleet.write({
        type: "instanceSet",
        services: [{ name: nameOf(at), instances: [{ ...instance, start: "passing" }] }],
      });
    }
    return new Readers(fleet);
  }

  private constructor(fleet: Fleet) {
    const backend = {
      state: fleet.store,
      members: () => NO_MEMBERS,
      leader: () => undefined,
      freshness: () => ({ ageMs: 0, isStale: false, isBehind: false }),
      sync: async () => undefined,
      isPublic: () => true,
      open: () => ACCESS,
    } as unknown as Backend;
    this.fleet = fleet;
    this.#handlers = handlersOf(fleet);
    this.#consul = new ConsulApi({ backend, clock, rng, logger });
    this.#dns = new DnsServer({ backend, rng, logger }, { port: 0 });
  }

  /** Calls an operation of the API. @throws Error if it returns an empty list. */
  async call(operation: string, query: object, body?: object): Promise<void> {
    const { items } = await this.#handlers[operation]!({ query, body }, CALL);
    if (items !== undefined && [...items].length === 0) throw new Error(`${operation} has returned nothing`);
  }

  /** @throws Error unless the reply names the machine `at`. */
  async consul(route: string, at: number): Promise<void> {
    const nothing = async () => undefined;
    const request = { method: "GET", url: `/v1/${route}/${nameOf(at)}`, headers: {}, caller: {}, signal: SIGNAL };
    const reply = await this.#consul.handle({ ...request, admit: nothing, turn: nothing } as unknown as AdapterRequest);
    const text = [...reply.body].join("");
    if (!text.includes(`"${nameOf(at)}"`)) throw new Error(`${request.url} has returned ${text}`);
  }

  /** @returns the number of records in the answer. */
  async dns(type: keyof typeof DNS_TYPES, name: string): Promise<number> {
    const labels = [...name.split("."), ""].map((label) => String.fromCharCode(label.length) + label).join("");
    const head = Buffer.from("000100000001000000000000", "hex");
    const query = Buffer.concat([head, Buffer.from(labels), Buffer.of(0, DNS_TYPES[type], 0, 1)]);
    // From many addresses, because each has a limit for its rate.
    const reply = await this.#dns.answer(query, "udp", addressOf(Math.floor(60_000 * rng.next())));
    return Buffer.from(reply!).readUInt16BE(6);
  }

  async close(): Promise<void> {
    this.#consul.stop();
    await this.#dns.close();
  }
}

/** Returns the handlers, with a leader that is always at hand. */
function handlersOf(fleet: Fleet): Record<string, Handler> {
  const state = fleet.store;
  const reads = { ready: async () => undefined, answer: (value: unknown) => ({ value }) };
  const left = async (_name: string, ids: number[] | null) =>
    (ids ?? Array.from(state.leases(), ({ id }) => id)).map((id) => [id, null]);
  const parts = {
    state,
    reads,
    clock,
    members: () => NO_MEMBERS,
    hasStateVersion: async () => true,
    peers: { atLeader: left },
    writes: { writeAndReply: (command: Command) => fleet.write(command).then(() => ({})) },
  };
  const services = serviceReadHandlers(memberServiceReads(state, reads as never));
  const others = [leaseHandlers, tokenHandlers, ownerHandlers, machineHandlers].map((of) => of(parts as never));
  return Object.assign({}, services, ...others);
}

function afterCheck(read: (readers: Readers, at: number) => Promise<unknown>) {
  return async (readers: Readers, at: number): Promise<void> => {
    for (const status of ["warning", "passing"] as const) {
      await readers.fleet.reportMachine(at, status);
      await read(readers, at);
    }
  };
}

function afterRestart(type: keyof typeof DNS_TYPES, nameFor: (at: number) => string, hasRecords = true) {
  return async (readers: Readers, at: number): Promise<void> => {
    await readers.fleet.join(at);
    const count = await readers.dns(type, nameFor(at));
    if (count > 0 !== hasRecords) throw new Error(`${nameFor(at)} has ${count} records`);
  };
}

const page = (operation: string, after: (readers: Readers) => string) => (readers: Readers) =>
  readers.call(operation, { limit: LIMIT, after: after(readers) });
const consulRoutes = [
  "health/node",
  "health/service",
  "health/checks",
  "catalog/node",
  "catalog/service",
  "session/node",
];

/** Reads with a small answer. Each of these must cost the same in a fleet of any size, and can be repeated. */
export const READS: Readonly<Record<string, (readers: Readers, at: number) => Promise<unknown>>> = {
  "a page of leases": page("lease.list", ({ fleet }) => String(fleet.store.machine(nameOf(1))!.lease)),
  "a page of locks": page("lock.list", () => nameOf(2)),
  "a page of tokens": page("token.list", () => "1".padStart(16, "0")),
  "a page of owners": page("owner.list", () => "1"),
  "a page of services": page("service.list", () => nameOf(2)),
  "one machine in the list of machines": (readers, at) => readers.call("machine.list", { name: nameOf(at) }),
  "what owner rm would remove": (readers, at) =>
    readers.call("owner.remove", { name: nodeTokenName(nameOf(at)), dryRun: true }),
  "a machine is drained and resumed through the API": async (readers, at) => {
    for (const mode of ["draining", "active"]) await readers.call("machine.setMode", { name: nameOf(at) }, { mode });
  },
  ...Object.fromEntries(
    consulRoutes.map((route) => [
      `the check of a machine changes twice, then ${route}`,
      afterCheck((readers, at) => readers.consul(route, at)),
    ]),
  ),
  "a node restarts, then DNS for a service on all machines": afterRestart("SRV", () => "web.service.consul"),
  "a node restarts, then DNS for a missing node": afterRestart("A", () => "missing.node.consul", false),
  "a node restarts, then a reverse lookup": afterRestart(
    "PTR",
    (at) => `${addressOf(at).split(".").reverse().join(".")}.in-addr.arpa`,
  ),
};
