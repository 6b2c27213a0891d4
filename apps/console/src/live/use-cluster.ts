import { findProblems } from "../model/problems.ts";
import type { Status } from "../model/status.ts";
import { route } from "./route.ts";
import { client, denied, health } from "./session.ts";
import { RARE_REFRESH_MS, REFRESH_MS, useRead } from "./use-read.ts";
import { useRollouts } from "./use-rollouts.ts";
import { useServices } from "./use-services.ts";
import { useChanges } from "./use-watches.ts";

export type Cluster = ReturnType<typeof useCluster>;

/** The pages that refresh the node's status often, because they show figures that change all the time and cannot be watched. */
const MEASURING_PAGES = ["members", "usage"];

/**
 * Returns the data that all pages of the console share (services, rollouts, the node's status, and problems), and keeps it up to
 * date.
 */
export function useCluster() {
  const canObserve = !denied("observe");
  const services = useServices();
  const rollouts = useRollouts(services.data);
  const status = useRead(
    async (): Promise<Status | undefined> => (canObserve ? client.status() : undefined),
    [],
    MEASURING_PAGES.includes(route.value.page) || !health.value?.ready ? REFRESH_MS : RARE_REFRESH_MS,
  );
  useChanges(canObserve ? [{ members: true }] : [], status.refresh);
  return { services, rollouts, status, problems: findProblems(health.value, status.data, services.data ?? []) };
}
