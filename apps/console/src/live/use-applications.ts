import type { KvRecord, Service, Watched } from "@dister/client";
import { applicationOf, deployStateOf, type Lists, listsOf } from "@dister/deploy/internal/browser";
import { deployKeys, serviceOfProcess } from "@dister/model/deploys";
import { signal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { applicationNames, type WatchedApplication } from "../model/applications.ts";
import { route } from "./route.ts";
import { client, denied } from "./session.ts";
import { batched, useWatches } from "./use-watches.ts";

/** The maximum number of applications whose records are watched, because each needs its own watch. */
const APPLICATIONS_MAX = 100;
const NO_LISTS: Lists = { versions: [], rollouts: [], keys: [] };

/** The records of one application, as its watch has last delivered them. */
interface Mirror {
  readonly records: ReadonlyMap<string, KvRecord>;
  readonly lists: Lists;
}

/** Returns the application whose page is open, and each application that has an instance, and keeps them up to date. */
export function useApplications(services: readonly Service[] | undefined): WatchedApplication[] {
  const { mirrors, version, follow } = useMemo(mirrorSet, []);
  const { page, name } = route.value;
  const opened = page === "services" ? name : "";
  const names = useMemo(() => (services ? applicationNames(services, opened) : []), [services, opened]);
  const watched = names.filter((one) => !applicationDenial(one)).slice(0, APPLICATIONS_MAX);
  const targets = watched.map((one) => ({ prefix: deployKeys(one).all }));
  useWatches(targets, follow);
  const build = (service: string): WatchedApplication => {
    const mirror = mirrors.get(deployKeys(service).all);
    const application = applicationOf(service, (key) => mirror?.records.get(key), services ?? []);
    return { ...application, ...(mirror?.lists ?? NO_LISTS), hasRecords: mirror !== undefined };
  };
  return useMemo(() => names.map(build), [names, version.value]);
}

/** Returns the reason why the user's token cannot read an application's records and instances, or undefined if it can. */
export function applicationDenial(service: string): string | undefined {
  return (
    denied("kv:read", deployKeys(service).all) ??
    denied("service:read", service) ??
    denied("service:read", serviceOfProcess(service, ""))
  );
}

function mirrorSet() {
  const mirrors = new Map<string, Mirror>();
  const version = signal(0);
  const publish = batched(() => version.value++);
  const follow = async (target: Watched, signal: AbortSignal): Promise<void> => {
    const { prefix } = target as { prefix: string };
    const service = prefix.split("/")[1]!;
    try {
      for await (const { entries, changes } of client.watchState({ prefix }, { signal })) {
        if (changes?.length === 0) continue;
        const puts = [...entries.values()].filter((event) => event.type === "put");
        const records = new Map(puts.map((record) => [record.key, record]));
        const now = deployStateOf(service, (key) => records.get(key));
        mirrors.set(prefix, { records, lists: listsOf(service, now, puts) });
        publish();
      }
    } finally {
      mirrors.delete(prefix);
      publish();
    }
  };
  return { mirrors, version, follow };
}
