// The settings of a version: their types, their rules, and their differences.

import { releasePart } from "@dister/model/deploys";
import { shellQuoted } from "@dister/model/text";
import type { Strategy } from "@dister/supervisor/internal/reports";
import { text } from "./kinds.ts";
import {
  type CHANGE_SETTINGS,
  JOB_SETTINGS,
  PROCESS_SETTINGS,
  RELEASE_SETTINGS,
  ROLLOUT_SETTINGS,
  type Setting,
  type SettingTable,
  type ValuesOf,
  writtenName,
} from "./table.ts";

export type ReleaseSettings = ValuesOf<typeof RELEASE_SETTINGS>;
export type RolloutSettings = ValuesOf<typeof ROLLOUT_SETTINGS>;
export type ChangeSettings = ValuesOf<typeof CHANGE_SETTINGS>;

/** The settings of one process type. */
export interface ProcessSettings extends ValuesOf<typeof PROCESS_SETTINGS> {
  /** A shell command, or a program and its arguments. */
  readonly command: string | readonly string[];
}

/** What dister.yaml says about an application. It contains only the settings that were given, and no defaults. */
export interface Settings extends ReleaseSettings, ValuesOf<typeof JOB_SETTINGS>, RolloutSettings {
  /** The process types by name. */
  readonly processes: Readonly<Record<string, ProcessSettings>>;
}

/** Settings that replace the stored ones for one `dister run`. */
export type Overrides = ReleaseSettings & Partial<ProcessSettings>;

/** Something that is wrong with settings. */
export interface SettingsProblem {
  /** Where it is, such as `["processes", "web", "stopTimeout"]`. */
  readonly path: readonly string[];
  readonly message: string;
}

/** A setting that differs between two versions. A side without the setting is undefined. */
export interface SettingChange {
  /** Such as `cwd` or `web.stop-timeout`. */
  readonly name: string;
  readonly before: string | undefined;
  readonly after: string | undefined;
}

export const NO_SETTINGS: Settings = { processes: {} };
/** The name of a process type. It is the only stored text that becomes a part of a systemd unit. */
export const PROCESS_TYPE = /^[a-z][a-z0-9-]{0,29}$/;
export const PROCESS_TYPE_RULE =
  "the name of a process type must start with a lower-case letter, and have at most 30 of a-z, 0-9, and -";
export const SHARED_SETTINGS: SettingTable = { ...RELEASE_SETTINGS, ...JOB_SETTINGS, ...ROLLOUT_SETTINGS };
const PROCESS_TYPES_MAX = 20;
const LIST_ITEMS_MAX = 20;
const COMMAND_WORDS_MAX = 1_000;
const WORD = text("text", /^/);

/** Returns the settings of a process type, or undefined if the version lacks that type. */
export function processSettings({ processes }: Settings, type: string): ProcessSettings | undefined {
  return Object.hasOwn(processes, type) ? processes[type] : undefined;
}

export function strategyOf(settings: Settings, type: string): Strategy {
  return processSettings(settings, type)?.strategy ?? settings.strategy ?? "canary";
}

/** Whether the old processes of a machine must stop before new ones start. */
export function isExclusive({ strategy, port, maxSurge }: Partial<ProcessSettings>): boolean {
  return strategy === "recreate" || port !== undefined || maxSurge === 0;
}

/** Returns the first thing that is wrong with settings from any source. It ignores unknown fields, which a later release may add. */
export function settingsProblem(given: unknown): SettingsProblem | undefined {
  const settings = given as Settings;
  if (!isObject(settings) || !isObject(settings.processes))
    return { path: ["processes"], message: "processes must list the process types by name" };
  const types = Object.entries(settings.processes);
  if (types.length > PROCESS_TYPES_MAX)
    return { path: ["processes"], message: `an application can have at most ${PROCESS_TYPES_MAX} process types` };
  const shared = valueProblem(SHARED_SETTINGS, settings) ?? releaseContradiction(settings);
  if (shared !== undefined) return shared;
  for (const [type, process] of types) {
    const problem = PROCESS_TYPE.test(type)
      ? processProblem(process, settings)
      : { path: [], message: PROCESS_TYPE_RULE };
    if (problem !== undefined) return { ...problem, path: ["processes", type, ...problem.path] };
  }
  return undefined;
}

/** Returns the first value that its setting does not allow. */
export function valueProblem(table: SettingTable, values: object): SettingsProblem | undefined {
  for (const [name, { kind, list, itemsMax = LIST_ITEMS_MAX }] of Object.entries(table)) {
    const value: unknown = Reflect.get(values, name);
    const isValid = (item: unknown): boolean => kind.isValid(item);
    const isList = Array.isArray(value) && value.length <= itemsMax && value.every(isValid);
    if (value === undefined || (list === undefined ? isValid(value) : isList)) continue;
    const expected = list === undefined ? kind.expected : `a list of up to ${itemsMax} items, each ${kind.expected}`;
    return { path: [name], message: `${writtenName(name)} must be ${expected}` };
  }
  return undefined;
}

