// What `dister run` and the library in its program tell each other, so that `config()` takes part in rollouts through the instance
// of `dister run`. Each `config()` opens one connection to a Unix socket, and sends its current report as a line of JSON.

import { assertReportable, type ConfigReport } from "./rollout.ts";

/** The variable that contains a {@link RunInstance} as JSON. */
export const RUN_VARIABLE = "DISTER_RUN";

/** The instance that a process under `dister run` belongs to. */
export interface RunInstance {
  readonly service: string;
  readonly id: string;
  readonly host: string;
  /** Null for a worker. */
  readonly port: number | null;
  readonly startId: string;
  /** The path of the socket; absent if `dister run` could not open it. */
  readonly socket?: string | undefined;
}

/** Which value of a key one `config()` uses. */
export type ConfigUse = Pick<ConfigReport, "key" | "version" | "trial" | "refused">;

/** Returns undefined for anything else. Drops unknown fields. */
export function parseConfigUse(line: string): ConfigUse | undefined {
  try {
    const { key, version, trial, refused: sent } = JSON.parse(line) as ConfigUse;
    const refused = sent ? { version: sent.version, trial: sent.trial, reason: sent.reason } : undefined;
    assertReportable(key);
    const isValid =
      [key, refused ? refused.reason : ""].every((text) => typeof text === "string") &&
      [version, trial, refused?.version, refused?.trial].every((id) => id === undefined || Number.isSafeInteger(id));
    return isValid ? { key, version, trial, refused } : undefined;
  } catch {
    return undefined;
  }
}
