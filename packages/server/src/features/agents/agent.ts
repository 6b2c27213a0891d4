import { isDeepStrictEqual } from "node:util";
import { type Backoff, backoffMs, withJitter } from "@dister/model/scheduling";
import type { IdentityFile } from "@dister/raft/internal/identity";
import { type Clock, DisterError, isDisterError, type Logger, type NodeInfo, type Rng } from "@dister/types";
import type { AgentPlace, Finding } from "@dister/types/internal";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { sleep } from "@dister/types/internal/timers";
import type { HostNetwork } from "../../cluster/discovery/host-network.ts";
import type { KeptName } from "../../cluster/membership/renaming.ts";
import { classifyError, retryUntilKnown } from "../../gateway/retry.ts";
import {
  AGENT_ADDRESSES_MAX,
  type AgentAnswer,
  type AgentCredentials,
  type AssignedCheck,
} from "../../peers/agent-messages.ts";
import type { AgentCall, PeerReply, PeerRequest } from "../../peers/peer-calls.ts";
import { Checker, type CheckerOptions, resultState } from "../health/checker.ts";
import { ALL_EVERY_MS, ReportSender } from "../health/report-sender.ts";
import type { AgentWrite } from "./agent-write.ts";
import { OwnMeta } from "./own-meta.ts";
import { ServiceDirectory, type ServiceFiles } from "./service-directory.ts";

/** A refused agent tries to join this often per TTL of a lease, but it waits for at most `REFUSED_MS_MAX`. */
const JOINS_PER_LEASE = 4;
const REFUSED_MS_MAX = 30_000;
/** Delays after a failure of a server. They stay short, because the lease of the agent is running out. */
const BACKOFF: Backoff = { firstMs: 100, maxMs: 400 };
/** Time for which a registration waits for a server, in milliseconds. */
const JOIN_HOLD_MS = 4_000;
/** The longest time for which a stopping node waits until the cluster knows that, in milliseconds. */
const ANNOUNCE_MS = 500;
/**
 * An agent whose name stays taken for this many lease periods is a clone of a running agent. The lease of a stopped agent would
 * have ended within two periods.
 */
const COPY_LEASES = 3;

/** How the agent, which checks the instances of this machine, proves to the servers who it is and that it is alive. */
export interface AgentOptions {
  /** The token of the agent. A client node needs it in a cluster with tokens. */
  readonly token?: string | undefined;
  /**
   * Time without contact after which the agent's instances become critical and its sessions end. Default: that of
   * `Agent.leaseMs`.
   */
  readonly leaseMs?: number;
  /** The metadata of this machine. The name `zone` sets its zone. Default: none. */
  readonly meta?: Readonly<Record<string, string>>;
  /** Gives callers on this machine the instances of its zone, while that zone has enough of them. Default: false. */
  readonly preferZone?: boolean;
  /**
   * Identifies this node's data directory and the current boot of its machine. Without this option, the cluster cannot tell whether
   * the node has restarted, or a second node runs on a copy of the directory.
   * @internal
   */
  readonly place?: AgentPlace;
  /**
   * The directory of service files. Without this option, instances that came from files are left as they are.
   * @internal
   */
  readonly directory?: {
    /** True if a directory is configured. The agent then joins as soon as it starts. */
    readonly isSet: boolean;
    /** Reads the service files. @throws Error if the directory cannot be read. */
    readonly read: () => Promise<ServiceFiles>;
  };
}

/** How an agent calls the cluster. */
export interface AgentLink {
  /** Calls one member once, without retries. */
  call<N extends AgentCall>(name: N, request: PeerRequest<N>): Promise<PeerReply<N>>;
}

export interface AgentParts {
  readonly link: AgentLink;
  readonly write: AgentWrite;
  readonly self: { info(): Pick<NodeInfo, "name" | "ip"> };
  readonly identity: Pick<IdentityFile, "current" | "setAgentKey" | "setAgentName" | "setOwnIp">;
  readonly network: Pick<HostNetwork, "interfaces">;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  /** Called when the agent is no longer idle. Its node must then send heartbeats for it. */
  readonly onStart?: () => void;
  /** Returns the interval for routine work that a small cluster does every `smallMs`. Default: that same interval. */
  readonly routineMs?: (smallMs: number) => number;
}

