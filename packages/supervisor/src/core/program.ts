/** Environment variables, by name. */
export type Variables = Readonly<Record<string, string>>;

/** The times that apply to each process, in milliseconds. */
export interface Timing {
  /** The time between two checks of a process, once it has started. */
  readonly checkIntervalMs: number;
  /** The time after which the launcher gives up on one check. */
  readonly checkTimeoutMs: number;
  /** The time that a new process gets to pass its check. */
  readonly startTimeoutMs: number;
  /** The time after which a process that answers neither health checks nor requests is replaced. */
  readonly hangTimeoutMs: number;
  /** The time that a process gets to finish its open requests before it is stopped. */
  readonly drainTimeoutMs: number;
  /** The time between the stop signal and SIGKILL. */
  readonly stopTimeoutMs: number;
}

/** The path that a check of the type `reply` asks for. No program needs to know it. */
export const ALIVE_PATH = "/.dister/alive";

/** How a process shows that it works. */
export type ProcessCheck =
  /** A GET of the path must return a status of 2xx. Each header has the form `Name: value`. */
  | { readonly type: "http"; readonly path: string; readonly headers: readonly string[] }
  /** Any reply is a sign of life. A process without recent replies gets a `HEAD` request for `/.dister/alive`, with these headers. */
  | { readonly type: "reply"; readonly headers: readonly string[] }
  /** The process's port must accept a connection. */
  | { readonly type: "tcp" }
  /** A shell command, with the environment and the directory of the process, must exit with code 0. */
  | { readonly type: "command"; readonly command: string }
  /** No check: the process must only stay alive for a second. */
  | { readonly type: "none" };

/**
 * For how long two versions of a program may run at once:
 * - `canary`: for minutes. Old processes stay as standbys.
 * - `rolling`: for seconds. An old process stops when its replacement has passed its check.
 * - `recreate`: never. It needs a `maxSurge` of 0, and the owner of the supervisor pauses it for new code.
 */
export type Strategy = "canary" | "rolling" | "recreate";

/** A program, and how to run it. */
export interface Program extends Timing {
  /**
   * The program and its arguments. `$NAME` and `${NAME}` are expanded only for `PORT`, `HOST`, and the extra ports. With an empty
   * list, no process runs.
   */
  readonly command: readonly string[];
  /** The working directory, which may be a link. `$NAME` and `${NAME}` stand for variables. */
  readonly cwd: string;
  /** The number of processes, unless the supervisor is asked for another number. */
  readonly count: number;
  /**
   * The most processes beyond the count while they are replaced. With 0, the program is *exclusive*: all old processes stop before a
   * new one starts. Default: half of the count, rounded up.
   */
  readonly maxSurge?: number | undefined;
  /** A process that uses more memory than this, together with its children, is replaced. Default: no limit. */
  readonly memoryBytesMax?: number | undefined;
  readonly strategy: Strategy;
  /** `free`: each process gets a free port in `PORT`. A number: the program always listens there. `none`: it is a worker. */
  readonly port: "free" | "none" | number;
  /** Names of variables that get further free ports. */
  readonly extraPorts: readonly string[];
  /** Whether the proxy may send several GETs over one connection to a process. Default: false. */
  readonly keepalive?: boolean | undefined;
  /** Patterns that name routes, such as `POST /orders/:id/refund`. They apply once the version is stored. Invalid ones are ignored. */
  readonly routes?: readonly string[] | undefined;
  readonly check: ProcessCheck;
  readonly stopSignal: NodeJS.Signals;
  /** How releases are fetched and kept. Used only if `cwd` contains `$RELEASE`. */
  readonly releases: ReleaseRules;
}

/** How a program whose directory contains `$RELEASE` gets and keeps its releases. */
export interface ReleaseRules {
  /** A shell command that fills the empty directory of a release. Without it, somebody else provides and removes the directories. */
  readonly fetch?: string | undefined;
  readonly fetchTimeoutMs: number;
  /** How many of the most recent releases that have proved to work are kept on disk. */
  readonly keepCount: number;
  /** The directories that outlive releases, as paths relative to the directory of a release. */
  readonly shared?: readonly string[] | undefined;
  /** The directories of a fetched release that stay writable, and are removed with it. The rest of the release is read-only. */
  readonly writable?: readonly string[] | undefined;
}

/** A version that a supervisor is asked to run. */
export interface ProcessSpec {
  /** Specs with the same id are run by the same processes. Any other id replaces them. */
  readonly id: string;
  /** The name for display, such as `#7`. */
  readonly label: string;
  readonly program: Program;
  readonly variables: Variables;
  /** Gives a fetched release a directory of its own, `RELEASE-FETCHID`. Without it, the directory has the name of the release. */
  readonly fetchId?: string | undefined;
  /** The working directory in which this version has run before, or must run, with links resolved. */
  readonly directory?: string | undefined;
  /** The version undoes a harmful one. Once one of its processes has passed, the supervisor never returns to another version. */
  readonly isRollback?: boolean | undefined;
  /** For a rollback: the directories in which only later versions have run. It does not follow a link to any of them. */
  readonly laterDirectories?: readonly string[] | undefined;
  /** While this version is the stored one, no version of another generation starts. Default: 0. */
  readonly generation?: number | undefined;
  /** Why no process can be started with this version. */
  readonly problem?: string | undefined;
}

/** Returns the number of processes for a program. @param wanted - replaces the program's own count. */
export function countOf({ command, count, port }: Program, wanted: number | undefined): number {
  if (command.length === 0) return 0;
  return Math.min(wanted ?? count, typeof port === "number" ? 1 : Number.POSITIVE_INFINITY);
}

/** Whether the command `fetch` contains the variable `COMMIT`. */
export function usesCommit({ fetch = "" }: Pick<ReleaseRules, "fetch">): boolean {
  return /\$\{?COMMIT\b/.test(fetch);
}
