import { useEffect, useState } from "preact/hooks";
import { findProblems } from "../model/problems.ts";
import { type Sample, withSample } from "../model/samples.ts";
import type { Status } from "../model/status.ts";
import { client, denied, health } from "./session.ts";
import { REFRESH_MS, useRead } from "./use-read.ts";
import { useServices } from "./use-services.ts";
import { useChanges } from "./use-watches.ts";

export type Cluster = ReturnType<typeof useCluster>;

/** Follows what all pages share. */
export function useCluster() {
  const canObserve = !denied("observe");
  const services = useServices();
  const status = useRead(
    async (): Promise<Status | undefined> => (canObserve ? client.status() : undefined),
    [],
    REFRESH_MS,
  );
  useChanges(canObserve ? [{ members: true }] : [], status.refresh);
  const [samples, setSamples] = useState<Sample[]>([]);
  useEffect(() => {
    setSamples((earlier) =>
      withSample(earlier, Date.now(), status.data, denied("service:read") ? undefined : services.data),
    );
  }, [status.data ?? health.value]);
  return { services, status, samples, problems: findProblems(health.value, status.data, services.data ?? []) };
}
