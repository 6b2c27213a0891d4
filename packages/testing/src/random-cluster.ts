// Random commands about a few machines, services, leases, tokens, and owners, which affect each other often.

import { type Command, ENTRY_KIND, type LogEntry, ROLE, type StampedCommand, type StateReader } from "@dister/types";
import { DEFAULT_PORTS, encodeMembership, type InstanceConfig, type Token } from "@dister/types/internal";
import { SeededRng } from "./seeded-rng.ts";

/** The names and addresses that the commands use. */
export const RANDOM_NAMES = Object.freeze({
  machines: ["m1", "M2", "m3", "n1"],
  services: ["web", "Web", "db", "consul"],
  owners: ["ann", "bob", "eve"],
  hosts: ["127.0.0.2", "127.0.0.3", "127.0.0.4"],
} as const);

export interface RandomClusterOptions {
  readonly seed: number;
  /** The function of `@dister/store`. */
  readonly encodeCommand: (command: StampedCommand) => Uint8Array;
  /** Default: 6. */
  readonly stateVersion?: number;
}

const { machines: MACHINES, services: SERVICES, owners: OWNERS, hosts: HOSTS } = RANDOM_NAMES;
const NODE_CHECKS_SERVICE = "consul.checks";
const AGENTS = ["A", "B", "C", "D", "E"].map((letter) => letter.repeat(16));
const MEMBER_IDS = ["1", "2"].map((digit) => digit.repeat(16));
const ZONES = ["east", "west"];
const ROLES = ["one", "two", "anonymous"];
const THREE_DAYS_MS = 72 * 3_600_000;
const STEPS_MS = [0, 0, 0, 0, 0, 0, 0, 1, 1_000, 1_000, 10_000, 61_000, THREE_DAYS_MS];

/** Makes the entries of one history. Each follows from the seed, and from the state of the store, which must apply them in turn. */
export class RandomCluster {
  readonly #rng: SeededRng;
  readonly #store: StateReader;
  readonly #options: RandomClusterOptions;
  #index = 0;
  #timeMs = 1_000;

  constructor(store: StateReader, options: RandomClusterOptions) {
    this.#rng = new SeededRng(options.seed);
    this.#store = store;
    this.#options = options;
  }

  next(): LogEntry {
    const index = ++this.#index;
    const head = { index, term: 1, r: 0 };
    if (index === 1 || this.#chance(0.02)) return { ...head, kind: ENTRY_KIND.membership, payload: this.#membership() };
    this.#timeMs += this.#pick(STEPS_MS);
    const { tokens, rulesIndex } = this.#store.access();
    const token = this.#chance(0.7) ? this.#pick([...tokens.values()]) : undefined;
    const authorization = token && { token: token.id, rulesIndex };
    const kinds = [this.#ofMachine, this.#ofMachine, this.#ofService, this.#ofService, this.#ofLease, this.#ofOwner];
    const command = this.#pick(kinds)();
    const payload = this.#options.encodeCommand({
      requestId: `r${index}`,
      timeMs: this.#timeMs,
      wallMs: 1,
      authorization,
      command,
    });
    return { ...head, kind: ENTRY_KIND.command, payload };
  }

