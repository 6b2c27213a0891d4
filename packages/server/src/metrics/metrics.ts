import { createHistogram } from "node:perf_hooks";
import type { ChangeReason, CoreStatus, SnapshotTransfer } from "@dister/raft/internal";
import type { Scheduler, Service } from "@dister/types";
import { Counter, Gauge, Registry } from "@prometheus-io/client";
import {
  accountMetrics,
  hostGauges,
  type MetricsSource,
  ownerGauges,
  peerGauges,
  problemGauge,
  raftGauges,
} from "./gauges.ts";
import { Histogram, type Series } from "./histogram.ts";
import { type Answered, RequestTimes } from "./request-times.ts";
import { checkMetrics, latencyGauges, type ServiceMetricsSource, serviceGauges } from "./service-gauges.ts";

export type { MetricsSource } from "./gauges.ts";

/** How a call to another node ended. */
export type CallOutcome = "ok" | "refused" | "timeout" | "unreachable" | "busy";

/** Histogram buckets for disk times, in seconds. They range from a cached write to a stalled disk. */
const DISK_SECONDS = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const REQUEST_SECONDS = [0.0005, 0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5];
const BATCH_ENTRIES = [1, 2, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500];

/** The metric label for each reason of a role change. The labels are stable, while the texts may change. */
const REASON_LABELS: Readonly<Record<ChangeReason, string>> = {
  start: "start",
  "no leader": "silence",
  "silence of the leader": "silence",
  "connection to the leader closed": "connection_closed",
  "campaign requested by a peer": "asked_to_stand",
  "leadership was handed over": "handed_over",
  "only voter": "only_voter",
  "higher term": "higher_term",
  "lost touch with a majority": "no_majority",
  "removed from the membership": "removed",
  "local disk stalled": "disk",
  "replication stalled": "replication",
  "leader announced itself": "announced",
};

