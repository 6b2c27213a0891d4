// Declares each setting once, for dister.yaml, for the options of the command line, and for the stored versions.
// A setting `stopTimeout` is `stop-timeout` in the file, and `--stop-timeout` on the command line.
// docs/deploys/dister-yaml.md shows the description of each setting, followed by the remarks of its doc comment.

import { ROUTES_MAX } from "@dister/supervisor/internal/reports";
import {
  choice,
  duration,
  FLAG,
  INNER_PATH,
  integer,
  type Kind,
  MEMORY,
  ROUTE_PATTERN,
  SIGNAL,
  text,
} from "./kinds.ts";

export interface Setting<Value = unknown> {
  readonly kind: Kind<Value>;
  /** The name of the option's argument in the help. A flag has none, and a setting without an option needs none. */
  readonly argument?: string;
  /** Present for a list. With `repeated`, an option is given once for each item. With `commas`, a file can also separate the items by commas. */
  readonly list?: "repeated" | "commas";
  /** The most items of a list. Default: 20. */
  readonly itemsMax?: number;
  /** What the setting means, with its default. */
  readonly description: string;
}

export type SettingTable = Readonly<Record<string, Setting>>;

/** The values of a table's settings. Each is optional, and durations are in milliseconds. */
export type ValuesOf<Table extends SettingTable> = {
  readonly [Name in keyof Table]?:
    | (Table[Name]["kind"] extends Kind<infer Value>
        ? Table[Name] extends { readonly list: string }
          ? readonly Value[]
          : Value
        : never)
    | undefined;
};

/** The most processes of one type on one machine. */
export const COUNT_MAX = 256;
const DAY_MS = 86_400_000;
const COMMAND = text("a shell command");
const STRATEGY = {
  kind: choice("canary", "rolling", "recreate"),
  argument: "name",
  description: "Two versions run at once for minutes (canary), briefly (rolling), or never (recreate)",
};

function time(description: string, minMs: number, maxMs = DAY_MS) {
  return { kind: duration(minMs, maxMs), argument: "duration", description };
}

/** The settings that all process types of an application share. */
export const RELEASE_SETTINGS = {
  /**
   * @remarks Variables are also resolved once for each version. The default is the base directory of `dister run`, where a
   * relative path starts too.
   */
  cwd: {
    kind: text("a path. For a directory named -, write ./-", /^(?!-$)[^\n\r]+$/),
    argument: "directory",
    description: "Working directory, which may contain $RELEASE; a link is resolved once for each version",
  },
  /** @remarks `cwd` must contain `$RELEASE`. */
  fetch: {
    kind: COMMAND,
    argument: "command",
    description: "Shell command that fills the empty directory of a release",
  },
  fetchTimeout: time("Time limit of the fetch command (default: 10m)", 1_000),
  keepReleases: {
    kind: integer(2, 1_000),
    argument: "n",
    description: "Number of deployed releases whose directories are kept (default: 5)",
  },
  /** @remarks There can be up to 20. `cwd` must contain `$RELEASE`. */
  shared: {
    kind: INNER_PATH,
    argument: "directory",
    list: "repeated",
    description: "Directory in a release that outlives releases on each machine, such as public/uploads",
  },
  /** @remarks There can be up to 20. The rest of a fetched release is read-only. */
  writable: {
    kind: INNER_PATH,
    argument: "directory",
    list: "repeated",
    description: "Directory in a fetched release that stays writable, and is lost with the release, such as tmp",
  },
} as const satisfies SettingTable;

/** The settings of the command that prepares a release. Only the file has them, because the command runs on any one machine. */
export const JOB_SETTINGS = {
  releaseCommand: {
    kind: COMMAND,
    description: "Shell command that runs once on one machine before a new release starts, such as a migration",
  },
  releaseTimeout: time("Time limit of the release command (default: 1h)", 1_000),
} as const satisfies SettingTable;

