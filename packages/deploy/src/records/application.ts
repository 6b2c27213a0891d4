// The state of an application in the cluster, put together from its keys and its services.

import type { Client, Instance, KvRecord, ReadOptions, Service } from "@dister/client";
import { deployKeys, instanceReportKey, processOfService, serviceOfProcess, WEB } from "@dister/model";
import { DisterError, SERVICE_NAME } from "@dister/types";
import { type InstanceReport, PROCESSES_CHECK, parseReport } from "./report.ts";
import { parseTrial, type Trial } from "./rollout.ts";
import { type Counts, type Head, parseCounts, parseHead } from "./version.ts";

/** What the keys below `now/` say. */
export interface Now {
  /** Undefined if nothing is stored, or the record is malformed. */
  readonly head: Head | undefined;
  /** The `modifyIndex` of the head's key; 0 if it does not exist. */
  readonly headIndex: number;
  /** True if the head comes from a backup, and has not been written since. */
  readonly isRestored: boolean;
  readonly counts: Counts;
  readonly scaleIndex: number;
  /** The version that a rollout is trying, unless the trial is void. */
  readonly trial: Trial | undefined;
  readonly trialIndex: number;
}

/** One `dister run`. */
export interface RunningInstance extends Pick<Instance, "id" | "state"> {
  /** These are the fields of the instance in its service. */
  readonly since?: string | undefined;
  readonly host?: string | undefined;
  readonly port?: number | undefined;
  readonly local?: string | undefined;
  /** The process type. */
  readonly type: string;
  /** For people: the id for the type `web`, and otherwise `ID/TYPE`. */
  readonly name: string;
  /** Undefined if the instance is absent, or has no valid report. */
  readonly report: InstanceReport | undefined;
}

/** An application: a service whose process types run under `dister run`. */
export interface Application extends Now {
  readonly service: string;
  readonly instances: readonly RunningInstance[];
  /** The names of the instances that something other than `dister run` has registered. No change reaches them. */
  readonly others: readonly string[];
}

/** Leaves room for a colon and a process type within the longest name of a service. */
const NAME_CHARS_MAX = 96;

/** Says why a text cannot name an application, or returns undefined. */
export function applicationProblem(name: unknown): string | undefined {
  if (typeof name === "string" && SERVICE_NAME.test(name) && !name.includes(":") && name.length <= NAME_CHARS_MAX)
    return undefined;
  return `the name of the service must have 1 to ${NAME_CHARS_MAX} letters, digits, and _ . @ % -`;
}

/** @throws DisterError `DISTER_ERR_INVALID`. */
export function checkApplication(name: string): void {
  const message = applicationProblem(name);
  if (message !== undefined) throw new DisterError("DISTER_ERR_INVALID", { field: "service" }, { message });
}

/** Returns the record of a key, or undefined. */
export type RecordAt = (key: string) => KvRecord | undefined;

export function nowOf(service: string, recordAt: RecordAt): Now {
  const keys = deployKeys(service);
  const head = recordAt(keys.head);
  const scale = recordAt(keys.scale);
  const trialRecord = recordAt(keys.trial);
  const headIndex = head?.modifyIndex ?? 0;
  const trial = trialRecord?.lease === undefined ? undefined : parseTrial(trialRecord.value);
  return {
    head: parseHead(head?.value),
    headIndex,
    // Each write creates the head's key anew. A restore gives every key a new `modifyIndex`, and keeps its `createIndex`.
    isRestored: head !== undefined && head.createIndex !== head.modifyIndex,
    counts: parseCounts(scale?.value) ?? {},
    scaleIndex: scale?.modifyIndex ?? 0,
    trial: trial?.headIndex === headIndex ? trial : undefined,
    trialIndex: trialRecord?.modifyIndex ?? 0,
  };
}

/** @param services - any services; those of other applications are ignored. */
export function applicationOf(service: string, recordAt: RecordAt, services: readonly Service[]): Application {
  const instances: RunningInstance[] = [];
  const others: string[] = [];
  for (const { name: registered, instances: listed } of services) {
    const { application, type } = processOfService(registered);
    if (application !== service) continue;
    for (const instance of listed) {
      const { id, state, since, host, port, local, lease } = instance;
      const name = type === WEB ? id : `${id}/${type}`;
      const record = lease === undefined ? undefined : recordAt(instanceReportKey(service, lease));
      const report = record?.lease === lease ? parseReport(record?.value) : undefined;
      if (isSupervised(instance)) instances.push({ type, id, name, state, since, host, port, local, report });
      else others.push(name);
    }
  }
  return { service, ...nowOf(service, recordAt), instances, others };
}

/** Whether `dister run` has registered an instance. */
export function isSupervised({ installed, checks = [] }: Pick<Instance, "installed" | "checks">): boolean {
  return installed !== undefined || checks.some(({ id }) => id === PROCESSES_CHECK);
}

/**
 * Reads the current version of an application, its instances, and their reports. An unknown name gives an empty application.
 * @throws the errors of the client.
 */
export async function readApplication(
  client: Client,
  service: string,
  options: ReadOptions = {},
): Promise<Application> {
  checkApplication(service);
  const keys = deployKeys(service);
  const read = { consistency: "linearizable", ...options } as const;
  const [now, reports, web, otherTypes] = await Promise.all([
    readRecords(client, keys.now, read),
    readRecords(client, keys.reports, read),
    client.services.get(service, read),
    client.services.list({ ...read, prefix: serviceOfProcess(service, "") }),
  ]);
  const records = new Map([...now, ...reports].map((record) => [record.key, record]));
  return applicationOf(service, (key) => records.get(key), [...(web ? [web] : []), ...otherTypes]);
}

export async function readRecords(client: Client, prefix: string, options: ReadOptions): Promise<KvRecord[]> {
  const records: KvRecord[] = [];
  for await (const record of client.kv.list(prefix, options)) records.push(record);
  return records;
}
