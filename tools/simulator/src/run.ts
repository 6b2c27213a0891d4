import { stateHash } from "@dister/store";
import { isDisterError } from "@dister/types";
import { Client } from "./clients/client.ts";
import { Histories } from "./clients/histories.ts";
import { LeaseClient } from "./clients/lease-client.ts";
import { ServiceClient } from "./clients/service-client.ts";
import { TokenClient } from "./clients/token-client.ts";
import { UpgradeClient } from "./clients/upgrade-client.ts";
import { FaultSchedule } from "./faults/fault-schedule.ts";
import { type Fault, planFaults } from "./faults/plan.ts";
import { runProgressPhase } from "./progress-phase.ts";
import { Cluster } from "./simulation/cluster.ts";
import type { Coverage } from "./simulation/coverage.ts";
import type { Machine } from "./simulation/machine.ts";
import type { Process } from "./simulation/process.ts";
import { Random } from "./simulation/random.ts";
import { settingsOf } from "./simulation/settings.ts";
import { Simulation } from "./simulation/simulation.ts";
import { Trace } from "./simulation/trace.ts";
import { Violation } from "./simulation/violation.ts";

export interface RunOptions {
  /** Keeps the text of the trace. */
  readonly trace?: boolean;
  /** Numbers of the faults to inject; default: all. */
  readonly faults?: readonly number[];
  /** Adds a client that registers services and reports check results, which changes the run. */
  readonly services?: boolean;
}

export interface RunResult {
  readonly seed: number;
  /** Null if no invariant was violated. */
  readonly violation: { readonly invariant: string; readonly message: string } | null;
  readonly coverage: Coverage;
  readonly faults: readonly Fault[];
  readonly simulatedMs: number;
  readonly events: number;
  readonly operations: number;
  /** Election timeouts without a commit while the leader half worked; undefined if the run has no such phase. */
  readonly outage: number | undefined;
  readonly checksum: number;
  readonly trace: string;
}

/** Number of election timeouts within which the cluster must recover after the faults. */
const RECOVERY_TIMEOUTS = 40;

/** Abandoned leases must end within twice the longest TTL and this many election timeouts. */
const EXPIRY_TIMEOUTS = 4;
/** Election timeouts between two changes of the leader meanwhile: less than the shortest TTL. */
const TRANSFER_TIMEOUTS = 0.7;

/** Interval between two checks of the whole cluster. */
const CHECK_INTERVAL_MS = 5;

