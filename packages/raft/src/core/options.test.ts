import { isDisterError, LIMITS } from "@dister/types";
import { describe, expect, it } from "vitest";
import { RAFT_DEFAULTS, raftOptions } from "./options.ts";

describe("raftOptions", () => {
  it("the default options are valid", () => {
    expect(raftOptions({})).toEqual(RAFT_DEFAULTS);
    expect(raftOptions({ heartbeatMs: 20 })).toEqual({ ...RAFT_DEFAULTS, heartbeatMs: 20 });
    expect(RAFT_DEFAULTS).toMatchObject({
      heartbeatMs: 100,
      electionTimeoutMs: 1_000,
      compareMs: 40,
      measureMs: 15_000,
      appendBytesMax: LIMITS.appendBytesMax,
    });
  });

  it.each([
    ["heartbeatMs", { heartbeatMs: 0 }],
    ["heartbeatMs", { heartbeatMs: Number.NaN }],
    ["measureMs", { measureMs: Number.POSITIVE_INFINITY }],
    ["inflightAppendsMax", { inflightAppendsMax: -1 }],
    ["electionTimeoutMs", { heartbeatMs: 334 }],
    ["electionTimeoutMs", { electionTimeoutMs: 299 }],
    ["compareMs", { compareMs: 1_000 }],
  ])("an invalid option is rejected with its name: %s", (field, given) => {
    let refusal: unknown;
    try {
      raftOptions(given);
    } catch (error) {
      refusal = error;
    }
    expect(isDisterError(refusal, "DISTER_ERR_INVALID") && refusal.details["field"]).toBe(field);
  });

  it("an election timeout of exactly three heartbeats is valid", () => {
    expect(raftOptions({ electionTimeoutMs: 300 }).electionTimeoutMs).toBe(300);
  });
});
