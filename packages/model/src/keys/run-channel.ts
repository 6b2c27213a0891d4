// What `dister run` and the library in its program tell each other, so that `config()` takes part in rollouts through the instance
// of `dister run`. Each `config()` opens one connection to a Unix socket, and sends its current report as a line of JSON.

import { object, parse } from "../basics/shape.ts";
import { assertReportable, type ConfigReport, USE_FIELDS } from "./rollout.ts";

/** The variable that contains a {@link RunInstance} as JSON. */
export const RUN_VARIABLE = "DISTER_RUN";

/** The instance that a process under `dister run` belongs to. */
export interface RunInstance {
  readonly service: string;
  readonly id: string;
  readonly host: string;
  /** Null for a background worker, which does not listen on any port. */
  readonly port: number | null;
  readonly startId: string;
  /**
   * The path of the Unix socket on which `config()` tells `dister run` which value it uses. Absent if `dister run` could not open
   * the socket.
   */
  readonly socket?: string | undefined;
}

/** Which value of a key one `config()` uses. */
export type ConfigUse = Pick<ConfigReport, "key" | "version" | "trial" | "refused">;

/**
 * Parses one line of JSON that a `config()` has sent to `dister run`, and drops unknown fields. Returns undefined if the line is
 * invalid.
 */
export function parseConfigUse(line: string): ConfigUse | undefined {
  return parse((value) => {
    const use = object<ConfigUse>(USE_FIELDS)(value);
    assertReportable(use.key);
    return use;
  }, line);
}
