// Records of the application `shop` that a test writes by hand, for states that real machines reach slowly or only briefly.

import type { KvRecord, ReadOptions, Transaction } from "@dister/client";
import { serviceOfProcess } from "@dister/model/deploys";
import { parse } from "@dister/model/shape";
import { expect } from "vitest";
import type { Application, RunningInstance } from "../src/records/application.ts";
import { listKey } from "../src/records/history.ts";
import type { InstanceReport } from "../src/records/report.ts";
import type { Rollout } from "../src/records/rollout.ts";
import type { Head, Version } from "../src/records/version.ts";
import type { Settings } from "../src/settings/settings.ts";
import { Site } from "./site.ts";

export const PREFIX = "@deploy/shop/";
export const EARLIER = "2001-02-03T04:05:06.000Z";
export const SETTINGS: Settings = { cwd: "/srv/$RELEASE", stageTimeout: 1_000, processes: { web: { command: "x" } } };
/** The head's index in {@link application} and in {@link report}. */
export const HEAD_INDEX = 5;
/** Matches an id that an operation has drawn. */
export const NEW_ID: string = expect.stringMatching(/^[0-9A-F]{16}$/);

/** Returns a version whose release, variables, and ids all contain its number. */
export function version(number: number, fields: Partial<Version> = {}): Version {
  return {
    number,
    kind: "deploy",
    runId: `run ${number}`,
    fetchId: `fetch of ${fields.release ?? `v${number}`}`,
    release: `v${number}`,
    variables: { A: `${number}` },
    settings: SETTINGS,
    author: "bob",
    at: EARLIER,
    ...fields,
  };
}

export function head(current: Version, fields: Partial<Head> = {}): Head {
  return { history: "first", revision: 1, supersedes: [], current, ...fields };
}

/** Returns the record of a running rollout of {@link version}. */
export function rollout(number: number, fields: Partial<Rollout> = {}): Rollout {
  return {
    number,
    kind: "deploy",
    runId: `run ${number}`,
    release: `v${number}`,
    author: "bob",
    startedAt: new Date(0).toISOString(),
    updatedAt: EARLIER,
    status: "running",
    changes: { variables: { added: [], changed: ["A"], removed: [] }, settings: [] },
    stages: [{ step: "switch", size: "100%" }],
    phase: "changing",
    soakMs: 0,
    ...fields,
  };
}

/** Returns the report of an instance with one healthy process. */
export function report(fields: Partial<InstanceReport> = {}): InstanceReport {
  return {
    startId: "start",
    type: "web",
    headIndex: HEAD_INDEX,
    count: 1,
    readyCount: 1,
    processes: [{ number: 1, state: "serving", restarts: 0 }],
    isHealthy: true,
    isChanging: false,
    isFetching: false,
    canCompare: true,
    strategy: "canary",
    detectionMs: 1,
    overrides: [],
    problems: [],
    ...fields,
  };
}

/** @param name - `ID`, or `ID/TYPE`. */
export function instance(name: string, fields: Partial<RunningInstance> = {}): RunningInstance {
  const [id = "", type = "web"] = name.split("/");
  return { id, type, name, state: "passing", report: report(), ...fields };
}

export function application(fields: Partial<Application> = {}): Application {
  const now = { head: head(version(1)), headIndex: HEAD_INDEX, isRestored: false, counts: {}, scaleIndex: 0 };
  const unjudged = { bake: undefined, bakeIndex: 0, verdict: undefined, verdictIndex: 0 };
  const noJob = { jobRecord: undefined, jobIndex: 0, isHeld: false };
  return {
    service: "shop",
    ...now,
    ...unjudged,
    ...noJob,
    trial: undefined,
    trialIndex: 0,
    instances: [],
    others: [],
    ...fields,
  };
}

/** @param name - the key without the prefix of the application. */
export function record(name: string, value: object, fields: Partial<KvRecord> = {}): KvRecord {
  return { key: PREFIX + name, value: JSON.stringify(value), createIndex: 1, modifyIndex: 1, version: 1, ...fields };
}

