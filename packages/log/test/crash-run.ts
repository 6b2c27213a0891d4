import { isDisterError, NO_LOGGER } from "@dister/types";
import { type DiskLog, type LogTuning, openLog } from "../src/index.ts";
import { CrashDisk, type DiskFault } from "./crash-disk.ts";
import type { CrashPoint, DiskImage } from "./crash-point.ts";
import {
  after,
  type Call,
  during,
  EMPTY,
  entryOf,
  lineOfState,
  type ModelState,
  perform,
  withCopy,
} from "./log-model.ts";

const IDENTITY = { group: "test", nodeId: "00000000000000AB", clusterId: "00000000000000C1" };

/** Groups of calls; the calls of one group are concurrent. */
export type Turns = readonly (readonly Call[])[];

/** Allowed logs after a crash, as lines, with their model states. */
export type Allowed = ReadonlyMap<string, ModelState>;

/** A possible crash point, and the logs that are allowed there. */
export interface Moment {
  readonly point: CrashPoint;
  readonly allowed: Allowed[];
}

export function openOn(fileSystem: CrashDisk, tuning: Partial<LogTuning>): Promise<DiskLog> {
  return openLog({
    directory: "/log",
    identity: IDENTITY,
    cacheBytes: 0,
    canRepair: true,
    ...tuning,
    fileSystem,
    logger: NO_LOGGER,
  });
}

/** One run of a log on an image, with every moment at which a crash may occur. */
export class CrashRun {
  readonly disk: CrashDisk;
  readonly moments: Moment[] = [];
  acknowledged = 0;
  readonly begun: { readonly call: Call; readonly base: number }[] = [];
  /** True after a disk fault has rejected a call. */
  #hasFailed = false;
  #from: ModelState;
  #baseMin: number;
  #recordedFrom: number;
  #allowed: Allowed | undefined;

  /** @param from - state of the log before the first call. */
  constructor(image: DiskImage | undefined, from: ModelState = EMPTY, fault?: DiskFault) {
    this.disk = new CrashDisk(image);
    this.#from = from;
    this.#baseMin = from.start.index;
    // Another run covers the moments before the fault.
    this.#recordedFrom = fault?.at ?? 0;
    if (fault !== undefined) this.disk.fail(fault);
    this.disk.onMoment = () => this.#moment();
  }

  /** Opens the log and runs the calls until one fails; every started call is settled then. */
  async run(turns: Turns | ((log: DiskLog) => Turns), tuning: Partial<LogTuning>): Promise<void> {
    let log: DiskLog;
    try {
      log = await openOn(this.disk, tuning);
    } catch (error) {
      if (!isDisterError(error)) throw error;
      this.#moment();
      return;
    }
    for (const turn of typeof turns === "function" ? turns(log) : turns) {
      const results = turn.map((call) => this.#perform(log, call));
      if (!(await Promise.all(results)).includes(false)) continue;
      // After a disk fault, nothing may be acknowledged any more. After a rejection, the log continues.
      const index = log.lastIndex() + 1;
      const term = log.termAt(log.lastIndex())! + 1;
      await this.#perform(log, { type: "append", entries: [entryOf(index, term, 600)] });
      break;
    }
    // A planned disk fault may hit the seal.
    await log.close().catch((error: unknown) => {
      if (!isDisterError(error, "DISTER_ERR_DISK")) throw error;
    });
    this.#moment();
  }

  async #perform(log: DiskLog, call: Call): Promise<boolean> {
    const promise = perform(log, call);
    const begun = { call, base: log.base().index };
    this.begun.push(begun);
    this.#allowed = undefined;
    try {
      await promise;
    } catch (error) {
      // A rejected call has changed nothing.
      if (isRejection(error)) this.begun.splice(this.begun.indexOf(begun), 1);
      else this.#hasFailed = true;
      this.#allowed = undefined;
      this.#moment();
      return false;
    }
    if (this.#hasFailed) throw new Error("a call was acknowledged after one had failed");
    if (this.begun[this.acknowledged] !== begun) throw new Error("calls were acknowledged out of order");
    this.acknowledged++;
    if (call.type !== "append") this.#baseMin = begun.base;
    this.#from = after(this.#from, call);
    this.#allowed = undefined;
    this.#moment();
    return true;
  }

  #moment(): void {
    if (this.disk.operations.length < this.#recordedFrom) return;
    const point = this.disk.freeze();
    this.#allowed ??= this.#expected();
    const last = this.moments.at(-1);
    if (last?.point !== point) this.moments.push({ point, allowed: [this.#allowed] });
    else if (last.allowed.at(-1) !== this.#allowed) last.allowed.push(this.#allowed);
  }

  /** The acknowledged state, and all possible results of the pending calls, in order. */
  #expected(): Allowed {
    const states: ModelState[] = [];
    // Appends may share a batch. A part of it may be durable without the copy of the hard state, or only the copy.
    let batch: ModelState[] = [];
    let state = this.#from;
    for (const { call } of this.begun.slice(this.acknowledged)) {
      if (call.type !== "append") batch = [];
      batch.push(...during(state, call));
      states.push(...during(state, call));
      state = after(state, call);
      if (call.type !== "append" || call.hardState === undefined) continue;
      for (const each of batch) states.push(...withCopy(each, call.hardState));
    }
    states.push(state);
    const allowed = new Map<string, ModelState>();
    for (const each of states) {
      for (let base = Math.max(each.start.index, this.#baseMin); base <= each.compactedTo; base++) {
        const line = lineOfState(each, base);
        if (line !== undefined) allowed.set(line, each);
      }
    }
    return allowed;
  }
}

function isRejection(error: unknown): boolean {
  return isDisterError(error, "DISTER_ERR_DISK_FULL") || isDisterError(error, "DISTER_ERR_LOG_GAP");
}
