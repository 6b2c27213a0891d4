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
  parseRequestId,
  readEntry,
  type StampedCommand,
  storedRequestId,
} from "@dister/types";
import { assertAuthorized, changedAccess } from "./apply-access.ts";
import { KeyApplier } from "./apply-keys.ts";
import { ServiceApplier } from "./apply-services.ts";
import { TxnApplier } from "./apply-txn.ts";
import type { ChangedRows } from "./changed-rows.ts";
import { decodeCommand } from "./command-codec.ts";
import type { State } from "./state.ts";

/** Result of applying a batch. */
export interface Applied {
  /** One per entry; undefined for entries without a command. */
  readonly outcomes: readonly (CommandOutcome | undefined)[];
  readonly events: readonly ChangeEvent[];
}

/**
 * Applies entries to the state, and records the changed rows. Throws before any change if an entry cannot be decoded.
 * Deterministic: depends only on state and entries, not on clocks, random numbers, the node, or the division into
 * batches.
 */
export function applyEntries(state: State, rows: ChangedRows, entries: readonly LogEntry[]): Applied {
  const decoded = entries.map(decodeEntry);
  const applier = new EntryApplier(state, rows);
  const outcomes = decoded.map((entry) => applier.apply(entry));
  return { outcomes, events: applier.events };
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

  apply({ entry, command, membership }: DecodedEntry): CommandOutcome | undefined {
    this.#state.applied = { index: entry.index, term: entry.term };
    this.#state.appliedLogId = entryLogId(entry);
    if (membership !== undefined) {
      this.#state.membership = membership;
      this.#rows.membership = membership;
      this.events.push({ type: "members", logId: this.#state.appliedLogId, membership });
    }
    return command && this.#command(command);
  }

  #command(stamped: StampedCommand): CommandOutcome {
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
    const outcome = this.#outcomeOf(() => {
      if (authorization !== undefined) assertAuthorized(this.#state.access, authorization, wallMs);
      requests.assertAcceptable(request);
      if (returnsRecords(stamped.command)) requests.assertRoomForRecords(request);
      isAcceptable = true;
      return this.#run(stamped);
    });
    if (isAcceptable) {
      this.#rows.requests.set(request.session, requests.add(request, outcome, this.#state.logTimeMs));
    } else requests.refuse(requestId, outcome);
    return outcome;
  }

  /** A rejection is a normal outcome: equal on every node, and nothing changes. */
  #outcomeOf(run: () => number | Omit<CommandOutcome, "logId">): CommandOutcome {
    const logId = this.#state.appliedLogId;
    try {
      const result = run();
      return typeof result === "number" ? { logId, changed: result } : { logId, ...result };
    } catch (error) {
      if (!isDisterError(error)) throw error;
      if (!REFUSALS.has(error.code)) throw error;
      return { logId, changed: 0, error: { code: error.code, message: error.message.slice(0, MESSAGE_CHARS) } };
    }
  }

  /** @returns the number of changed records, or more for a transaction. */
  #run({ command, wallMs, authorization }: StampedCommand): number | Omit<CommandOutcome, "logId"> {
    switch (command.type) {
      case "kvSet":
        return this.#kvSet(command.pairs);
      case "kvDelete":
        return command.keys.filter((key) => this.#keys.delete(key)).length;
      case "txn":
        return this.#txns.run(command, this.#ownerOf(authorization));
      case "leaseAdd":
        return this.#txns.addLease(command.lease, this.#ownerOf(authorization));
      case "leaseEnd":
        return this.#txns.endLeases(command, wallMs);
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

  #kvSet(pairs: readonly (readonly [string, string])[]): number {
    // A map keeps the first position and the last value of a repeated key.
    const last = pairs.length === 1 ? pairs : new Map(pairs);
    let changed = 0;
    for (const [key, value] of last) {
      this.#keys.put(key, value);
      changed++;
    }
    return changed;
  }
}
