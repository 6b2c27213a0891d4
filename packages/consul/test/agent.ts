import { encodeCommand, openStore, type Store } from "@dister/store";
import { STATE_VERSION } from "@dister/store/internal";
import { ManualClock } from "@dister/testing";
import { until } from "@dister/testing/internal";
import {
  type Command,
  type CommandOutcome,
  DisterError,
  ENTRY_KIND,
  type Member,
  NO_LOGGER,
  ROLE,
} from "@dister/types";
import { type Backend, DEFAULT_PORTS, encodeMembership, membershipOf } from "@dister/types/internal";
import { onTestFinished } from "vitest";
import type { OwnResult } from "../src/calls/own-results.ts";
import { ConsulApi, type ConsulOptions } from "../src/index.ts";
import { rightsOf } from "./rights.ts";

const MEMBERS = [1, 2].map(
  (n): Member => ({
    id: String(n).repeat(16),
    name: `n${n}`,
    role: ROLE.server,
    voter: true,
    address: { host: `127.0.1.${n}`, ports: DEFAULT_PORTS },
  }),
);

/** The Consul API on a real state machine, without a cluster, a network, or checks. */
export class Agent {
  readonly clock = new ManualClock();
  readonly store: Store;
  readonly backend: Backend;
  readonly #api: ConsulApi;
  /** Runs once between the plan of a write and its entry. */
  beforeWrite: (() => Promise<unknown>) | undefined;
  /** Without this, no instance has an agent. */
  joinAgent: (() => Promise<string>) | undefined;
  /** What every probe of the node's agent has found. */
  probeResult: OwnResult | undefined;

  static async open(options?: ConsulOptions): Promise<Agent> {
    const store = await openStore({ path: ":memory:", logger: NO_LOGGER });
    onTestFinished(() => store.close());
    const agent = new Agent(store, 0, options);
    await agent.write({ type: "kvDelete", keys: [] });
    return agent;
  }

  /** As {@link open}, in a cluster with the newest state version. */
  static async openUpgraded(): Promise<Agent> {
    const store = await openStore({ path: ":memory:", logger: NO_LOGGER });
    onTestFinished(() => store.close());
    const payload = encodeMembership(membershipOf([], STATE_VERSION));
    await store.apply([{ index: 1, term: 1, r: 7, kind: ENTRY_KIND.membership, payload }]);
    return new Agent(store, 0);
  }

  constructor(store: Store, member: number, options?: ConsulOptions) {
    this.store = store;
    this.backend = {
      self: MEMBERS[member]!.id,
      state: store,
      members: () => MEMBERS,
      leader: () => MEMBERS[0]!.id,
      freshness: () => ({ ageMs: 0, isStale: false, isBehind: false }),
      sync: async () => undefined,
      hasStateVersion: async () => true,
      secretOf: () => undefined,
      isPublic: () => true,
      open: ({ secret }) => ({
        ...rightsOf(store, secret),
        write: (command) => this.write(command),
        addToken: () => Promise.reject(new Error("only a node can seal a secret")),
        endEarlierAttempts: () => undefined,
        report: async () => undefined,
        end: () => undefined,
      }),
      renew: async (id) => store.lease(id) ?? Promise.reject(new DisterError("DISTER_ERR_LEASE_NOT_FOUND", { id })),
      waitForCallers: async () => undefined,
    };
    this.#api = new ConsulApi(
      {
        backend: this.backend,
        clock: this.clock,
        rng: { next: () => 0.999 },
        logger: NO_LOGGER,
        resultOf: () => this.probeResult,
      },
      options,
    );
  }

  async write(command: Command): Promise<CommandOutcome> {
    const before = this.beforeWrite;
    this.beforeWrite = undefined;
    await before?.();
    const index = this.store.applied().index + 1;
    const payload = encodeCommand({ requestId: `r${index}`, timeMs: this.clock.nowMs(), wallMs: 1, command });
    const [outcome] = await this.store.apply([{ index, term: 1, r: 7, kind: ENTRY_KIND.command, payload }]);
    if (outcome!.error) throw new DisterError(outcome!.error.code, {}, outcome!.error);
    return outcome!;
  }

  get routes(): string[] {
    return this.#api.routes;
  }

  /** @param line - such as `GET kv/a`. */
  async call(
    line: string,
    given: unknown = "",
    {
      signal = new AbortController().signal,
      address = "127.0.0.1",
      accept,
      onTurn,
    }: { signal?: AbortSignal; address?: string; accept?: string; onTurn?: () => void } = {},
  ) {
    const [method, path] = line.split(" ") as [string, string];
    const sent = Buffer.isBuffer(given)
      ? given
      : Buffer.from(typeof given === "string" ? given : JSON.stringify(given));
    const caller = { secret: undefined, address, channel: "loopback" } as const;
    const { status, headers, body, bodyKey } = await this.#api.handle({
      method,
      url: `/v1/${path}`,
      headers: accept === undefined ? {} : { accept },
      caller,
      signal,
      body: async () => sent,
      admit: () => undefined,
      hold: () => undefined,
      joinAgent: this.joinAgent,
      turn: async () => onTurn?.(),
    });
    const bytes = Buffer.from(body instanceof Uint8Array ? body : [...body].join(""));
    return { status, headers, bodyKey, bytes, text: bytes.toString(), index: Number(headers["X-Consul-Index"]) };
  }

  /** The JSON of a successful call. */
  /** Lets the agent of a machine join. */
  join(name: string, address: string, agent = name.padStart(16, "A")) {
    const claim = { name, address, aliases: [], agent, place: { directory: "", boot: "" } };
    return this.write({
      type: "machineJoin",
      ...claim,
      isMember: false,
      isCopy: false,
      leaseMs: 15_000,
      keepsAddress: false,
    });
  }

  async json(line: string, body?: unknown) {
    const { status, text } = await this.call(line, body);
    if (status !== 200) throw new Error(`${status} ${text}`);
    return JSON.parse(text || "null");
  }

  async session(fields = {}): Promise<string> {
    return (await this.json("PUT session/create", fields)).ID;
  }

  /** Resolves when a query is waiting. */
  async waiting(): Promise<void> {
    await until(() => this.clock.pending > 0);
  }
}
