import { parseRequestId, storedRequestId } from "@dister/model";
import {
  type AccessCommand,
  type ChangeEvent,
  type Command,
  type CommandOutcome,
  decodeMembership,
  ENTRY_KIND,
  type ErrorCode,
  entryLogId,
  isDisterError,
  type LogEntry,
  type Membership,
  readEntry,
  type StampedCommand,
} from "@dister/types";
import { assertAuthorized, changedAccess } from "./access/commands.ts";
import type { ChangeFeed } from "./change-feed.ts";
import type { ChangedRows } from "./changed-rows.ts";
import { decodeCommand } from "./command-codec.ts";
import { KeyApplier, type Steps } from "./keys/commands.ts";
import { rangeOf } from "./keys/key-range.ts";
import { ServiceApplier } from "./services/apply-services.ts";
import type { State } from "./state.ts";
import { TxnApplier } from "./txn/commands.ts";

/** Keys that are changed in one turn of the event loop: about 3 ms. */
export const KEYS_PER_TURN = 500;

interface Target {
  readonly state: State;
  /** Records the changed rows. */
  readonly rows: ChangedRows;
  readonly feed: Pick<ChangeFeed, "publish">;
  /** Receives one per entry; undefined for entries without a command. */
  readonly outcomes: (CommandOutcome | undefined)[];
}

/** Yields at each pause, with the state that readers must use until it continues. */
export type Application = Generator<State, void>;

/**
 * Applies entries to the state. Throws before any change if an entry cannot be decoded.
 * Deterministic: depends only on state and entries, not on clocks, random numbers, the node, or the division into
 * batches.
 */
export function* applyEntries({ state, rows, feed, outcomes }: Target, entries: readonly LogEntry[]): Application {
  const decoded = entries.map(decodeEntry);
  const applier = new EntryApplier(state, rows);
  const publish = (): void => feed.publish(applier.events.splice(0), state.appliedLogId);
  for (const entry of decoded) {
    const steps = applier.apply(entry);
    if (entry.command !== undefined && keyCountOf(state, entry.command.command) > KEYS_PER_TURN) {
      publish();
      outcomes.push(yield* withPauses(steps, state, applier.events));
    } else outcomes.push(finish(steps));
  }
  publish();
}

/** Upper bound of the keys that a command changes; counting stops above {@link KEYS_PER_TURN} for each prefix. */
function keyCountOf({ keys, leasedKeys }: State, command: Command): number {
  switch (command.type) {
    case "kvSet":
      return command.pairs.length;
    case "kvDelete":
      return command.keys.length;
    case "leaseEnd":
      return command.leases.reduce((sum, id) => sum + leasedKeys.count(id), 0);
    case "txn":
      return [...command.then, ...command.else].reduce(
        (sum, one) => sum + (one.type === "deletePrefix" ? keys.count(rangeOf(one.prefix, ""), KEYS_PER_TURN) : 1),
        0,
      );
    default:
      return 0;
  }
}

function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}

/** Only the keys have a cheap copy for readers, so the pauses end when the entry changes a lease, lock, or service. */
function* withPauses<Result>(steps: Steps<Result>, state: State, events: ChangeEvent[]): Generator<State, Result> {
  const before = { ...state, keys: state.keys.copy() };
  for (let checked = 0; events.slice(checked).every(({ type }) => type === "kv"); ) {
    checked = events.length;
    yield before;
    for (let count = 0; count < KEYS_PER_TURN; count++) {
      const { done, value } = steps.next();
      if (done) return value;
    }
  }
  return finish(steps);
}

interface DecodedEntry {
  readonly entry: LogEntry;
  readonly command?: StampedCommand;
  readonly membership?: Membership;
}

function decodeEntry(entry: LogEntry): DecodedEntry {
  if (entry.kind === ENTRY_KIND.command) return { entry, command: readEntry(entry, decodeCommand) };
  if (entry.kind === ENTRY_KIND.membership) return { entry, membership: readEntry(entry, decodeMembership) };
  return { entry };
}

function returnsRecords(command: Command): boolean {
  return command.type === "txn" && [...command.then, ...command.else].some(({ type }) => type === "get");
}

