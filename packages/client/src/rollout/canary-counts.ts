import { type CanaryComparison, type CanaryLimits, comparisonWarnings, judge, sumComparisons } from "@dister/model";
import type { LogId } from "@dister/types";
import { Ended } from "./rollout-record.ts";
import type { RolloutInstance } from "./rollout-stages.ts";

/**
 * Collects the latest counts of requests and failures from all canaries of one rollout. An instance's counts are kept even if the
 * instance disappears. Each service is judged by itself, because in a sum a healthy service could hide a service that fails.
 */
export class CanaryCounts {
  readonly #trial: LogId;
  /**
   * The service for which the rollout was started. Messages about its canaries omit the service's name, unlike messages about
   * other services that use the same key.
   */
  readonly #service: string;
  readonly #instances = new Map<string, RolloutInstance>();

  constructor(trial: LogId, service: string) {
    this.#trial = trial;
    this.#service = service;
  }

  /**
   * The request counts of the canaries and the old version, added up over all services for display. Undefined until an instance
   * has reported its counts.
   */
  get total(): CanaryComparison | undefined {
    return this.#instances.size === 0 ? undefined : sumOf([...this.#instances.values()]);
  }

  get warnings(): string[] {
    return this.#byService().flatMap(({ prefix, instances }) =>
      comparisonWarnings(sumOf(instances)).map((text) => prefix + text),
    );
  }

  update(instances: readonly RolloutInstance[]): void {
    for (const one of instances)
      if (one.seen?.id === this.#trial && one.seen.comparison) this.#instances.set(one.id, one);
  }

  /**
   * Returns whether the canaries have proved harmless, so that the rollout can stop observing them and continue. `minRequests`
   * applies only to the service for which the rollout was started, or to all services if that service has no canaries.
   * @throws Ended if the requests of any service show that the change is harmful.
   */
  isHarmless(overtimeMs: number, { maxSlowdown, minRequests }: CanaryLimits): boolean {
    const services = this.#byService();
    const hasOwn = services.some(({ prefix }) => prefix === "");
    const kinds = services.map(({ prefix, instances }) => {
      const verdict = judge(sumOf(instances), overtimeMs, {
        maxSlowdown,
        minRequests: hasOwn && prefix ? 0 : minRequests,
      });
      if (verdict.kind !== "harmful") return verdict.kind;
      const failuresOf = ({ seen }: RolloutInstance): number => seen!.comparison!.canary.failures;
      const [worst] = instances.filter(({ seen }) => seen!.output).sort((a, b) => failuresOf(b) - failuresOf(a));
      throw new Ended("failed", { reason: prefix + verdict.reason, output: worst?.seen?.output });
    });
    return overtimeMs >= 0 && !kinds.includes("doubtful");
  }

  #byService(): { prefix: string; instances: RolloutInstance[] }[] {
    const all = [...this.#instances.values()];
    return [...new Set(all.map(({ service }) => service))].map((name) => ({
      prefix: name === this.#service ? "" : `${name}: `,
      instances: all.filter(({ service }) => service === name),
    }));
  }
}

function sumOf(instances: readonly RolloutInstance[]): CanaryComparison {
  return sumComparisons(instances.map(({ seen }) => seen!.comparison!));
}
