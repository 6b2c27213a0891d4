import { CONFIG_DEFAULTS, ConfigSchema } from "@dister/types/internal/schemas";

/** The output of `disterd --help`, with all keys of the configuration schema. */
export function helpText(): string {
  const lines = [
    "Runs one node of a dister cluster.",
    "",
    "Usage: disterd [--cfg FILE] [--Key=value ...]",
    "       disterd COMMAND [options] [--cfg FILE] [--Key=value ...]",
    "",
    "Commands for a stopped node:",
    "  restore --from FILE [--other-group] [--without-passwords] [--above LOGID] [--force]",
    "                                     Create a new cluster from a backup",
    "  inspect --from FILE                Verify a backup and show its contents",
    "  keys --from FILE [--prefix PREFIX] Print the keys of a backup, for `dister kv import`",
    "  recover [--yes] [--accept-damage] [--above LOGID]",
    "                                     Create a new cluster after the majority is lost",
    "  reset [--yes] [--delete]           Move the data aside, or delete it",
    "  token-reset                        Print a new token with all rights",
    "",
    "Options:",
    "  --cfg FILE  Configuration file, JSON with comments (default: dister.json, if it exists)",
    "  --help      Show help",
    "  --version   Show the version",
    "",
    "Configuration keys, in the file, as flags (--MinNode=3, --RaftPort=4166), or in the environment",
    "(DISTER_MINNODE=3, DISTER_PORTS_RAFT=4166). Ports.raft is the key raft in the object Ports:",
    "",
  ];
  const keyLines = configKeys().flatMap(({ path, description, fallback }) => [
    `  ${path.padEnd(22)} ${description}`,
    `${" ".repeat(25)}(default: ${JSON.stringify(fallback)})`,
  ]);
  return `${[...lines, ...keyLines].join("\n")}\n`;
}

interface Field {
  readonly description?: string | undefined;
}

interface ConfigKey extends Field {
  readonly path: string;
  readonly fallback: unknown;
}

/** Lists the keys of the configuration, for the help and the reference. A nested object is replaced by its keys, such as `Ports.api`. */
export function configKeys(): ConfigKey[] {
  return keysOf(ConfigSchema.shape, CONFIG_DEFAULTS, "");
}

function keysOf(shape: Readonly<Record<string, Field>>, defaults: object, prefix: string): ConfigKey[] {
  return Object.entries(shape).flatMap(([key, field]) => {
    const fallback: unknown = defaults[key as keyof typeof defaults];
    const inner = shapeOf(field);
    if (inner !== undefined) return keysOf(inner, fallback as object, `${key}.`);
    return [{ path: prefix + key, description: field.description, fallback }];
  });
}

/** Returns the fields of an object schema, which may be wrapped for its default; undefined for any other schema. */
function shapeOf(field: object): Readonly<Record<string, Field>> | undefined {
  const { shape, unwrap } = field as { shape?: Record<string, Field>; unwrap?: () => object };
  return shape ?? (unwrap && shapeOf(unwrap.call(field)));
}
