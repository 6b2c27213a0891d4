import { encodeCommand } from "@dister/store";
import {
  type Command,
  type CommandOutcome,
  DisterError,
  ENTRY_KIND,
  type ErrorCode,
  entryLogId,
  type LogEntry,
} from "@dister/types";
import type { Token } from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import { WriteOutcomes } from "../src/invariants/17-write-outcomes.ts";
import { LeaseExpiry } from "../src/invariants/18-lease-expiry.ts";
import { AuthorizedWrites } from "../src/invariants/19-authorized-writes.ts";
import type { Invariant } from "../src/invariants/invariant.ts";
import type { Machine } from "../src/simulation/machine.ts";
import type { Process } from "../src/simulation/process.ts";

const nodeAt = (index: number) => ({ name: "a", isAlive: true, state: { applied: () => ({ index }) } }) as Process;
const node = nodeAt(100);
const put = (key: string, value: string): Command => ({ type: "kvSet", pairs: [[key, value]] });

/** Reports a command as applied, with a new request id. */
function apply(invariant: Invariant, index: number, command: Command): CommandOutcome {
  const payload = encodeCommand({ requestId: `r${index}`, timeMs: 0, wallMs: 0, command });
  const entry: LogEntry = { index, term: 1, r: 0, kind: ENTRY_KIND.command, payload };
  const outcome = { logId: entryLogId(entry), changed: 1 };
  invariant.applied!(node, [entry], [outcome]);
  return outcome;
}

describe("17-write-outcomes", () => {
  const write = put("k", "v");
  const failWith = (code: ErrorCode) => () => Promise.reject(new DisterError(code));

  test("17-write-outcomes detects a write that is applied twice", async () => {
    const invariant = new WriteOutcomes();
    await invariant.track(node, write, async () => apply(invariant, 1, write));
    expect(() => apply(invariant, 2, write)).toThrow(/applied again/);
  });

  test("17-write-outcomes detects an acknowledged write that is not applied, or not on its node", async () => {
    const invariant = new WriteOutcomes();
    await expect(invariant.track(node, write, async () => ({ logId: 1, changed: 1 }))).rejects.toThrow(/at undefined/);
    const early = invariant.track(nodeAt(4), write, async () => apply(invariant, 5, write));
    await expect(early).rejects.toThrow(/before it has applied/);
  });

  test("17-write-outcomes detects an effect before or after an error that excludes one", async () => {
    const invariant = new WriteOutcomes();
    await expect(invariant.track(node, write, failWith("DISTER_ERR_BUSY"))).rejects.toBeInstanceOf(DisterError);
    expect(() => apply(invariant, 1, write)).toThrow(/no effect/);
    const applyAndFail = (): Promise<never> => {
      apply(invariant, 2, write);
      return failWith("DISTER_ERR_BUSY")();
    };
    await expect(invariant.track(node, write, applyAndFail)).rejects.toThrow(/reported DISTER_ERR_BUSY/);
  });

  test("17-write-outcomes allows an effect after one call with an unknown outcome", async () => {
    const invariant = new WriteOutcomes();
    for (const code of ["DISTER_ERR_UNKNOWN_OUTCOME", "DISTER_ERR_BUSY"] as const) {
      await expect(invariant.track(node, write, failWith(code))).rejects.toMatchObject({ code });
    }
    expect(() => apply(invariant, 1, write)).not.toThrow();
  });
});

test("18-lease-expiry detects a lease that ends before its TTL has passed on any clock", () => {
  const slow = { nowMs: 0 };
  const fast = { nowMs: 5_000 };
  const invariant = new LeaseExpiry(new Map([slow, fast].map((clock, at) => [String(at), { clock } as Machine])));
  const end = (id: number): void => invariant.changed(node, { type: "lease", id, lease: null, logId: 9 });
  for (const id of [1, 2]) invariant.renewed(id, 100, invariant.readClocks());
  slow.nowMs = 50;
  fast.nowMs = 5_099;
  expect(() => end(1)).toThrow(/1.0 ms early/);
  fast.nowMs = 5_100;
  end(2);
  expect(() => invariant.renewed(2, 100, invariant.readClocks())).toThrow(/100.0 ms early/);
});

test("19-authorized-writes detects a write beyond the current rules, without a token, or after a revocation", () => {
  const invariant = new AuthorizedWrites();
  const id = "00000000000000AA";
  const token: Token = { id, hash: "0".repeat(64), name: "user", rules: [], roles: ["writer"], expiresMs: 0 };
  apply(invariant, 1, put("t/a", "anonymous 1"));
  apply(invariant, 2, { type: "roleSet", role: { name: "writer", rules: ["kv:write t/a"] } });
  apply(invariant, 3, { type: "tokenAdd", token: { ...token, id: "00000000000000BB" }, isFirst: true });
  apply(invariant, 4, { type: "tokenAdd", token, isFirst: false });
  apply(invariant, 5, put("t/a", `${id} 2`));
  expect(() => apply(invariant, 6, put("t/a", "anonymous 3"))).toThrow(/with the rules \[\]/);
  apply(invariant, 7, { type: "roleSet", role: { name: "writer", rules: ["kv:write t/b"] } });
  expect(() => apply(invariant, 8, put("t/a", `${id} 4`))).toThrow(/with the rules \[kv:write t\/b\]/);
  apply(invariant, 9, { type: "tokenDelete", ids: [id] });
  expect(() => apply(invariant, 10, put("t/b", `${id} 5`))).toThrow(/revoked token/);
});
