import { checkKey, instanceKey } from "@dister/model/services";
import type { Clock } from "@dister/types";
import { checksOf } from "@dister/types/internal";
import { type CheckStatus, checkIdsOf, type Entry } from "../definitions/checks.ts";

export interface OwnResult {
  readonly status: CheckStatus;
  readonly output: string;
}

export interface OwnResultComponents {
  readonly clock: Clock;
  /** Returns the latest result of a probe that this node's agent runs, or undefined if it has none. */
  readonly resultOf?: (key: string) => OwnResult | undefined;
}

/** Where the results of a check come from. */
export interface CheckSource {
  /** The TTL in milliseconds, if this is a TTL check. */
  readonly ttlMs?: number | undefined;
  /** The key under which the machine's agent runs this check, if it does. */
  readonly probeKey?: string | undefined;
}

/** @param entry - the instance to which the check belongs. */
export function sourceOf(checkId: string, entry: Entry | undefined): CheckSource {
  if (entry === undefined) return {};
  const { service, instance } = entry;
  const check = checksOf(instance)[checkIdsOf(entry).indexOf(checkId)];
  if (check?.type === "ttl") return { ttlMs: check.ttlMs };
  if (check === undefined || instance.agent === undefined) return {};
  return { probeKey: checkKey(instanceKey({ service: service.name, id: instance.id }), check.id) };
}

const TTL_EXPIRED: OwnResult = Object.freeze({ status: "critical", output: "TTL expired" });

/**
 * What a node itself knows about the checks on its machine: the results of its probes, and the TTL reports that have arrived at its
 * Consul API. While no leader publishes results, these replace the last published ones.
 */
export class OwnResults {
  readonly #components: OwnResultComponents;
  /** The latest report for each check id, oldest first. */
  readonly #reports = new Map<string, OwnResult & { readonly endMs: number }>();

  constructor(components: OwnResultComponents) {
    this.#components = components;
  }

  reported(checkId: string, result: OwnResult, ttlMs: number): void {
    this.#reports.delete(checkId);
    this.#reports.set(checkId, { ...result, endMs: this.#components.clock.nowMs() + ttlMs });
  }

  /** Forgets old reports whose TTL has ended. Call this only while there is a leader, which has then published that end. */
  forgetEnded(): void {
    for (const [checkId, { endMs }] of this.#reports) {
      if (endMs > this.#components.clock.nowMs()) return;
      this.#reports.delete(checkId);
    }
  }

  /** Returns a check, as the Consul API shows it, with this node's own result. Without one, the check stays as it is. */
  appliedTo<Shown extends { readonly CheckID: string }>(shown: Shown, source: CheckSource): Shown {
    const result = this.#resultOf(shown.CheckID, source);
    return result === undefined ? shown : { ...shown, Status: result.status, Output: result.output };
  }

  #resultOf(checkId: string, { ttlMs, probeKey }: CheckSource): OwnResult | undefined {
    const { clock, resultOf } = this.#components;
    if (probeKey !== undefined) return resultOf?.(probeKey);
    const report = ttlMs === undefined ? undefined : this.#reports.get(checkId);
    return report !== undefined && report.endMs <= clock.nowMs() ? TTL_EXPIRED : report;
  }
}