/** Prometheus metrics of a node. Their names are a public interface, see docs/reference/metrics.md. */
export class Metrics {
  readonly registry: Registry = new Registry();
  readonly #scheduler: Scheduler;
  readonly #counters: ReturnType<typeof countersOf>;
  readonly #histograms = histogramsOf();
  readonly #times = {
    commit: this.#histograms.commit.series(),
    store: this.#histograms.store.series(),
    apply: this.#histograms.apply.series(),
    batch: this.#histograms.batch.series(),
  };
  readonly #requests = new RequestTimes(this.#histograms.requests);
  /** The histogram series of DNS queries, by transport, then by the name of the response code. */
  readonly #queries = { udp: new Map<string, Series>(), tcp: new Map<string, Series>() };
  /** The delays of the event loop since the last scrape, in microseconds. */
  readonly #delay = createHistogram();
  #term = 0;
  #text: Promise<string> | undefined;
  /** The services of the running scrape. Its metrics share the list, because a tenant can have tens of thousands. */
  #services: readonly Service[] | undefined;

  constructor(source: MetricsSource & ServiceMetricsSource, scheduler: Scheduler) {
    this.#scheduler = scheduler;
    this.#counters = countersOf(this.registry);
    raftGauges(this.registry, source);
    peerGauges(this.registry, source);
    problemGauge(this.registry, source);
    ownerGauges(this.registry, source);
    hostGauges(this.registry, source);
    accountMetrics(this.registry, source);
    const shared = { ...source, services: () => (this.#services ??= source.services()) };
    serviceGauges(this.registry, shared);
    checkMetrics(this.registry, source);
    latencyGauges(this.registry, shared);
    const delay = this.#delay;
    new Gauge({
      name: "dister_event_loop_delay_p99_seconds",
      help: "Delay of the event loop since the last scrape, 99th percentile. It is sampled every 250 ms.",
      registers: [this.registry],
      collect() {
        this.set(delay.percentile(99) / 1e6);
        delay.reset();
      },
    });
  }

  /**
   * Text of all metrics in the Prometheus format. They are collected in slices, and
   * concurrent calls share the result.
   */
  text(): Promise<string> {
    this.#text ??= this.#collect().finally(() => {
      this.#text = undefined;
      this.#services = undefined;
    });
    return this.#text;
  }

  async #collect(): Promise<string> {
    const texts: string[] = [];
    for (const { name } of this.registry.getMetricsAsArray()) {
      texts.push(await this.registry.getSingleMetricAsString(name));
      if (this.#scheduler.isBusy) await this.#scheduler.next();
    }
    for (const histogram of Object.values(this.#histograms)) texts.push(histogram.text());
    return `${texts.join("\n\n")}\n`;
  }

  applied(entryCount: number, seconds: number): void {
    this.#counters.applied.inc(entryCount);
    this.#times.batch.observe(entryCount);
    this.#times.apply.observe(seconds);
  }

  /** Records the commit of a proposal on the leader. */
  committed(seconds: number): void {
    this.#times.commit.observe(seconds);
  }

  /** Records a durable log write. */
  stored(seconds: number): void {
    this.#times.store.observe(seconds);
  }

  statusChanged(status: CoreStatus): void {
    if (status.term > this.#term) this.#counters.terms.inc();
    this.#term = status.term;
  }

  /** Records an election in which this node is a candidate. */
  electionStarted(reason: CoreStatus["reason"]): void {
    this.#counters.elections.inc({ reason: REASON_LABELS[reason] });
  }

  /** Records a new leader. */
  leaderChanged(reason: CoreStatus["reason"]): void {
    this.#counters.leaders.inc({ reason: REASON_LABELS[reason] });
  }

  snapshot({ direction, outcome, bytes }: SnapshotTransfer): void {
    this.#counters.snapshots.inc({ direction, outcome });
    this.#counters.snapshotBytes.inc({ direction }, bytes);
  }

  call(method: string, outcome: CallOutcome): void {
    this.#counters.calls.inc({ method, outcome });
  }

  dnsLimited(limit: string): void {
    this.#counters.dnsLimits.inc({ limit });
  }

  dnsAnswered(transport: "udp" | "tcp", rcode: string, seconds: number): void {
    const byCode = this.#queries[transport];
    if (!byCode.has(rcode)) byCode.set(rcode, this.#histograms.queries.series({ transport, rcode }));
    byCode.get(rcode)!.observe(seconds);
  }

  request(answered: Answered, seconds: number): void {
    this.#requests.observe(answered, seconds);
  }

  eventLoopDelayed(seconds: number): void {
    // The histogram cannot record 0.
    this.#delay.record(Math.max(1, Math.round(seconds * 1e6)));
  }
}

function countersOf(registry: Registry) {
  const registers = [registry];
  return {
    applied: new Counter({
      name: "dister_raft_applied_total",
      help: "Log entries applied since the start of the node.",
      registers,
    }),
    terms: new Counter({
      name: "dister_raft_terms_total",
      help: "Terms started since the start of the node. It is constant in a stable cluster.",
      registers,
    }),
    elections: new Counter({
      name: "dister_raft_elections_total",
      help: "Elections in which this node was a candidate.",
      labelNames: ["reason"],
      registers,
    }),
    leaders: new Counter({
      name: "dister_raft_leader_changes_total",
      help: "Leader changes that this node observed.",
      labelNames: ["reason"],
      registers,
    }),
    snapshots: new Counter({
      name: "dister_snapshots_total",
      help: "Snapshots sent to and received from peers.",
      labelNames: ["direction", "outcome"],
      registers,
    }),
    snapshotBytes: new Counter({
      name: "dister_snapshot_bytes_total",
      help: "Bytes of snapshots sent and received, including interrupted ones.",
      labelNames: ["direction"],
      registers,
    }),
    dnsLimits: new Counter({
      name: "dister_dns_limited_total",
      help: "DNS queries and connections that a limit has truncated, dropped, or closed.",
      labelNames: ["limit"],
      registers,
    }),
    calls: new Counter({
      name: "dister_peer_calls_total",
      help: "Calls of this node to other nodes.",
      labelNames: ["method", "outcome"],
      registers,
    }),
  };
}

export function histogramsOf() {
  return {
    requests: new Histogram({
      name: "dister_http_request_seconds",
      help: "Duration of the requests of the API, over any transport, and of the Consul API; for a stream, until its start.",
      labelNames: ["method", "route", "status", "via", "blocking"],
      buckets: REQUEST_SECONDS,
    }),
    queries: new Histogram({
      name: "dister_dns_query_seconds",
      help: "Time to answer a DNS query.",
      labelNames: ["transport", "rcode"],
      buckets: [0.0001, 0.00025, ...REQUEST_SECONDS],
    }),
    commit: new Histogram({
      name: "dister_raft_commit_seconds",
      help: "Time from a proposal to its commit, on the leader.",
      buckets: DISK_SECONDS,
    }),
    store: new Histogram({
      name: "dister_log_append_seconds",
      help: "Time until a log write is durable.",
      buckets: DISK_SECONDS,
    }),
    apply: new Histogram({
      name: "dister_raft_apply_seconds",
      help: "Time to apply a batch of entries.",
      buckets: DISK_SECONDS,
    }),
    batch: new Histogram({
      name: "dister_raft_apply_batch_entries",
      help: "Entries per applied batch.",
      buckets: BATCH_ENTRIES,
    }),
  };
}