/**
 * The agent of a machine, on a node of any role. It has a lease, runs the checks of its instances, and reports their results.
 * It stores only its key and its name; its instances are stored in the cluster.
 *
 * The agent is *idle* until it first joins, or until {@link start} finds that it is needed. It then runs a loop that is either
 * *joining*, *syncing* (receiving its checks), or *resting*, until it is *stopped*. The heartbeats of its node renew its lease in all
 * these states, and their answers end the rest. Every call and every heartbeat carries the agent's identity and address. If they
 * differ from the record of its machine, they are refused, and the agent joins again.
 */
export class Agent {
  /**
   * Results of checks are sent only when this has resolved. The code that creates the node sets it, so that no instance passes
   * with a definition that a waiting request is about to replace.
   * @internal
   */
  beforeResults: (() => Promise<void>) | undefined;
  /**
   * Changes with the definitions, modes, and health of the agent's instances, as heartbeats report them.
   * @internal
   */
  instancesVersion = "";
  readonly #parts: AgentParts;
  readonly #options: AgentOptions;
  readonly #checker: Checker;
  readonly #meta: OwnMeta;
  readonly #directory: ServiceDirectory | undefined;
  readonly #stopped = new AbortController();
  #sender: ReportSender | undefined;
  /**
   * The current or last attempt to register this agent with the cluster; it resolves with the agent's id. It is cleared when the
   * attempt fails, or when the cluster refuses a later call of the agent.
   */
  #joined: Promise<string> | undefined;
  /** True once the loop has started. The loop runs until the agent is stopped. */
  #isRunning = false;
  /** The version of the checks that the agent has received, and those checks. */
  readonly #received = { version: "", checks: [] as AssignedCheck[] };
  /** Resolves when a heartbeat has shown, since the last sync began, that another sync is needed. */
  #isOutdated = Promise.withResolvers<void>();
  /** The message of the refusal that was last logged; undefined after a successful sync. */
  #problem: string | undefined;
  /** True if the last refusal lasts until an operator acts. A lost lease does not, because the agent joins again. */
  #isRefusedForGood = false;
  /** The addresses of this machine, read before each heartbeat and each sync. */
  #addresses: string[] = [];
  /** True if an interface of the machine has ever had the configured `Ip`. If none has, the machine is behind NAT. */
  #hasHadIp: boolean;
  /** The address that the cluster had recorded for this machine at the last sync. */
  #knownAddress: string | undefined;
  /** For how long the servers have refused this agent, since its last sync, because its name is taken. */
  #refusedMs = 0;
  /** The name that this node keeps in the cluster, and why, if that is not the configured name. */
  #keptName: KeptName | undefined;

  constructor(parts: AgentParts, options: AgentOptions & { readonly checks: CheckerOptions }) {
    const { link, write, clock, rng, logger } = parts;
    this.#parts = parts;
    this.#options = options;
    this.#hasHadIp = parts.identity.current.ownIp === parts.self.info().ip;
    this.#meta = new OwnMeta(options);
    this.#readAddresses();
    this.#directory =
      options.directory &&
      new ServiceDirectory({
        read: options.directory.read,
        write,
        signal: this.#stopped.signal,
        clock,
        rng,
        logger,
        onMeta: (meta) => {
          this.#meta.setFiles(meta);
          this.#isOutdated.resolve();
        },
        credentials: () => this.credentials(),
        stored: async () => link.call("agent.instances", await this.credentials()),
      });
    const onState = (key: string) => this.#sender?.changed(key);
    const isOwnCheck = (check: AssignedCheck) => this.#directory?.hasCheck(check);
    this.#checker = new Checker({ clock, rng, logger, onState, isOwnCheck }, options.checks);
  }

