import { isProtectionOver, PROTECTED_INSTANCES_MIN, protectionOf } from "@dister/model";
import type { Service, ServiceInstance } from "@dister/types";

/** The entry that causes a change. */
export interface Moment {
  readonly index: number;
  /** Log time. */
  readonly timeMs: number;
  readonly wallMs: number;
}

/**
 * Starts, continues, or ends the protection of a service after a change or the passage of time. During protection,
 * instances that became critical remain in use (`retained`). Depends only on the service and log time.
 *
 * Protection starts when more than the configured percentage of the instances in use became critical within the window:
 * such a mass failure is more often a failure of the network or the observer than of the instances. It ends when no
 * more than this percentage is missing, or after the time limit if checks demonstrably reach their targets: then
 * critical instances are critical.
 */
export function protectedService(
  service: Service,
  { timeMs: nowMs, wallMs }: Pick<Moment, "timeMs" | "wallMs">,
): Service {
  const settings = protectionOf(service);
  if (settings === null || service.node.length < PROTECTED_INSTANCES_MIN) return ended(service);
  const active = service.node.filter(({ mode }) => mode === "active");
  const passing = active.filter(({ status }) => status === 1).length;
  const isOn = service.protectedMs > 0;
  const sinceMs = isOn ? service.protectedMs : nowMs;
  const isFailed = (instance: ServiceInstance): boolean => hasFailed(instance, sinceMs - settings.windowMs);
  const failed = active.filter(isFailed).length;
  // Use integers, because 0.29 * 100 is slightly less than 29: exactly the configured percentage must not start
  // protection.
  if (failed * 100 <= settings.percent * (passing + failed)) return ended(service);
  if (isOn && isProtectionOver(service, settings, nowMs)) return ended(service);
  return {
    ...service,
    protectedMs: sinceMs,
    protectedSinceMs: isOn ? service.protectedSinceMs : wallMs,
    node: service.node.map((instance) => withRetained(instance, instance.mode === "active" && isFailed(instance))),
  };
}

/** Whether an instance in use became critical at or after this log time. */
function hasFailed({ status, failedAtMs }: ServiceInstance, sinceMs: number): boolean {
  return status === 0 && failedAtMs > 0 && failedAtMs >= sinceMs;
}

/**
 * Removes the protection and resets earlier failures: otherwise protection would restart right after the time limit.
 */
function ended(service: Service): Service {
  if (service.protectedMs === 0) return service;
  const node = service.node.map((instance) => withRetained({ ...instance, failedAtMs: 0 }, false));
  return { ...service, protectedMs: 0, protectedSinceMs: 0, node };
}

function withRetained(instance: ServiceInstance, retained: boolean): ServiceInstance {
  return instance.retained === retained ? instance : { ...instance, retained };
}
