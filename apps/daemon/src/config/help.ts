import { CONFIG_DEFAULTS, ConfigSchema } from "@dister/types/schemas";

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
    "(DISTER_MINNODE=3, DISTER_PORTS_RAFT=4166):",
    "",
  ];
  for (const [key, field] of Object.entries(ConfigSchema.shape)) {
    const fallback = JSON.stringify(CONFIG_DEFAULTS[key as keyof typeof CONFIG_DEFAULTS]);
    lines.push(`  ${key.padEnd(16)} ${field.description ?? ""}`.trimEnd(), `${" ".repeat(19)}(default: ${fallback})`);
  }
  return `${lines.join("\n")}\n`;
}
