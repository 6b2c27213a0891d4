import { isUtf8 } from "node:buffer";
import { DisterError, LIMITS } from "@dister/types";
import type { AdapterRelay, AdapterReply, RelayedRequest } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import { errorReply, NAME_TAKEN_HEADER, RETRYABLE_HEADER } from "../base/errors.ts";
import { REASON_HEADER } from "../services/instance-health.ts";
import { AcceptedRequests, type Written } from "./accepted-requests.ts";
import { AgentMemory, keyOf, type MemoryComponents } from "./agent-memory.ts";
import type { Briefing } from "./briefing.ts";
import { type Confirmation, confirmationOf } from "./confirmation.ts";
import { asksForHealth, type LocalRequest, localRequestOf, type Sent } from "./local-call.ts";

/** Milliseconds between two rounds of background work. A waiting request looks at the connection every `POLL_MS`. */
const ROUND_MS = 1_000;
const POLL_MS = 100;
/**
 * An outage begins after this many milliseconds without a server. A shorter gap is only a change of server, or the start of this
 * node.
 */
const OUTAGE_MS_MIN = 1_500;
/**
 * How long a new request waits for the kept requests, in milliseconds. For a write, each delivery starts this time again: if writes
 * were kept faster than they are delivered, the queue would never end.
 */
const DELIVERY_WAIT_MS = 2_000;
/** How often the inventory is refreshed while a server answers, in milliseconds. */
const BRIEFING_MS = 10_000;
/** How long a request for the health of a service waits for a server, in milliseconds. A load balancer takes a late reply for a failure. */
const HEALTH_WAIT_MS = 400;

interface Answer extends Pick<AdapterReply, "status" | "logId"> {
  readonly text: string;
}

export interface KeepingComponents extends MemoryComponents {
  readonly relay: AdapterRelay;
  /** Returns the version of the cluster's access rules, or undefined while no server with a leader answers. */
  readonly rules: () => number | undefined;
  /** Returns the id of the followed cluster, which a restore changes. Empty until a server was found. */
  readonly cluster: () => string;
  /** Returns a text that changes with the instances of this node's agent. */
  readonly instancesVersion: () => string;
}

/**
 * A relay that lets the agent of a client node work through an outage (docs/reference/agents.md). Its {@link AgentMemory} stores
 * a copy of this machine's services and checks, and a queue of writes. The relay is in one of three states:
 *
 * - Connected, with an empty queue: servers answer all requests, and the copy is refreshed from a server at intervals.
 * - Cut off: requests about this machine are answered from the copy, and the writes among them are queued ("kept").
 * - Connected, with queued writes: they are delivered one at a time, before any later write of the agent.
 *
 * When a restored cluster replaces the followed one, the writes that the former has accepted are queued again. Those that the
 * backup contains are not delivered, because they would undo later changes. The relay then confirms the services that were in use.
 */
export class KeepingRelay implements AdapterRelay {
  readonly #components: KeepingComponents;
  readonly #agentToken: string | undefined;
  readonly #memory: AgentMemory;
  readonly #accepted = new AcceptedRequests();
  /** The cluster that has accepted those requests. */
  #cluster = "";
  /** The last log id in the backup from which that cluster was restored; 0 if it names none, and undefined until it was asked. */
  #backupLogId: number | undefined;
  /** What the restored cluster has yet to be told. */
  #confirmation: Confirmation | undefined;
  /** The version of the agent's instances before the inventory was last fetched. */
  #instancesVersion = "";
  readonly #stopped = new AbortController();
  /** The secrets of the tokens that were used since this node started and whose rights are cached for outages, by their hash. */
  readonly #secrets = new Map<string, string | undefined>([[keyOf(undefined), undefined]]);
  /**
   * The calls to a server that were still open when an outage began and their writes were queued. The queue is delivered only
   * after these calls have ended, so that none of them can take effect after a later write.
   */
  readonly #abandoned = new Set<Promise<unknown>>();
  #connectedMs: number;
  #deliveredMs = 0;
  #briefingDueMs = 0;
  /** True if a server's reply has contradicted the inventory since the last fetch began. */
  #isContradicted = false;
  /** The last refresh of the inventory. They run one at a time, so that an older briefing cannot replace a newer one. */
  #refreshing = Promise.resolve();
  /** The number of writes that a server has accepted directly, without having been queued during an outage. */
  #writeCount = 0;

