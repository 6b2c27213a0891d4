// An operator's drain or maintenance outlasts the lease of its instance. The instance stays stored as `expired`, which no list
// shows, and passes its mode on to the next registration with its id. It is never a last resort at the same time.

import { MODE_KEPT_MS, operatorModeOf } from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";
import type { ServiceSettings } from "@dister/types/internal";
import { afterEvent } from "./health.ts";
import type { Context } from "./service-edit.ts";

/**
 * Call this when the lease of an instance has ended, and when an operator has set its mode. Returns the instance with the time
 * until which its mode is kept, or without that time if it is active again. Returns the same object if nothing changes.
 */
export function withKeptMode(context: Context, service: ServiceSettings, instance: ServiceInstance): ServiceInstance {
  if (!instance.expired) return instance;
  const { modeKeptUntilMs, ...rest } = instance;
  const isKept = modeKeptUntilMs !== undefined;
  if (operatorModeOf(instance) === "active") return isKept ? rest : instance;
  return isKept
    ? instance
    : { ...afterEvent(context, service, instance, "timeUp"), modeKeptUntilMs: context.state.logTimeMs + MODE_KEPT_MS };
}
