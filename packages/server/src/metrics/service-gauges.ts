import { hasZones, stateOf, zoneCountsOf } from "@dister/model/services";
import { LIMITS, type Service } from "@dister/types";
import type { InstanceState } from "@dister/types/internal";
import { Counter, Gauge, type Registry } from "@prometheus-io/client";
import { gauge } from "./gauges.ts";

/** Statistics of the checks that a member runs. */
export interface CheckStats {
  /** Number of instances that this node checks. */
  readonly targets: number;
  /** Number of started checks. */
  readonly checks: number;
  /** Number of checks that started late. */
  readonly late: number;
  /** Maximum delay of a check in milliseconds. */
  readonly worstMs: number;
}

const NO_CHECKS: CheckStats = { targets: 0, checks: 0, late: 0, worstMs: 0 };

/** A metric of services that is defined by the program which starts the node. */
export interface ServiceMetric {
  readonly name: string;
  readonly help: string;
  readonly type: "gauge" | "counter";
  readonly labelNames: readonly string[];
  /** Returns the present value of each series. It is called at each scrape, with the services that have metrics. */
  samples(services: readonly Service[]): Iterable<{ labels: Record<string, string>; value: number }>;
}

/** Source of the service metrics. */
export interface ServiceMetricsSource {
  /** Services in the local state, sorted by name. */
  services(): readonly Service[];
  readonly serviceMetrics?: readonly ServiceMetric[] | undefined;
  /** Returns statistics of the health checks that this node runs, or null if it runs none. */
  checks(): CheckStats | null;
  /**
   * Returns the latency of each instance's successful health checks in milliseconds, by instance id. Instances without a
   * measurement are left out.
   */
  latenciesMs(service: Service): ReadonlyMap<string, number>;
}

const MS_PER_SECOND = 1_000;
/** Initial counts of zero, so that every state has a series even without instances. Alerts cannot compare a missing series. */
const NO_INSTANCES: Readonly<Record<InstanceState, number>> = {
  passing: 0,
  warning: 0,
  critical: 0,
  unknown: 0,
  draining: 0,
  maintenance: 0,
  absent: 0,
};

/** Gauges of each service, from the local state. */
export function serviceGauges(registry: Registry, source: ServiceMetricsSource): void {
  const registers = [registry];
  const shown = (): readonly Service[] => source.services().slice(0, LIMITS.metricServicesMax);
  new Gauge({
    name: "dister_service_instances",
    help: "Instances of a service by state.",
    labelNames: ["service", "state"],
    registers,
    collect() {
      this.reset();
      for (const { name: service, instances } of shown()) {
        const counts = { ...NO_INSTANCES };
        for (const instance of instances) counts[stateOf(instance)] += 1;
        for (const [state, count] of Object.entries(counts)) this.set({ service, state }, count);
      }
    },
  });
  new Gauge({
    name: "dister_zone_instances",
    help: "Instances of a service in a zone, by whether they are in use. Only for services with zones, and for at most `metricInstancesMax` pairs of a service and a zone.",
    labelNames: ["service", "zone", "in_use"],
    registers,
    collect() {
      this.reset();
      for (const { service, zone, instances, inUse } of zoneCounts(shown()).take(LIMITS.metricInstancesMax)) {
        this.set({ service, zone, in_use: "true" }, inUse);
        this.set({ service, zone, in_use: "false" }, instances - inUse);
      }
    },
  });
  for (const definition of source.serviceMetrics ?? []) {
    const { name, help, type, labelNames } = definition;
    const collect = (): void => {
      metric.reset();
      for (const { labels, value } of definition.samples(shown())) metric.inc(labels, value);
    };
    const options = { name, help, labelNames, registers, collect };
    const metric = type === "gauge" ? new Gauge(options) : new Counter(options);
  }
  gauge(
    registry,
    "dister_services_left_out",
    "Services without metrics because of the limit `metricServicesMax`.",
    () => Math.max(0, source.services().length - LIMITS.metricServicesMax),
  );
}

function* zoneCounts(services: readonly Service[]) {
  for (const service of services) {
    const counts = zoneCountsOf(service);
    if (hasZones(counts)) for (const [zone, count] of counts) yield { service: service.name, zone, ...count };
  }
}

/** Check latency of each instance, on the leader, and the number of omitted instances. */
export function latencyGauges(registry: Registry, source: ServiceMetricsSource): void {
  const registers = [registry];
  let omitted = 0;
  new Gauge({
    name: "dister_check_latency_seconds",
    help: "Smoothed time of the successful checks of an instance, on the leader. It covers all observers.",
    // Prometheus uses the label `instance` for the node that it has scraped.
    labelNames: ["service", "instance_id"],
    registers,
    collect() {
      this.reset();
      let shown = 0;
      omitted = 0;
      for (const service of source.services()) {
        // Omitted instances are only counted. Reading the latencies of ten thousand would block the event loop.
        const latenciesMs = shown < LIMITS.metricInstancesMax ? source.latenciesMs(service) : null;
        for (const { id } of service.instances) {
          const ms = latenciesMs?.get(id);
          if (shown === LIMITS.metricInstancesMax) omitted++;
          else if (ms !== undefined) {
            this.set({ service: service.name, instance_id: id }, ms / MS_PER_SECOND);
            shown++;
          }
        }
      }
    },
  });
  // Registered last, because a scrape reads the metrics in this order.
  gauge(
    registry,
    "dister_check_latency_left_out",
    "Instances without check latency because of the limit `metricInstancesMax`, on the leader.",
    () => omitted,
  );
}

/** Counters and gauges of the checks that this node runs. */
export function checkMetrics(registry: Registry, source: ServiceMetricsSource): void {
  const registers = [registry];
  const stats = (): CheckStats => source.checks() ?? NO_CHECKS;
  const counter = (name: string, help: string, read: () => number): void => {
    new Counter({
      name,
      help,
      registers,
      collect() {
        this.reset();
        this.inc(read());
      },
    });
  };
  counter("dister_checks_total", "Checks that this node started.", () => stats().checks);
  counter(
    "dister_checks_late_total",
    "Checks that this node started late, by more than a fifth of their interval: too little CPU, or too many hanging targets.",
    () => stats().late,
  );
  gauge(registry, "dister_check_targets", "Instances that this node checks.", () => stats().targets);
  gauge(
    registry,
    "dister_check_lateness_max_seconds",
    "Maximum delay of a check, since the start of the process.",
    () => stats().worstMs / MS_PER_SECOND,
  );
}
