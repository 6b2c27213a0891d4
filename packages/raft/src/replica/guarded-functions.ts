import { DisterError } from "@dister/types";
import { bytesOf } from "../given-bytes.ts";
import { SkippedCall, type StateFunctions } from "../simple-state-machine.ts";
import { HEADER_BYTES } from "./commands.ts";
import type { Lifetime } from "./lifetime.ts";

/**
 * Wraps the functions of the user. They get the same bytes on every path, and nothing that they do to those bytes reaches the log.
 * @param lifetime - ends at any exception. Raft would otherwise take that of `restore` for a broken transfer, and try again forever.
 */
export function guardedFunctions<Result>(
  functions: StateFunctions<Result>,
  lifetime: Lifetime,
): StateFunctions<Result> {
  async function guard<T>(name: string, index: number | undefined, run: () => T | Promise<T>): Promise<T> {
    // `close` then waits only for the running call, and not for the rest of its batch. It still takes its own snapshot.
    const isSkipped = name === "apply" ? lifetime.isClosing : lifetime.failure !== undefined;
    if (isSkipped) throw new SkippedCall("DISTER_ERR_STOPPED", { what: "the replica" });
    try {
      return await run();
    } catch (cause) {
      const where = index === undefined ? "" : ` at index ${index}`;
      const reason = cause instanceof Error ? `: ${cause.message}` : "";
      const message = `the replica has stopped because stateMachine.${name} failed${where}${reason}`;
      const error = new DisterError("DISTER_ERR_STOPPED", { what: "the replica" }, { message, cause });
      lifetime.fail(error);
      throw error;
    }
  }
  return {
    apply: (payload, index) =>
      guard("apply", index, () => functions.apply(copyOf(payload.subarray(HEADER_BYTES)), index)),
    snapshot: () => guard("snapshot", undefined, async () => bytesOf("result of snapshot", await functions.snapshot())),
    restore: (snapshot, index) => guard("restore", index, () => functions.restore(copyOf(snapshot), index)),
    appliedIndex: functions.appliedIndex,
  };
}

/** The copy is not a part of the pool of Node.js, so even `new DataView(copy.buffer)` reads the same on every replica. */
function copyOf(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
}
