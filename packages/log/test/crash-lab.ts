import { SeededRng } from "@dister/testing";
import { isDisterError } from "@dister/types";
import type { DiskLog, LogTuning } from "../src/index.ts";
import { CrashDisk, type DiskFault } from "./crash-disk.ts";
import type { CrashPoint, DiskImage } from "./crash-point.ts";
import { type Allowed, CrashRun, openOn, type Turns } from "./crash-run.ts";
import { type Call, entryOf, lineOf, type ModelState } from "./log-model.ts";

/** Maximum number of images per moment. If a moment has fewer, all of them are tested. */
export interface Effort {
  /** For moments of the workload. */
  readonly images: number;
  /** For moments of a recovery. */
  readonly recoveryImages: number;
  /** For moments of a recovery after a process exit without a power loss. */
  readonly processImages: number;
  /** For moments of a call after a recovery. */
  readonly followingImages: number;
}

/** Counters for the printed table. */
export interface CrashCounts {
  /** Moments of the workload with different possible disk contents. */
  crashPoints: number;
  /** Combinations of surviving writes; some have the same image. */
  subsets: number;
  /** Distinct images after a crash in the workload, in a recovery, in the next process, and in a later call. */
  images: number;
  recoveryImages: number;
  processImages: number;
  followingImages: number;
  /** Logs that were opened and verified. */
  recoveries: number;
}

/** One of this many images is also recovered with disk faults. */
const FAILING_SHARE = 64;

type Origin = "images" | "recoveryImages" | "processImages" | "followingImages";

/** Tests crashes of one workload: recovers every image once and compares the log with all promises at that moment. */
export class CrashLab {
  readonly counts: CrashCounts = {
    crashPoints: 0,
    subsets: 0,
    images: 0,
    recoveryImages: 0,
    processImages: 0,
    followingImages: 0,
    recoveries: 0,
  };
  readonly #tuning: Partial<LogTuning>;
  readonly #effort: Effort;
  /** Recovered log, as a line, by image key. */
  readonly #recovered = new Map<number, string>();
  /** Disk contents after a recovery from which a test has already continued. */
  readonly #followed = new Set<string>();
  #seed = 1;

  constructor(tuning: Partial<LogTuning>, effort: Effort) {
    this.#tuning = tuning;
    this.#effort = effort;
  }

  /** Keys of all tested images. */
  get keys(): Iterable<number> {
    return this.#recovered.keys();
  }

  /** Runs the calls once and tests all possible crashes. Returns the run. */
  async crash(turns: Turns, where: string, fault?: DiskFault): Promise<CrashRun> {
    const run = new CrashRun(undefined, undefined, fault);
    await run.run(turns, this.#tuning);
    await this.#crashRun(run, "images", where);
    return run;
  }

  /** Runs the calls once for each operation, which fails, and tests all possible crashes. */
  async fail(turns: Turns, where: string): Promise<void> {
    const undisturbed = new CrashRun(undefined);
    await undisturbed.run(turns, this.#tuning);
    for (const [before, operation] of undisturbed.disk.operations.entries()) {
      const at = before + 1;
      const faults: DiskFault[] = [{ at, error: "EIO" }];
      if (operation === "write") faults.push({ at, error: "ENOSPC" }, { at, error: "ENOSPC", part: 0.6 });
      for (const fault of faults) await this.crash(turns, `${where}, ${fault.error} at operation ${at}`, fault);
    }
  }

  async #crashRun(run: CrashRun, origin: Origin, where: string): Promise<void> {
    for (const [at, { point, allowed }] of run.moments.entries()) {
      if (origin === "images") this.counts.crashPoints++;
      for (const image of this.#imagesOf(point, origin)) {
        const line = this.#recovered.get(image.key) ?? (await this.#recover(image, origin, allowed, where));
        for (const each of allowed) if (!each.has(line)) fail(`${where}, moment ${at} (${origin})`, line, each);
      }
    }
  }

  /** Ends the process at each moment, with a power loss while the next process opens the log or later. */
  async endProcess(turns: Turns, where: string): Promise<void> {
    const run = new CrashRun(undefined);
    await run.run(turns, this.#tuning);
    for (const [at, { point, allowed }] of run.moments.entries()) {
      this.counts.crashPoints++;
      await this.#openNext(point, allowed, `${where}, moment ${at}`);
    }
  }

  /**
   * The next process sees unsynced writes. Once it has opened the log, clients rely on its contents, so they must be durable.
   */
  async #openNext(point: CrashPoint, allowed: readonly Allowed[], where: string): Promise<void> {
    const disk = CrashDisk.after(point);
    const points: CrashPoint[] = [];
    disk.onMoment = () => {
      if (points.at(-1) !== disk.freeze()) points.push(disk.freeze());
    };
    const { log, line } = await this.#open(disk, where);
    this.counts.recoveries++;
    const opened = disk.freeze();
    for (const each of allowed) if (!each.has(line)) fail(`${where}, after the process ended`, line, each);
    await log.close();
    for (const [at, each] of points.entries()) {
      const isOpened = at >= points.indexOf(opened) && points.includes(opened);
      for (const image of this.#imagesOf(each, "processImages")) {
        const found = this.#recovered.get(image.key) ?? (await this.#recover(image, "processImages", allowed, where));
        if (isOpened && found !== line) throw new Error(`${where}: one process found\n  ${line}\nthe next\n  ${found}`);
        for (const all of allowed) if (!all.has(found)) fail(`${where}, after the process ended`, found, all);
      }
    }
  }

  #imagesOf(point: CrashPoint, origin: Origin): Iterable<DiskImage> {
    const limit = this.#effort[origin];
    this.counts.subsets += Math.min(limit, point.combinations);
    return point.images(limit, new SeededRng(this.#seed++));
  }

  /** Recovers an image, tests a crash at each moment of the recovery, and continues with further calls. */
  async #recover(image: DiskImage, origin: Origin, allowed: readonly Allowed[], where: string): Promise<string> {
    const disk = new CrashDisk(image);
    const points: CrashPoint[] = [];
    disk.onMoment = () => {
      if (disk.isChanged && points.at(-1) !== disk.freeze()) points.push(disk.freeze());
    };
    const { log, line } = await this.#open(disk, where);
    const opened = disk.freeze();
    disk.onMoment = () => {};
    this.counts.recoveries++;
    this.counts[origin]++;
    this.#recovered.set(image.key, line);
    if (disk.isChanged && points.at(-1) !== opened) points.push(opened);
    if (origin === "images" || origin === "followingImages") {
      for (const point of points) await this.#crashRecovery(point, line, where);
      if (image.key % FAILING_SHARE === 0) await this.#failRecovery(image, disk.operations.length, line, where);
    }
    const state = allowed.at(-1)?.get(line);
    if (origin !== "images" || state === undefined) return line;
    const remaining = `${opened.lost().key} ${opened.survived().key} ${line}`;
    if (!this.#followed.has(remaining)) {
      this.#followed.add(remaining);
      await this.#continueAfter(image, state, log, where);
    }
    return line;
  }

  /** A repeated recovery after a crash has the same result. */
  async #crashRecovery(point: CrashPoint, line: string, where: string): Promise<void> {
    for (const image of this.#imagesOf(point, "recoveryImages")) {
      const again = this.#recovered.get(image.key) ?? (await this.#recover(image, "recoveryImages", [], where));
      if (again === line) continue;
      throw new Error(
        `${where}: a recovery after an interrupted one found\n  ${again}\nand without the crash\n  ${line}`,
      );
    }
  }

