import { DisterError, isDisterError, type KvRecord, type LogId, logIdIndex } from "@dister/types";
import { type Backend, type BackendCall, leaseNeeds, type Permission } from "@dister/types/internal";
import { ConsulError } from "../base/errors.ts";
import { leaseIdOf } from "../base/session-id.ts";
import { isForElection } from "./elections.ts";
import { type KvError, type KvOperation, KvPlan, PENDING, VERBS } from "./kv-plan.ts";

/** Maximum number of attempts for a transaction. An attempt fails only because another writer has succeeded. */
const ATTEMPTS_MAX = 100;

const EMPTY_STATE = { kv: () => undefined, kvPage: () => [], lease: () => undefined };

export interface KvResult {
  readonly results: readonly KvRecord[];
  /** The operations that have failed. If there are any, nothing was written. */
  readonly errors: readonly KvError[];
}

/**
 * Runs operations as one linearizable transaction. It makes a plan from the local state, and plans again if that state turns out
 * to be outdated.
 */
export async function transact(
  backend: Backend,
  access: BackendCall,
  operations: readonly KvOperation[],
): Promise<KvResult> {
  const needs: Permission[] = [];
  for (const operation of operations) needs.push(...needsOf(operation));
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const allowing = access.require(needs);
    if (allowing !== undefined) await allowing;
    const plan = new KvPlan(backend.state, operations);
    if (plan.errors.length === 0 && plan.writes.length > 0) {
      const result = await commit(plan, { access, operations, state: backend.state });
      if (result !== undefined) return result;
    } else if (attempt > 0) return plan;
    // No write verifies this result, so catch up with the leader, and plan again on a current state.
    else await backend.sync("linearizable");
  }
  throw new DisterError("DISTER_ERR_BUSY", { what: "the number of conflicts with other writes", limit: ATTEMPTS_MAX });
}

/**
 * Returns the result of a transaction that an earlier attempt has applied. Of that attempt, the cluster keeps only the log id.
 * @throws ConsulError 500 if a result shows what a key was before: its value, its indexes, or its lock.
 */
export function resultOfApplied(operations: readonly KvOperation[], logId: LogId): KvResult {
  if (!operations.every(hasKnownResult))
    throw new ConsulError(500, "The transaction was applied, but its results were lost with a server");
  return resultAt(new KvPlan(EMPTY_STATE, operations).results, logId);
}

/** Whether an operation that has succeeded has no result, or has created its key. */
function hasKnownResult({ verb, index }: KvOperation): boolean {
  return verb.startsWith("delete") || verb === "check-not-exists" || (verb === "cas" && index === 0);
}

function needsOf({ verb, key: name, session }: KvOperation): Permission[] {
  const usesSession = verb === "lock" || verb === "unlock";
  const isPrefix = verb === "get-tree" || verb === "delete-tree";
  return [
    ...VERBS[verb].map((right) => ({ right, name, isPrefix })),
    ...(verb === "check-not-exists" ? [{ right: "policy", resource: "key", access: "write", name } as const] : []),
    ...(usesSession ? leaseNeeds(leaseIdOf(session)) : []),
  ];
}

/** Writes the transaction of a plan. @returns undefined if the plan is outdated. */
async function commit(
  plan: KvPlan,
  { access, operations, state }: { access: BackendCall; operations: readonly KvOperation[]; state: Backend["state"] },
): Promise<KvResult | undefined> {
  const { compare, writes, results } = plan;
  const reserve = isForElection(state, plan) && ({ mayUseReserve: true } as const);
  const outcome = await access
    .write({ type: "txn", compare, then: writes, else: [], viaConsul: true, ...reserve })
    .catch((error: unknown) => {
      if (!isDisterError(error, "DISTER_ERR_LEASE_NOT_FOUND")) throw error;
    });
  if (outcome === undefined) return undefined;
  if (outcome.failed === undefined) return resultAt(results, outcome.logId);
  const { field, name } = compare[outcome.failed]!;
  if (field !== "delay") return undefined;
  const OpIndex = operations.findIndex(({ verb, key }) => verb === "lock" && key === name);
  return { results: [], errors: [{ OpIndex, What: `failed to lock key "${name}" due to lock delay` }] };
}

/** Completes the results of a plan with the index of the entry that has applied it. */
function resultAt(planned: readonly KvRecord[], logId: LogId): KvResult {
  const known = (index: number): number => (index === PENDING ? logIdIndex(logId) : index);
  const results = planned.map((one) => ({
    ...one,
    createIndex: known(one.createIndex),
    modifyIndex: known(one.modifyIndex),
  }));
  return { results, errors: [] };
}
