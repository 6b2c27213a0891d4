// The health of an instance. It starts anew when the instance has no results, as after a restore. Otherwise it changes only by the
// table below, which docs/guides/health-checks.md shows.

import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { isInDoubt, passesOwnChecks, usability, worstStatus } from "@dister/model/services";
import type { ServiceInstance } from "@dister/types";
import type { Health, InstanceConfig, ServiceSettings } from "@dister/types/internal";
import type { Context } from "./service-edit.ts";

/**
 * - `pass`, `warn`: all checks succeed, without or with a warning.
 * - `fail`: the instance has refused a check or a connection of the leader, or has answered with an error.
 * - `noAnswer`: a check or a connection of the leader got no answer, or a check could not run.
 * - `silence`: the lease of the instance or of its agent has ended, or a `ttl` check got no report.
 * - `timeUp`: the time as a last resort is over, the instance has been replaced, or its silence has proved to be its own.
 */
export type HealthEvent = "pass" | "warn" | "fail" | "noAnswer" | "silence" | "timeUp";

/** The health after each event, for an instance that was in use or a last resort, and for any other. */
export const TRANSITIONS: Readonly<Record<HealthEvent, { readonly used: Health; readonly unused: Health }>> = {
  pass: { used: "passing", unused: "passing" },
  warn: { used: "warning", unused: "warning" },
  fail: { used: "critical", unused: "critical" },
  noAnswer: { used: "unreachable", unused: "critical" },
  silence: { used: "silent", unused: "critical" },
  timeUp: { used: "critical", unused: "critical" },
};

/** How long a silent instance remains a last resort. After that, its address may have another use. */
const SILENT_MS = Object.freeze({
  /** If the instance's agent is away. This is longer than most network outages and reboots. */
  agentAway: 600_000,
  /** If the instance's agent is present. This gives a program time to notice that its agent is back. */
  agentPresent: 30_000,
  /** If the instance has no agent. This is longer than the restart of a member. */
  noAgent: 120_000,
});

/** The health of an instance whose checks have no results. An instance without checks never gets any, so `start` decides. */
export function initialHealth({
  checks,
  start = "passing",
}: InstanceConfig): Pick<ServiceInstance, "health" | "statusChangedAtMs" | "sinceMs"> {
  return { health: checks.length === 0 ? start : "unknown", statusChangedAtMs: 0, sinceMs: 0 };
}

export function withInitialHealth({ lastResortUntilMs: _untilMs, ...instance }: ServiceInstance): ServiceInstance {
  return { ...instance, ...initialHealth(instance) };
}

/** Returns an instance as it is after an event; the same object if its health stays. */
export function afterEvent(
  context: Context,
  { name, lastResort = true }: ServiceSettings,
  old: ServiceInstance,
  event: HealthEvent,
): ServiceInstance {
  // A machine is in use before its checks have results, so a new check that cannot run causes no outage.
  const isNewMachineCheck = name === NODE_CHECKS_SERVICE && old.health === "unknown";
  // A drain or a failing machine only suspends a last resort.
  const wasUsed = usability(old) !== "none" || isInDoubt(old) || isNewMachineCheck;
  const health = TRANSITIONS[event][wasUsed && lastResort ? "used" : "unused"];
  if (health === old.health) return old;
  const { lastResortUntilMs: _untilMs, ...next } = { ...old, health };
  const isStatusChange = old.health === "unknown" || passesOwnChecks(old) !== passesOwnChecks(next);
  const times = isStatusChange && { statusChangedAtMs: context.state.logTimeMs, sinceMs: context.wallMs };
  return withNewDeadline(context, { ...next, ...times });
}

/**
 * Applies the event that the agent, the port, and the stored check results of an instance amount to. While results are missing,
 * nothing changes. A failure counts as no answer here, because `fail` is applied when an answer arrives, and only a success undoes it.
 */
export function afterChecks(context: Context, settings: ServiceSettings, instance: ServiceInstance): ServiceInstance {
  const { away, portFailure, checkStates } = instance;
  const worst = away || portFailure ? "critical" : worstStatus(checkStates);
  if (worst === "unknown") return instance;
  if (worst !== "critical") return afterEvent(context, settings, instance, worst === "warning" ? "warn" : "pass");
  const isSilent =
    away || instance.checks.some(({ type }, at) => type === "ttl" && checkStates[at]?.status === "critical");
  return afterEvent(context, settings, instance, isSilent ? "silence" : "noAnswer");
}

/** Starts the time again for which a silent instance is a last resort. Returns any other instance as it is. */
export function withNewDeadline(context: Context, instance: ServiceInstance): ServiceInstance {
  if (instance.health !== "silent") return instance;
  return { ...instance, lastResortUntilMs: context.state.logTimeMs + silentMs(context, instance) };
}

function silentMs({ state }: Context, { agent }: ServiceInstance): number {
  if (agent === undefined) return SILENT_MS.noAgent;
  const lease = state.machines.ofAgent(agent)?.lease;
  if (lease === undefined) return SILENT_MS.agentAway;
  // Allow twice the TTL of the agent's lease. The agent may already be cut off, and its lease then ends within that time, even if
  // the leader changes.
  return Math.min(Math.max(SILENT_MS.agentPresent, 2 * state.leases.get(lease)!.ttlMs), SILENT_MS.agentAway);
}
