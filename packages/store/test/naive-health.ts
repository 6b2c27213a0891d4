// The health of an instance without an agent, as docs/guides/health-checks.md and docs/reference/agents.md describe it.

import type { Health, InstanceConfig, ServiceInstance } from "@dister/types/internal";

/** The entry that is being applied, and the setting of the service that it changes. */
export interface Moment {
  readonly index: number;
  readonly nowMs: number;
  readonly wallMs: number;
  readonly hasLastResort: boolean;
}

export const SILENT_MS = 120_000;

export function passes({ health, start }: ServiceInstance): boolean {
  return ["passing", "warning"].includes(health) || (health === "unknown" && start === "passing");
}

export function isDoubtful({ health }: ServiceInstance): boolean {
  return ["unreachable", "silent"].includes(health);
}

export function isFailing(instance: ServiceInstance): boolean {
  return instance.health === "critical" || isDoubtful(instance);
}

export function unchecked({ start, checks }: InstanceConfig) {
  const health: Health = checks?.length === 0 ? (start ?? "passing") : "unknown";
  return { health, statusChangedAtMs: 0, sinceMs: 0 };
}

/** Sets the health. The times are those of the first result, or of the last change between passing and failing. */
export function becomes(at: Moment, old: ServiceInstance, health: Health): ServiceInstance {
  const { lastResortUntilMs = at.nowMs + SILENT_MS, ...rest } = old;
  const next = { ...rest, health, ...(health === "silent" && { lastResortUntilMs }) };
  const keepsTimes = old.health !== "unknown" && isFailing(old) === isFailing(next);
  return keepsTimes ? next : { ...next, statusChangedAtMs: at.nowMs, sinceMs: at.wallMs };
}

/** An instance of which nothing is heard. It is a last resort only if it was in use, or was a last resort already. */
export function unheard(at: Moment, old: ServiceInstance, health: "unreachable" | "silent"): ServiceInstance {
  const mayWork = isDoubtful(old) || (passes(old) && old.mode === "active");
  return becomes(at, old, mayWork && at.hasLastResort ? health : "critical");
}

/** An instance with the health that follows from the results of its checks. */
export function derived(at: Moment, old: ServiceInstance): ServiceInstance {
  const results = old.checkStates.map(({ status }) => status);
  if (old.checks?.some(({ type }, place) => type === "ttl" && results[place] === "critical"))
    return unheard(at, old, "silent");
  if (results.includes("critical")) return unheard(at, old, "unreachable");
  if (results.includes("unknown") || results.length === 0) return old;
  return becomes(at, old, results.includes("warning") ? "warning" : "passing");
}
