import { MemoryFileSystem } from "@dister/testing";
import { isDisterError, NO_LOGGER } from "@dister/types";
import { beforeEach, describe, expect, test } from "vitest";
import { plainValues, type StateValues } from "../format/state-slot.ts";
import type { LogContext } from "./log-context.ts";
import { LOG_DEFAULTS } from "./options.ts";
import { StateFile } from "./state-file.ts";

const PATH = "/log/state";
const values = (term: number, repairIndex = 0): StateValues => {
  return { ...plainValues({ term, vote: null, commit: 0 }), repairPoint: { index: repairIndex, term: 0 } };
};

let fileSystem: MemoryFileSystem;

beforeEach(() => {
  fileSystem = new MemoryFileSystem();
  fileSystem.makeDirectory("/log");
  fileSystem.syncDirectory("/");
});

function open(nodeId = "00000000000000AB"): StateFile {
  const identity = { group: "test", nodeId, clusterId: "" };
  const context: LogContext = {
    fileSystem,
    logger: NO_LOGGER,
    directory: "/log",
    identity,
    tuning: LOG_DEFAULTS,
    canRepair: false,
  };
  return new StateFile(context);
}

/** The sequences of the two slots, which are 4,096 bytes apart. */
function sequences(): number[] {
  const bytes = Buffer.from(fileSystem.contents(PATH));
  return [0, 4096].map((offset) => Number(bytes.readBigUInt64BE(offset + 8)));
}

describe("StateFile", () => {
  test("a new state file is complete and durable after storeNow", () => {
    const state = open();
    expect([state.exists, state.isComplete, state.values]).toEqual([false, false, undefined]);
    state.storeNow(values(1));
    fileSystem.crash();
    const again = open();
    expect([again.exists, again.isComplete, again.values]).toEqual([true, true, values(1)]);
    expect(fileSystem.list("/log")).toEqual(["state"]);
  });

  test("writes alternate between the slots, so a torn write leaves the previous values", async () => {
    const state = open();
    state.storeNow(values(1));
    expect(sequences()).toEqual([1, 2]);
    await state.store(values(2));
    expect(sequences()).toEqual([3, 2]);
    state.write(values(3));
    expect(sequences()).toEqual([3, 4]);
    fileSystem.crash();
    const again = open();
    expect([again.isComplete, again.values]).toEqual([true, values(2)]);
    await again.store(values(4));
    expect(sequences()).toEqual([3, 4]);
    expect(open().values).toEqual(values(4));
  });

  test("storeNow writes both slots, so either may be damaged", () => {
    for (const offset of [0, 4096]) {
      const state = open();
      state.storeNow(values(1));
      state.storeNow(values(2, 40));
      fileSystem.damage(PATH, offset + 30, Uint8Array.of(77));
      const again = open();
      expect([again.isComplete, again.values]).toEqual([false, values(2, 40)]);
      again.storeNow(values(3, 40));
      expect([again.isComplete, open().isComplete, open().values]).toEqual([true, true, values(3, 40)]);
      fileSystem.remove(PATH);
    }
  });

  test("storeNow first syncs a pending write of the other slot", () => {
    const state = open();
    state.storeNow(values(1));
    state.write(values(2));
    fileSystem.haltAfter(1);
    expect(() => state.storeNow(values(3))).toThrow();
    fileSystem.crash();
    expect(open().values).toEqual(values(2));
  });

  test("a state file whose slots are not consecutive is incomplete", async () => {
    const state = open();
    state.storeNow(values(1));
    const old = fileSystem.contents(PATH).slice(0, 100);
    for (const term of [2, 3]) {
      await state.store(values(term));
    }
    fileSystem.damage(PATH, 0, old);
    expect(sequences()).toEqual([1, 4]);
    expect([open().isComplete, open().values]).toEqual([false, values(3)]);
  });

  test("an unreadable state file is replaced by a new one", () => {
    open().storeNow(values(5));
    fileSystem.damage(PATH, 0, new Uint8Array(4196));
    const state = open();
    expect([state.exists, state.isComplete, state.values]).toEqual([true, false, undefined]);
    state.storeNow(values(6));
    fileSystem.crash();
    expect([open().isComplete, open().values]).toEqual([true, values(6)]);
  });

  test("the state file of another node is rejected", () => {
    open().storeNow(values(1));
    let refusal: unknown;
    try {
      open("00000000000000AC");
    } catch (error) {
      refusal = error;
    }
    expect(isDisterError(refusal, "DISTER_ERR_IDENTITY")).toBe(true);
  });

  test("no file stays open after a close, a rejection, or a failed creation", () => {
    const state = open();
    state.storeNow(values(1));
    state.close();
    expect(() => open("00000000000000AC")).toThrow();
    fileSystem.remove(PATH);
    fileSystem.inject({ operation: "write", nth: 2, error: "ENOSPC" });
    expect(() => open().storeNow(values(1))).toThrow();
    expect(fileSystem.handlesOpen).toBe(0);
  });
});
