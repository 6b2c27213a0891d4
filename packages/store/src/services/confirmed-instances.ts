import { isAbsent, isHealthy, passesOwnChecks } from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";
import type { ServiceSettings } from "@dister/types/internal";
import type { Context } from "./service-edit.ts";

/**
 * Returns an instance that waits for its first result as a last resort, because its agent has seen it in use. Returns the same object
 * for any other instance, and if a passing instance has all its tags, because that instance may have replaced it.
 */
export function asConfirmed(
  { state, wallMs }: Context,
  { name, lastResort = true }: ServiceSettings,
  old: ServiceInstance,
): ServiceInstance {
  if (!lastResort || old.health !== "unknown" || passesOwnChecks(old) || isAbsent(old)) return old;
  const isSuccessor = (other: ServiceInstance): boolean =>
    isHealthy(other) && (old.tags ?? []).every((tag) => other.tags?.includes(tag));
  if (state.services.get(name)!.instances.values().some(isSuccessor)) return old;
  return { ...old, health: "unreachable", statusChangedAtMs: state.logTimeMs, sinceMs: wallMs };
}
