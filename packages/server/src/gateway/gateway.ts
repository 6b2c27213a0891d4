import { type OpenRequest, RequestNumbers, storedRequestId } from "@dister/model/access";
import type { CoreStatus, RaftNode } from "@dister/raft/internal";
import { decodeCommand } from "@dister/store";
import { commandGrowth, commandStateVersion, encodeStamped, restampCommand } from "@dister/store/internal";
import {
  type Clock,
  type Command,
  type CommandOutcome,
  DisterError,
  isDisterError,
  LIMITS,
  type Logger,
  logIdIndex,
  NO_LOGGER,
  type NodeId,
  type StampedCommand,
  type StateReader,
} from "@dister/types";
import { type Authorization, stateVersionOf } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { Peers } from "../peers/peers.ts";
import { Deadlines } from "./deadlines.ts";
import { decodeBatch, decodeResults, encodeBatch, encodeResults } from "./forwarded-writes.ts";
import { LogClock } from "./log-clock.ts";
import { type Attempts, assertRetry, classifyError, RETRY_MS, unknownOutcome } from "./retry.ts";

/** Limits on the requests that a member passes to the leader. */
export interface GatewayOptions {
  /** Maximum time to retry a request, for example without a leader; default 4,000 ms. */
  readonly holdMs: number;
  /**
   * Returns the state version that a command requires. Default: the function of the store.
   * @internal
   */
  readonly stateVersionOf: (command: Command) => number;
  /** Approximate memory of the state beyond which keys can only be deleted, or written for an election; default: no limit. */
  readonly stateBytesMax: number;
}

/**
 * The multiple of its memory limit up to which the state takes each kind of write. Elections and registrations still work when keys
 * have filled the state, and no key can take the last room for registrations.
 */
const SHARES = { keys: 1, elections: 1.05, services: 1.1 } as const;

type Write = Omit<StampedCommand, keyof Times>;
type Times = Pick<StampedCommand, "timeMs" | "wallMs">;

/** A write whose caller waits for its outcome. */
interface OpenWrite extends Write, Attempts {
  /** The request number that the gateway has generated. Undefined if the client has supplied its own request id. */
  readonly numbered: OpenRequest | undefined;
  readonly resolve: (outcome: CommandOutcome) => void;
  readonly reject: (error: unknown) => void;
}

interface Batch {
  readonly writes: OpenWrite[];
  readonly payloads: Uint8Array[];
  bytes: number;
}

/** Log index of a write, or the error that prevented it from being appended. */
type Result = number | DisterError;

/** Writes share a batch only if their deadlines differ by at most this many milliseconds. */
const SHARED_DEADLINE_MS = 100;
/** Size of a batch above which the next write starts another one. */
const BATCH_BYTES = LIMITS.entryPayloadBytesMax;

type GatewayRaft = Pick<
  RaftNode<CommandOutcome>,
  "leader" | "proposeAll" | "whenApplied" | "readBarrier" | "membership"
> & { status(): Pick<CoreStatus, "term" | "commitIndex" | "appliedIndex" | "lastIndex"> };

/**
 * Accepts reads and writes on any member. Writes are forwarded to the leader, and acknowledged when this node has applied them,
 * so that clients read their own writes. Retries use the same request id, which the state machine applies only once, so a change
 * of leader delays a request but does not fail it.
 *
 * The writes of one turn of the event loop share one call, one deadline, and one wait. The reads of one turn share one barrier.
 *
 * An open write is *queued* (in `#queue`), *in an attempt* (proposed here or forwarded), or *waiting for a retry*. Once an
 * attempt may have taken effect, `maybeDone` stays true, and the write can only end with its outcome or with
 * `DISTER_ERR_UNKNOWN_OUTCOME`.
 */
