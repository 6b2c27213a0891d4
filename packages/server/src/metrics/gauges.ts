import type { CoreStatus, PeerProgress } from "@dister/raft/internal";
import type { NodeProblem } from "@dister/types";
import { type AccountUse, type OwnerUsage, RESOURCE_NAMES, type VoterCounts } from "@dister/types/internal";
import { Counter, Gauge, type Registry } from "@prometheus-io/client";
import type { DiskUsage, HostStats } from "./host-stats.ts";
import { isLagKnown } from "./peer-lag.ts";

/** Source of the values that are read at each scrape. */
export interface MetricsSource {
  status(): CoreStatus | null;
  /** Null on a client node, and without a cluster. */
  quorum(): VoterCounts | null;
  notReady(): string | undefined;
  /** Upper bound for the age of the state, in milliseconds; infinity if it is unknown. */
  ageMs(): number;
  problems(): readonly NodeProblem[] | Promise<readonly NodeProblem[]>;
  /** The instances that this node has corrected in its answers, because its state is stale. */
  correctedCount(): number;
  keyCount(): number;
  /** Approximate memory of keys, services, leases, and locks. */
  stateBytes(): number;
  /**
   * Returns how much data each owner has stored in the cluster. An owner is the name of the token that wrote the data. The owner
   * closest to its quota comes first. A client node does not have this method.
   */
  owners?(count: number): readonly OwnerUsage[];
  /** Number of connected members. */
  peersUp(): number;
  /** Requests that wait, run, or stream. */
  openRequests(): number;
  readonly accounts: {
    report(): readonly AccountUse[];
    readonly budgets: Readonly<Record<string, { readonly counts: Readonly<Record<string, number>> }>>;
  };
  readonly host: HostStats | undefined;
}

/** Maximum number of owners that get metrics of their own. Each owner adds twelve time series. */
const OWNERS_MAX = 50;

type Read = () => number | Promise<number>;

/** Registers a gauge that is read at each scrape. */
export function gauge(registry: Registry, name: string, help: string, read: Read): void {
  new Gauge({
    name,
    help,
    registers: [registry],
    async collect() {
      this.set(await read());
    },
  });
}

/** Registers the list of problems as a gauge. A series exists only while its problem lasts. */
export function problemGauge(registry: Registry, source: MetricsSource): void {
  new Gauge({
    name: "dister_problems",
    help: "Problems that the status of this node lists, which are those of the whole cluster, and on a member their effects. A series exists only while its problem lasts.",
    labelNames: ["type", "severity", "node", "service"],
    registers: [registry],
    async collect() {
      const problems = await source.problems();
      // One fault can affect every service. Thousands of client nodes would each repeat those series.
      const isMember = source.status() !== null;
      this.reset();
      for (const { type, severity, node = "", service = "", count = 1, effects = [] } of problems) {
        this.inc({ type, severity, node, service }, count);
        // An effect has the same series as if it had no known cause, so that its alert does not start anew when a cause is found.
        for (const one of isMember ? effects : [])
          this.set({ type: one.type, severity: one.severity, node: "", service: one.service ?? "" }, 1);
      }
    },
  });
}

