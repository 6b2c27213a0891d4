// Attacks the records that decide which machine runs a command, with the stolen token of another machine.

import { deployKeys, instanceReportKey } from "@dister/model/deploys";
import { afterAll, describe, expect, test } from "vitest";
import { accepted, type Request, refusalsSeenBy } from "./attacks.ts";
import { type Caller, securedPair } from "./secured-pair.ts";

const pair = await securedPair();
const { client: admin } = pair.root;
afterAll(() => pair.close());

const expectRefused = refusalsSeenBy(admin);
const vm1 = await pair.caller("vm1", ["run shop"]);
const thief = await pair.caller("thief", ["run shop"]);

/** Returns a write that requires the present version of its key, or one that lies `ahead` of it. */
async function replacing(key: string, value: unknown, { ahead = 0, also = [] as object[] } = {}): Promise<Request> {
  const modifyIndex = ((await admin.kv.record(key))?.modifyIndex ?? 0) + ahead;
  const put = { op: "put", key, value: JSON.stringify(value) };
  return ["POST /api/v1/transactions", { compare: [{ key, modifyIndex }], then: [put, ...also] }];
}

describe("a release job", () => {
  const { job, hold } = deployKeys("shop");
  const STATUSES = ["pending", "running", "succeeded", "failed", "unknown"];
  const jobAt = (status: string, fields = {}) => ({ id: "j", runId: "r", status, startId: "s", ...fields });
  const endingHold = { also: [{ op: "delete", key: hold }] };

  /** Lets vm1 take the job of a held version to a status. */
  async function prepare(status: string): Promise<void> {
    await admin.kv.set({ [job]: JSON.stringify(jobAt("pending")), [hold]: "r" });
    if (status === "pending") return;
    for (const next of ["running", status]) await accepted(vm1, ...(await replacing(job, jobAt(next))));
  }

  test.for([
    { from: "pending", claimer: ["pending", "running"], other: ["pending", "running"] },
    { from: "running", claimer: ["running", "succeeded", "failed", "unknown"], other: [] },
    { from: "failed", claimer: ["pending"], other: ["pending"] },
    { from: "succeeded", claimer: [], other: [] },
    { from: "unknown", claimer: [], other: [] },
  ])("that is $from has only the listed steps", async ({ from, claimer, other }) => {
    const stepsOf = async (caller: Caller): Promise<string[]> => {
      const allowed: string[] = [];
      for (const to of STATUSES) {
        await prepare(from);
        if ((await caller.send(...(await replacing(job, jobAt(to))))).status === 200) allowed.push(to);
      }
      return allowed;
    };
    expect([await stepsOf(vm1), await stepsOf(thief)]).toEqual([claimer, other]);
  });

  test("keeps its version and its instance, and only its success ends the hold", async () => {
    await prepare("running");
    const changes = ["id", "runId", "startId"].map((field) => replacing(job, jobAt("running", { [field]: "x" })));
    await expectRefused(vm1, await Promise.all([...changes, replacing(job, jobAt("failed"), endingHold)]));
    await expectRefused(thief, [await replacing(job, jobAt("pending"), { ahead: 1_000 })]);
    await accepted(vm1, ...(await replacing(job, jobAt("succeeded"), endingHold)));
    expect(await admin.kv.record(hold)).toBeFalsy();
  });

  test("is tried again only for a held version", async () => {
    await prepare("failed");
    await admin.kv.set(hold, "other");
    await expectRefused(vm1, [await replacing(job, jobAt("pending"))]);
  });

  test("cannot be claimed in the name of another machine, and a late claim only fails", async () => {
    await prepare("pending");
    const { id: lease } = await accepted(vm1, "POST /api/v1/leases", { ttlMs: 600_000 });
    await vm1.client.kv.set(instanceReportKey("shop", lease), '{"startId":"of-vm1"}', { lease });
    const claim = await replacing(job, jobAt("running", { startId: "of-vm1" }));
    await expectRefused(thief, [claim]);
    expect(JSON.stringify(await thief.send(...claim))).toContain("'vm1' reports the same");
    expect(await accepted(vm1, ...claim)).toMatchObject({ succeeded: true });
    expect(await accepted(thief, ...claim)).toMatchObject({ succeeded: false });
  });
});
