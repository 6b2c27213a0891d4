// The configuration keys of 0.3.0 that have new names. They still work, because a node must start after an upgrade with the file,
// the environment, and the unit that it has.

interface OldKey {
  readonly section: string;
  readonly before: string;
  readonly now: string;
}

export const OLD_KEYS: readonly OldKey[] = [
  { section: "Backups", before: "folder", now: "directory" },
  { section: "Agent", before: "folder", now: "directory" },
];

/** The flags of the old keys, in lower case. */
export const OLD_FLAGS: readonly string[] = OLD_KEYS.map(({ section, before }) => flagOf(section, before));

export const OLD_VARIABLES: readonly string[] = OLD_KEYS.map(({ section, before }) => variableOf(section, before));

/** The content of the sources of a configuration. */
export interface GivenConfig {
  readonly file: Record<string, unknown>;
  readonly env: Record<string, string | undefined>;
  readonly flags: Record<string, string>;
}

/** An old name that is in use, and the name to write in its place. */
export interface OldName {
  readonly name: string;
  readonly use: string;
}

/** Replaces the old names in `given`, and returns them. If one source has both names of a key, the new name wins. */
export function replaceOldKeys({ file, env, flags }: GivenConfig): OldName[] {
  return OLD_KEYS.flatMap(({ section, before, now }) => [
    ...rename(file[findName(file, section) ?? section], { name: before, use: now }, `${section}.`),
    ...rename(env, { name: variableOf(section, before), use: variableOf(section, now) }),
    ...rename(flags, { name: flagOf(section, before), use: flagOf(section, now) }, "--"),
  ]);
}

function rename(source: unknown, { name, use }: OldName, prefix = ""): OldName[] {
  if (typeof source !== "object" || source === null) return [];
  const values = source as Record<string, unknown>;
  const written = findName(values, name);
  if (written === undefined) return [];
  values[findName(values, use) ?? use] ??= values[written];
  delete values[written];
  return [{ name: prefix + name, use: prefix + use }];
}

function findName(values: object, name: string): string | undefined {
  return Object.keys(values).find((written) => written.toLowerCase() === name.toLowerCase());
}

function variableOf(section: string, key: string): string {
  return `DISTER_${section}_${key}`.toUpperCase();
}

function flagOf(section: string, key: string): string {
  return `${section}${key}`.toLowerCase();
}
