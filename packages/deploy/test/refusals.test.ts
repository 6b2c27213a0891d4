// Each refusal that a script can act on has the code of its cause. docs/reference/errors.md lists the codes.
// The refusals that need Git are in git-commit.test.ts of the command line.

import { expect, test } from "vitest";
import { abortRollout, accept, retryReleaseCommand } from "../src/index.ts";
import { NO_LOCAL_STATE } from "../src/instance/local-state.ts";
import { planLocalRollback } from "../src/instance.ts";
import { pendingJob } from "../src/records/release-job.ts";
import { purged } from "../src/records/version.ts";
import { EARLIER, refusal, SETTINGS, version, WrittenShop } from "./written-shop.ts";

interface Row {
  readonly name: string;
  /** Changes a shop that has only the version #1. */
  readonly given?: (shop: WrittenShop) => void;
  readonly act: (shop: WrittenShop) => Promise<unknown>;
}

const deployNext = (shop: WrittenShop) => shop.deploy({ release: "v3" });

function loseReleaseCommand(shop: WrittenShop): void {
  const held = version(2, { settings: { ...SETTINGS, releaseCommand: "migrate" } });
  shop.store(held);
  shop.put("now/hold", {}, { value: held.runId });
  shop.put("now/job", { ...pendingJob("job", held), status: "unknown" });
}

function purgeVariables(shop: WrittenShop): void {
  shop.store(purged(version(1)));
  shop.store(version(2, { kind: "env", release: "v1" }), { purgedBelow: 2 });
}

const REFUSALS: Record<string, Row[]> = {
  COMMIT_UNRESOLVED: [
    {
      name: "a name without a commit",
      act: (shop) => shop.deploy({ release: "main", settings: { ...SETTINGS, fetch: "get $COMMIT" } }),
    },
  ],
  INSTANCE_ABSENT: [
    {
      name: "a deploy that no instance can try",
      given: (shop) => shop.list("vm1", {}, { state: "maintenance" }),
      act: deployNext,
    },
  ],
  STILL_RUNNING: [
    {
      name: "a deploy that drops a process type with a port",
      given: (shop) => shop.list("vm1", {}, { port: 3_000 }),
      act: (shop) => shop.deploy({ settings: { ...SETTINGS, processes: { mailer: { command: "x" } } } }),
    },
  ],
  DRIFTED: [{ name: "a deploy after a local rollback", given: (shop) => shop.listDrifted("vm1"), act: deployNext }],
  LOCK_HELD: [{ name: "a deploy during a rollout", given: (shop) => shop.startRollout(2), act: deployNext }],
  RELEASE_COMMAND_UNKNOWN: [
    { name: "a deploy after a lost release command", given: loseReleaseCommand, act: deployNext },
    {
      name: "a retry of a lost release command",
      given: loseReleaseCommand,
      act: ({ client, parts }) => retryReleaseCommand(client, "shop", parts),
    },
  ],
  NO_KEYPAIR: [{ name: "a first secret", act: (shop) => shop.deploy({ variables: { DB: "x" }, secret: ["DB"] }) }],
  NO_ROLLBACK_TARGET: [
    { name: "a rollback of the first version", act: (shop) => shop.rollback() },
    { name: "a rollback to an unknown number", act: (shop) => shop.rollback({ to: 7 }) },
    { name: "a rollback to an unknown release", act: (shop) => shop.rollback({ release: "v7" }) },
    { name: "a rollback after a purge", given: purgeVariables, act: (shop) => shop.rollback() },
    { name: "a rollback to a purged version", given: purgeVariables, act: (shop) => shop.rollback({ to: 1 }) },
    {
      name: "a local rollback of a new machine",
      act: async () => planLocalRollback("shop", NO_LOCAL_STATE, {}, { id: "order", author: "bob", at: EARLIER }),
    },
  ],
  NOTHING_TO_DO: [
    { name: "an abort without a rollout", act: ({ client, parts }) => abortRollout(client, "shop", parts) },
    { name: "an accept without a bake", act: ({ client, parts }) => accept(client, "shop", parts) },
    { name: "a reconcile without drift", act: (shop) => shop.reconcile("cluster") },
  ],
  INVALID: [{ name: "a wrong value", act: (shop) => shop.deploy({ release: "shared" }) }],
};

test.for(Object.entries(REFUSALS).flatMap(([code, rows]) => rows.map((row) => ({ ...row, code }))))(
  "$name is refused with $code, and writes nothing",
  async ({ given, act, code }) => {
    const shop = new WrittenShop(version(1));
    given?.(shop);
    await expect(shop.finish(act(shop))).rejects.toMatchObject(refusal(code));
    expect(shop.writes).toEqual([]);
  },
);
