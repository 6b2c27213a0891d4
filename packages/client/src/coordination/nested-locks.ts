// A function that requests the lock under which it runs would wait for itself forever. This file detects such a request.

import { DisterError } from "@dister/types";
import type { Core } from "../connection/core.ts";
import type { EnclosingLock } from "../connection/platform.ts";

/** Runs work, and marks all code that the work starts as nested in a lock, until the work ends or the lock is lost. */
export async function runInsideLock<T>(
  core: Core,
  { name, signal }: { readonly name: string; readonly signal: AbortSignal },
  work: () => Promise<T>,
): Promise<T> {
  const { enclosingLocks } = core.platform;
  if (enclosingLocks === undefined) return await work();
  let isRunning = true;
  const lock = { client: core, name, isHeld: () => isRunning && !signal.aborted };
  try {
    return await enclosingLocks.run([...heldLocks(core), lock], work);
  } finally {
    isRunning = false;
  }
}

/** @throws DisterError `DISTER_ERR_LOCK_NESTED` if the calling code was started under this lock, and the lock is still held. */
export function assertNotNested(core: Core, name: string): void {
  if (heldLocks(core).some((lock) => lock.client === core && lock.name === name)) {
    throw new DisterError("DISTER_ERR_LOCK_NESTED", { name });
  }
}

function heldLocks({ platform }: Core): EnclosingLock[] {
  return platform.enclosingLocks?.getStore()?.filter((lock) => lock.isHeld()) ?? [];
}