  constructor(components: KeepingComponents, agentToken: string | undefined) {
    this.#components = components;
    this.#agentToken = agentToken;
    this.#memory = new AgentMemory(components);
    this.#connectedMs = components.clock.nowMs();
  }

  async start(): Promise<void> {
    await this.#memory.load();
    void this.#run();
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#save();
  }

  /** Identifies a caller. For a token with stored rights, the name of its account is known without a server. */
  identify: AdapterRelay["identify"] = (caller) => {
    const { account, secret } = this.#components.relay.identify(caller);
    return { secret, account: this.#memory.rightsOf(secret)?.token?.name ?? account };
  };

  /** Resolves when no queued write is left, or none has been delivered for `DELIVERY_WAIT_MS`. */
  async delivery(): Promise<void> {
    const { clock } = this.#components;
    this.#noticeRestore();
    const startMs = clock.nowMs();
    const endMs = (): number => Math.max(startMs, this.#deliveredMs) + DELIVERY_WAIT_MS;
    while (this.#memory.kept.length > 0 && clock.nowMs() < endMs()) await sleep(clock, POLL_MS);
  }

  async send(request: RelayedRequest): Promise<AdapterReply> {
    const { relay, clock } = this.#components;
    const memory = this.#memory;
    const { method, url, secret, body } = request;
    if (!url.startsWith("/v1/agent/")) return relay.send(request);
    this.#noticeRestore();
    const local = localRequestOf(method, url);
    if (local !== undefined && asksForHealth(local)) return this.#sendForHealth(request, local);
    const startMs = clock.nowMs();
    const endMs = () => (method === "GET" ? startMs : Math.max(startMs, this.#deliveredMs)) + DELIVERY_WAIT_MS;
    while (memory.kept.length > 0 && !this.#isCutOff() && clock.nowMs() < endMs()) await sleep(clock, POLL_MS);

    const sent = { url, secret, body: Buffer.from(body).toString() };
    const canAnswer = () =>
      local !== undefined && body.length <= LIMITS.consulBodyBytesMax && isUtf8(body) && memory.canAnswer(secret);
    if (canAnswer() && (memory.kept.length > 0 || this.#isCutOff())) return memory.answer(local!, sent);
    if (method !== "GET" && memory.kept.length > 0) {
      const reason = "the agent cannot verify this request alone, and earlier ones wait for a server. Try again later";
      throw new DisterError("DISTER_ERR_NO_SERVER", { reason });
    }
    const reply = await this.#attempt(request, canAnswer);
    if (reply === undefined) return memory.answer(local!, sent);
    if (reply.status === 200 && url.startsWith("/v1/agent/leave")) {
      memory.inventory &&= { ...memory.inventory, services: [], checks: [] };
      this.#accepted.take(undefined);
    }
    if (reply.status !== 200 || local === undefined) return reply;
    if (method !== "GET") {
      this.#writeCount++;
      this.#accepted.add({ ...sent, logId: reply.logId }, clock.wallMs());
      this.#noticeRestore();
    }
    await this.#prepareForOutage(secret);
    if (method !== "GET") memory.applied(local, sent);
    return reply;
  }

  /** Answers a request under `agent/health`: by a server if one replies at once, and otherwise from this node's own results. */
  async #sendForHealth(request: RelayedRequest, local: LocalRequest): Promise<AdapterReply> {
    const { clock } = this.#components;
    const memory = this.#memory;
    const sent = { url: request.url, secret: request.secret, body: "" };
    const canAnswer = (): boolean => memory.canAnswer(sent.secret);
    if (canAnswer() && (memory.kept.length > 0 || this.#isCutOff())) return memory.answer(local, sent);
    const reply = await this.#attempt(request, canAnswer, clock.nowMs() + HEALTH_WAIT_MS);
    if (reply === undefined) return memory.answer(local, sent);
    if (!(REASON_HEADER in reply.headers) && reply.status !== 404) return reply;
    await this.#prepareForOutage(sent.secret);
    if (!memory.contradicts(local, sent, reply)) return reply;
    // The inventory learns of a drain before the caller does, so that an outage cannot take the drain back.
    this.#isContradicted = true;
    await this.#refreshBeforeReply();
    return reply;
  }

  /** Stores the rights of a token that a server has accepted, and the first inventory, so that an outage can begin at any time. */
  async #prepareForOutage(secret: string | undefined): Promise<void> {
    if (this.#memory.inventory === undefined) await this.#refreshBeforeReply();
    if (this.#memory.rightsOf(secret) === undefined) await this.#brief(secret).catch(() => undefined);
    else if (this.#memory.rights.has(keyOf(secret))) this.#secrets.set(keyOf(secret), secret);
  }

  async #refreshBeforeReply(): Promise<void> {
    const ended = new AbortController();
    const refreshed = this.#refreshInTurn().catch(() => undefined);
    await Promise.race([refreshed, sleep(this.#components.clock, HEALTH_WAIT_MS, ended.signal)]);
    ended.abort();
  }

  /**
   * Sends a request to a server, and returns the reply. Returns undefined if an outage has begun meanwhile or `endMs` has passed, and this node can
   * answer from its own copy of the data.
   */
  async #attempt(
    request: RelayedRequest,
    canAnswer: () => boolean,
    endMs = Number.POSITIVE_INFINITY,
  ): Promise<AdapterReply | undefined> {
    const { relay, clock } = this.#components;
    const ended = new AbortController();
    const abandoned = new AbortController();
    const signal = AbortSignal.any([request.signal, abandoned.signal]);
    const attempt = relay.send({ ...request, signal }).catch(errorReply);
    void attempt.then(() => {
      ended.abort();
      this.#abandoned.delete(attempt);
    });
    while (!ended.signal.aborted) {
      if ((this.#isCutOff() || clock.nowMs() >= endMs) && canAnswer()) {
        if (request.method !== "GET") this.#abandoned.add(attempt);
        abandoned.abort();
        return undefined;
      }
      await sleep(clock, POLL_MS, ended.signal);
    }
    const reply = await attempt;
    return reply.status === 500 && RETRYABLE_HEADER in reply.headers && canAnswer() ? undefined : reply;
  }

  #isCutOff(): boolean {
    const { rules, clock } = this.#components;
    if (rules() !== undefined) this.#connectedMs = clock.nowMs();
    return clock.nowMs() - this.#connectedMs >= OUTAGE_MS_MIN;
  }

  #noticeRestore(): void {
    const former = this.#cluster;
    this.#cluster = this.#components.cluster();
    if (former === "" || former === this.#cluster) return;
    const { inventory } = this.#memory;
    this.#backupLogId = undefined;
    this.#confirmation = inventory && confirmationOf(inventory);
    this.#memory.repeat(this.#accepted.take(inventory));
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      try {
        if (!this.#isCutOff()) await this.#catchUp();
      } catch {
        // No server has answered, and the next round tries again.
      }
      if (signal.aborted) return;
      await this.#save();
      await sleep(this.#components.clock, ROUND_MS, signal);
    }
  }

  async #catchUp(): Promise<void> {
    const { rules } = this.#components;
    const memory = this.#memory;
    this.#noticeRestore();
    while (memory.kept.length > 0) await this.#deliverOldest();
    await this.#confirm();
    for (const key of new Set([keyOf(undefined), ...memory.rights.keys()])) {
      if (rules() === undefined || memory.rights.get(key)?.rules === rules()) continue;
      if (this.#secrets.has(key)) await this.#brief(this.#secrets.get(key));
      else memory.rights.delete(key);
    }
    await this.#refreshInTurn();
  }

  #refreshInTurn(): Promise<void> {
    const refresh = (): Promise<void> => this.#refreshInventory();
    this.#refreshing = this.#refreshing.then(refresh, refresh);
    return this.#refreshing;
  }

  async #refreshInventory(): Promise<void> {
    const { instancesVersion, clock } = this.#components;
    const memory = this.#memory;
    const version = instancesVersion();
    if (clock.nowMs() < this.#briefingDueMs && version === this.#instancesVersion && !this.#isContradicted) return;
    this.#isContradicted = false;
    const writeCount = this.#writeCount;
    const cluster = this.#cluster;
    const briefing = await this.#brief(this.#agentSecret(), "?inventory");
    this.#noticeRestore();
    // Discard the briefing if a write was acknowledged in the meantime, because the briefing may lack it.
    if (this.#writeCount !== writeCount || memory.kept.length > 0 || this.#cluster !== cluster) return;
    memory.inventory = briefing?.inventory;
    memory.ownResults.forgetEnded();
    if (briefing?.inventory !== undefined) this.#accepted.follow(briefing.inventory, briefing.logId);
    this.#briefingDueMs = clock.nowMs() + BRIEFING_MS;
    this.#instancesVersion = version;
  }

  /** @throws DisterError if the token of the agent would be sent without TLS. */
  #agentSecret(): string | undefined {
    return this.identify({ secret: this.#agentToken, address: "127.0.0.1", channel: "loopback" }).secret;
  }

  /** A refusal is ignored, because the services then only wait for their first results. */
  async #confirm(): Promise<void> {
    const confirmation = this.#confirmation;
    if (confirmation === undefined) return;
    const body = JSON.stringify(confirmation);
    await this.#exchange("PUT", { url: "/v1/agent/dister-confirm", body, secret: this.#agentSecret() });
    if (this.#confirmation === confirmation) this.#confirmation = undefined;
  }

  async #isInBackup({ logId }: Written): Promise<boolean> {
    if (logId === undefined) return false;
    this.#backupLogId ??= (await this.#brief(this.#agentSecret(), "?inventory"))?.backupLogId ?? 0;
    return logId <= this.#backupLogId;
  }

  async #deliverOldest(): Promise<void> {
    const memory = this.#memory;
    await Promise.all(this.#abandoned);
    const request = memory.kept[0]!;
    const {
      status,
      text: reason,
      logId,
    } = (await this.#isInBackup(request))
      ? { status: 200, text: "", logId: request.logId }
      : await this.#exchange("PUT", { ...request, ...memory.current(request) });
    const wallMs = request.report?.wallMs ?? this.#components.clock.wallMs();
    if (status === 200) this.#accepted.add({ ...request, logId }, wallMs);
    else {
      const { url, serviceId, owner: token } = request;
      this.#components.logger.warn("kept request refused", {
        path: url.split("?")[0],
        serviceId,
        token,
        status,
        reason,
      });
    }
    memory.kept = memory.kept.filter((one) => one !== request);
    this.#deliveredMs = this.#components.clock.nowMs();
    this.#briefingDueMs = 0;
    await this.#save();
  }

  /**
   * Asks a server for the rights of a token, and stores them for use during an outage. If the server refuses the token, its
   * stored rights are deleted.
   */
  async #brief(secret: string | undefined, query = ""): Promise<(Briefing & Pick<Answer, "logId">) | undefined> {
    const rules = this.#components.rules() ?? -1;
    const { status, text, logId } = await this.#exchange("GET", {
      url: `/v1/agent/dister-briefing${query}`,
      body: "",
      secret,
    });
    if (status >= 500) throw new DisterError("DISTER_ERR_NO_SERVER", { reason: text });
    if (status !== 200) {
      this.#memory.rights.delete(keyOf(secret));
      if (secret !== undefined) this.#secrets.delete(keyOf(secret));
      return undefined;
    }
    const briefing = JSON.parse(text) as Briefing;
    const confirmed = briefing.rights.hasTokens ? secret : undefined;
    this.#memory.rights.set(keyOf(confirmed), { ...briefing.rights, rules });
    this.#secrets.set(keyOf(confirmed), confirmed);
    return { ...briefing, logId };
  }

  /**
   * Sends a Consul request to a server, and returns the status and text of the reply.
   * @throws DisterError if no server answers or the failure is temporary. The request must then be repeated.
   */
  async #exchange(method: "GET" | "PUT", { url, body, secret }: Sent): Promise<Answer> {
    const { signal } = this.#stopped;
    const changes = method === "GET" ? [] : (["services"] as const);
    const request = {
      method,
      url,
      secret,
      body: Buffer.from(body),
      waitMs: 0,
      changes,
      signal,
      isCommand: method !== "GET",
    };
    const { status, headers, body: received, logId } = await this.#components.relay.send(request);
    signal.throwIfAborted();
    const text = received instanceof Uint8Array ? Buffer.from(received).toString() : [...received].join("");
    if (RETRYABLE_HEADER in headers || NAME_TAKEN_HEADER in headers)
      throw new DisterError("DISTER_ERR_NO_SERVER", { reason: text });
    return { status, text, logId };
  }

  #save(): Promise<void> {
    return this.#memory.save().catch(({ message: reason }: Error) => {
      this.#components.logger.error("the file of the agent is unusable", { reason });
    });
  }
}
