// Calls every public function with the wrong values that JavaScript allows.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemoryFileSystem, SeededRng } from "@dister/testing";
import {
  drawWrongCall,
  faultsOfEdge,
  sampleOf,
  type WrongCall,
  worksOrIsRefused,
  wrongCalls,
} from "@dister/testing/internal";
import { type HardState, type LogEntry, type LogPosition, NO_LOGGER } from "@dister/types";
import { HARD_STATE_START, LOG_START } from "@dister/types/internal";
import { expect, onTestFinished, test } from "vitest";
import * as api from "../src/index.ts";
import { type DiskLog, type GivenWrite, LOG_DEFAULTS, NodeFileSystem, openLog } from "../src/index.ts";
import { IDENTITY, LogLab } from "./log-lab.ts";

const call = (owner: object, name: string, args: readonly unknown[]): unknown =>
  Reflect.apply(Reflect.get(owner, name), owner, args);
const methodsOf = (value: object): string[] =>
  Object.getOwnPropertyNames(Object.getPrototypeOf(value))
    .filter((name) => name !== "constructor")
    .sort();
const entryAt = (index: number, term = 1): LogEntry => ({
  index,
  term,
  r: 7,
  kind: 0,
  payload: Uint8Array.of(index % 256, 1),
});

/** Right arguments for each method of a log that ends at `last`. */
const METHODS: Record<string & keyof Omit<DiskLog, "recovery">, (last: LogPosition) => unknown[]> = {
  append: ({ index, term }) => [
    {
      entries: [entryAt(index + 1, term), entryAt(index + 2, term + 1)],
      hardState: { term: term + 1, vote: IDENTITY.nodeId, commit: index },
    },
  ],
  compact: ({ index }) => [index - 1],
  reset: ({ index, term }) => [{ index: index + 5, term }],
  read: ({ index }) => [index, index, 100],
  verify: () => [1, 100],
  termAt: ({ index }) => [index],
  base: () => [],
  close: () => [],
  firstIndex: () => [],
  hardState: () => [],
  lastIndex: () => [],
  markRepaired: () => [],
  repairPoint: () => [],
  startFile: () => [],
};
const WITH_ARGUMENTS = Object.entries(METHODS).filter(([, right]) => right(LOG_START).length > 0);

/** A log, and the same content in an array. */
class ModeledLog {
  readonly #lab = new LogLab();
  #log!: DiskLog;
  #base = LOG_START;
  #entries: LogEntry[] = [];
  #hardState: HardState = HARD_STATE_START;

  get last(): LogPosition {
    return this.#entries.at(-1) ?? this.#base;
  }

