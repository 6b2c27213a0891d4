/** Returns a `dister` command for a POSIX shell. Arguments come from the cluster, so none can become code or an option. */
export function commandLine(command: string, ...args: readonly string[]): string {
  const endOfOptions = args.some((one) => one.startsWith("-") && one !== "-") ? ["--"] : [];
  return ["dister", command, ...endOfOptions, ...args.map(shellQuoted)].join(" ");
}

/** Quotes a word for a POSIX shell, unless the word needs no quotes. */
export function shellQuoted(text: string): string {
  return /^[\w./:,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
