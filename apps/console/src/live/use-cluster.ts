import { useEffect, useMemo } from "preact/hooks";
import { withStarts } from "../model/applications.ts";
import { findProblems, watchedProblems } from "../model/problems.ts";
import { latestRollout } from "../model/rollouts.ts";
import type { Status } from "../model/status.ts";
import { route } from "./route.ts";
import { client, denied, health } from "./session.ts";
import { useApplications } from "./use-applications.ts";
import { RARE_REFRESH_MS, REFRESH_MS, useRead } from "./use-read.ts";
import { useServices } from "./use-services.ts";
import { useChanges } from "./use-watches.ts";

export type Cluster = ReturnType<typeof useCluster>;

/** The pages that refresh the node's status often, because they show members and figures, which cannot be watched. */
const MEASURING_PAGES = ["", "members", "usage"];

/**
 * Returns the data that all pages of the console share (services, applications with their latest rollouts, the node's status,
 * and problems), and keeps it up to date.
 */
export function useCluster() {
  const canObserve = !denied("observe");
  const listed = useServices();
  const applications = useApplications(listed.data);
  const data = useMemo(() => listed.data && withStarts(listed.data, applications), [listed.data, applications]);
  const services = { ...listed, data };
  const rollouts = applications.flatMap((application) => latestRollout(application) ?? []);
  const everyMs = MEASURING_PAGES.includes(route.value.page) || !health.value?.ready ? REFRESH_MS : RARE_REFRESH_MS;
  const status = useRead<Status>(() => (canObserve ? client.status() : undefined), [], everyMs);
  useChanges(canObserve ? [{ members: true }] : [], status.refresh);
  useEffect(status.refresh, [health.value?.leader]);
  const watched = useMemo(() => watchedProblems(data ?? []), [data]);
  // Read the list again when a watch shows that it has changed, so that the problem of a service appears at once.
  useEffect(status.refresh, [watched.map(({ title }) => title).join()]);
  const lacksServices = !canObserve || health.value?.ready === false;
  const problems = findProblems(health.value, status.data, lacksServices ? watched : [], applications);
  return { services, applications, rollouts, status, problems };
}
