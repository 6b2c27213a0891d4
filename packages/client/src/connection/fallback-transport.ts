import { DisterError, isDisterError, type Timer } from "@dister/types";
import { ROUTES } from "@dister/types/internal";
import { isNodeFailure } from "./caller.ts";
import type { Platform } from "./platform.ts";
import { type Attempt, type Cancel, type EncodedCall, type Outcome, ReplyError, type Transport } from "./transport.ts";

/** A node, and a transport that is used for no other node. */
export interface Link {
  readonly url: string;
  readonly transport: Transport;
}

interface FallbackParts {
  readonly clock: Platform["clock"];
  /** Returns new links to the servers, in the order in which they are to be tried. */
  readonly servers: () => Link[];
  readonly report: (error: Error) => void;
}

interface OpenAttempt {
  readonly attempt: Attempt;
  link: Link;
  cancel: Cancel;
  /** The error from the first node that this attempt failed at. */
  error?: DisterError;
}

/** Silence is counted in ticks, so that a pause of this process does not count as a pause of the node. */
const TICK_MS = 500;
/** Ticks of silence before a node is probed: the first number while a reply is due, the second while only long polls are open. */
const PROBE_TICKS = 2;
const IDLE_PROBE_TICKS = 6;
/** Ticks in which a node must answer a probe. */
const ANSWER_TICKS = 3;

/**
 * Sends the calls for the local node to the servers while that node is down or hangs. The client never leaves a local node that
 * answers, even if the node has lost its servers, because the node can answer from its cache.
 *
 * The transport is in one of two states: it uses the local node (`#servers` is empty), or it is in a *fallback*. A fallback tries
 * each server once, and stays at the first that works. It ends when no server is left, when the local node is ready, or when the
 * local node answers before any server has answered.
 */
export class FallbackTransport implements Transport {
  readonly #local: Link;
  readonly #parts: FallbackParts;
  readonly #open = new Set<OpenAttempt>();
  /** The open probe of each node, with the function that cancels it. */
  readonly #probes = new Map<Link, Cancel>();
  /**
   * While the node on this machine is down: the server that gets the calls instead, followed by the servers that have not been
   * tried yet. Empty while calls go to the local node.
   */
  #servers: Link[] = [];
  /** The failure of the local node that started the latest fallback. */
  #localError: DisterError | undefined;
  /**
   * The access token of the last call. The requests that test whether a node is alive send the same token, because they share a
   * WebSocket with the calls, and a WebSocket uses one token at a time.
   */
  #token = "";
  /** Whether the node in use has answered since it was chosen. */
  #hasAnswered = false;
  #silentTicks = 0;
  #unansweredTicks = 0;
  #tick: Timer | undefined;

  constructor(local: Link, parts: FallbackParts) {
    this.#local = local;
    this.#parts = parts;
  }

  get fallbackUrl(): string | undefined {
    return this.#servers[0]?.url;
  }

