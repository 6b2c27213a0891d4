// The health of an instance without an agent, as docs/guides/health-checks.md and packages/server/docs/liveness.md describe it.

import type { Service, ServiceInstance } from "@dister/types";
import type { Health, InstanceConfig, InstanceName } from "@dister/types/internal";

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

/** The last resorts of a service that another instance has replaced since `before`. */
export function replacedIn({ name, instances }: Service, before: Service | undefined): InstanceName[] {
  const isUsed = (one: ServiceInstance | undefined) => one !== undefined && one.mode === "active" && passes(one);
  const has = (one: ServiceInstance, tag: string): boolean => one.tags?.includes(tag) ?? false;
  const hasAll = (one: ServiceInstance, { tags = [] }: ServiceInstance): boolean => tags.every((tag) => has(one, tag));
  const doubtful = instances.filter(isDoubtful);
  const isReplacedBy = (old: ServiceInstance, next: ServiceInstance): boolean => {
    const previous = before?.instances.find(({ id }) => id === next.id);
    const others = doubtful.filter((one) => one !== old);
    const isOnly = !others.some((one) => hasAll(one, old) && hasAll(old, one));
    if (isOnly && isUsed(next) && !isUsed(previous) && hasAll(next, old)) return true;
    const given = (next.tags ?? []).filter((tag) => previous !== undefined && !has(previous, tag));
    return given.some((tag) => has(old, tag) && !others.some((one) => has(one, tag)));
  };
  return doubtful
    .filter((old) => instances.some((next) => next !== old && isReplacedBy(old, next)))
    .map(({ id }) => ({ service: name, id }));
}