/** Rejections by the state machine that cannot be detected before the proposal. */
const REFUSALS: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  "DISTER_ERR_INVALID",
  "DISTER_ERR_BUSY",
  "DISTER_ERR_TOO_LARGE",
  "DISTER_ERR_INSTANCE_NOT_FOUND",
  "DISTER_ERR_LEASE_NOT_FOUND",
  "DISTER_ERR_CONFLICT",
  "DISTER_ERR_TOKEN",
  "DISTER_ERR_RULES_CHANGED",
]);

/** Stored characters of a rejection, which can contain long names. */
const MESSAGE_CHARS = 300;

class EntryApplier {
  readonly events: ChangeEvent[] = [];
  readonly #state: State;
  readonly #rows: ChangedRows;
  readonly #keys: KeyApplier;
  readonly #services: ServiceApplier;
  readonly #txns: TxnApplier;

  constructor(state: State, rows: ChangedRows) {
    this.#state = state;
    this.#rows = rows;
    const parts = { state, rows, events: this.events };
    this.#keys = new KeyApplier(parts);
    this.#services = new ServiceApplier(parts);
    this.#txns = new TxnApplier({ ...parts, keys: this.#keys, services: this.#services });
  }

  *apply({ entry, command, membership }: DecodedEntry): Steps<CommandOutcome | undefined> {
    this.#state.applied = { index: entry.index, term: entry.term };
    this.#state.appliedLogId = entryLogId(entry);
    if (membership !== undefined) {
      this.#state.membership = membership;
      this.#rows.membership = membership;
      this.events.push({ type: "members", logId: this.#state.appliedLogId, membership });
    }
    return command && (yield* this.#command(command));
  }

  *#command(stamped: StampedCommand): Steps<CommandOutcome> {
    const { timeMs, wallMs, authorization } = stamped;
    const requestId = storedRequestId(stamped.requestId, authorization);
    const { requests } = this.#state;
    const request = parseRequestId(requestId);
    // Log time never decreases, so that a new leader cannot make old request ids valid again.
    this.#state.logTimeMs = Math.max(this.#state.logTimeMs, timeMs);
    this.#keys.wallMs = wallMs;
    for (const expired of requests.expire(this.#state.logTimeMs)) this.#rows.requests.set(expired, null);
    const known = requests.outcome(request);
    if (known !== undefined) return known;

    let isAcceptable = false;
    const logId = this.#state.appliedLogId;
    let outcome: CommandOutcome;
    try {
      if (authorization !== undefined) assertAuthorized(this.#state.access, authorization, wallMs);
      requests.assertAcceptable(request);
      if (returnsRecords(stamped.command)) requests.assertRoomForRecords(request);
      isAcceptable = true;
      const result = yield* this.#run(stamped);
      outcome = typeof result === "number" ? { logId, changed: result } : { logId, ...result };
    } catch (error) {
      // A rejection is a normal outcome: equal on every node, and nothing changes.
      if (!isDisterError(error) || !REFUSALS.has(error.code)) throw error;
      outcome = { logId, changed: 0, error: { code: error.code, message: error.message.slice(0, MESSAGE_CHARS) } };
    }
    if (isAcceptable) {
      this.#rows.requests.set(request.session, requests.add(request, outcome, this.#state.logTimeMs));
    } else requests.refuse(requestId, outcome);
    return outcome;
  }

  /** @returns the number of changed records, or more for a transaction. */
  *#run({ command, wallMs, authorization }: StampedCommand): Steps<number | Omit<CommandOutcome, "logId">> {
    switch (command.type) {
      case "kvSet":
        return yield* this.#keys.putAll(command.pairs);
      case "kvDelete":
        return yield* this.#keys.deleteAll(command.keys);
      case "txn":
        return yield* this.#txns.run(command, this.#ownerOf(authorization));
      case "leaseAdd":
        return this.#txns.addLease(command.lease, this.#ownerOf(authorization));
      case "leaseEnd":
        return yield* this.#txns.endLeases(command, wallMs);
      case "tokenAdd":
      case "tokenDelete":
      case "roleSet":
      case "roleDelete":
        return this.#access(command);
      default:
        return this.#services.run(command, wallMs);
    }
  }

  #ownerOf(authorization: StampedCommand["authorization"]): string | undefined {
    return authorization && this.#state.access.tokens.get(authorization.token)?.name;
  }

  #access(command: AccessCommand): number {
    const [access, changed] = changedAccess(this.#state.access, command, this.#state.applied.index);
    this.#state.access = access;
    if (changed > 0) this.#rows.access = access;
    return changed;
  }
}