/** Gauges of the Raft status. */
export function raftGauges(registry: Registry, source: MetricsSource): void {
  const ofStatus = (name: string, help: string, read: (status: CoreStatus) => number): void =>
    gauge(registry, name, help, () => {
      const status = source.status();
      return status === null ? 0 : read(status);
    });
  ofStatus("dister_raft_term", "Current term.", ({ term }) => term);
  ofStatus(
    "dister_raft_is_leader",
    "1 if this node is the leader. The sum over all nodes is 1, or 0 during an election.",
    ({ role }) => (role === "leader" ? 1 : 0),
  );
  ofStatus("dister_raft_has_leader", "1 if this node has a leader.", ({ leader }) => (leader === null ? 0 : 1));
  ofStatus("dister_raft_commit_index", "Highest index known to be committed.", ({ commitIndex }) => commitIndex);
  ofStatus("dister_raft_applied_index", "Highest index applied.", ({ appliedIndex }) => appliedIndex);
  ofStatus("dister_raft_last_index", "Last index of the log.", ({ lastIndex }) => lastIndex);
  ofStatus("dister_raft_first_index", "First index of the log, after compaction.", ({ firstIndex }) => firstIndex);
  ofStatus(
    "dister_raft_members",
    "Members of the cluster; 0 without a cluster.",
    ({ membership }) => membership.members.length,
  );
  gauge(registry, "dister_raft_voters", "Members that vote; 0 on a client node.", () => source.quorum()?.voters ?? 0);
  gauge(
    registry,
    "dister_raft_failure_tolerance",
    "How many more voters can fail, as this member sees it. Negative if it reaches no majority, and NaN on a client node.",
    () => source.quorum()?.failureTolerance ?? Number.NaN,
  );
  ofStatus(
    "dister_raft_log_damaged",
    "1 while the log of this node is under repair. The node does not vote meanwhile.",
    ({ damaged }) => (damaged ? 1 : 0),
  );
  ofStatus(
    "dister_raft_peers_damaged",
    "Members whose logs are damaged or have lost entries, on the leader.",
    ({ progress }) => progress.filter(({ damaged, lostData }) => damaged || lostData).length,
  );
  ofStatus(
    "dister_raft_leader_silent_seconds",
    "Time since the last message from the leader; 0 on the leader and without one.",
    ({ leaderSilentMs }) => (leaderSilentMs ?? 0) / 1_000,
  );
}

/** Registers the gauges for the replication to each other member, with one series per member. Only the leader reports values. */
export function peerGauges(registry: Registry, source: MetricsSource): void {
  const perPeer = (
    name: string,
    help: string,
    read: (peer: PeerProgress, status: CoreStatus) => number | undefined,
  ): Gauge<"peer"> =>
    new Gauge({
      name,
      help,
      labelNames: ["peer"],
      registers: [registry],
      collect() {
        this.reset();
        const status = source.status();
        for (const peer of status?.progress ?? []) {
          const value = read(peer, status!);
          if (value !== undefined) this.set({ peer: peer.id }, value);
        }
      },
    });
  perPeer("dister_raft_peer_lag_entries", "Entries that a peer has not stored yet, on the leader.", (peer, status) =>
    isLagKnown(peer) ? Math.max(0, status.lastIndex - peer.match) : undefined,
  );
  perPeer(
    "dister_raft_peer_silent_seconds",
    "Time since the last heartbeat reply of a peer, on the leader.",
    ({ silentMs }) => silentMs / 1_000,
  );
}

/** Registers the metrics about the connections and memory that the largest callers use. */
export function accountMetrics(registry: Registry, { accounts }: MetricsSource): void {
  const perAccount = (field: "used" | "allowed", help: string): Gauge =>
    new Gauge({
      name: `dister_account_${field}`,
      help,
      labelNames: ["caller", "resource"],
      registers: [registry],
      collect() {
        this.reset();
        for (const use of accounts.report()) this.set({ caller: use.caller, resource: use.resource }, use[field]);
      },
    });
  perAccount(
    "used",
    "Connections or bytes that a caller holds of this node, for the ten largest callers and for `(all)`.",
  );
  perAccount("allowed", "Limit of dister_account_used.");
  new Counter({
    name: "dister_account_limited_total",
    help: "Requests and connections that were refused or displaced at the limit of an account.",
    labelNames: ["resource", "outcome"],
    registers: [registry],
    collect() {
      this.reset();
      for (const [resource, { counts }] of Object.entries(accounts.budgets)) {
        for (const [outcome, count] of Object.entries(counts)) this.inc({ resource, outcome }, count);
      }
    },
  });
}

