import { isProtectionOver, PROTECTED_INSTANCES_MIN, protectionOf } from "@dister/model";
import type { ServiceInstance, ServiceRecord } from "@dister/types/internal";
import type { Cause } from "./instance-changes.ts";
import type { StoredService } from "./stored-service.ts";

/**
 * The new state of a service's mass-failure protection, which keeps critical instances in use when most fail at once. It consists
 * of the protection's timestamps, and the instances that must be updated.
 */
export interface ProtectionState extends Pick<ServiceRecord, "protectedMs" | "protectedSinceMs"> {
  readonly changed: readonly ServiceInstance[];
}

/**
 * Starts, continues, or ends the protection of a service, after a change or after time has passed. During protection, instances
 * that became critical remain in use (`retained`). The result depends only on the service and the log time.
 *
 * Protection starts when more than the configured percentage of the instances in use became critical within the window. Such a
 * mass failure is more often caused by the network or the observer than by the instances. Protection ends when no more than that
 * percentage is failing. It also ends after its time limit if some instances pass, which shows that the checks work and the
 * failures are real.
 * @param touched - the instances that changed since the last evaluation; undefined after a change of the settings.
 */
export function evaluateProtection(
  service: StoredService,
  { timeMs, wallMs }: Cause,
  touched: readonly ServiceInstance[] | undefined,
): ProtectionState {
  const { record, passingCount } = service;
  const settings = protectionOf(record);
  if (settings === null || service.presentCount < PROTECTED_INSTANCES_MIN) return ended(service);
  const isOn = record.protectedMs > 0;
  const protectedMs = isOn ? record.protectedMs : timeMs;
  const fromMs = protectedMs - settings.windowMs;
  const failedCount = service.failedCount(fromMs);
  // Use integers, because 0.29 * 100 is slightly less than 29: exactly the configured percentage must not start
  // protection.
  if (failedCount * 100 <= settings.percent * (passingCount + failedCount)) return ended(service);
  if (isOn && passingCount > 0 && isProtectionOver(service.whole, settings, timeMs)) return ended(service);
  const counts = ({ mode, failedAtMs }: ServiceInstance): boolean => mode === "active" && failedAtMs >= fromMs;
  const failed = isOn && touched ? touched.filter(({ failedAtMs }) => failedAtMs > 0) : service.failed;
  return {
    protectedMs,
    protectedSinceMs: isOn ? record.protectedSinceMs : wallMs,
    changed: failed.filter((one) => one.retained !== counts(one)).map((one) => ({ ...one, retained: counts(one) })),
  };
}

/**
 * Returns the state without protection. If the service was protected, its recorded failures are cleared, or else protection would
 * start again right after its time limit.
 */
function ended(service: StoredService): ProtectionState {
  const changed =
    service.record.protectedMs === 0 ? [] : service.failed.map((one) => ({ ...one, failedAtMs: 0, retained: false }));
  return { protectedMs: 0, protectedSinceMs: 0, changed };
}