/** The settings of one process type, apart from its command. */
export const PROCESS_SETTINGS = {
  /** @remarks `tcp` passes bytes on. A change closes the port, so that deploy needs `--force`. */
  protocol: {
    kind: choice("http", "tcp", "none"),
    argument: "name",
    description: "http, tcp, or none for a worker without a port (default: http)",
  },
  /** @remarks A count from `dister scale` takes precedence. */
  count: {
    kind: integer(0, COUNT_MAX),
    argument: "n",
    description: "Number of processes on each machine (default: 1)",
  },
  /** @remarks The canary is one of them. With 0, the old processes of a machine stop before the new ones start. */
  maxSurge: {
    kind: integer(0, COUNT_MAX),
    argument: "n",
    description: "Most extra processes during a change (default: half of the count, rounded up)",
  },
  /** @remarks The replacement causes no downtime. */
  maxMemory: {
    kind: MEMORY,
    argument: "size",
    description: "Replace a process that uses more memory than this, such as 500M, together with its children",
  },
  /** @remarks It replaces the strategy of the file for this process type. `recreate` belongs at the top of the file. */
  strategy: STRATEGY,
  /** @remarks It must differ from the port of `--listen`. By default, each process gets a free port. */
  port: {
    kind: integer(1, 65_535),
    argument: "port",
    description: "The fixed port of a program that ignores $PORT; implies max-surge 0",
  },
  /**
   * @remarks It is off by default, because a program that sends bytes beyond the end of a reply can then show one visitor's page
   * to another.
   */
  keepalive: { kind: FLAG, description: "Let GET requests share connections to the program, which is faster" },
  /** @remarks The proxy does not serve that port. */
  extraPort: {
    kind: text(
      "the name of a variable other than PORT and HOST, such as METRICS_PORT",
      /^(?!(PORT|HOST)$)[A-Za-z_]\w*$/,
    ),
    argument: "name",
    list: "repeated",
    description: "Variable to set to an additional free port",
  },
  /** @remarks There can be up to 100. They apply from the promotion of their version on. */
  routes: {
    kind: ROUTE_PATTERN,
    argument: "pattern",
    list: "repeated",
    itemsMax: ROUTES_MAX,
    description: "Pattern that names a route, such as 'POST /orders/:id/refund'",
  },
  stopSignal: {
    kind: SIGNAL,
    argument: "signal",
    description: "Signal that asks the program to stop (default: SIGTERM)",
  },
  stopTimeout: time("Time between the stop signal and SIGKILL (default: 30s)", 0),
  drainTimeout: time(
    "Time that an old process gets to finish its open requests (default: 30s, or 5s with max-surge 0 or recreate)",
    0,
  ),
  /**
   * @remarks With `protocol: tcp` or `protocol: none`, the default is the check of that name. With `tcp`, the port must accept a
   * connection; with `none`, the process must run for a second. On Linux, a process with a port also needs a listening socket on
   * this machine, and not only a NAT rule.
   */
  check: {
    kind: text("a path that starts with /, or tcp, or none", /^(\/(?!\/)[!-~]*|tcp|none)$/),
    argument: "path",
    description: "Path that must answer with a status of 2xx; or tcp, or none (default: any HTTP reply)",
  },
  /** @remarks The default check sends it too. */
  checkHeader: {
    kind: text("a name, a colon, and a value, such as 'Host: shop.example'", /^[\w-]+:[ -~]*$/),
    argument: "header",
    list: "repeated",
    description: "Header to send with the check, such as 'Host: shop.example'",
  },
  /** @remarks The command gets the environment and the directory of the process. */
  checkCommand: {
    kind: COMMAND,
    argument: "command",
    description: "Check with a shell command, which must exit with 0",
  },
  checkInterval: time("Time between two checks (default: 1s; 10s for a command)", 100, 60_000),
  /** @remarks The shortest soak is one interval plus this limit, which is 6s by default, but never less than two intervals. */
  checkTimeout: time("Time limit of one check (default: 5s; 20s for a command)", 100, 600_000),
  /**
   * @remarks It is also the longest wait of a request for a process. While no process of the instance serves, a new version whose
   * check gets only redirects or 4xx fails after a tenth of this time, but no sooner than after 5s.
   */
  startTimeout: time("Time for a new process to pass its check (default: 1m)", 1_000),
  /** @remarks Until then, the process only counts as busy. */
  hangTimeout: time("Replace a process that does not answer its check for this long (default: 30s)", 1_000),
} as const satisfies SettingTable;