  #membership(): Uint8Array {
    const members = MEMBER_IDS.slice(0, this.#pick([1, 2])).map((id, at) => {
      const address = { host: this.#pick(HOSTS), ports: DEFAULT_PORTS };
      return { id, name: at === 0 ? "n1" : this.#pick(["n2", "m3"]), role: ROLE.server, voter: true, address };
    });
    return encodeMembership({ members, stateVersion: this.#options.stateVersion ?? 6 });
  }

  readonly #ofMachine = (): Command => {
    const name = this.#pick(MACHINES);
    const address = this.#pick(HOSTS);
    const known = this.#store.machine(name);
    const agent = known?.agent !== undefined && this.#chance(0.8) ? known.agent : this.#pick(AGENTS);
    const flags = { isMember: name === "n1", isCopy: false, keepsAddress: false, leaseMs: 15_000 };
    const place = { directory: "d", boot: "b" };
    const join = { type: "machineJoin", name, address, aliases: this.#some(HOSTS), agent, place, ...flags } as const;
    const member = name === "n1" ? { address, aliases: [MEMBER_IDS[0]!, address] } : undefined;
    return this.#pick<Command>([
      join,
      join,
      { type: "machineMode", name, mode: "draining", member },
      { type: "machineMode", name, mode: "active", member },
      { type: "leaseEnd", leases: [known?.lease ?? 1], isExpiry: true },
      { type: "machineStop", agent },
      { type: "machineSet", name, address, meta: { rack: this.#pick(["a", "b"]), ...this.#zoneMeta() } },
      ...((this.#options.stateVersion ?? 6) < 6 ? [] : [this.#ofZone(name, member?.aliases)]),
      this.#pick<Command>([
        { type: "machineDelete", name },
        { type: "machineRename", from: name, name: this.#pick(MACHINES), agent: known?.agent && this.#pick(AGENTS) },
      ]),
    ]);
  };

  #ofZone(name: string, aliases: readonly string[] | undefined): Command {
    if (this.#chance(0.6))
      return { type: "machineMeta", name, meta: this.#zoneMeta(), aliases, reportedAddresses: this.#some(HOSTS) };
    const mode = this.#pick(["active", "draining"] as const);
    return { type: "zoneMode", zone: this.#pick(ZONES), mode, isForced: this.#pick([true, undefined] as const) };
  }

  #zoneMeta(): Record<string, string> {
    return this.#chance(0.8) ? { zone: this.#pick(ZONES) } : {};
  }

  readonly #ofService = (): Command => {
    const name = this.#pick([...SERVICES, "web", "web", NODE_CHECKS_SERVICE]);
    const settings = this.#pick([{}, {}, { forgetMs: 5_000 }, { forgetMs: 70_000 }, { lastResort: false }]);
    const service = { name, ...settings, instances: [this.#instance(name)] };
    const known = this.#pick(this.#store.service(name)?.instances ?? []);
    if (known === undefined || this.#chance(0.35)) return { type: "instanceSet", services: [service] };
    const { id, definedIndex, checkStates } = known;
    const status = this.#pick(["passing", "warning", "critical"] as const);
    const result = { service: name, id, definedIndex, check: checkStates[0]?.id ?? "none", status };
    const mode = this.#pick(["active", "draining", "maintenance"] as const);
    return this.#pick<Command>([
      { type: "serviceStatus", changes: [result] },
      { type: "serviceStatus", changes: [result] },
      { type: "serviceStatus", changes: [] },
      { type: "serviceStatus", changes: [] },
      { type: "instanceMode", changes: [{ service: name, id, mode }] },
      this.#pick<Command>([
        { type: "instanceDelete", instances: [{ service: name, id }] },
        { type: "serviceSet", services: [service] },
        { type: "serviceDelete", names: [name] },
      ]),
    ]);
  };

  #instance(service: string): InstanceConfig {
    const machine = this.#pick(MACHINES);
    const agent = this.#store.machine(machine)?.agent;
    const lease = this.#pick([...this.#store.leases()])?.id;
    return {
      id: service === NODE_CHECKS_SERVICE ? machine.toLowerCase() : this.#pick(["a", "b", "c", "d", "e", "f"]),
      host: this.#pick(HOSTS),
      port: 80,
      weight: this.#pick([1, 250]),
      tags: this.#some(["x", "y"]),
      checks: this.#pick<InstanceConfig["checks"]>([[], [{ type: "tcp" }], [{ type: "ttl", ttlMs: 5_000 }]]),
      ...(this.#chance(0.7) && { machine }),
      ...(agent !== undefined && this.#chance(0.6) && { agent }),
      ...(lease !== undefined && this.#chance(0.2) && { lease }),
      ...(this.#chance(0.3) && { consul: { warningWeight: 7 } }),
      ...(this.#chance(0.5) && { start: "passing" }),
    };
  }

  readonly #ofLease = (): Command => {
    const lease = this.#pick([...this.#store.leases()])?.id ?? 1;
    const holder = this.#pick([{}, { member: this.#pick(MEMBER_IDS) }, { agent: this.#pick(AGENTS) }]);
    const name = this.#pick(["l1", "l2", "k1"]);
    const lock = { type: "lock", name, lease, value: "", delayMs: this.#pick([0, 5_000]), waits: true } as const;
    return this.#pick<Command>([
      { type: "leaseAdd", lease: { ttlMs: 10_000, ...holder } },
      { type: "leaseEnd", leases: [lease], isExpiry: this.#chance(0.5) },
      { type: "txn", compare: [], then: [lock], else: [] },
    ]);
  };

  readonly #ofOwner = (): Command => {
    const owner = this.#pick(OWNERS);
    const start = Math.floor(this.#rng.next() * 60);
    // Long values, so that blocks of keys are split and removed.
    const keys = Array.from({ length: 15 }, (_, at) => `k${100 + start + at}`);
    const quota = this.#pick<Pick<Token, "quota">>([{}, { quota: { leases: 3 } }, { quota: { bytes: 200_000 } }]);
    const rules = this.#pick<Token["rules"]>([["admin"], ["observe"]]);
    const id = this.#pick(["t1", "t2", "t3", "t4", "t5"]);
    const token = {
      id,
      hash: "h",
      name: owner,
      rules,
      roles: this.#some(ROLES),
      expiresMs: this.#pick([0, 0, 9]),
      ...quota,
    };
    return this.#pick<Command>([
      { type: "kvSet", pairs: keys.map((key) => [key, "v".repeat(400)]) },
      { type: "kvDelete", keys },
      { type: "tokenAdd", token, isFirst: false },
      { type: "tokenAdd", token, isFirst: false },
      { type: "roleSet", role: { name: this.#pick(ROLES), rules, ...quota } },
      this.#pick<Command>([
        { type: "tokenDelete", ids: [id] },
        { type: "roleDelete", names: [this.#pick(ROLES)] },
      ]),
      { type: "ownerRemove", owner, keys: this.#pick([keys, [], []]) },
    ]);
  };

  #chance(part: number): boolean {
    return this.#rng.next() < part;
  }

  /** Returns undefined for an empty list. */
  #pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#rng.next() * items.length)]!;
  }

  #some<Item>(items: readonly Item[]): Item[] {
    return items.filter(() => this.#chance(0.3));
  }
}
