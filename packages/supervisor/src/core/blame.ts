// The one rule of blame: what counts against a process, and what does not. packages/supervisor/docs/supervisor.md has it as a table.

import type { Role } from "./state.ts";

/** What follows from something that has happened to a process. */
interface Consequences {
  /** The process is taken out of use for good, and another one is started. */
  readonly isReplaced: boolean;
  /** It counts as a restart, and several in a row are a crash loop. */
  readonly isCrash: boolean;
  /** The versions against which it counts. A trial is given up at once, and a stored version as `Versions` says. */
  readonly blames: "any version" | "a trial" | "nobody";
}

/**
 * A check that times out is no incident: the process is *busy*. Neither is a check that `dister run` could not carry out.
 */
export const BLAME = {
  /** It has ended with an error or before it ever passed, or could not be started. */
  crash: { isReplaced: true, isCrash: true, blames: "any version" },
  /** It has exited with code 0 after it had passed, as a worker does that limits its jobs or its time. */
  plannedExit: { isReplaced: true, isCrash: false, blames: "nobody" },
  /** It uses more memory than its limit. It keeps serving until its replacement has passed, like an outdated process. */
  oversize: { isReplaced: false, isCrash: false, blames: "nobody" },
  /** `dister run` or its machine has lacked the descriptors, memory, or processes to start it. */
  resourceExhaustion: { isReplaced: true, isCrash: false, blames: "nobody" },
  /** It has answered nothing for its hang timeout. Its open requests get their drain, which shows whether it was only busy. */
  silence: { isReplaced: true, isCrash: true, blames: "nobody" },
  /** After a silence, it has answered nothing until the end of its drain either. */
  freeze: { isReplaced: false, isCrash: false, blames: "any version" },
  /** It has not answered its check for its whole start time. */
  neverAnswered: { isReplaced: true, isCrash: true, blames: "any version" },
  /** It still answers its check with an error at the end of its start time. A restart would not bring a failed database back. */
  neverPassed: { isReplaced: false, isCrash: false, blames: "any version" },
  /** Its check has passed, and begins to fail. The cause is usually a dependency, so a stored version is not blamed. */
  failedCheck: { isReplaced: false, isCrash: false, blames: "a trial" },
} as const satisfies Record<string, Consequences>;

export interface Incident {
  readonly kind: keyof typeof BLAME;
  /** For people only. It completes a sentence that starts with "The process". */
  readonly reason: string;
}

/** Whether a process is retired after an incident. Any incident ends a successor, because the current process still serves. */
export function endsProcess({ kind }: Incident, role: Role): boolean {
  return BLAME[kind].isReplaced || role === "successor";
}

/** The errors of the system that mean a lack of descriptors, memory, processes, or local ports. */
const EXHAUSTION_CODES = new Set(["EMFILE", "ENFILE", "ENOMEM", "ENOBUFS", "EAGAIN", "EADDRNOTAVAIL"]);

/** Whether an error, or its cause, is the trouble of `dister run` or its machine, and says nothing about a program. */
export function isResourceExhaustion(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return EXHAUSTION_CODES.has((error as NodeJS.ErrnoException).code ?? "") || isResourceExhaustion(error.cause);
}
