import { type Backoff, backoffMs, sleep, withJitter } from "@dister/model";
import {
  type AgentPlace,
  type Clock,
  DisterError,
  isDisterError,
  type Logger,
  type NodeInfo,
  type Rng,
} from "@dister/types";
import { CONFIG_DEFAULTS } from "@dister/types/schemas";
import type { HostNetwork } from "../../cluster/discovery/host-network.ts";
import type { IdentityFile } from "../../cluster/identity/identity.ts";
import { classifyError, retryUntilKnown } from "../../gateway/retry.ts";
import { AGENT_ADDRESSES_MAX, type AgentCredentials, type AssignedCheck } from "../../peers/agent-messages.ts";
import { type AgentCall, PEER_CALLS, type PeerReply, type PeerRequest } from "../../peers/peer-calls.ts";
import { Checker, type CheckerOptions } from "../health/checker.ts";
import { ReportSender } from "../health/report-sender.ts";
import type { AgentWrite } from "./agent-write.ts";
import { type ServiceFiles, ServiceFolder } from "./service-folder.ts";

/** Renewals in the time of one lease: two can fail. */
const RENEWALS = 4;
const WAIT_MS_MAX = 30_000;
/** Delays after a failure of a server. They stay short, because the lease of the agent is running out. */
const BACKOFF: Backoff = { firstMs: 100, maxMs: 400 };
/** Time for which a registration waits for a server, in milliseconds. */
const JOIN_HOLD_MS = 4_000;
/** An agent that is refused for this many lease times is a copy of a running agent: the lease of a stopped agent ends within two. */
const COPY_LEASES = 3;

export interface AgentOptions {
  /** For a client node in a cluster with tokens. */
  readonly token?: string | undefined;
  /** Time without contact after which its instances are critical and its sessions end; default: that of `Agent.leaseMs`. */
  readonly leaseMs?: number;
  /** Without it, the cluster cannot tell a copy of the data folder from a restart. */
  readonly place?: AgentPlace;
  /** Its service files; default: it leaves the instances of files as they are. */
  readonly folder?: {
    /** Lets the agent join at its start. */
    readonly isSet: boolean;
    /** @throws Error if the folder cannot be read. */
    readonly read: () => Promise<ServiceFiles>;
  };
}

/** The way of an agent to the cluster. */
export interface AgentLink {
  /** One attempt at one member. */
  call<N extends AgentCall>(name: N, request: PeerRequest<N>, timeoutMs?: number): Promise<PeerReply<N>>;
}

export interface AgentParts {
  readonly link: AgentLink;
  readonly write: AgentWrite;
  readonly self: { info(): Pick<NodeInfo, "name" | "ip"> };
  readonly identity: Pick<IdentityFile, "current" | "setAgentKey">;
  readonly network: Pick<HostNetwork, "interfaces">;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
}

/**
 * A node of any role as the agent of its machine: it keeps a lease, runs the checks of the instances that belong to it, and reports
 * their results. It stores nothing but its key: the cluster has its instances. It does nothing until it first joins.
 * Every call says who and where it is. If the record of its machine differs, the call is refused, and the agent joins again.
 */
export class Agent {
  readonly #parts: AgentParts;
  readonly #options: AgentOptions;
  readonly #checker: Checker;
  readonly #folder: ServiceFolder | undefined;
  readonly #stopped = new AbortController();
  #sender: ReportSender | undefined;
  /** The last attempt to join, while it runs or its lease is believed to last. */
  #joined: Promise<string> | undefined;
  #isRunning = false;
  #problem: string | undefined;
  /** The addresses of this machine, read before each renewal. */
  #addresses: string[] = [];
  /** Whether the machine has had its configured address. If it never has, it is behind NAT. */
  #hasHadIp = false;
  /** The address that the cluster had recorded for this machine when the agent last renewed its lease. */
  #knownAddress: string | undefined;
  /** For how long the servers have refused this agent, since its last renewal, because its name is taken. */
  #refusedMs = 0;