/** Simulates one run. The same seed and options give the same trace. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<RunResult> {
  const settings = settingsOf(seed);
  const planned = planFaults(settings);
  const faults = planned.filter(({ number }) => options.faults?.includes(number) ?? true);
  const simulation = new Simulation(seed, new Trace(options.trace ?? false));
  const cluster = new Cluster(simulation, settings);
  const histories = new Histories();
  let violation: RunResult["violation"] = null;
  let outage: number | undefined;
  try {
    outage = await simulate(cluster, faults, histories, options.services ?? false);
  } catch (error) {
    const { message, stack } = error as Error;
    violation =
      error instanceof Violation
        ? { invariant: error.invariant, message }
        : { invariant: "exception", message: stack ?? message };
    simulation.trace.line(`violation ${violation.invariant}: ${message}`);
  } finally {
    simulation.isOver = true;
    for (const machine of cluster.machines) machine.crash("kill");
    await new Promise((resolve) => setImmediate(resolve));
  }
  const { trace, coverage, events } = simulation;
  return {
    seed,
    violation,
    coverage,
    faults,
    simulatedMs: simulation.nowMs,
    events,
    operations: histories.operations,
    outage,
    checksum: trace.checksum,
    trace: trace.text,
  };
}

async function simulate(
  cluster: Cluster,
  faults: readonly Fault[],
  histories: Histories,
  hasServices: boolean,
): Promise<RunResult["outage"]> {
  const { simulation, settings } = cluster;
  startMachines(cluster);
  const schedule = new FaultSchedule(cluster, faults);
  const clients: { stop(): void; readonly done: Promise<unknown> }[] = [];
  if (hasServices) clients.push(new ServiceClient(cluster), new UpgradeClient(cluster));
  for (let number = 0; number < settings.clients; number++) clients.push(new Client(cluster, histories, number));
  for (let number = 0; number < settings.leaseClients; number++) clients.push(new LeaseClient(cluster, number));
  if (settings.hasTokens) clients.push(new TokenClient(cluster));
  await simulation.run(settings.faultPhaseMs);

  schedule.endFaults();
  for (const client of clients) client.stop();
  const areClientsDone = completionOf(clients.map(({ done }) => done));
  const { electionTimeoutMs } = settings.raft;
  const deadlineMs = simulation.nowMs + RECOVERY_TIMEOUTS * electionTimeoutMs + 3_000;
  await simulation.run(
    deadlineMs,
    throttled(cluster, () => areClientsDone() && isStable(cluster)),
  );
  if (!isStable(cluster))
    throw new Violation("liveness", `not recovered after ${deadlineMs} ms: ${describeNodes(cluster)}`);
  if (!areClientsDone()) throw new Violation("liveness", "a client request has not finished");
  const outage = await runProgressPhase(cluster);
  await verifyReadWrite(cluster, histories);
  await verifyLeasesExpire(cluster);
  await compareStates(cluster, histories);
  histories.check(cluster.invariants.appliedOnce.repeated);
  return outage;
}

/** The first voter of a new cluster campaigns at once. In most runs it starts last, so that the others compete. */
function startMachines({ machines: [first, ...others], settings }: Cluster): void {
  const random = Random.of(settings.seed, "start");
  for (const machine of others) machine.start();
  if (random.chance(0.2)) first!.start();
  else first!.restartAtMs = settings.raft.electionTimeoutMs * random.between(1, 3);
}

/** Returns a function that is true once all promises are fulfilled. */
function completionOf(promises: readonly Promise<unknown>[]): () => boolean {
  let isComplete = false;
  void Promise.all(promises).then(() => (isComplete = true));
  return () => isComplete;
}

/** Members without those that refused to start because of a damaged log. */
function availableMembers(cluster: Cluster): Machine[] {
  return cluster.membership.members.map(({ id }) => cluster.machine(id)).filter((machine) => !machine.refusedToStart);
}

/** Evaluates the condition at most once per interval, because it inspects every node. */
function throttled({ simulation }: Cluster, condition: () => boolean): () => boolean {
  let checkedMs = Number.NEGATIVE_INFINITY;
  return () => {
    if (simulation.nowMs < checkedMs + CHECK_INTERVAL_MS) return false;
    checkedMs = simulation.nowMs;
    return condition();
  };
}

/** True if there is a leader that is a voter, and all members have its log, applied all of it, and are undamaged. */
function isStable(cluster: Cluster): boolean {
  const { leader } = cluster;
  if (leader === undefined) return false;
  const { term, lastIndex, commitIndex } = leader.status;
  if (lastIndex !== commitIndex || !cluster.voters.includes(cluster.machineOf(leader))) return false;
  const membership = JSON.stringify(leader.status.membership);
  return availableMembers(cluster).every(({ process }) => {
    if (!process?.raft) return false;
    const status = process.status;
    const hasSameLog = status.term === term && status.appliedIndex === lastIndex && status.lastIndex === lastIndex;
    const hasSameMembership = JSON.stringify(status.membership) === membership;
    return (
      hasSameLog && hasSameMembership && !status.damaged && (status.leader === leader.machine.id || process === leader)
    );
  });
}

