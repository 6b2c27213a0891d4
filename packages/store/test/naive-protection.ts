import type { Service, ServiceInstance } from "@dister/types/internal";
import { isMissing } from "./naive-instances.ts";

/** A service after its mass-failure protection was started, continued, or ended. */
export function reviewed(service: Service, nowMs: number, wallMs: number): Service {
  const { protect, protectedMs, node } = service;
  const isOn = protectedMs > 0;
  const over = isOn
    ? {
        ...service,
        protectedMs: 0,
        protectedSinceMs: 0,
        node: node.map((one) => ({ ...one, retained: false, failedAtMs: 0 })),
      }
    : service;
  if (protect === "off" || node.filter((one) => !isMissing(one)).length < 3) return over;
  const { percent = "50", window = "60000", limit = "300000" } = protect ?? {};

  // During protection, all instances count that failed within the window before its start, or later.
  const fromMs = (isOn ? protectedMs : nowMs) - Number(window);
  const hasFallen = ({ mode, status, failedAtMs }: ServiceInstance) =>
    mode === "active" && status === 0 && failedAtMs > 0 && failedAtMs >= fromMs;
  const fallen = node.filter(hasFallen).length;
  const passing = node.filter(({ mode, status }) => mode === "active" && status === 1);
  if (fallen * 100 <= Number(percent) * (fallen + passing.length)) return over;
  // After the limit, one instance that has been passing for some time proves that checks reach their targets.
  const steadyMs = Math.min(Number(window), Number(limit));
  const isProven = passing.some(({ checked, statusChangedAtMs }) => checked && nowMs - statusChangedAtMs >= steadyMs);
  if (isOn && nowMs - protectedMs > Number(limit) && isProven) return over;
  return {
    ...service,
    protectedMs: isOn ? protectedMs : nowMs,
    protectedSinceMs: isOn ? service.protectedSinceMs : wallMs,
    node: node.map((instance) => ({ ...instance, retained: hasFallen(instance) })),
  };
}