  /**
   * Starts the agent if this node was an agent before its restart, or has a service directory or metadata.
   * @param isNeeded - starts the agent in any case.
   */
  start(isNeeded = false): void {
    const wasAgent = this.#parts.identity.current.agentKey !== undefined;
    if (isNeeded || wasAgent || this.#options.directory?.isSet || !this.#meta.isEmpty) void this.#run();
  }

  /** Reads the service files again. */
  reload(): void {
    this.#directory?.reload();
  }

  /** Returns what the next heartbeat of the node must carry for this agent; undefined if it is idle or stopped, or has no key yet. */
  heartbeat(): AgentCredentials | undefined {
    const { agentKey } = this.#parts.identity.current;
    if (!this.#isRunning || this.#stopped.signal.aborted || agentKey === undefined) return undefined;
    this.#readAddresses();
    void this.#rememberIp();
    return this.#credentialsWith(agentKey);
  }

  /** Takes the answer to a heartbeat that has carried this agent. */
  answered({ checksVersion, instancesVersion, wantsVotes }: AgentAnswer): void {
    this.instancesVersion = instancesVersion ?? this.instancesVersion;
    if (checksVersion !== this.#received.version) this.#isOutdated.resolve();
    if (wantsVotes) this.#sender?.sendAll();
  }

  /**
   * Stops the agent, and tells the cluster. The leader then checks the ports of the agent's instances, so that a program which ends in
   * a shutdown is out of use at once. The lease stays, because the node may only be restarting.
   */
  async announceStop(): Promise<void> {
    const { link, clock } = this.#parts;
    const credentials = this.heartbeat();
    this.stop();
    if (credentials === undefined) return;
    const over = new AbortController();
    // After a failure, the leader notices the silence instead.
    const announced = link.call("agent.stop", credentials).catch(() => undefined);
    await Promise.race([announced, sleep(clock, ANNOUNCE_MS, over.signal)]);
    over.abort();
  }

  stop(): void {
    this.#stopped.abort();
    this.#isOutdated.resolve();
    this.#sender?.stop();
    this.#checker.stop();
  }

  /**
   * Joins the cluster if necessary. Returns the id of this agent once it has a lease and is a node of the catalog.
   * @throws DisterError `DISTER_ERR_FORBIDDEN` without the right, `DISTER_ERR_CONFLICT` if another agent has its name, and the
   * errors of a write.
   */
  async join(): Promise<string> {
    const { clock } = this.#parts;
    if (this.#stopped.signal.aborted) throw new DisterError("DISTER_ERR_STOPPED", { what: "the agent" });
    const attempt = () => this.#joinOnce();
    const id = await retryUntilKnown({ clock, holdMs: JOIN_HOLD_MS, requestId: "", isRead: true, attempt });
    void this.#run();
    return id;
  }

  /** Returns the identity that the agent sends with every call. At the first use, this creates the key and writes it to disk. */
  async credentials(): Promise<AgentCredentials> {
    const { identity, rng } = this.#parts;
    if (identity.current.agentKey === undefined) await identity.setAgentKey(Buffer.from(rng.bytes(32)).toString("hex"));
    return this.#credentialsWith(identity.current.agentKey!);
  }

  #credentialsWith(key: string): AgentCredentials {
    const { identity, self } = this.#parts;
    const { name, ip } = self.info();
    const { token: secret, place = { directory: "", boot: "" } } = this.#options;
    return {
      key,
      name: this.#keptName?.name ?? name,
      lastName: identity.current.agentName,
      secret,
      place,
      leaseMs: this.#leaseMs,
      ip: this.#hasLostIp ? "" : ip,
      addresses: this.#addresses,
      knownAddress: this.#knownAddress,
      isCopy: this.#refusedMs > COPY_LEASES * this.#leaseMs,
      ...(this.#meta.awaitsUpgrade && { awaitsUpgrade: true }),
    };
  }

  /** What keeps this agent from registering and checking the instances of its machine. */
  get problems(): Finding[] {
    if (!this.#isRefusedForGood) {
      const ofSettings = [...(this.#directory?.problems ?? []), ...this.#meta.problems];
      return [...this.#addressProblems, ...this.#checker.problems, ...ofSettings];
    }
    const title = `The servers refuse the agent (${this.#problem})`;
    return [
      { type: "agent", title, advice: "Its services are neither registered nor checked until the servers accept it." },
    ];
  }

  /** The zone of this machine, by its own settings. It can change when the service files are read again. */
  get zone(): string | undefined {
    return this.#meta.zone;
  }

  /** The {@link zone}, if callers on this machine are to stay in it. */
  get preferredZone(): string | undefined {
    return this.#meta.preferredZone;
  }

  get keptName(): KeptName | undefined {
    return this.#keptName;
  }

  /**
   * Returns the latest result of a check that this agent runs, or undefined before its first result. All checks are critical until
   * a server has sent their definitions, which are not stored on this machine.
   * @internal
   */
  resultOf(key: string): { status: "passing" | "warning" | "critical"; output: string } | undefined {
    if (this.#received.version === "") return { status: "critical", output: "no server has sent this check yet" };
    const vote = this.#checker.vote(key);
    if (vote === undefined) return undefined;
    const status = resultState(vote);
    return status === "unknown" ? undefined : { status, output: vote.output };
  }

  /**
   * What this machine can see itself: the results of its checks, and the ports that it reaches.
   * @internal
   */
  get checker(): Pick<Checker, "keys" | "vote" | "connect"> {
    return this.#checker;
  }

  /** Statistics of the checks that this agent runs. */
  stats(): ReturnType<Checker["stats"]> {
    return this.#checker.stats();
  }

  get #leaseMs(): number {
    return this.#options.leaseMs ?? CONFIG_DEFAULTS.Agent.leaseMs;
  }

  get #hasLostIp(): boolean {
    return this.#hasHadIp && !this.#addresses.includes(this.#parts.self.info().ip);
  }

  get #addressProblems(): Finding[] {
    if (!this.#hasLostIp) return [];
    const title = `The machine no longer has the address ${this.#parts.self.info().ip}, which is the node's Ip`;
    const advice =
      "Set Ip to the new address, and restart the node. If `dister init` or `dister join` has set it up, repeat that command with `--address` and the new address instead.";
    return [{ type: "address", title, advice }];
  }

  /** Stores whether the machine has had the configured `Ip`, so that a restarted node does not take a lost address for that of a NAT. */
  async #rememberIp(): Promise<void> {
    const { identity, self } = this.#parts;
    const ownIp = this.#hasHadIp ? self.info().ip : undefined;
    // A full disk must not cost the lease. The next heartbeat tries again.
    if (ownIp !== identity.current.ownIp) await identity.setOwnIp(ownIp).catch(() => undefined);
  }

  #readAddresses(): void {
    const { network, self } = this.#parts;
    const reachable = network.interfaces().filter(({ address, internal }) => !internal && !address.startsWith("fe80:"));
    const before = this.#addresses;
    this.#addresses = reachable.slice(0, AGENT_ADDRESSES_MAX).map(({ address }) => address);
    this.#hasHadIp ||= this.#addresses.includes(self.info().ip);
    if (this.zone === undefined || isDeepStrictEqual(before, this.#addresses)) return;
    this.#meta.sendAgain();
    this.#isOutdated.resolve();
  }

  #joinOnce(): Promise<string> {
    if (this.#joined !== undefined) return this.#joined;
    const joined = this.#joinAsRecorded().then(async (id) => {
      this.#meta.sendAgain();
      await this.#saveName();
      return id;
    });
    this.#joined = joined;
    joined.catch(() => {
      if (this.#joined === joined) this.#joined = undefined;
    });
    return joined;
  }

  /** Joins under the configured name or, if the cluster does not rename the node, under its earlier name. */
  async #joinAsRecorded(): Promise<string> {
    const { link, self } = this.#parts;
    try {
      const id = await link.call("agent.join", { ...(await this.credentials()), name: self.info().name });
      this.#keptName = undefined;
      return id;
    } catch (error) {
      const { recordedName: name, reason } = isDisterError(error, "DISTER_ERR_CONFLICT") ? error.details : {};
      if (typeof name !== "string") throw error;
      this.#keptName = { name, reason: String(reason) };
      return link.call("agent.join", await this.credentials());
    }
  }

  /** A full disk must not keep the agent from working, so a failure is only logged. */
  async #saveName(): Promise<void> {
    const { identity, self, logger } = this.#parts;
    if (this.#stopped.signal.aborted) return;
    await identity.setAgentName(this.#keptName?.name ?? self.info().name).catch((error: Error) => {
      logger.warn("the name of the agent was not saved", { reason: error.message });
    });
  }

  async #run(): Promise<void> {
    const { link, clock, rng, logger } = this.#parts;
    const { signal } = this.#stopped;
    if (this.#isRunning || signal.aborted) return;
    this.#isRunning = true;
    this.#parts.onStart?.();
    this.#sender = new ReportSender({
      clock,
      logger,
      send: async (votes, isAll) => {
        if (this.beforeResults !== undefined) await this.beforeResults();
        await link.call("agent.votes", { ...(await this.credentials()), votes, isAll });
        return undefined;
      },
      agentEveryMs: () => this.#parts.routineMs?.(ALL_EVERY_MS) ?? ALL_EVERY_MS,
      keys: () => this.#checker.keys(),
      vote: (key) => this.#checker.vote(key),
    });
    const periodMs = Math.min(this.#leaseMs / JOINS_PER_LEASE, REFUSED_MS_MAX);
    let wasConnected = false;
    let failures = 0;
    while (!signal.aborted) {
      try {
        this.#readAddresses();
        await this.#rememberIp();
        await this.#joinOnce();
        const hasAll = await this.#sync();
        this.#report(undefined);
        if (!wasConnected) this.#directory?.apply();
        wasConnected = true;
        failures = 0;
        if (hasAll && !signal.aborted) await this.#isOutdated.promise;
      } catch (error) {
        wasConnected = false;
        const isRefused = classifyError(error) === "final";
        const hasLostLease = isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND");
        if (isRefused) this.#joined = undefined;
        if (isRefused && !signal.aborted) this.#report(error);
        const delayMs = isRefused && !hasLostLease ? withJitter(periodMs, rng) : backoffMs(failures++, rng, BACKOFF);
        if (isDisterError(error, "DISTER_ERR_CONFLICT") && error.details["condition"] !== "belowLimit")
          this.#refusedMs += delayMs;
        await sleep(clock, delayMs, signal);
      }
    }
  }

  /**
   * Sends the metadata of the machine if the cluster lacks it, and receives the next page of the checks that the agent must run.
   * @returns true if it was the last page.
   */
  async #sync(): Promise<boolean> {
    const received = this.#received;
    await this.#directory?.firstRead;
    this.#isOutdated = Promise.withResolvers();
    const meta = this.#meta.unsent;
    const request = { ...(await this.credentials()), version: received.version, offset: received.checks.length, meta };
    const { address, version, total, checks, meta: outcome } = await this.#parts.link.call("agent.sync", request);
    if (meta !== undefined) this.#meta.answered(meta, outcome);
    this.#knownAddress = address;
    this.#refusedMs = 0;
    if (this.#stopped.signal.aborted || (version === received.version && checks.length === 0)) return true;
    if (version !== received.version) Object.assign(received, { version, checks: [] });
    received.checks.push(...checks);
    for (const check of checks) this.#checker.set(check);
    if (received.checks.length < total) return false;
    const keys = new Set(received.checks.map(({ key }) => key));
    for (const key of [...this.#checker.keys()]) if (!keys.has(key)) this.#checker.delete(key);
    return true;
  }

  /** Logs each new refusal once, and logs when the refusals have ended. `error` is undefined after a success. */
  #report(error: unknown): void {
    const { logger } = this.#parts;
    const problem = error === undefined ? undefined : (error as Error).message;
    // A client node without a token is in order as long as it has neither services nor metadata to register.
    const needsToken = this.#options.directory?.isSet === true || !this.#meta.isEmpty;
    const lacksToken = isDisterError(error, "DISTER_ERR_FORBIDDEN") && needsToken;
    this.#isRefusedForGood = isDisterError(error, "DISTER_ERR_CONFLICT") || lacksToken;
    if (problem === this.#problem) return;
    this.#problem = problem;
    if (problem === undefined) logger.info("the agent has a lease again");
    else logger.warn("the agent has no lease", { reason: problem });
  }
}
