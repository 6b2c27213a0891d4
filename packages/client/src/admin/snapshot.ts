import { DisterError } from "@dister/types";
import { CALL_OPTIONS, type CallOptions } from "../connection/caller.ts";
import type { Core } from "../connection/core.ts";
import { networkError } from "../connection/http-transport.ts";
import { checkedTimeout } from "../connection/settings.ts";

/** Options of `snapshot`. */
export interface SnapshotOptions extends CallOptions {
  /**
   * `linearizable` (default): includes every acknowledged write. `local`: the state of the node, also without a leader.
   */
  readonly consistency?: "linearizable" | "local";
}

/** A backup that is being downloaded. */
export interface SnapshotDownload {
  /** The log id of the state that the backup contains. */
  readonly logId: number;
  /**
   * The file in chunks, readable once. `timeoutMs` limits the wait for each chunk. Leaving the loop ends the transfer.
   */
  readonly chunks: AsyncIterable<Uint8Array>;
}

export async function downloadSnapshot(
  { caller, settings, platform }: Core,
  options: SnapshotOptions = {},
): Promise<SnapshotDownload> {
  const query = { consistency: options.consistency };
  const { url, response } = await caller.call("cluster.snapshot", { query }, options, ["consistency", ...CALL_OPTIONS]);
  const timeoutMs = checkedTimeout(options.timeoutMs ?? settings.timeoutMs);
  const logId = Number(response.headers.get("x-dister-logid"));
  return { logId, chunks: readChunks(response, { url, timeoutMs, signal: options.signal, clock: platform.clock }) };
}

async function* readChunks(
  response: Response,
  limits: { url: string; timeoutMs: number; signal: AbortSignal | undefined; clock: Core["platform"]["clock"] },
): AsyncGenerator<Uint8Array> {
  const { url, timeoutMs, signal, clock } = limits;
  const reader = response.body!.getReader();
  let isLate = false;
  const abort = (): void => void reader.cancel().catch(() => undefined);
  signal?.addEventListener("abort", abort);
  try {
    for (;;) {
      signal?.throwIfAborted();
      const timer = clock.setTimer(timeoutMs, () => {
        isLate = true;
        abort();
      });
      const { done, value } = await reader.read().finally(() => timer.cancel());
      signal?.throwIfAborted();
      if (isLate) throw new DisterError("DISTER_ERR_TIMEOUT", { what: "the next chunk of the snapshot", timeoutMs });
      if (done) return;
      yield value;
    }
  } catch (thrown) {
    signal?.throwIfAborted();
    if (thrown instanceof DisterError) throw thrown;
    throw networkError(url, thrown);
  } finally {
    signal?.removeEventListener("abort", abort);
    abort();
  }
}
