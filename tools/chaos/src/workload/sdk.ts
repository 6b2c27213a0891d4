import type { Client, ClientOptions, Platform } from "@dister/client";
import type { Outcome } from "@dister/linearizability";
import { isDisterError } from "@dister/types";
import { invariant } from "@dister/types/internal";
import { outcomeOf } from "../outcome.ts";
import type { Tally } from "./tally.ts";

/** Returns a client that prefers a node and uses the others when it is unavailable. */
export type Connect = (node: number, options?: ClientOptions, components?: Partial<Platform>) => Client;

/** As {@link Connect}, over a WebSocket, which must be closed. */
export type ConnectSocket = (node: number) => Client;

/** The result of a call of `@dister/client`, which includes its retries. */
export interface SdkAnswer<T> {
  readonly outcome: Outcome;
  /** Set if the outcome is `ok`. */
  readonly value: T | undefined;
  readonly code: string | undefined;
  /** To repeat a write with an unknown outcome. */
  readonly requestId: string | undefined;
  readonly startMs: number;
  readonly endMs: number;
}

/** Runs and counts the calls of one workload. */
export class SdkCalls {
  readonly #name: string;
  readonly #tally: Tally;

  constructor(name: string, tally: Tally) {
    this.#name = name;
    this.#tally = tally;
  }

  async run<T>(kind: "read" | "write", call: () => Promise<T>): Promise<SdkAnswer<T>> {
    const startMs = performance.now();
    try {
      const value = await call();
      this.#tally.count(this.#name, "ok", kind === "write");
      return { outcome: "ok", value, code: undefined, requestId: undefined, startMs, endMs: performance.now() };
    } catch (error) {
      if (!isDisterError(error)) throw error;
      const { code, details } = error;
      // An invalid request is a bug of this tool, not a finding.
      invariant(code !== "DISTER_ERR_INVALID" && code !== "DISTER_ERR_BODY", `${this.#name}: ${error.message}`);
      const outcome = outcomeOf({ kind: "reply", status: 0, isFromApi: true, code });
      if (error.effect === "decided") this.#tally.count(this.#name, "ok", false);
      else {
        this.#tally.count(this.#name, outcome, false);
        this.#tally.reason(code);
      }
      const requestId = details["requestId"] as string | undefined;
      return { outcome, value: undefined, code, requestId, startMs, endMs: performance.now() };
    }
  }
}