  /** A recovery with a disk fault either fails or has the same result, and so does the next one. */
  async #failRecovery(image: DiskImage, operations: number, line: string, where: string): Promise<void> {
    for (let at = 1; at <= operations; at++) {
      const disk = new CrashDisk(image);
      disk.fail({ at, error: at % 2 === 0 ? "EIO" : "ENOSPC", part: 0.5 });
      const found = await openOn(disk, this.#tuning)
        .then(lineOf)
        .catch((error: unknown) => error);
      if (found !== line && !isDisterError(found))
        throw new Error(`${where}: ${String(found)} when operation ${at} failed`);
      await this.#crashRecovery(disk.freeze(), line, `${where}, operation ${at} of the recovery failed`);
    }
  }

  /** Continues after a recovery: new records must not bring back what the crash has left behind. */
  async #continueAfter(image: DiskImage, state: ModelState, log: DiskLog, where: string): Promise<void> {
    for (const [name, calls] of Object.entries(nextCalls(log))) {
      const run = new CrashRun(image, { ...state, compactedTo: Math.max(state.compactedTo, log.base().index) });
      await run.run([calls], this.#tuning);
      if (run.acknowledged !== calls.length) throw new Error(`${where}: ${name} after a recovery was not acknowledged`);
      await this.#crashRun(run, "followingImages", `${where}, ${name} after a recovery`);
    }
  }

  async #open(disk: CrashDisk, where: string): Promise<{ log: DiskLog; line: string }> {
    try {
      const log = await openOn(disk, this.#tuning);
      return { log, line: lineOf(log) };
    } catch (error) {
      throw new Error(`${where}: ${String(error)}`, { cause: error });
    }
  }
}

/** Calls to test after a recovery. */
function nextCalls(log: DiskLog): Record<string, Call[]> {
  const { commit } = log.hardState();
  const last = log.lastIndex();
  const term = (log.termAt(last) ?? 0) + 1;
  const hardState = { term: Math.max(term, log.hardState().term) + 1, vote: "00000000000000AC", commit };
  const append = (index: number): Call => {
    return { type: "append", entries: [entryOf(index, term, 100), entryOf(index + 1, term, 700)], hardState };
  };
  const shortAppend = (index: number, bytes: number): Call => {
    return { type: "append", entries: [entryOf(index, term, bytes)] };
  };
  const lowest = Math.max(log.firstIndex(), commit + 1);
  return {
    "an append": [append(last + 1)],
    // Three records in one batch that end at the same offset as one of 700 bytes.
    "three short appends": [190, 191, 191].map((bytes, at) => shortAppend(last + 1 + at, bytes)),
    ...(lowest <= last ? { "a truncation": [append(lowest)] } : {}),
    "a compaction": [{ type: "compact", index: Math.min(last, commit) }],
    "a reset": [{ type: "reset", base: { index: last + 3, term } }],
  };
}

function fail(where: string, line: string, allowed: Allowed): never {
  const lines = [...allowed.keys()].slice(0, 12).join("\n  ");
  throw new Error(`${where}: unexpected log\n  ${line}\nexpected one of ${allowed.size}\n  ${lines}`);
}
