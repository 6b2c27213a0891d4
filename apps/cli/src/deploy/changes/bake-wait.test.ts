import type { Client } from "@dister/client";
import type { Plan } from "@dister/deploy";
import { NO_VERSION } from "@dister/deploy/internal/browser";
import { deployKeys } from "@dister/model/deploys";
import { expect, test } from "vitest";
import { EXIT } from "../../terminal/exit-code.ts";
import { replyAfterBake } from "./bake-wait.ts";

test("--wait fails for an alert of a bake that a second fetch of the same commit has continued", async () => {
  const version = {
    ...NO_VERSION,
    number: 2,
    runId: "first",
    fetchId: "first",
    release: "main",
    commit: "a".repeat(40),
  };
  const current = { ...version, number: 3, runId: "second", fetchId: "second" };
  const bake = { responseTimeoutMs: 1, failOn: [], expect: [], pages: "none", mode: "warn", formerId: "old" };
  const verdict = { runId: "second", status: "passed", at: version.at, alerts: [{ reason: "POST /checkout failed" }] };
  const keys = deployKeys("shop");
  const records = [
    { key: keys.head, value: JSON.stringify({ history: "one", revision: 3, supersedes: [], current, bake }) },
    { key: keys.verdict, value: JSON.stringify(verdict) },
  ];
  const client: object = { kv: { list: () => records }, services: { get: () => undefined, list: () => [] } };
  const plan: Pick<Plan, "service" | "version"> = { service: "shop", version };
  const { signal } = new AbortController();
  const reply = await replyAfterBake(
    client as Client,
    { plan: plan as Plan, data: {}, retry: { command: undefined } },
    { signal },
  );
  expect(reply.exitCode).toBe(EXIT.problem);
});
