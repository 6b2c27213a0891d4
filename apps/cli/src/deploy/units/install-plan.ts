// Decides what `dister run --install` installs. Whoever may deploy controls the stored settings, so they contribute only the names
// of the process types to a unit. Everything else in them can at most make the command refuse.

import { isAbsolute, relative, resolve } from "node:path";
import {
  type Overrides,
  PROCESS_SETTINGS,
  pickSettings,
  processSettings,
  RELEASE_SETTINGS,
  type Settings,
  settingChanges,
  strategyOf,
} from "@dister/deploy/internal/browser";
import { WEB } from "@dister/model/deploys";
import { commandLine } from "@dister/model/text";
import { setupError } from "../../machine/setup-error.ts";
import { printable } from "../../terminal/table.ts";

/** What root has typed. */
export interface Typed {
  readonly service: string;
  readonly process?: readonly string[] | undefined;
  readonly baseDir?: string | undefined;
  readonly overrides: Overrides;
  /** True with `--listen` or `--trust-proxy`. */
  readonly hasPortOptions: boolean;
}

export interface Surroundings {
  /** The present directory. */
  readonly here: string;
  readonly stored: Settings | undefined;
  /** The base directory of the units that are already installed. */
  readonly earlierBase: string | undefined;
}

export interface InstallPlan {
  readonly types: readonly string[];
  /** The type that gets `--listen` and `--trust-proxy`. */
  readonly listener: string;
  readonly baseDir: string;
  /** The directories to create for the user. No stored setting has a part in them. */
  readonly directories: readonly string[];
  /** The settings with which the units will run. */
  readonly settings: Settings;
  /** True if the settings come from the command line, and are not stored yet. */
  readonly mustStore: boolean;
}

const UNITS_MAX = 20;

/** @throws DisterError `DISTER_ERR_CONFIG` if the command line and the stored settings do not fit together. */
export function planInstall(typed: Typed, { here, stored, earlierBase }: Surroundings): InstallPlan {
  const { service, process: named } = typed;
  const listener = named?.length === 1 ? named[0]! : WEB;
  const given = givenSettings(typed, listener, here);
  const isStored = stored !== undefined && Object.keys(stored.processes).length > 0;
  if (isStored && given !== undefined) assertSame(service, stored, given);
  const settings = isStored ? stored : (given ?? { processes: {} });

  const all = Object.keys(settings.processes);
  const types = named ?? (all.length > 0 ? all : [WEB]);
  if (types.length > UNITS_MAX) throw unchanged(`--install writes at most ${UNITS_MAX} units for a service`);
  if (typed.hasPortOptions && !types.includes(listener))
    throw unchanged(`--listen and --trust-proxy belong to the type web. For another type, name it alone in --process`);

  const typedDirectory = given?.cwd === undefined ? undefined : fixedPart(given.cwd, here);
  const usual = earlierBase ?? `/srv/${service}`;
  const derived = typedDirectory === undefined || isBelow(typedDirectory, usual) ? usual : typedDirectory;
  const baseDir = resolve(here, typed.baseDir ?? derived);
  const directory = fixedPart(settings.cwd ?? ".", baseDir);
  if (directory !== undefined && !isBelow(directory, baseDir)) {
    throw unchanged(
      `the cwd of ${service} is ${printable(settings.cwd!)}, which does not lie below the base directory ${baseDir}`,
      "Deploy a dister.yaml with another cwd. Or, if you trust that directory, name it or a directory above it in --base-dir.",
    );
  }
  const directories =
    typedDirectory !== undefined && given?.fetch !== undefined ? [baseDir, typedDirectory] : [baseDir];
  return { types, listener, baseDir, directories, settings, mustStore: !isStored && given !== undefined };
}

/** Returns the directory above the first variable of a `cwd`. Undefined if it starts with a variable, which can be any path. */
export function fixedPart(cwd: string, from: string): string | undefined {
  const variableAt = cwd.indexOf("$");
  if (variableAt === 0) return undefined;
  return resolve(from, variableAt < 0 ? cwd : cwd.slice(0, cwd.lastIndexOf("/", variableAt) + 1));
}

/** Returns the settings on the command line, or undefined if it has no command. */
function givenSettings({ overrides, process: named = [] }: Typed, type: string, here: string): Settings | undefined {
  const { command, cwd = "." } = overrides;
  if (command === undefined && Object.keys(overrides).length === 0) return undefined;
  if (command === undefined)
    throw unchanged("a unit contains no settings", "Put them into dister.yaml, or add the command after --.");
  if (named.length > 1) throw unchanged("a command belongs to one process type, and --process names several");
  const { strategy = "canary", ...process } = pickSettings(PROCESS_SETTINGS, overrides);
  return {
    ...pickSettings(RELEASE_SETTINGS, overrides),
    cwd: cwd.startsWith("$") ? cwd : resolve(here, cwd),
    strategy,
    processes: { [type]: { ...process, command } },
  };
}

/** Compares only what a command line can say: the settings of the releases, and those of one process type. */
function assertSame(service: string, stored: Settings, given: Settings): void {
  const [type = WEB] = Object.keys(given.processes);
  const process = processSettings(stored, type);
  const comparable = {
    ...pickSettings(RELEASE_SETTINGS, stored),
    strategy: strategyOf(stored, type),
    processes: process ? { [type]: { ...process, strategy: undefined } } : {},
  };
  const lines = settingChanges(comparable, given).map(({ name, before = "(none)", after = "(none)" }) =>
    printable(`  ${name}: ${before} is stored, and ${after} is given`),
  );
  if (lines.length === 0) return;
  throw unchanged(
    `the command line differs from the stored settings of ${service}`,
    ...lines,
    `To use the stored settings, leave out the command and these options. To change them, run "${commandLine("deploy", service, "RELEASE")}" with a dister.yaml.`,
  );
}

function isBelow(directory: string, base: string): boolean {
  const path = relative(base, directory);
  return !/^\.\.(?:\/|$)/.test(path) && !isAbsolute(path);
}

function unchanged(problem: string, ...help: readonly string[]): Error {
  return setupError([`${problem}; nothing was changed.`, ...help].join("\n"));
}