  get #current(): Link {
    return this.#servers[0] ?? this.#local;
  }

  send(attempt: Attempt): Cancel {
    if (isAboutNode(attempt.call)) return this.#local.transport.send(attempt);
    const open: OpenAttempt = { attempt, link: this.#current, cancel: () => false };
    this.#token = attempt.token;
    this.#start(open);
    return () => {
      const isSent = open.cancel();
      this.#open.delete(open);
      this.#closeIfUnused(open.link);
      return isSent;
    };
  }

  canPush(): boolean {
    return this.#current.transport.canPush(this.#current.url);
  }

  close(): void {
    this.#tick?.cancel();
    for (const cancel of this.#probes.values()) cancel();
    for (const { transport } of [this.#local, ...this.#servers]) transport.close();
  }

  #start(open: OpenAttempt): void {
    const { attempt } = open;
    const link = this.#current;
    const onPush = (message: object): void => {
      this.#heardFrom(link);
      attempt.onPush!(message);
    };
    const onOutcome = (outcome: Outcome): void => {
      if (!this.#open.delete(open)) return;
      this.#observe(link, outcome);
      this.#finish(open, outcome);
    };
    this.#open.add(open);
    open.link = link;
    open.cancel = link.transport.send({ ...attempt, url: link.url, onPush: attempt.onPush && onPush, onOutcome });
    this.#tick ??= this.#parts.clock.setTimer(TICK_MS, () => this.#check());
  }

  /**
   * Delivers the outcome of an attempt. If the node was unreachable and repeating is safe, sends the attempt to the next node
   * instead, which does not use up one of the caller's retries.
   */
  #finish(open: OpenAttempt, outcome: Outcome, isLocalBack = false): void {
    const { attempt, link } = open;
    this.#closeIfUnused(link);
    if (!isUnreachable(outcome)) return attempt.onOutcome(outcome);
    const isPlainRead = ROUTES[attempt.call.name].effect === "read" && !attempt.isWaiting;
    if (outcome.effect === "unknown" && !isPlainRead) return attempt.onOutcome(outcome);
    open.error ??= outcome;
    if (this.#current === this.#local && !isLocalBack) attempt.onOutcome(open.error);
    else this.#start(open);
  }

  #observe(link: Link, outcome: Outcome): void {
    const hasFailed = outcome instanceof DisterError && isNodeFailure(outcome);
    if (!hasFailed || (link === this.#local && !isUnreachable(outcome))) return this.#heardFrom(link);
    if (link !== this.#current) return;
    if (link === this.#local) this.#localError = outcome;
    this.#moveTo(link === this.#local ? this.#parts.servers() : this.#servers.slice(1), outcome);
  }

  #heardFrom(link: Link): void {
    if (link !== this.#current) return;
    const isNewServer = link !== this.#local && !this.#hasAnswered;
    this.#silentTicks = 0;
    this.#unansweredTicks = 0;
    this.#hasAnswered = true;
    if (!isNewServer) return;
    const message = `${this.#localError!.message}. Using the server ${link.url} until the local node is back`;
    const details = { peer: this.#local.url, fallback: link.url };
    this.#parts.report(new DisterError("DISTER_ERR_PEER_UNREACHABLE", details, { message }));
  }

  /**
   * Sends further calls to the first of `servers`, or to the local node if the list is empty. If the node that was used so far
   * still answers, its open calls finish there, except for long polls.
   */
  #moveTo(servers: Link[], failure?: DisterError): void {
    const left = this.#current;
    this.#servers = servers;
    this.#silentTicks = 0;
    this.#unansweredTicks = 0;
    if (left === this.#current) return;
    this.#probes.get(left)?.();
    this.#probes.delete(left);
    for (const open of [...this.#open].filter(({ link }) => link === left)) {
      const { call, isWaiting } = open.attempt;
      // Leave a call that cannot be repeated at the old node, where it may still get its reply.
      if (ROUTES[call.name].effect === "once" || !(failure || isWaiting || !this.#hasAnswered)) continue;
      const reason = failure?.details["reason"] ?? "moved to another node";
      const details = { peer: left.url, reason, sent: open.cancel() };
      const error = new DisterError("DISTER_ERR_PEER_UNREACHABLE", details, failure && { cause: failure });
      if (this.#open.delete(open)) this.#finish(open, error, failure === undefined);
    }
    this.#hasAnswered = false;
    this.#closeIfUnused(left);
  }

  #check(): void {
    const link = this.#current;
    const attempts = [...this.#open].filter((open) => open.link === link).map(({ attempt }) => attempt);
    const isIdle = link === this.#local && attempts.length === 0;
    this.#tick = isIdle ? undefined : this.#parts.clock.setTimer(TICK_MS, () => this.#check());
    if (link !== this.#local) this.#probe(this.#local, "node.ready", (outcome) => this.#considerReturn(outcome));
    const isDue = attempts.some(({ isWaiting }) => !isWaiting);
    // While no reply is due, the WebSocket's own pings detect a dead node, so no probe is needed.
    if (attempts.length === 0 || (!isDue && this.#hasAnswered && this.canPush())) return;
    if (++this.#silentTicks < (isDue ? PROBE_TICKS : IDLE_PROBE_TICKS)) return;
    this.#probe(link, "node.live", (outcome) => this.#observe(link, outcome));
    if (this.#unansweredTicks++ < ANSWER_TICKS) return;
    const reason = `no reply for ${this.#silentTicks * TICK_MS} ms`;
    this.#observe(link, new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: link.url, reason }));
  }

  #considerReturn(outcome: Outcome): void {
    if (!(outcome instanceof DisterError) || (outcome instanceof ReplyError && !this.#hasAnswered)) this.#moveTo([]);
  }

  /** Asks a node whether it is alive or ready. Does nothing while an earlier probe of this node is open. */
  #probe(link: Link, name: "node.live" | "node.ready", receive: (outcome: Outcome) => void): void {
    if (this.#probes.has(link)) return;
    const call = { name, query: undefined, body: undefined, requestId: undefined };
    const onOutcome = (outcome: Outcome): void => void (this.#probes.delete(link) && receive(outcome));
    const attempt = { call, url: link.url, token: this.#token, isWaiting: false, onPush: undefined, onOutcome };
    this.#probes.set(link, link.transport.send(attempt));
  }

  #closeIfUnused(link: Link): void {
    if (link === this.#local || link === this.#current) return;
    if (![...this.#open].some((open) => open.link === link)) link.transport.close();
  }
}

/** Whether a call asks about the node itself, so that no other node can answer in its place. */
function isAboutNode({ name, query }: EncodedCall): boolean {
  if (name === "cluster.snapshot") return query?.["consistency"] === "local";
  return name.startsWith("node.") || ["cluster.status", "cluster.clients", "audit.list"].includes(name);
}

/**
 * Whether this client could not reach the node. A reply with the same error code does not count, because it proves that the node
 * runs.
 */
function isUnreachable(outcome: Outcome): outcome is DisterError {
  return isDisterError(outcome, "DISTER_ERR_PEER_UNREACHABLE") && !(outcome instanceof ReplyError);
}