  async reopen(what: string): Promise<void> {
    await this.#log?.close();
    this.#log = await this.#lab.open({ entriesPerFile: 4, preallocateBytes: 0 });
    expect(this.#log.recovery.damage, what).toBeUndefined();
    this.#compare(what);
  }

  async step(name: string, { args, change }: WrongCall): Promise<void> {
    const what = `${name} ${change}`;
    if ((await worksOrIsRefused(what, () => call(this.#log, name, args))) === "worked") this.#repeat(name, args[0]);
    this.#compare(what);
  }

  #repeat(name: string, argument: unknown): void {
    if (name === "append") this.#append(argument as GivenWrite);
    if (name === "reset") {
      this.#base = argument as LogPosition;
      this.#entries = [];
    }
    if (name === "compact" && this.#log.base().index !== this.#base.index) {
      this.#base = this.#log.base();
      expect(this.#base.index).toBeLessThanOrEqual(argument as number);
      this.#entries = this.#entries.filter(({ index }) => index > this.#base.index);
    }
  }

  #append({ entries = [], hardState = this.#hardState }: GivenWrite): void {
    this.#hardState = hardState;
    for (const { index, term, r = 0, kind = 0, payload } of entries) {
      this.#entries = this.#entries.filter((entry) => entry.index < index);
      this.#entries.push({ index, term: term ?? Math.max(1, this.last.term), r, kind, payload });
    }
  }

  #compare(what: string): void {
    const log = this.#log;
    const entries = log.read(log.firstIndex()).map((entry) => ({ ...entry, payload: Uint8Array.from(entry.payload) }));
    const { term, vote } = this.#hardState;
    expect([log.base(), entries], what).toEqual([this.#base, this.#entries]);
    expect(log.hardState(), what).toMatchObject({ term, vote });
  }
}

test("every export and every method of a log is in the tables of this test", async () => {
  expect(Object.keys(api).sort()).toEqual([
    "DisterError",
    "LOG_DEFAULTS",
    "NodeFileSystem",
    "diskStorage",
    "isDisterError",
    "openLog",
  ]);
  expect(await new LogLab().with(methodsOf)).toEqual(Object.keys(METHODS).sort());
});

test.each(WITH_ARGUMENTS)(
  "a log equals its model after each wrong call of %s, also when reopened",
  async (name, right) => {
    for (const wrong of wrongCalls(right({ index: 6, term: 4 }))) {
      const log = new ModeledLog();
      await log.reopen("");
      for (let count = 0; count < 3; count++)
        await log.step("append", { args: METHODS.append({ index: 2 * count, term: count + 1 }), change: "" });
      await log.step(name, wrong);
      await log.step("append", { args: METHODS.append(log.last), change: `after ${wrong.change}` });
      await log.reopen(wrong.change);
    }
  },
);

test.each(sampleOf([1, 2, 3, 4, 5]))(
  "a log equals its model in a random sequence of right and wrong calls (seed %i)",
  async (seed) => {
    const rng = new SeededRng(seed);
    const log = new ModeledLog();
    await log.reopen("");
    for (let count = 0; count < 200; count++) {
      const [name, right] = WITH_ARGUMENTS[Math.floor(rng.next() ** 2 * WITH_ARGUMENTS.length)]!;
      const args = right(log.last);
      await log.step(name, rng.next() < 0.3 ? { args, change: "" } : drawWrongCall(args, rng));
      if (count % 10 === 9) await log.reopen(`after ${count} calls`);
    }
  },
);

test("openLog refuses wrong values before it changes the disk, or returns a log that can be reopened", async () => {
  const options = { directory: "/log", identity: IDENTITY, ...LOG_DEFAULTS, entriesPerFile: 10, preallocateBytes: 0 };
  const changes = [...wrongCalls([{ ...options, logger: NO_LOGGER }])];
  for (const { args, change } of changes) {
    // Keep the file system in memory, so that no wrong path reaches the real disk. The default index area would fill 10 MB.
    const fileSystem = new MemoryFileSystem();
    const given = args[0] as Parameters<typeof openLog>[0];
    const open = () => openLog(change.startsWith("[0].") ? { ...given, fileSystem } : given);
    if ((await worksOrIsRefused(change, async () => (await open()).close())) === "worked") await (await open()).close();
    else expect(fileSystem.exists("/log"), change).toBe(false);
  }
});

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "dister-log-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

test("the methods of NodeFileSystem and of its files refuse wrong values, and leave the file as it was", async () => {
  const directory = temporaryDirectory();
  const path = join(directory, "file");
  writeFileSync(path, "content");
  const disk = new NodeFileSystem();
  const file = disk.open(path, "write");
  const writer = disk.background.durableWriter();
  const parts = [[0, new Uint8Array(0)]];
  const byPath = { open: [path, "read"], remove: [path], rename: [path, path], syncDirectory: [directory] };
  const tables: [object, Record<string, unknown[]>][] = [
    [disk, { ...byPath, exists: [path], list: [directory], lock: [path], makeDirectory: [directory] }],
    [disk.background, { ...byPath, write: [file, parts], truncate: [file, 7], durableWriter: [] }],
    [writer, { write: [file, parts] }],
    [file, { writeAt: [[new Uint8Array(0)], 0], readAt: [new Uint8Array(1), 0], truncate: [7] }],
  ];
  expect(methodsOf(disk)).toEqual(Object.keys(tables[0]![1]).sort());
  expect(Object.keys(disk.background).sort()).toEqual(Object.keys(tables[1]![1]).sort());
  for (const [owner, methods] of tables) {
    for (const [name, right] of Object.entries(methods)) {
      for (const { args, change } of wrongCalls(right)) {
        // These values are right somewhere: as a relative path, a position, or bytes. Such a call would change the disk.
        if (/= (7|hello|0|3|0,0,0|) \((string|number|object)\)$/.test(change)) continue;
        await expect(async () => call(owner, name, args), `${name} ${change}`).rejects.toMatchObject({
          code: "DISTER_ERR_INVALID",
        });
      }
    }
  }
  await writer.close();
  file.close();
  expect(readFileSync(path, "utf8")).toBe("content");
  expect(() => new NodeFileSystem({ lock: 3 as never })).toThrow("invalid options.lock");
});

test.each([{ payload: "hello" }, { kind: 3 }, { r: 1.5 }, { term: "1" }])(
  "one entry with %o refuses the whole append, and names its field",
  async (wrong) => {
    await new LogLab().with(async (log) => {
      const entries = Array.from({ length: 1_000 }, (_, at) => ({ ...entryAt(at + 1), ...(at === 9 && wrong) }));
      const details = { field: `entries[9].${Object.keys(wrong)[0]}` };
      await expect(log.append({ entries } as GivenWrite)).rejects.toMatchObject({
        code: "DISTER_ERR_INVALID",
        details,
      });
      expect(log.lastIndex()).toBe(0);
    });
  },
);

test("a committed entry cannot be replaced, even after a hard state with a lower commit index", async () => {
  await new LogLab().with(async (log) => {
    await log.append({ entries: [entryAt(1), entryAt(2), entryAt(3)] });
    for (const commit of [2, 0]) await log.append({ hardState: { term: 1, vote: null, commit } });
    await expect(log.append({ entries: [entryAt(2)] })).rejects.toThrow("invalid entries[0].index: got 2");
    await log.append({ entries: [entryAt(3, 2)] });
  });
});

test("a log needs only a directory, and the caller may reuse its array and its entry before an append resolves", async () => {
  const options = { directory: temporaryDirectory(), entriesPerFile: 10, preallocateBytes: 0 };
  const log = await openLog(options);
  const entry = { index: 1, payload: Buffer.from("first") };
  const entries = [entry];
  const appended = log.append({ entries });
  entry.index = 2;
  entries.pop();
  await appended;
  await log.close();
  const again = await openLog(options);
  expect(again.read(1).map(({ payload, ...rest }) => [rest, Buffer.from(payload).toString()])).toEqual([
    [{ index: 1, term: 1, r: 0, kind: 0 }, "first"],
  ]);
  await again.close();
});

test("diskStorage refuses every wrong value", async () => {
  expect(await faultsOfEdge({ args: ["data", api.LOG_DEFAULTS], call: api.diskStorage })).toEqual([]);
});