/** A site without machines. Its instances only have reports, and never follow. */
export class WrittenShop extends Site {
  /** The transactions that the operator has sent. */
  readonly writes: Transaction[] = [];
  /** The options of each listing of keys by the operator. */
  readonly reads: (ReadOptions | undefined)[] = [];
  /** Called just before the operator's first transaction arrives. */
  beforeFirstWrite: () => void = () => {};
  /** Far from the indexes that the cluster gives out. */
  #index = 1_000_000;

  /** Stores these versions. The last one is current, and a rollback restores the one before it. */
  constructor(...versions: Version[]) {
    super();
    for (const one of versions) this.store(one);
    const { kv } = this.client;
    const txn = this.client.txn.bind(this.client);
    const list = kv.list.bind(kv);
    this.client.txn = (transaction, options) => {
      if (this.writes.push(transaction) === 1) this.beforeFirstWrite();
      return txn(transaction, options);
    };
    kv.list = ((prefix: string, options?: ReadOptions) => {
      this.reads.push(options);
      return list(prefix, options);
    }) as typeof list;
  }

  /** Matches the times that operations stamp, and none of the written records. */
  get today(): string {
    return expect.stringContaining(new Date(this.clock.wallMs()).toISOString().slice(0, 10));
  }

  put(name: string, value: object, fields: Partial<KvRecord> = {}): void {
    const index = ++this.#index;
    this.cluster.records.set(PREFIX + name, record(name, value, { createIndex: index, modifyIndex: index, ...fields }));
  }

  get<Value>(name: string): Value | undefined {
    return parse((record) => record as Value, this.cluster.records.get(PREFIX + name)?.value);
  }

  store(current: Version, fields: Partial<Head> = {}): void {
    this.put(listKey("versions/", current.number), current, { author: "bob's token" });
    this.put("now/head", head(current, { previous: this.get<Head>("now/head")?.current, ...fields }));
  }

  /** Writes the record of a rollout. Without a trial, one that says `running` is that of a command that has died. */
  putRollout(one: Rollout): void {
    this.put(listKey("rollouts/", one.number), one);
  }

  startRollout(number: number, fields: Partial<Rollout> = {}): void {
    this.putRollout(rollout(number, fields));
    this.put("now/trial", { version: version(number), headIndex: this.#headIndex, steps: {} }, { lease: 1 });
  }

  /** Lists an instance, with a report that has seen the present head. */
  list(name: string, fields: Partial<InstanceReport> = {}, listing: object = {}): void {
    const { id, type } = instance(name);
    const service = serviceOfProcess("shop", type);
    const lease = ++this.#index;
    const listed = { service, id, state: "passing", lease, installed: true, checks: [], ...listing };
    this.cluster.instances.set(`${service}/${id}`, listed as never);
    this.put(`reports/${lease}`, report({ startId: name, headIndex: this.#headIndex, ...fields }), { lease });
  }

  /** Lists an instance that keeps another version than the cluster's. */
  listDrifted(name: string, kept = head(version(9), { history: name }), counts = {}): void {
    this.list(name, { kept: { head: kept, counts } });
  }

  /** Makes all instances disappear from the list when the operator first writes. */
  loseInstancesAtWrite(): void {
    this.beforeFirstWrite = () => this.cluster.instances.clear();
  }

  get #headIndex(): number {
    return this.cluster.records.get(`${PREFIX}now/head`)?.modifyIndex ?? 0;
  }
}

/** Matches an error with the code `DISTER_ERR_` + `code`, whose message contains a text. */
export function refusal(code: string, text = ""): { code: string; message: unknown } {
  return { code: `DISTER_ERR_${code}`, message: expect.stringContaining(text) };
}

/** Matches an instance that was given up after this many seconds. */
export function stalled(name: string, seconds: number): object {
  return { name, reason: expect.stringContaining(`no progress for ${seconds} s`) };
}
