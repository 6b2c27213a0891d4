import { parseRequestId, storedRequestId } from "@dister/model/access";
import { type Command, type CommandOutcome, isDisterError, type LogId, type StateReader } from "@dister/types";
import type { Permission, RelayedAttempt } from "@dister/types/internal";
import type { MemberState } from "../cluster/member-state.ts";
import type { Gateway } from "../gateway/gateway.ts";
import type { LeaseOwners } from "./policy.ts";
import { CALLER_MOVED } from "./request.ts";
import type { RequestAuth } from "./request-auth.ts";
import type { WriteSource, Writes } from "./writes.ts";

/** A command without effect, which only takes a request id. Its fingerprint makes the write that had this id fail. */
const FENCE: Command = { type: "txn", compare: [], then: [], else: [] };
const FENCE_FINGERPRINT = 1;
const WRITERS: readonly Permission[] = [{ right: "lease" }, { right: "admin" }];

interface RelayedWritesParts {
  readonly writes: Writes;
  readonly state: LeaseOwners & Pick<StateReader, "outcome">;
  readonly member: MemberState<{ readonly gateway: Gateway }>;
}

/**
 * The writes of one request of an adapter. Such a request plans its commands on the state of its server, so two attempts can write
 * different commands, and cannot share a request id. Instead, each attempt numbers its own writes, and stops at the first that fails.
 * A later attempt ends it by taking its next number.
 */
export class RelayedWrites implements WriteSource {
  readonly auth: RequestAuth;
  requestId: string | undefined;
  logId: LogId | undefined;
  readonly #parts: RelayedWritesParts;
  readonly #attempt: RelayedAttempt | undefined;
  #count = 0;

  /** @param attempt - absent if the caller has sent its request to this server itself. */
  constructor(parts: RelayedWritesParts, auth: RequestAuth, attempt: RelayedAttempt | undefined) {
    this.#parts = parts;
    this.auth = auth;
    this.#attempt = attempt;
  }

  /** As {@link Writes.write}. */
  write(command: Command): Promise<CommandOutcome> {
    if (this.#attempt?.hasMoved()) return Promise.reject(CALLER_MOVED);
    const id = this.#attempt?.ids?.id;
    this.requestId = id && idOfWrite(id, this.#count++);
    return this.#parts.writes.write(command, this);
  }

  /** See `BackendCall.endEarlierAttempts`. @throws DisterError as {@link Gateway.write}. */
  endEarlier(): Promise<CommandOutcome | undefined> | undefined {
    const earlier = this.#attempt?.ids?.earlier ?? [];
    if (earlier.length === 0) return undefined;
    // A token that can write neither keys, nor services, nor tokens must not add to the log.
    const policy = this.auth.confirm();
    if (!WRITERS.some((need) => policy.allows(need, this.#parts.state))) return undefined;
    return Promise.all(earlier.map((id) => this.#end(id))).then((outcomes) => outcomes.flat().at(-1));
  }

  /** Ends one attempt, and returns the outcomes of its writes that have succeeded. */
  async #end(id: string): Promise<CommandOutcome[]> {
    const { member, state } = this.#parts;
    const succeeded: CommandOutcome[] = [];
    for (let count = 0; ; count++) {
      const { authorization } = this.auth.confirm();
      const requestId = idOfWrite(id, count);
      try {
        await member.services.gateway.write(FENCE, requestId, authorization, FENCE_FINGERPRINT);
        return succeeded;
      } catch (error) {
        if (!isDisterError(error, "DISTER_ERR_IDEMPOTENCY_KEY_REUSED")) throw error;
        const outcome = state.outcome(storedRequestId(requestId, authorization))!;
        if (outcome.error === undefined && outcome.failed === undefined) succeeded.push(outcome);
      }
    }
  }
}

/** Each further write of an attempt has the same number in a session of its own, so that the client node's numbers confirm it too. */
function idOfWrite(attemptId: string, earlierCount: number): string {
  if (earlierCount === 0) return attemptId;
  const { session, number, openFrom } = parseRequestId(attemptId);
  return `${session}+${earlierCount}~${number}~${openFrom}`;
}
