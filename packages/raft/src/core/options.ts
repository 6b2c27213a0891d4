import { LIMITS } from "@dister/types";
import { checkFields, invalidArgument, withDefaults } from "@dister/types/internal/arguments";

/** Tuning of a Raft node. Times are milliseconds, sizes bytes. Every member should run with the same times. */
export interface RaftOptions {
  /**
   * Heartbeat interval of a leader; 10 to 10,000, default 100. Lower values cost CPU, higher values delay the detection
   * of failures.
   */
  readonly heartbeatMs: number;
  /**
   * Minimum silence before a follower suspects its leader; the actual timeout is random in [this, twice this). At least
   * three heartbeats, default 1,000. Low values cause elections under load. High values lengthen outages in which no
   * connection closes, such as a power loss or a partition. On an overloaded machine, a garbage collection or an entry
   * of several megabytes can block a process for half a second.
   */
  readonly electionTimeoutMs: number;
  /**
   * How long a node waits for replies when it polls the other voters to find the best candidate for leader; default 40. It must
   * be below the election timeout.
   */
  readonly compareMs: number;
  /** Average interval at which a node measures the response times of the other voters; default 15,000. */
  readonly measureMs: number;
  /** Maximum number of unanswered AppendEntries messages per follower; default `LIMITS.inflightAppendsMax`. */
  readonly inflightAppendsMax: number;
  /** Maximum payload of one AppendEntries message, and of a batch to apply; default `LIMITS.appendBytesMax`. */
  readonly appendBytesMax: number;
  /** Maximum payload of uncommitted proposals; further proposals are rejected with `DISTER_ERR_BUSY`. */
  readonly uncommittedBytesMax: number;
}

export const RAFT_DEFAULTS: RaftOptions = Object.freeze({
  heartbeatMs: 100,
  electionTimeoutMs: 1_000,
  compareMs: 40,
  measureMs: 15_000,
  inflightAppendsMax: LIMITS.inflightAppendsMax,
  appendBytesMax: LIMITS.appendBytesMax,
  uncommittedBytesMax: LIMITS.uncommittedBytesMax,
});

/**
 * Adds the defaults and validates the options.
 * @throws DisterError `DISTER_ERR_INVALID` naming the option.
 */
export function raftOptions(given: Partial<RaftOptions> = {}): RaftOptions {
  const fields = Object.keys(RAFT_DEFAULTS) as (keyof RaftOptions)[];
  checkFields("raft", given, fields);
  const options = withDefaults(RAFT_DEFAULTS, given);
  const check = (field: keyof RaftOptions, isValid: boolean, allowed: string): void => {
    if (!isValid) throw invalidArgument(field, options[field], allowed);
  };
  for (const field of fields) check(field, Number.isFinite(options[field]) && options[field] > 0, "a number above 0");
  check("electionTimeoutMs", options.electionTimeoutMs >= 3 * options.heartbeatMs, "at least three heartbeats");
  check("compareMs", options.compareMs < options.electionTimeoutMs, "less than the election timeout");
  // A larger message would not fit a frame.
  check("appendBytesMax", options.appendBytesMax <= LIMITS.frameBytesMax / 2, `at most ${LIMITS.frameBytesMax / 2}`);
  return options;
}