export class Gateway {
  readonly logClock: LogClock;
  readonly #raft: GatewayRaft;
  readonly #state: Pick<StateReader, "outcome" | "refusal" | "stateBytes">;
  readonly #peers: Pick<Peers, "call">;
  readonly #defer: (run: () => void) => void;
  readonly #clock: Clock;
  readonly #isUp: (peer: NodeId) => boolean;
  readonly #self: NodeId;
  readonly #logger: Logger;
  /** True if a write was refused because the state is full, and the state has not been below its limit since. */
  #isFull = false;
  readonly #requests: RequestNumbers;
  readonly #deadlines: Deadlines;
  readonly #options: GatewayOptions;
  /** The batches of writes that this node has forwarded to a leader, and for which it still awaits the reply. */
  readonly #forwards = new Set<{ readonly leader: NodeId; readonly reject: (error: DisterError) => void }>();
  /** The writes of this turn of the event loop, which are sent together at its end. */
  #queue: OpenWrite[] = [];
  /**
   * All linearizable reads that arrive in this turn of the event loop share this promise, which resolves when this node has
   * caught up with the leader. It is cleared when the catching up starts, so that later reads wait for a new one.
   */
  #nextBarrier: Promise<void> | undefined;
  /** The last term in which this node was the leader and had applied all entries of earlier terms. */
  #caughtUpTerm = 0;

  /**
   * @param parts.session - an id from which the request ids of this node's writes are built. It must be unique for each start of
   * a node.
   */
  constructor(
    parts: {
      raft: GatewayRaft;
      state: Pick<StateReader, "outcome" | "refusal" | "stateBytes" | "logTimeMs" | "onCommands" | "onReset">;
      peers: Pick<Peers, "call">;
      clock: Clock;
      isUp: (peer: NodeId) => boolean;
      self: NodeId;
      session: string;
      logger?: Logger;
      /** Runs a function after the input of this turn of the event loop; by default `setImmediate`. */
      defer?: (run: () => void) => void;
    },
    options: Partial<GatewayOptions> = {},
  ) {
    this.#raft = parts.raft;
    this.#state = parts.state;
    this.#clock = parts.clock;
    this.#isUp = parts.isUp;
    this.#self = parts.self;
    this.#logger = parts.logger ?? NO_LOGGER;
    this.#requests = new RequestNumbers(parts.session);
    this.logClock = new LogClock(parts);
    this.#deadlines = new Deadlines(parts.clock);
    const defaults = { holdMs: 4_000, stateVersionOf: commandStateVersion, stateBytesMax: Number.POSITIVE_INFINITY };
    this.#options = { ...defaults, ...options };
    this.#peers = parts.peers;
    this.#defer = parts.defer ?? setImmediate;
  }

