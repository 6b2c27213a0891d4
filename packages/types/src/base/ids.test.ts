import { describe, expect, it } from "vitest";
import { ENTRY_KIND, entryLogId } from "../cluster/log-entry.ts";
import { hexIdOf, isHexId, LOG_ID_RANDOM_SIZE, logIdIndex, logIdOf } from "./ids.ts";

describe("a log id", () => {
  it.each([
    [1, 0, 10_000],
    [1, 9_999, 19_999],
    [2, 0, 20_000],
    [123_456, 789, 1_234_560_789],
  ])("the log id of index %i and random number %i is %i, and contains the index", (index, r, logId) => {
    expect(logIdOf(index, r)).toBe(logId);
    expect(logIdIndex(logId)).toBe(index);
    const entry = { index, r, term: 1, kind: ENTRY_KIND.empty, payload: new Uint8Array() };
    expect(entryLogId(entry)).toBe(logId);
  });

  it("log ids are exact up to the largest index", () => {
    const last = Math.floor(Number.MAX_SAFE_INTEGER / LOG_ID_RANDOM_SIZE) - 1;
    expect(logIdIndex(logIdOf(last, 9_999))).toBe(last);
    expect(logIdOf(last, 9_999) - logIdOf(last, 9_998)).toBe(1);
  });
});

describe("a node or cluster id", () => {
  it("node ids are 16 uppercase hexadecimal digits, made from eight bytes", () => {
    const id = hexIdOf(Uint8Array.of(0, 1, 0x0a, 0xff, 0x80, 0x7f, 0xab, 0xcd));
    expect(id).toBe("00010AFF807FABCD");
    expect(isHexId(id)).toBe(true);
  });

  it.each([0, 7, 9])("hexIdOf rejects %i bytes", (count) => {
    expect(() => hexIdOf(new Uint8Array(count))).toThrow(RangeError);
  });

  it.each([
    "",
    "0",
    "00010aff807fabcd",
    "00010AFF807FABC",
    "00010AFF807FABCD0",
    "00010AFF807FABCG",
    " 00010AFF807FABCD",
    "00010AFF807FABCD\n",
  ])("isHexId returns false for %j", (text) => {
    expect(isHexId(text)).toBe(false);
  });
});