function processProblem(process: ProcessSettings, { strategy }: Settings): SettingsProblem | undefined {
  const words: unknown[] = isObject(process) ? [process.command].flat() : [];
  const isCommand = words.length <= COMMAND_WORDS_MAX && words.every((word) => WORD.isValid(word));
  if (!isCommand || String(words[0] ?? "").trim() === "")
    return { path: ["command"], message: "command must be a shell command, or a list of a program and its arguments" };
  if (process.strategy !== undefined && [process.strategy, strategy].includes("recreate")) {
    const message =
      "recreate applies to the whole application, from the top of the file. For one process type that must not run twice, write max-surge: 0";
    return { path: ["strategy"], message };
  }
  return valueProblem(PROCESS_SETTINGS, process) ?? processContradiction(process);
}

export function releaseContradiction({
  fetch,
  shared = [],
  writable = [],
  cwd = "",
}: ReleaseSettings): SettingsProblem | undefined {
  const inner = shared.find((path) => shared.some((other) => path.startsWith(`${other}/`)));
  if (inner !== undefined)
    return { path: ["shared"], message: `${inner} lies in another shared directory. Leave it out` };
  const kept = writable.find((path) => shared.some((other) => `${path}/`.startsWith(`${other}/`)));
  if (kept !== undefined) return { path: ["writable"], message: `${kept} is already shared. Leave it out of writable` };
  const name = Object.entries({ fetch, shared, writable }).find(([, value]) => value?.length)?.[0];
  if (name === undefined || releasePart(cwd) !== undefined) return undefined;
  const message = `${name} needs $RELEASE in cwd, such as '/srv/shop/$RELEASE'. In a shell, use single quotes`;
  return { path: [name], message };
}

export function processContradiction(process: Partial<ProcessSettings>): SettingsProblem | undefined {
  const { protocol, port, check, checkHeader, checkCommand, count = 1, maxSurge = 0 } = process;
  const at = (name: string, message: string): SettingsProblem => ({ path: [name], message });
  if (port !== undefined && count > 1) return at("count", "port allows only one process. Leave out count");
  if (port !== undefined && maxSurge > 0) return at("maxSurge", "port allows no extra process. Leave out max-surge");
  if (protocol === "none" && port !== undefined)
    return at("port", "the protocol none is for a program without a port. Leave out port");
  if (protocol === "none" && (check ?? "none") !== "none")
    return at("check", "check needs a port. For a worker, use check-command");
  if (check !== undefined && checkCommand !== undefined)
    return at("checkCommand", "check and check-command exclude each other");
  if (checkHeader !== undefined && !hasHttpCheck(process))
    return at("checkHeader", "check-header needs a path in check, or the default check of the protocol http");
  return undefined;
}

/** Returns the fields of an object that are settings of a table, and have a value. */
export function pickSettings<Table extends SettingTable>(table: Table, values: object): ValuesOf<Table> {
  const entries = Object.keys(table).map((name) => [name, Reflect.get(values, name)]);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/** Lists the settings that differ, with their values as a person would write them. */
export function settingChanges(before: Settings, after: Settings): SettingChange[] {
  const oldTexts = settingTexts(before);
  const newTexts = settingTexts(after);
  return [...new Set([...newTexts.keys(), ...oldTexts.keys()])]
    .map((name) => ({ name, before: oldTexts.get(name), after: newTexts.get(name) }))
    .filter((change) => change.before !== change.after);
}

function settingTexts(settings: Settings): Map<string, string> {
  const texts = new Map(textsOf(SHARED_SETTINGS, settings));
  for (const [type, process] of Object.entries(settings.processes)) {
    const { command } = process;
    texts.set(`${type}.command`, typeof command === "string" ? command : command.map(shellQuoted).join(" "));
    for (const [name, value] of textsOf(PROCESS_SETTINGS, process)) texts.set(`${type}.${name}`, value);
  }
  return texts;
}

function textsOf(table: SettingTable, values: object): [name: string, text: string][] {
  return Object.entries(pickSettings(table, values)).map(([name, value]) => {
    const { kind }: Setting = table[name]!;
    const items = [value].flat().map((item) => kind.toText(item));
    return [writtenName(name), items.join(", ")];
  });
}

function isObject(value: unknown): boolean {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function hasHttpCheck({ protocol = "http", check, checkCommand }: Partial<ProcessSettings>): boolean {
  return check === undefined ? protocol === "http" && checkCommand === undefined : check.startsWith("/");
}
