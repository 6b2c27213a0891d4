import type { Watches } from "@dister/model";
import {
  type Caller,
  type LogId,
  type WatchChanges,
  type WatchQuery,
  type WatchState,
  watchParameters,
} from "@dister/types";
import { tokenHeader } from "../transport/caller.ts";
import { dataOf, errorOf, type Forwarder } from "./forwarder.ts";

/** Watches of a client node, continued at any server. */
export class ForwardedWatches implements Watches {
  readonly #forwarder: Pick<Forwarder, "send">;
  readonly #caller: Caller;

  constructor(forwarder: Pick<Forwarder, "send">, caller: Caller) {
    this.#caller = caller;
    this.#forwarder = forwarder;
  }

  changes(query: WatchQuery, from: LogId, waitMs: number): Promise<WatchChanges> {
    return this.#get(query, { from: String(from) }, waitMs);
  }

  state(query: WatchQuery, after?: string): Promise<WatchState> {
    return this.#get(query, after === undefined ? {} : { after }, 0);
  }

  async #get<T>(query: WatchQuery, more: Record<string, string>, waitMs: number): Promise<T> {
    const parameters = { ...watchParameters(query), ...more };
    const url = `/watch?${new URLSearchParams({ ...parameters, wait: String(waitMs) }).toString()}`;
    const reply = await this.#forwarder.send({
      method: "GET",
      url,
      headers: tokenHeader(this.#caller),
      body: new Uint8Array(0),
      waitMs,
    });
    const error = errorOf(reply);
    if (error !== undefined) throw error;
    return dataOf(reply) as T;
  }
}
