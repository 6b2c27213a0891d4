import { type Clock, LIMITS, type Logger, type ReplicaNetwork, type ReplicaStorage, type Rng } from "@dister/types";
import {
  accepts,
  CONTRACT_CHECKS,
  checkFunction,
  checkString,
  guardedLogger,
  invalidArgument,
} from "@dister/types/internal/arguments";
import { systemClock, systemRng } from "@dister/types/system";
import type { CompactionOptions } from "../compactor.ts";
import { RAFT_DEFAULTS } from "../core/options.ts";
import { checkCompaction } from "../node-arguments.ts";
import { checkStateFunctions, type StateFunctions } from "../simple-state-machine.ts";
import { parseAddress } from "./address.ts";

/** The options of {@link startReplica}. */
export interface ReplicaOptions<Result> {
  /**
   * Where the other replicas reach this one, as `host:port` or `[IPv6]:port`. It is stored at the first start, and cannot change.
   * Use a host name if the IP address may change.
   */
  readonly address: string;
  /**
   * The addresses of the first members of a new cluster. The cluster forms when all of them run with the same list. A replica that
   * is not in the list waits for `addMember`, and one that has a cluster ignores the list. Default: empty.
   */
  readonly bootstrap?: readonly string[] | undefined;
  /** The disk of this replica, such as `diskStorage("data")` of `@dister/log`. */
  readonly storage: ReplicaStorage;
  /** The connections to the other replicas, such as `tcpNetwork({ secret })` of `@dister/wire`. */
  readonly network: ReplicaNetwork;
  /** The state that is replicated. */
  readonly stateMachine: StateFunctions<Result>;
  /** For example `console` or `pino()`. Default: warnings and errors go to standard error. */
  readonly logger?: Logger | undefined;
  /**
   * How long a leader may be silent before an election starts, from 100 to 60,000 ms; default 1,000 (Raft §5.2). A low value causes
   * elections whenever the event loop is blocked. A high value lengthens the outage after a power loss or a partition.
   */
  readonly electionTimeoutMs?: number | undefined;
  /** How often `snapshot` is called, and how much of the log is kept (Raft §7). */
  readonly compaction?: Partial<CompactionOptions> | undefined;
  /** For simulations. Default: the clock of the system. */
  readonly clock?: Clock | undefined;
  /** For simulations. Its numbers must differ for each replica and each start. Default: the random numbers of the system. */
  readonly rng?: Rng | undefined;
}

const { optional } = accepts;

const checkOptions = accepts.fields<ReplicaOptions<unknown>>({
  address: parseAddress,
  bootstrap: optional(accepts.arrayOf(parseAddress)),
  storage: accepts.resultOf(
    "diskStorage(directory) of @dister/log",
    accepts.having({
      fileSystem: CONTRACT_CHECKS.fileSystem,
      directory: checkString,
      openLog: checkFunction,
      watch: accepts.optional(checkFunction),
    }),
  ),
  network: accepts.resultOf("tcpNetwork({ secret }) of @dister/wire", accepts.methods("listen")),
  stateMachine: checkStateFunctions,
  logger: optional(CONTRACT_CHECKS.logger),
  electionTimeoutMs: optional(accepts.number(100, 60_000)),
  compaction: optional(checkCompaction),
  clock: optional(CONTRACT_CHECKS.clock),
  rng: optional(CONTRACT_CHECKS.rng),
});

export type ReplicaSettings<Result> = ReturnType<typeof replicaSettings<Result>>;

/** Checks and copies the options, and adds their defaults. @throws DisterError `DISTER_ERR_INVALID`. */
export function replicaSettings<Result>(options: ReplicaOptions<Result>) {
  checkOptions("options", options);
  const { address, storage, network, stateMachine, clock = systemClock, rng = systemRng } = options;
  const { bootstrap = [], electionTimeoutMs = RAFT_DEFAULTS.electionTimeoutMs } = options;
  if (new Set(bootstrap).size < bootstrap.length || bootstrap.length > LIMITS.membersMax) {
    throw invalidArgument("options.bootstrap", bootstrap, `up to ${LIMITS.membersMax} different addresses`);
  }
  return {
    address,
    list: bootstrap.toSorted(),
    storage,
    network,
    functions: stateMachine,
    logger: guardedLogger(options.logger),
    raft: { electionTimeoutMs, heartbeatMs: Math.min(RAFT_DEFAULTS.heartbeatMs, electionTimeoutMs / 10) },
    compaction: { ...options.compaction },
    clock,
    rng,
  };
}