/** The settings that say how a new version is tried. */
export const ROLLOUT_SETTINGS = {
  /**
   * The sizes of the stages, such as `["1", "50%", "100%"]`.
   * @remarks The sizes apply to each process type. The last stage is always all instances.
   */
  stages: {
    kind: text("a number of instances, or a percentage from 1% to 100%", /^([1-9]\d{0,5}|[1-9]\d?%|100%)$/),
    list: "commas",
    description: "How many instances run the change after each stage (default: 1,50%,100%)",
  },
  /**
   * The time for which the new version is watched, in milliseconds.
   * @remarks The stages of the switch share this time. An anomaly can add 2 minutes to each of the two soaks.
   */
  soak: time("How long the canaries are watched, and then the switch; 0 skips the canaries (default: 30s)", 0),
  /**
   * The longest time without progress, in milliseconds.
   * @remarks Progress means that a further process gets ready. This is also the time limit of `--verify`.
   */
  stageTimeout: time("Fail a stage that makes no progress for this long (default: 2m, or twice start-timeout)", 1_000),
  /** @remarks Without a file, the stored strategy stays, and a new service gets `canary`. */
  strategy: STRATEGY,
  /**
   * False turns off the cookie, and the old processes that stay for open pages.
   * @remarks If browsers were seen, the old processes also stay for 10 minutes. `false` turns both off.
   */
  skewProtection: {
    kind: FLAG,
    description: "Keep a page and its requests on one version, with a cookie (default: true)",
  },
  /**
   * What follows from harm after the promotion.
   * @remarks `rollback` rolls back by one step, `warn` only raises an alert, and `off` judges nothing. `rollback` becomes `warn`
   * for a restart, or if a sealed value changes; the plan says so. After a release command, the default becomes `warn` once the
   * old processes have stopped.
   */
  bake: {
    kind: choice("rollback", "warn", "off"),
    description:
      "What follows from harm after the promotion: rollback, warn, or off (default: rollback; see release-command)",
  },
  /**
   * A shell command that one instance runs after an automatic rollback or an alert.
   * @remarks One instance tries it up to three times, and a failure is a problem in `dister status`. The command gets
   * `DISTER_EVENT` (`rolledBack` or `alert`), `DISTER_SERVICE`, `DISTER_RELEASE`, `DISTER_ROUTE`, and `DISTER_MESSAGE`.
   */
  notify: {
    kind: COMMAND,
    description: "Shell command to run after an automatic rollback or an alert",
  },
  /**
   * The routes that are not judged, such as `["POST /checkout"]`.
   * @remarks A route such as `/products/*` is valid too. `--expect` replaces the list for one change.
   */
  expect: {
    kind: text(
      "a path, or a method and a path, such as 'POST /checkout'",
      /^([A-Z]{3,7} )?\/[!-~\p{L}\p{M}\p{N}]{0,199}$/u,
    ),
    argument: "route",
    list: "repeated",
    description: "Route that changes on purpose, and is not judged",
  },
  /**
   * The rollout waits up to two minutes beyond its soak for this many requests.
   * @remarks The requests of an extended soak count too. It has no effect in a rollout that judges no requests, as with `--soak 0`.
   * The default is 0.
   */
  minRequests: {
    kind: integer(0, Number.MAX_SAFE_INTEGER),
    description: "Fail if the new version gets fewer requests than this",
  },
  /** Further statuses that count as failures, such as `["429"]` or `["4xx"]`. */
  failOn: {
    kind: text("a status such as 429, or a class such as 4xx", /^[2-5](\d\d|xx)$/),
    list: "commas",
    description: "Statuses below 500 that also count as failures, such as 429 or 4xx",
  },
  /** The time without a reply after which a request has failed, in milliseconds. */
  responseTimeout: time("Count a request as failed if it gets no reply for this long (default: 10s)", 100),
} as const satisfies SettingTable;

/** The settings that one change can replace for its own rollout, because they depend on what it changes. */
export const CHANGE_SETTINGS = { soak: ROLLOUT_SETTINGS.soak, expect: ROLLOUT_SETTINGS.expect };

/** Returns the name of a setting in a file and in an option: `stop-timeout` for `stopTimeout`. */
export function writtenName(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** Reads the text of one value, or of one item of a list. Returns undefined if it is invalid. */
export function readSetting({ kind }: Setting, given: string): unknown {
  const value = kind.fromText(given);
  return kind.isValid(value) ? value : undefined;
}