  constructor(parts: AgentParts, options: AgentOptions & { readonly checks: CheckerOptions }) {
    const { link, write, clock, rng, logger } = parts;
    this.#parts = parts;
    this.#options = options;
    this.#readAddresses();
    this.#folder =
      options.folder &&
      new ServiceFolder({
        ...{ read: options.folder.read, write, signal: this.#stopped.signal, clock, rng, logger },
        credentials: () => this.credentials(),
        stored: async () => link.call("agent.instances", await this.credentials()),
      });
    const onState = (key: string) => this.#sender?.changed(key);
    const isOwnScript = (check: AssignedCheck) => this.#folder?.hasScript(check);
    this.#checker = new Checker({ clock, rng, logger, onState, isOwnScript }, options.checks);
  }

  /**
   * Continues as the agent that this node was before its restart.
   * @param isNeeded - joins also if it never was one.
   */
  start(isNeeded = false): void {
    const wasAgent = this.#parts.identity.current.agentKey !== undefined;
    if (isNeeded || wasAgent || this.#options.folder?.isSet) void this.#run();
  }

  /** Reads its service files again. */
  reload(): void {
    this.#folder?.reload();
  }

  stop(): void {
    this.#stopped.abort();
    this.#sender?.stop();
    this.#checker.stop();
  }

  /**
   * Returns the id of this agent, after it has a lease and is a node of the catalog.
   * @throws DisterError `DISTER_ERR_FORBIDDEN` without the right, `DISTER_ERR_CONFLICT` if another agent has its name, and as a write.
   */
  async join(): Promise<string> {
    const { clock } = this.#parts;
    if (this.#stopped.signal.aborted) throw new DisterError("DISTER_ERR_STOPPED", { what: "the agent" });
    const attempt = () => this.#joinOnce();
    const id = await retryUntilKnown({ clock, holdMs: JOIN_HOLD_MS, requestId: "", isRead: true, attempt });
    void this.#run();
    return id;
  }

  /** What a member needs to let this agent join. The key is durable on return. */
  async credentials(): Promise<AgentCredentials> {
    const { identity, self, rng } = this.#parts;
    const { name, ip } = self.info();
    if (identity.current.agentKey === undefined) await identity.setAgentKey(Buffer.from(rng.bytes(32)).toString("hex"));
    const { token: secret, place = { folder: "", boot: "" } } = this.#options;
    const hasLostIp = this.#hasHadIp && !this.#addresses.includes(ip);
    return {
      ...{ key: identity.current.agentKey!, name, secret, place, leaseMs: this.#leaseMs },
      ...{ ip: hasLostIp ? "" : ip, addresses: this.#addresses, knownAddress: this.#knownAddress },
      isCopy: this.#refusedMs > COPY_LEASES * this.#leaseMs,
    };
  }

  /** Statistics of its checks. */
  stats(): ReturnType<Checker["stats"]> {
    return this.#checker.stats();
  }

  get #leaseMs(): number {
    return this.#options.leaseMs ?? CONFIG_DEFAULTS.Agent.leaseMs;
  }

  #readAddresses(): void {
    const { network, self } = this.#parts;
    const reachable = network.interfaces().filter(({ address, internal }) => !internal && !address.startsWith("fe80:"));
    this.#addresses = reachable.slice(0, AGENT_ADDRESSES_MAX).map(({ address }) => address);
    this.#hasHadIp ||= this.#addresses.includes(self.info().ip);
  }

  #joinOnce(): Promise<string> {
    if (this.#joined !== undefined) return this.#joined;
    const joined = this.credentials().then((credentials) => this.#parts.link.call("agent.join", credentials));
    this.#joined = joined;
    joined.catch(() => {
      if (this.#joined === joined) this.#joined = undefined;
    });
    return joined;
  }

  async #run(): Promise<void> {
    const { link, clock, rng, logger } = this.#parts;
    const { signal } = this.#stopped;
    if (this.#isRunning || signal.aborted) return;
    this.#isRunning = true;
    this.#sender = new ReportSender({
      ...{ clock, logger },
      send: async (votes) => link.call("agent.votes", { ...(await this.credentials()), votes }),
      keys: () => this.#checker.keys(),
      vote: (key) => this.#checker.vote(key),
    });
    const periodMs = Math.min(this.#leaseMs / RENEWALS, WAIT_MS_MAX);
    const received = { version: "", checks: [] as AssignedCheck[] };
    let wasConnected = false;
    let failures = 0;
    while (!signal.aborted) {
      try {
        this.#readAddresses();
        await this.#joinOnce();
        await this.#sync(received, wasConnected ? periodMs : 0);
        this.#report(undefined);
        if (!wasConnected) this.#folder?.apply();
        wasConnected = true;
        failures = 0;
      } catch (error) {
        wasConnected = false;
        const isRefused = classifyError(error) === "final";
        const hasLostLease = isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND");
        if (isRefused) this.#joined = undefined;
        if (isRefused && !signal.aborted) this.#report(error);
        const delayMs = isRefused && !hasLostLease ? withJitter(periodMs, rng) : backoffMs(failures++, rng, BACKOFF);
        if (isDisterError(error, "DISTER_ERR_CONFLICT")) this.#refusedMs += delayMs;
        await sleep(clock, delayMs, signal);
      }
    }
  }

  /** Renews the lease, and receives the next part of the checks, or waits for a change. */
  async #sync(received: { version: string; checks: AssignedCheck[] }, waitMs: number): Promise<void> {
    const request = {
      ...(await this.credentials()),
      version: received.version,
      offset: received.checks.length,
      waitMs,
    };
    const timeoutMs = waitMs + PEER_CALLS["agent.sync"].timeoutMs;
    const { address, version, total, checks } = await this.#parts.link.call("agent.sync", request, timeoutMs);
    this.#knownAddress = address;
    this.#refusedMs = 0;
    if (this.#stopped.signal.aborted || (version === received.version && checks.length === 0)) return;
    if (version !== received.version) Object.assign(received, { version, checks: [] });
    received.checks.push(...checks);
    for (const check of checks) this.#checker.set(check);
    if (received.checks.length < total) return;
    const keys = new Set(received.checks.map(({ key }) => key));
    for (const key of [...this.#checker.keys()]) if (!keys.has(key)) this.#checker.delete(key);
  }

  /** Logs a refusal and its end once. */
  #report(error: unknown): void {
    const { logger } = this.#parts;
    const problem = error === undefined ? undefined : (error as Error).message;
    if (problem === this.#problem) return;
    this.#problem = problem;
    if (problem === undefined) logger.info("the agent has a lease again");
    else logger.warn("the agent has no lease", { reason: problem });
  }
}
