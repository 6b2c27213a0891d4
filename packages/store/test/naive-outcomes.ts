import { type CommandOutcome, DisterError, type KeyVersion } from "@dister/types";

/** Erases the versions of a key, and the outcomes that contain it. Returns the number of versions. */
export function purge(
  key: string,
  versions: Map<string, KeyVersion[]>,
  sessions: ReadonlyMap<string, { outcomes: Map<number, CommandOutcome> }>,
): number {
  const { code, message, details } = new DisterError("DISTER_ERR_ERASED");
  for (const { outcomes } of sessions.values()) {
    for (const [number, { logId, changed, records = [] }] of outcomes) {
      if (records.some((record) => record?.key === key))
        outcomes.set(number, { logId, changed, error: { code, message, details } });
    }
  }
  const count = versions.get(key)?.length ?? 0;
  versions.delete(key);
  return count;
}

/** Returns the error for a request whose outcome the client has already confirmed. */
export function confirmedError(got: number, openFrom: number): NonNullable<CommandOutcome["error"]> {
  const allowed = `a number from ${openFrom} on, because the client has confirmed all earlier outcomes`;
  const { code, message, details } = new DisterError("DISTER_ERR_INVALID", { field: "request id", got, allowed });
  return { code, message, details };
}