  /**
   * Writes a command, and resolves when this node has applied it.
   * @param requestId - the client's request id; generated by default.
   * @param authorization - absent for writes of the node itself.
   * @param fingerprint - if the first request with this id had another one, the error is `DISTER_ERR_IDEMPOTENCY_KEY_REUSED`.
   * @throws DisterError `DISTER_ERR_NO_LEADER`, `DISTER_ERR_BUSY`, or `DISTER_ERR_TOO_LARGE` if nothing was written. After
   * `DISTER_ERR_UNKNOWN_OUTCOME`, the write may still be applied; that error contains the request id for a retry.
   */
  write(
    command: Command,
    requestId?: string,
    authorization?: Authorization,
    fingerprint?: number,
  ): Promise<CommandOutcome> {
    return new Promise((resolve, reject) => {
      const numbered = requestId === undefined ? this.#requests.open() : undefined;
      const deadlineMs = this.#deadline();
      requestId ??= numbered!.id;
      this.#enqueue({
        command,
        requestId,
        authorization,
        fingerprint,
        numbered,
        deadlineMs,
        maybeDone: false,
        resolve,
        reject,
      });
    });
  }

  /**
   * Writes a decision of this node as leader, in one attempt. It is never forwarded to a new leader, because this node can
   * have made it while isolated.
   * @throws DisterError as {@link Gateway.write}, and `DISTER_ERR_NOT_LEADER` without effect.
   */
  writeAsLeader(command: Command): Promise<CommandOutcome> {
    return new Promise((resolve, reject) => {
      const numbered = this.#requests.open();
      // A deadline in the past prevents retries.
      const attempts = { requestId: numbered.id, deadlineMs: Number.NEGATIVE_INFINITY, maybeDone: false };
      this.#attempt(this.#self, [{ command, numbered, resolve, reject, ...attempts }], this.#deadline());
    });
  }

  /**
   * Call this after a change of Raft's status. It retries the forwarded writes if the leader has changed. They are never retried
   * after a timeout, because on a slow link or an overloaded leader, each copy would delay all writes further.
   */
  statusChanged(): void {
    this.logClock.update();
    const { leader } = this.#raft;
    for (const forward of this.#forwards) {
      if (leader !== null && leader !== forward.leader) forward.reject(unknownOutcome("of the batch"));
    }
  }

  /** Lets no timer outlast the open requests. */
  stop(): void {
    this.#deadlines.stop();
  }

  #enqueue(write: OpenWrite): void {
    if (this.#queue.push(write) === 1) this.#defer(() => this.#flush());
  }

  #flush(): void {
    const writes = this.#queue;
    this.#queue = [];
    const { leader } = this.#raft;
    // Do not wait for a disconnected leader: a new one is elected within milliseconds.
    if (leader === null || (leader !== this.#self && !this.#isUp(leader))) {
      return this.#retry(writes, new DisterError("DISTER_ERR_NO_LEADER"));
    }
    // Group the writes by deadline, so that a retry whose time is nearly over does not cut short the attempt of new writes.
    for (let rest = writes; rest.length > 0;) {
      const { deadlineMs } = rest[0]!;
      const isNear = (write: OpenWrite): boolean =>
        write.deadlineMs >= deadlineMs - SHARED_DEADLINE_MS && write.deadlineMs <= deadlineMs + SHARED_DEADLINE_MS;
      this.#attempt(leader, rest.filter(isNear), deadlineMs);
      rest = rest.filter((write) => !isNear(write));
    }
  }

  /** Encodes writes and sends them in batches. */
  #attempt(leader: NodeId, writes: readonly OpenWrite[], deadlineMs: number): void {
    const { timeMs, wallMs } = this.#times();
    const batches: Batch[] = [];
    for (const write of writes) {
      try {
        this.#assertPossible(write);
        const { requestId, authorization, fingerprint, command } = write;
        addTo(batches, write, encodeStamped({ requestId, timeMs, wallMs, authorization, fingerprint, command }));
      } catch (error) {
        this.#retry([write], error);
      }
    }
    for (const batch of batches) {
      const sent =
        leader === this.#self ? this.#raft.proposeAll(batch.payloads, (bytes) => bytes) : this.#forward(leader, batch);
      this.#deadlines.within(sent, deadlineMs).then(
        (results) => this.#complete(batch.writes, results),
        (error: unknown) => this.#retry(batch.writes, error),
      );
    }
  }

  /**
   * Forwards a batch of writes to the leader. Once this node has applied them, resolves with the log index or the error of each
   * write.
   */
  async #forward(leader: NodeId, { payloads }: Batch): Promise<Result[]> {
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
    const forward = { leader, reject };
    let results: Result[];
    this.#forwards.add(forward);
    try {
      this.#peers.call(leader, "propose", encodeBatch(payloads)).then(resolve, reject);
      results = decodeResults(await promise).map(ofLeader);
    } catch (error) {
      throw ofLeader(error);
    } finally {
      this.#forwards.delete(forward);
    }
    const last = results.findLast((result) => typeof result === "number");
    try {
      if (last !== undefined) await this.#raft.whenApplied(last);
      return results;
    } catch (error) {
      // The writes are in the log of the leader, so an error of this node does not determine their outcomes.
      throw unknownOutcome("of the batch", error);
    }
  }

  #complete(writes: readonly OpenWrite[], results: readonly Result[]): void {
    for (const [at, write] of writes.entries()) {
      const result = results[at];
      if (typeof result === "number") this.#completeAt(result, write);
      else this.#retry([write], result);
    }
  }

  /** Completes a write whose entry this node has applied. */
  #completeAt(index: number, write: OpenWrite): void {
    const stored = storedRequestId(write.requestId, write.authorization);
    const refusal = this.#state.refusal(stored);
    // A refusal is not stored as the outcome, so an earlier attempt can still be applied later. `#retry` takes that into account.
    if (refusal?.error !== undefined && logIdIndex(refusal.logId) === index) {
      return this.#retry([write], toError(refusal.error));
    }
    const outcome = this.#state.outcome(stored);
    if (outcome === undefined) this.#retry([write], undefined);
    else this.#resolve(write, outcome);
  }

  /**
   * Handles writes whose last attempt has failed or ended without a known result. Each write is retried after a pause if that can
   * help and time remains, and is rejected otherwise.
   */
  #retry(writes: readonly OpenWrite[], error: unknown): void {
    for (const write of writes) {
      try {
        assertRetry(write, error, this.#clock.nowMs());
        this.#clock.setTimer(RETRY_MS, () => this.#repeat(write));
      } catch (final) {
        const isKnown = isDisterError(final) && final.effect !== "unknown";
        if (write.numbered !== undefined) this.#requests.settle(write.numbered, isKnown);
        write.reject(final);
      }
    }
  }

  #repeat(write: OpenWrite): void {
    // An earlier attempt can have been applied in the meantime, also through another leader.
    const outcome = write.maybeDone && this.#state.outcome(storedRequestId(write.requestId, write.authorization));
    if (outcome) this.#resolve(write, outcome);
    else this.#enqueue(write);
  }

  #resolve({ numbered, requestId, fingerprint, resolve, reject }: OpenWrite, outcome: CommandOutcome): void {
    if (numbered !== undefined) this.#requests.settle(numbered, true);
    const { error } = outcome;
    if (outcome.fingerprint !== fingerprint)
      reject(new DisterError("DISTER_ERR_IDEMPOTENCY_KEY_REUSED", { requestId }));
    else if (error === undefined) resolve(outcome);
    else reject(toError(error));
  }

  /** Handles a batch of writes from another node. They are not forwarded again. */
  async proposeForPeer(body: Uint8Array): Promise<Uint8Array> {
    const times = this.#times();
    const stamp = (payload: Buffer): Uint8Array => {
      this.#assertPossible(decodeCommand(payload));
      restampCommand(payload, times);
      return payload;
    };
    return encodeResults(await this.#raft.proposeAll(decodeBatch(body), stamp));
  }

  /**
   * Resolves when this node has applied every write that was acknowledged before this call, so that the next local read is
   * linearizable.
   * @param holdMs - shortens the retry time.
   * @throws DisterError `DISTER_ERR_NO_LEADER`, `DISTER_ERR_TIMEOUT`.
   */
  readBarrier(holdMs?: number): Promise<void> {
    if (holdMs !== undefined) return this.#barrier(this.#deadline(holdMs));
    this.#nextBarrier ??= new Promise((resolve) => {
      this.#defer(() => {
        // A later read must not share this barrier, whose index can be older than the read.
        this.#nextBarrier = undefined;
        resolve(this.#barrier(this.#deadline()));
      });
    });
    return this.#nextBarrier;
  }

  async #barrier(deadlineMs: number): Promise<void> {
    for (;;) {
      try {
        await this.#deadlines.within(this.#raft.readBarrier(), deadlineMs);
        return;
      } catch (error) {
        if (classifyError(error) === "final") throw error;
        // The deadline can end the last attempt as it starts, and that timeout would hide the reason.
        if (this.#clock.nowMs() >= deadlineMs)
          throw this.#raft.leader === null ? new DisterError("DISTER_ERR_NO_LEADER") : error;
        await sleep(this.#clock, RETRY_MS);
      }
    }
  }

  /**
   * Rejects a command that needs a newer state version (the version of the replicated commands and data) than the cluster has
   * activated, because members that cannot decode the command would stop. The leader repeats this check, using the version in its
   * own membership.
   */
  #assertPossible(write: Write): void {
    const { membership } = this.#raft;
    const needed = this.#options.stateVersionOf(write.command);
    const current = stateVersionOf(membership);
    if (needed > current) {
      throw new DisterError("DISTER_ERR_STATE_VERSION", {
        required: current,
        reason: `this request needs version ${needed}; upgrade all members, then run \`dister upgrade finish\``,
      });
    }
    this.#assertRoom(write);
  }

  #assertRoom({ command, requestId, authorization }: Write): void {
    const bytes = this.#state.stateBytes();
    const allowed = this.#options.stateBytesMax;
    const growth = commandGrowth(command);
    if (bytes <= allowed) this.#isFull = false;
    if (growth === "nothing" || bytes <= allowed * SHARES[growth]) return;
    // Let a retry of an applied write pass, so that it gets its first outcome.
    if (this.#state.outcome(storedRequestId(requestId, authorization)) !== undefined) return;
    if (!this.#isFull)
      this.#logger.error("the state is full: delete keys, or raise State.bytesMax", { bytes, allowed });
    this.#isFull = true;
    throw new DisterError("DISTER_ERR_STATE_FULL", { bytes, allowed });
  }

  /**
   * Resolves when this node has applied an entry.
   * @throws DisterError `DISTER_ERR_TIMEOUT` after `withinMs` or the retry time, whichever is shorter.
   */
  async applied(index: number, withinMs: number): Promise<void> {
    await this.#deadlines.within(this.#raft.whenApplied(index), this.#deadline(withinMs));
  }

  /**
   * On the leader, resolves when it has applied every write that any node may have acknowledged. This is needed because a
   * follower can apply an entry before the leader does. Unlike a read barrier, this does not confirm the leadership.
   * @throws DisterError as {@link Gateway.applied}.
   */
  async caughtUp(withinMs: number): Promise<void> {
    const { term, commitIndex, lastIndex } = this.#raft.status();
    // A new leader waits for its whole log, because its commit index can be behind that of the previous leader.
    await this.applied(term === this.#caughtUpTerm ? commitIndex : lastIndex, withinMs);
    this.#caughtUpTerm = Math.max(this.#caughtUpTerm, term);
  }

  #times(): Times {
    return { timeMs: this.logClock.nowMs(), wallMs: this.#clock.wallMs() };
  }

  #deadline(withinMs = Number.POSITIVE_INFINITY): number {
    return this.#clock.nowMs() + Math.min(withinMs, this.#options.holdMs);
  }
}

function addTo(batches: Batch[], write: OpenWrite, payload: Uint8Array): void {
  const last = batches.at(-1);
  if (last === undefined || last.bytes + payload.length > BATCH_BYTES) {
    batches.push({ writes: [write], payloads: [payload], bytes: payload.length });
    return;
  }
  last.writes.push(write);
  last.payloads.push(payload);
  last.bytes += payload.length;
}

function toError({ code, details, message }: NonNullable<CommandOutcome["error"]>): DisterError {
  return new DisterError(code, details, { message });
}

/** Turns the error of a stopping leader into `DISTER_ERR_NO_LEADER`, so that the write is retried with the next leader. */
function ofLeader<T>(result: T): T | DisterError {
  return isDisterError(result, "DISTER_ERR_STOPPED")
    ? new DisterError("DISTER_ERR_NO_LEADER", {}, { cause: result })
    : result;
}
