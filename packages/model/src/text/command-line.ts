/**
 * Returns a `dister` command line for a POSIX shell. The arguments come from the cluster and are not trusted, so they are quoted,
 * and cannot become code or options.
 */
export function commandLine(command: string, ...args: readonly string[]): string {
  const endOfOptions = args.some((one) => one.startsWith("-") && one !== "-") ? ["--"] : [];
  return ["dister", command, ...endOfOptions, ...args.map(shellQuoted)].join(" ");
}

/** Quotes a word for a POSIX shell, unless the word needs no quotes. */
export function shellQuoted(text: string): string {
  return /^[\w./:,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
