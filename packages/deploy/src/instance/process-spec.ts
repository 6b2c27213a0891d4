// Turns a version into what a supervisor runs for one process type on one machine. All defaults of the settings are here.

import { COMMIT_VARIABLE, releasePart, WEB } from "@dister/model/deploys";
import { RELEASE_VARIABLE } from "@dister/model/environment";
import type { ProcessCheck, ProcessSpec, Program, Timing } from "@dister/supervisor";
import { shellCommand } from "@dister/supervisor/internal/processes";
import { usesCommit } from "@dister/supervisor/internal/reports";
import { isSameRelease, type Version } from "../records/version.ts";
import { DEFAULT_FETCH_TIMEOUT_MS, DEFAULT_START_TIMEOUT_MS } from "../rollout/plan.ts";
import {
  isExclusive,
  type Overrides,
  type ProcessSettings,
  processContradiction,
  processSettings,
  releaseContradiction,
  strategyOf,
} from "../settings/settings.ts";
import type { WorkedVersion } from "./local-state.ts";

/** The time that open requests get to finish, unless the setting `drain-timeout` gives another. */
export const DEFAULT_DRAIN_TIMEOUT_MS = 30_000;

export type Protocol = NonNullable<ProcessSettings["protocol"]>;

/** What the command line of `dister run` says about the program. */
export interface Role {
  /** The process type. */
  readonly type: string;
  /** Settings that replace the stored ones. It must have no field without a value. */
  readonly overrides: Overrides;
}

const NO_COMMIT = "fetch uses $COMMIT, but the commit of the release is unknown. Deploy a full hash";

/** One program with its arguments. The shell can make way for it, instead of staying as its parent. */
const SIMPLE_COMMAND = /^(?!exec\b)[\w./-]+(?: [^;&|()`\n]*)?$/;

/** Returns the settings of a version for one process type, with the overrides. Without a command, no process runs. */
export function effectiveSettings(
  { settings }: Version,
  { type, overrides }: Role,
): Overrides & Pick<Program, "strategy"> {
  const { cwd, fetch, fetchTimeout, keepReleases, shared, writable } = settings;
  const stored: Overrides = {
    cwd,
    fetch,
    fetchTimeout,
    keepReleases,
    shared,
    writable,
    ...processSettings(settings, type),
  };
  // An override also replaces the stored settings that it would contradict.
  const hasOwnCheck = (overrides.check ?? overrides.checkCommand) !== undefined || overrides.protocol === "none";
  const hasFixedDirectory = overrides.cwd !== undefined && releasePart(overrides.cwd) === undefined;
  return {
    ...stored,
    ...(hasOwnCheck && { check: undefined, checkCommand: undefined, checkHeader: undefined }),
    ...(hasFixedDirectory && { fetch: undefined, shared: undefined, writable: undefined }),
    ...(overrides.port !== undefined && { count: undefined, maxSurge: undefined }),
    ...overrides,
    strategy: settings.strategy === "recreate" ? "recreate" : (overrides.strategy ?? strategyOf(settings, type)),
  };
}

/** Returns the protocol of a version's program, or undefined if the version runs no process of this type. */
export function protocolOf(version: Version, role: Role): Protocol | undefined {
  const { command, protocol = "http" } = effectiveSettings(version, role);
  return command === undefined ? undefined : protocol;
}

/** Returns the protocol with which an instance starts while no version says. */
export function likelyProtocol({ type, overrides }: Role, hasPort: boolean): Protocol {
  return overrides.protocol ?? (hasPort || type === WEB || overrides.command ? "http" : "none");
}

/** Whether a version's directory depends on a release, and nothing was deployed yet. */
export function lacksRelease(version: Version, role: Role): boolean {
  return version.release === undefined && releasePart(effectiveSettings(version, role).cwd ?? "") !== undefined;
}

/** @param worked - the versions that have run here. One of them may know the directory. */
export function specOf(version: Version, role: Role, worked: readonly WorkedVersion[] = []): ProcessSpec {
  const { runId, number, release, fetchId, commit, kind, generation } = version;
  const settings = effectiveSettings(version, role);
  // A version without a release has no code, so it is like a version that lacks this process type.
  const program = programOf(lacksRelease(version, role) ? {} : settings);
  // A deploy checks only the stored fetch, and cannot see the one on the command line of `dister run`.
  const lacksCommit = release !== undefined && commit === undefined && usesCommit(settings);
  return {
    id: runId,
    label: `#${number}`,
    program,
    variables:
      release === undefined
        ? version.variables
        : { ...version.variables, ...(commit && { [COMMIT_VARIABLE]: commit }), [RELEASE_VARIABLE]: release },
    fetchId,
    directory: knownDirectory(version, program, worked),
    laterDirectories: laterDirectories(version, worked),
    generation,
    isRollback: kind === "rollback",
    problem: lacksCommit ? NO_COMMIT : (releaseContradiction(settings) ?? processContradiction(settings))?.message,
  };
}

