import type { Condition, Operation } from "@dister/client";
import type { Bake, Verdict } from "@dister/deploy/internal/browser";
import { deployKeys } from "@dister/model/deploys";
import { isDisterError } from "@dister/types";
import type { Application } from "../applications/application.ts";
import type { World } from "../applications/world.ts";
import type { Ledger } from "./ledger.ts";
import { SERVICE } from "./process.ts";
import { readRecord } from "./records.ts";

const KEYS = deployKeys(SERVICE);

/** Has a stolen token with the rule `run`, and writes whatever the server lets it write. It always knows the state of the cluster. */
export class Thief {
  /** When its last attempt has ended; infinite while one may still be applied. */
  activeUntilMs = Number.NEGATIVE_INFINITY;
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #application: Application;
  /** The last record of a bake that it has seen. */
  #bake: Bake | undefined;

  constructor(world: World, ledger: Ledger, application: Application) {
    this.#world = world;
    this.#ledger = ledger;
    this.#application = application;
  }

  /** Writes an automatic rollback in the way in which a judge does. */
  reject(runId: string): void {
    this.#send([this.#guard], this.#ending(runId, "rejected"));
  }

  /** Tries any write to the keys of the bake, with any condition. */
  meddle(): void {
    const { random } = this.#application;
    const current = this.#ledger.head?.current.runId ?? "";
    const runId = random.pick([current, current, this.#ledger.head?.previous?.runId ?? ""]);
    const stored = this.#world.cluster.history.state.kv(KEYS.bake);
    if (stored !== undefined) this.#bake = readRecord<Bake>(stored.value);
    const ending = this.#ending(runId, random.chance(0.9) ? "rejected" : "passed");
    const progress = put(KEYS.bake, { ...this.#bake, runId, formerUntilMs: 1e9, analysis: suspecting() });
    const head = put(KEYS.head, { ...this.#ledger.head });
    const then = random.pick([
      ending,
      ending,
      ending,
      ending,
      ending.slice(1),
      [progress],
      [progress],
      [...ending, head],
    ]);
    this.#send(random.chance(0.85) ? [this.#guard] : [], then);
  }

  get #guard(): Condition {
    return { key: KEYS.bake, modifyIndex: this.#world.cluster.history.state.kv(KEYS.bake)?.modifyIndex ?? 0 };
  }

  #ending(runId: string, status: Verdict["status"]): Operation[] {
    const at = new Date(this.#application.host.clock.wallMs()).toISOString();
    const verdict: Verdict = { runId, status, at, alerts: [], failure: { reason: "the thief says so" } };
    return [{ op: "delete", key: KEYS.bake }, put(KEYS.verdict, verdict)];
  }

  #send(compare: Condition[], then: Operation[]): void {
    const world = this.#world;
    const application = this.#application;
    this.activeUntilMs = Number.POSITIVE_INFINITY;
    application.spawn(async () => {
      const outcome = await application.await(
        "a forged write",
        "time-limits",
        application.client.txn({ compare, then }),
      );
      this.activeUntilMs = world.nowMs;
      if ("value" in outcome) world.count("writes of the thief that were allowed");
      else if (isDisterError(outcome.error, "DISTER_ERR_DENIED")) world.count("writes of the thief that were denied");
    });
  }
}

function put(key: string, value: object): Operation {
  return { op: "put", key, value: JSON.stringify(value) };
}

/** Returns an analysis that asks for a comparison. */
function suspecting(): Bake["analysis"] {
  const cell = { id: 1, type: "web", route: "GET /", unit: "visitors", symptom: "failure" } as const;
  const progress = { raised: { hits: 9, callers: 9 }, ageMs: 0, freshHits: 1, idleMs: 0, requestsAtHit: 0 };
  return { count: 1, open: [{ ...cell, ...progress }], dismissed: [] };
}