function describeNodes({ machines }: Cluster): string {
  return machines
    .map(({ name, process, refusedToStart }) => {
      if (!process?.raft) return `${name} ${refusedToStart ? "refused to start" : "down"}`;
      const { role, term, lastIndex, commitIndex, appliedIndex, damaged, membership } = process.status;
      const voters = membership.members.map(({ name: member, voter }) => (voter ? member : `(${member})`)).join("");
      const positions = `log ${lastIndex} commit ${commitIndex} applied ${appliedIndex}`;
      return `${name} ${role} term ${term} ${positions}${damaged ? " damaged" : ""} voters ${voters}`;
    })
    .join("; ");
}

/** Checks that a new client can write and read after the faults. */
async function verifyReadWrite(cluster: Cluster, histories: Histories): Promise<void> {
  const { simulation, settings } = cluster;
  const number = settings.clients;
  const lastClient = new Client(cluster, histories, number, "write-and-read");
  const { register } = histories;
  const hasWritten = (): boolean =>
    register.some(({ client, input, outcome }) => client === number && input.kind !== "get" && outcome === "ok");
  const hasRead = (): boolean => register.some(({ client, input }) => client === number && input.kind === "get");
  await simulation.run(
    simulation.nowMs + 10_000,
    throttled(cluster, () => hasWritten() && hasRead()),
  );
  lastClient.stop();
  if (!hasWritten() || !hasRead())
    throw new Violation("liveness", `no successful write or read: ${describeNodes(cluster)}`);
  const isDone = completionOf([lastClient.done]);
  await simulation.run(
    simulation.nowMs + 10_000,
    throttled(cluster, () => isDone() && isStable(cluster)),
  );
}

/** Checks that all leases end, now that the cluster is healthy and no client renews them, however often the leader changes. */
async function verifyLeasesExpire(cluster: Cluster): Promise<void> {
  const { simulation } = cluster;
  const { electionTimeoutMs } = cluster.settings.raft;
  const leaseIds = (): number[] | undefined =>
    cluster.leader ? [...cluster.leader.state.inner.leases()].map(({ id }) => id) : undefined;
  const isOver = (): boolean => leaseIds()?.length === 0;
  const ttlsMs = [...(cluster.leader?.state.inner.leases() ?? [])].map(({ ttlMs }) => ttlMs);
  const deadlineMs = simulation.nowMs + 2 * Math.max(0, ...ttlsMs) + EXPIRY_TIMEOUTS * electionTimeoutMs;
  while (!isOver()) {
    if (simulation.nowMs > deadlineMs) {
      throw new Violation(
        "18-lease-expiry",
        `the leases [${leaseIds()?.join(", ")}] remain: ${describeNodes(cluster)}`,
      );
    }
    const { leader } = cluster;
    leader?.run(() => transferIfPossible(leader));
    await simulation.run(simulation.nowMs + TRANSFER_TIMEOUTS * electionTimeoutMs, throttled(cluster, isOver));
  }
  const isRecovered = throttled(cluster, () => isStable(cluster));
  await simulation.run(simulation.nowMs + RECOVERY_TIMEOUTS * electionTimeoutMs, isRecovered);
  if (!isStable(cluster)) throw new Violation("liveness", `not stable after the transfers: ${describeNodes(cluster)}`);
}

function transferIfPossible({ raft }: Process): void {
  try {
    raft?.transferLeadership();
  } catch (error) {
    // There is no other voter, or the last transfer continues.
    if (!isDisterError(error)) throw error;
  }
}

/** Checks that all members have the same state, and records its set elements for the history check. */
async function compareStates(cluster: Cluster, histories: Histories): Promise<void> {
  let first: { hash: string; name: string } | undefined;
  for (const { process, name } of availableMembers(cluster)) {
    const state = process!.state.inner;
    const hash = await stateHash(state);
    first ??= { hash, name };
    if (hash !== first.hash)
      throw new Violation("05-state-machine-safety", `${name} and ${first.name} have different states`);
    const elements = state.kvPage({ prefix: "s/", after: "", limit: 10_000 }).map(({ key }) => key.slice(2));
    histories.finalSets.push({ node: name, elements });
  }
}