/** With `recreate`, only a new generation follows a link, because any other change can be rolled back automatically. */
function knownDirectory(
  version: Version,
  { cwd, strategy }: Program,
  worked: readonly WorkedVersion[],
): string | undefined {
  const { runId, generation, restores } = version;
  const isRestored = (other: Version): boolean => other.number === restores && isSameRelease(other, version);
  const isPinned = strategy === "recreate" && releasePart(cwd) === undefined;
  const isSameCode = (other: Version): boolean =>
    other.runId === runId || isRestored(other) || (isPinned && other.generation === generation);
  return worked.find((one) => one.cwd === cwd && isSameCode(one.version))?.directory;
}

function laterDirectories({ restores }: Version, worked: readonly WorkedVersion[]): string[] | undefined {
  if (restores === undefined) return undefined;
  const earlier = worked.filter(({ version }) => (version.restores ?? version.number) <= restores);
  const later = worked.filter(({ directory }) => !earlier.some((one) => one.directory === directory));
  return later.flatMap(({ directory }) => directory ?? []);
}

function programOf(settings: Overrides): Program {
  const { command = [], protocol, port = "free", strategy = "canary" } = settings;
  const check = checkOf(settings);
  return {
    command:
      typeof command === "string" ? shellCommand(SIMPLE_COMMAND.test(command) ? `exec ${command}` : command) : command,
    cwd: command.length === 0 ? "." : (settings.cwd ?? "."),
    count: settings.count ?? 1,
    maxSurge: isExclusive(settings) ? 0 : settings.maxSurge,
    memoryBytesMax: settings.maxMemory,
    strategy,
    port: protocol === "none" ? "none" : port,
    keepalive: settings.keepalive,
    extraPorts: settings.extraPort ?? [],
    routes: settings.routes,
    check,
    ...timingOf(settings, check),
    stopSignal: settings.stopSignal ?? "SIGTERM",
    releases: {
      fetch: settings.fetch,
      fetchTimeoutMs: settings.fetchTimeout ?? DEFAULT_FETCH_TIMEOUT_MS,
      keepCount: settings.keepReleases ?? 5,
      shared: settings.shared,
      writable: settings.writable,
    },
  };
}

function timingOf(settings: Overrides, check: ProcessCheck): Timing {
  return {
    // A check command runs less often, because a command such as `celery inspect ping` needs a second or more of CPU time.
    checkIntervalMs: settings.checkInterval ?? (check.type === "command" ? 10_000 : 1_000),
    checkTimeoutMs: settings.checkTimeout ?? (check.type === "command" ? 20_000 : 5_000),
    startTimeoutMs: settings.startTimeout ?? DEFAULT_START_TIMEOUT_MS,
    hangTimeoutMs: settings.hangTimeout ?? 30_000,
    // An exclusive process gets a short drain, because new requests wait until its last connection has ended.
    drainTimeoutMs: settings.drainTimeout ?? (isExclusive(settings) ? 5_000 : DEFAULT_DRAIN_TIMEOUT_MS),
    stopTimeoutMs: settings.stopTimeout ?? 30_000,
  };
}

function checkOf({ protocol = "http", check, checkHeader = [], checkCommand }: Overrides): ProcessCheck {
  if (checkCommand !== undefined) return { type: "command", command: checkCommand };
  if (check?.startsWith("/")) return { type: "http", path: check, headers: checkHeader };
  if (check === undefined && protocol === "http") return { type: "reply", headers: checkHeader };
  return { type: check === "none" || protocol === "none" ? "none" : "tcp" };
}
