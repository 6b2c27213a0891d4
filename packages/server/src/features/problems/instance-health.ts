import {
  type InstanceHealth,
  isHealthy,
  isLastResort,
  isStartOutput,
  ownStatus,
  stateOf,
} from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";

export function instanceHealthOf(instance: ServiceInstance): InstanceHealth {
  return {
    state: countedStateOf(instance),
    isUsable: isHealthy(instance) && instance.weight > 0,
    lastResort: isLastResort(instance),
  };
}

/** Unlike in `stateOf`, a drain or maintenance also excuses an absent instance. */
function countedStateOf(instance: ServiceInstance): InstanceHealth["state"] {
  const { mode, away, machineChecks, checkStates } = instance;
  const state = mode === "active" ? stateOf(instance) : mode;
  if (state !== "critical" || away || machineChecks === "critical") return state;
  // Only the checks of its machine lack a result.
  if (ownStatus(instance) !== "critical") return "unknown";
  return checkStates.some(({ output }) => isStartOutput(output)) ? "starting" : state;
}