/** Registers gauges for the usage and the limit of each resource, for the owners (token names) that are closest to their limits. */
export function ownerGauges(registry: Registry, source: MetricsSource): void {
  const perOwner = (name: string, help: string, field: "used" | "quota"): Gauge<"owner" | "resource"> =>
    new Gauge({
      name,
      help,
      labelNames: ["owner", "resource"],
      registers: [registry],
      collect() {
        this.reset();
        for (const usage of source.owners?.(OWNERS_MAX) ?? []) {
          for (const resource of RESOURCE_NAMES)
            this.set({ owner: usage.owner ?? "", resource }, usage[field][resource]);
        }
      },
    });
  perOwner(
    "dister_owner_used",
    "What an owner uses of a resource of the state, for the 50 owners that are closest to their quotas.",
    "used",
  );
  perOwner("dister_owner_quota", "What an owner may use of a resource of the state: its quota.", "quota");
}

/** Gauges of the process, the disk, and the connections. */
export function hostGauges(registry: Registry, source: MetricsSource): void {
  gauge(registry, "dister_requests_open", "Requests of the API that wait, run, or stream, including watches.", () =>
    source.openRequests(),
  );
  gauge(registry, "dister_ready", "1 if this node is ready, as in `GET /health/ready`.", () =>
    source.notReady() === undefined ? 1 : 0,
  );
  gauge(
    registry,
    "dister_state_age_seconds",
    "How old the answers of this node can be; +Inf until its state is confirmed after the start. It is below 1 on a healthy node.",
    () => source.ageMs() / 1_000,
  );
  gauge(
    registry,
    "dister_corrected_instances",
    "Instances that this node has corrected in its answers by its own checks and connections. It is 0 except in an outage, and for a short time after it.",
    () => source.correctedCount(),
  );
  gauge(registry, "dister_kv_keys", "Keys in the applied state.", () => source.keyCount());
  gauge(
    registry,
    "dister_state_bytes",
    "Approximate memory of keys, services, leases, and locks, which `State.bytesMax` limits.",
    () => source.stateBytes(),
  );
  gauge(registry, "dister_peers_up", "Other members that are connected.", () => source.peersUp());
  gauge(registry, "dister_process_resident_bytes", "Resident memory of the process.", residentBytes);
  const { host } = source;
  if (host === undefined) return;
  gauge(
    registry,
    "dister_peer_connections",
    "Open connections to and from other nodes; normally four per member, and one per client node.",
    () => host.connections(),
  );
  const { clientNodes } = host;
  if (clientNodes !== undefined) {
    gauge(
      registry,
      "dister_client_nodes",
      "Client nodes that are connected to this server.",
      () => clientNodes().count,
    );
    const help = "Client nodes that this server accepts, which follows from its memory and its open files.";
    gauge(registry, "dister_client_nodes_max", help, () => clientNodes().max);
  }
  // The three gauges share one measurement, because a scrape reads them one after the other.
  let use: Promise<DiskUsage> | null = null;
  const ofDisk = (name: string, help: string, read: (use: DiskUsage) => number): void =>
    gauge(registry, name, help, async () => {
      use ??= host.disk().finally(() => {
        use = null;
      });
      // A disk error must not affect the other metrics.
      return use.then(read, () => Number.NaN);
    });
  ofDisk("dister_disk_log_bytes", "Disk space of the log.", ({ logBytes }) => logBytes);
  ofDisk("dister_disk_state_bytes", "Disk space of the database.", ({ stateBytes }) => stateBytes);
  ofDisk("dister_disk_free_bytes", "Free space of the data directory's file system.", ({ freeBytes }) => freeBytes);
  const ofMs = (name: string, help: string, read: () => number | undefined): void =>
    gauge(registry, name, help, () => (read() ?? 0) / 1_000);
  ofMs(
    "dister_backup_age_seconds",
    "Age of the newest backup on a schedule; without one, the time since the start.",
    () => host.backups?.()?.ageMs,
  );
  ofMs(
    "dister_backup_interval_seconds",
    "Time between two backups; 0 without a schedule.",
    () => host.backups?.()?.everyMs,
  );
  ofMs(
    "dister_certificate_expiry_timestamp_seconds",
    "When the first certificate of the chain expires; 0 without one.",
    () => host.certificateEndMs?.(),
  );
}

/** On Linux, Node.js opens a file in `/proc` for this. If that fails, the value is NaN, and all other metrics are still served. */
function residentBytes(): number {
  try {
    return process.memoryUsage.rss();
  } catch {
    return Number.NaN;
  }
}
