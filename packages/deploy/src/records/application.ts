// The state of an application in the cluster, put together from its keys and its services.

import type { Client, Instance, KvRecord, ReadOptions, Service } from "@dister/client";
import { deployKeys, instanceReportKey, processOfService, serviceOfProcess, WEB } from "@dister/model/deploys";
import { DisterError } from "@dister/types";
import { SERVICE_NAME } from "@dister/types/internal";
import { type Bake, headAfterAutoRollback, parseBake, parseVerdict, type Verdict } from "./bake.ts";
import { parseReleaseJob, type ReleaseJob } from "./release-job.ts";
import { type InstanceReport, PROCESSES_CHECK, parseReport } from "./report.ts";
import { parseTrial, type Trial } from "./rollout.ts";
import { parseRolloutAlert, type RolloutAlert } from "./rollout-alert.ts";
import { type Counts, type Head, isOtherGeneration, parseCounts, parseHead, type Version } from "./version.ts";

/** The part of a client that the operations use. */
export type DeployClient = Pick<Client, "kv" | "txn" | "lease" | "services">;

/** What the keys below `now/` say. */
export interface DeployState {
  /** Undefined if nothing is stored, or the record is malformed. After an automatic rollback, it is the head that this amounts to. */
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
  /** Present while the current version is baking. Its policy is in the head. */
  readonly bake: Bake | undefined;
  readonly bakeIndex: number;
  /** How the last bake has ended, unless a head was written since. `version` is the version that it was about. */
  readonly verdict: (Verdict & { readonly version: Version }) | undefined;
  readonly verdictIndex: number;
  readonly alert?: RolloutAlert | undefined;
  /** The latest release job as it is stored. `releaseJobOf` says what has really become of it. */
  readonly jobRecord: ReleaseJob | undefined;
  readonly jobIndex: number;
  /** True if the current version was stored before its release command has succeeded. No machine starts it until then. */
  readonly isHeld: boolean;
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
export interface Application extends DeployState {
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

export function deployStateOf(service: string, recordAt: RecordAt): DeployState {
  const keys = deployKeys(service);
  const head = recordAt(keys.head);
  const scale = recordAt(keys.scale);
  const trialRecord = recordAt(keys.trial);
  const headIndex = head?.modifyIndex ?? 0;
  const offered = trialRecord?.lease === undefined ? undefined : parseTrial(trialRecord.value);
  const written = parseHead(head?.value);
  // Each write creates the head's key anew. A restore gives every key a new `modifyIndex`, and keeps its `createIndex`.
  const isRestored = head !== undefined && head.createIndex !== head.modifyIndex;
  const isOfferedStored = !isRestored && offered?.version.runId === written?.current.runId;
  const trial = offered?.headIndex === headIndex || isOfferedStored ? offered : undefined;
  const records = { bake: recordAt(keys.bake), verdict: recordAt(keys.verdict) };
  const judged = judgedHead(written, records, isRestored);
  const job = recordAt(keys.job);
  return {
    ...judged,
    alert: parseRolloutAlert(recordAt(keys.alert)?.value),
    jobRecord: parseReleaseJob(job?.value),
    jobIndex: job?.modifyIndex ?? 0,
    isHeld: judged.head !== undefined && recordAt(keys.hold)?.value === judged.head.current.runId,
    headIndex,
    bakeIndex: records.bake?.modifyIndex ?? 0,
    verdictIndex: records.verdict?.modifyIndex ?? 0,
    isRestored,
    counts: parseCounts(scale?.value) ?? {},
    scaleIndex: scale?.modifyIndex ?? 0,
    trial,
    trialIndex: trialRecord?.modifyIndex ?? 0,
  };
}

/** Whether the current version has failed its rollout, and stays because of the strategy `recreate`. */
export function hasCurrentFailed({ head, alert }: Pick<DeployState, "head" | "alert">): boolean {
  return alert !== undefined && alert.runId === head?.current.runId;
}

/** Returns the instances that may run code of another generation than a version, or start it after a reboot. Absent ones do not count. */
export function unstoppedInstances(
  instances: readonly RunningInstance[],
  version: Pick<Version, "generation">,
): RunningInstance[] {
  return instances.filter(({ state, report }) => state !== "absent" && isOtherGeneration(report, version));
}

/** No bake from a backup goes on, so only a verdict that was in the backup counts then. */
function judgedHead(
  head: Head | undefined,
  records: { readonly bake: KvRecord | undefined; readonly verdict: KvRecord | undefined },
  isRestored: boolean,
): Pick<DeployState, "head" | "bake" | "verdict"> {
  const unjudged = { head, bake: undefined, verdict: undefined };
  if (head?.bake === undefined) return unjudged;
  const { current: version } = head;
  if (records.verdict === undefined) {
    const bake = isRestored ? undefined : parseBake(records.bake?.value);
    return bake?.runId === version.runId ? { ...unjudged, bake } : unjudged;
  }
  const verdict = parseVerdict(records.verdict.value);
  const isLate = isRestored && records.verdict.createIndex === records.verdict.modifyIndex;
  if (verdict?.runId !== version.runId || isLate) return unjudged;
  const next = verdict.status === "rejected" ? headAfterAutoRollback(head, verdict) : head;
  return next === undefined ? unjudged : { ...unjudged, head: next, verdict: { ...verdict, version } };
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
      const name = instanceName({ id, type });
      const record = lease === undefined ? undefined : recordAt(instanceReportKey(service, lease));
      const report = record?.lease === lease ? parseReport(record?.value) : undefined;
      if (isSupervised(instance)) instances.push({ type, id, name, state, since, host, port, local, report });
      else others.push(name);
    }
  }
  return { service, ...deployStateOf(service, recordAt), instances, others };
}

/** Returns {@link RunningInstance.name}. */
export function instanceName({ id, type }: Pick<RunningInstance, "id" | "type">): string {
  return type === WEB ? id : `${id}/${type}`;
}

/** Whether `dister run` has registered an instance. */
export function isSupervised({ installed, checks }: Pick<Instance, "installed" | "checks">): boolean {
  return installed === true || checks.some(({ id }) => id === PROCESSES_CHECK);
}

/**
 * Reads the current version of an application, its instances, and their reports. An unknown name gives an empty application.
 * @throws the errors of the client.
 */
export async function readApplication(
  client: DeployClient,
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

export async function readRecords(client: DeployClient, prefix: string, options: ReadOptions): Promise<KvRecord[]> {
  const records: KvRecord[] = [];
  for await (const record of client.kv.list(prefix, options)) records.push(record);
  return records;
}

/** Returns the latest job with the status that it really has. Undefined if it is pending for a version that nobody wants any more. */
export function releaseJobOf(application: Application): ReleaseJob | undefined {
  const { jobRecord: job, instances, trial, head, isHeld, isRestored } = application;
  if (job?.status === "running") {
    const isAlive = instances.some(({ report }) => report !== undefined && report.startId === job.startId);
    return isAlive ? job : { ...job, status: "unknown" };
  }
  if (job?.status !== "pending" || trial?.version.runId === job.runId) return job;
  if (!isHeld || head!.current.runId !== job.runId) return undefined;
  // The command may have run after the backup was made.
  return isRestored ? { ...job, status: "unknown" } : job;
}

/** Whether the current version waits for a release command that is pending or running. */
export function awaitsJob(application: Application): boolean {
  const { runId, status } = releaseJobOf(application) ?? {};
  const isOwn = application.isHeld && runId === application.head!.current.runId;
  return isOwn && (status === "pending" || status === "running");
}
