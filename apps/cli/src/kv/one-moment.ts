// Reads any number of keys as they were at one moment. The pages of a list cannot do that, but the initial state of a watch can.

import type { KvRecord } from "@dister/client";
import { DisterError, LIMITS } from "@dister/types";
import type { Connection } from "../session/connection.ts";
import { conflictError } from "../terminal/failure.ts";

/** How long a watch may yield nothing without `--timeout`. It equals the default time limit of a call. */
const SILENCE_MS = 10_000;

/**
 * Yields the keys with a prefix in ascending order, page by page.
 * @throws CommandError if the cluster no longer knows how the keys were at that moment; DisterError as a read does.
 */
export async function* pagesOfOneMoment(connection: Connection, prefix: string): AsyncGenerator<readonly KvRecord[]> {
  // One page is one moment. Unlike a watch, this call also fails at once if no node is reachable.
  const { items, next } = await connection.client.kv.page(prefix);
  if (next === null) return yield items;

  let page: KvRecord[] = [];
  let size = 0;
  for await (const record of initialState(connection, prefix)) {
    page.push(record);
    size += record.value.length;
    if (page.length < LIMITS.pageKeysMax && size < LIMITS.valueBytesMax) continue;
    yield page;
    page = [];
    size = 0;
  }
  yield page;
}

async function* initialState({ client, timeoutMs = SILENCE_MS }: Connection, prefix: string): AsyncGenerator<KvRecord> {
  // A watch waits through an outage of any length, and a command must not.
  const silence = new AbortController();
  const startTimer = (): NodeJS.Timeout => setTimeout(() => silence.abort(), timeoutMs);
  let timer = startTimer();
  try {
    for await (const event of client.watch({ prefix }, { signal: silence.signal })) {
      clearTimeout(timer);
      if (event.type === "progress") return;
      if (event.type !== "put") {
        const message =
          "the keys have changed too much while they were read, so the export is incomplete. Repeat the export";
        throw conflictError("ifModifyIndex", message);
      }
      yield event;
      timer = startTimer();
    }
  } finally {
    clearTimeout(timer);
  }
  throw new DisterError("DISTER_ERR_TIMEOUT", { what: "reading the next keys", timeoutMs });
}
