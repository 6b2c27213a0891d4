import { decodeCommand } from "@dister/store";
import { ManualClock } from "@dister/testing";
import type { Command, CommandOutcome, DisterError, Membership, StampedCommand } from "@dister/types";
import { membershipOf } from "@dister/types/internal";
import { expect } from "vitest";
import { decodeBatch, encodeResults } from "../src/gateway/forwarded-writes.ts";
import { Gateway } from "../src/gateway/gateway.ts";
import { peersOver } from "./peers-over.ts";

export const SELF = "000000000000000A";
export const OTHER = "000000000000000B";
export const HOLD_MS = 1_000;
export const COMMAND: Command = { type: "kvSet", pairs: [["k", "v"]] };

/** Result of an attempt: a log index or an error. */
export type Answer = (attempt: number, stamped: StampedCommand) => number | DisterError;

export const LOG_TIME_MS = 5_000;

/** A gateway with controllable Raft, network, and state. */
export class Bench {
  readonly clock = new ManualClock();
  readonly attempts: { via: "self" | "peer"; stamped: StampedCommand; atMs: number }[] = [];
  readonly outcomes = new Map<string, CommandOutcome>();
  leader: string | null = SELF;
  leaderUp = true;
  readonly status = { term: 1, commitIndex: 0, appliedIndex: 0, lastIndex: 1 };
  membership = membershipOf([]);
  /** Replies of the leader, local or remote. */
  answer: Answer = (_attempt, { requestId }) => this.apply(requestId);
  called: (payloads: number) => void = () => {};
  /** Delays or fails the reply of a remote leader. */
  replied: () => Promise<void> = () => Promise.resolve();
  whenApplied: (index: number) => Promise<void> = () => Promise.resolve();
  readBarrier: () => Promise<number> = () => Promise.resolve(1);
  readonly gateway: Gateway;
  stateBytes = 0;
  readonly refusals = new Map<string, CommandOutcome>();

  constructor() {
    const leader = (): string | null => this.leader;
    const membership = (): Membership => this.membership;
    this.gateway = new Gateway(
      {
        raft: {
          get leader() {
            return leader();
          },
          get membership() {
            return membership();
          },
          proposeAll: async (payloads, prepare) => {
            return payloads.map((payload) => settle(() => this.#take("self", decodeCommand(prepare(payload)))));
          },
          status: () => this.status,
          whenApplied: (index) => this.whenApplied(index),
          readBarrier: () => this.readBarrier(),
        },
        state: {
          outcome: (requestId) => this.outcomes.get(requestId),
          refusal: (requestId) => this.refusals.get(requestId),
          stateBytes: () => this.stateBytes,
          logTimeMs: () => LOG_TIME_MS,
          onCommands: () => () => {},
          onReset: () => () => {},
        },
        peers: peersOver({ call: (to, method, body) => this.#call(to, method, body) }),
        clock: this.clock,
        isUp: () => this.leaderUp,
        self: SELF,
        session: "S",
        defer: queueMicrotask,
      },
      { holdMs: HOLD_MS, stateBytesMax: 1_000, stateVersionOf: ({ type }) => (type === "kvDelete" ? 2 : 1) },
    );
  }

  /** Applies the request as entry 7. */
  apply(requestId: string): number {
    this.outcomes.set(requestId, { logId: 70_001, changed: 1 });
    return 7;
  }

  async #call(to: string, method: string, body: Uint8Array): Promise<Uint8Array> {
    expect([to, method]).toEqual([OTHER, "propose"]);
    this.called(decodeBatch(body).length);
    const results = decodeBatch(body).map((payload) => settle(() => this.#take("peer", decodeCommand(payload))));
    await this.replied();
    return encodeResults(results);
  }

  #take(via: "self" | "peer", stamped: StampedCommand): number {
    this.attempts.push({ via, stamped, atMs: this.clock.nowMs() });
    const answer = this.answer(this.attempts.length, stamped);
    if (typeof answer === "number") return answer;
    throw answer;
  }

  /** Advances the clock until the work completes. */
  async run<T>(work: Promise<T>): Promise<T | DisterError> {
    let ended = false;
    const settled = work
      .catch((error: unknown) => error as DisterError)
      .finally(() => {
        ended = true;
      });
    for (let step = 0; !ended && step < 10_000; step++) {
      for (let turn = 0; turn < 20; turn++) await Promise.resolve();
      if (!ended) this.clock.advance(1);
    }
    return settled;
  }

  get requestIds(): string[] {
    return [...new Set(this.attempts.map(({ stamped }) => stamped.requestId))];
  }
}

/** Returns the error of a function instead of throwing it. */
function settle(run: () => number): number | DisterError {
  try {
    return run();
  } catch (error) {
    return error as DisterError;
  }
}
