import { existsSync, readFileSync } from "node:fs";

/** One line of a node log. */
interface LogLine {
  readonly level: string;
  readonly msg: string;
  readonly time?: string;
  readonly self?: boolean;
  readonly term?: number;
  readonly error?: { readonly message?: string };
}

/** Relevant facts from the logs of all nodes. */
export interface LogFindings {
  /** Names of the leaders by term. */
  readonly leaders: ReadonlyMap<number, ReadonlySet<string>>;
  /** Lines that report an impossible state. */
  readonly alarms: readonly string[];
  /** Number of error lines by message, with that of the error. */
  readonly errors: ReadonlyMap<string, number>;
}

/** Words that never occur in the logs of a correct system. */
const ALARM = /invariant|assert|unhandled|DISTER_ERR_INTERNAL/i;

const CAUSE_CHARS_MAX = 200;

/**
 * Reads the current logs.
 * @param sinceMs - earlier elections are left out. A restore makes a new cluster, which can use the terms of the old one again.
 */
export function readNodeLogs(
  nodes: readonly { readonly name: string; readonly logPath: string }[],
  sinceMs = 0,
): LogFindings {
  const leaders = new Map<number, Set<string>>();
  const alarms: string[] = [];
  const errors = new Map<string, number>();
  for (const { name, logPath } of nodes) {
    if (!existsSync(logPath)) continue;
    for (const text of readFileSync(logPath, "utf8").split("\n")) {
      const line = parse(text);
      if (ALARM.test(text)) alarms.push(`${name}: ${text.slice(0, 1_000)}`);
      if (line === undefined) continue;
      const cause = line.error?.message === undefined ? "" : `: ${line.error.message.slice(0, CAUSE_CHARS_MAX)}`;
      if (line.level === "error") errors.set(line.msg + cause, (errors.get(line.msg + cause) ?? 0) + 1);
      if (line.msg !== "leader elected" || line.self !== true || line.term === undefined) continue;
      if (new Date(line.time ?? sinceMs).getTime() < sinceMs) continue;
      leaders.set(line.term, (leaders.get(line.term) ?? new Set()).add(name));
    }
  }
  return { leaders, alarms, errors };
}

/** Violations that the logs prove. */
export function logViolations({ leaders, alarms }: LogFindings): string[] {
  const doubled = [...leaders].filter(([, names]) => names.size > 1);
  return [...doubled.map(([term, names]) => `term ${term} has the leaders ${[...names].join(" and ")}`), ...alarms];
}

/** Undefined for an incomplete line, for example after a kill. */
function parse(text: string): LogLine | undefined {
  try {
    return text === "" ? undefined : (JSON.parse(text) as LogLine);
  } catch {
    return undefined;
  }
}
