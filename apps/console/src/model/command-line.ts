/** Returns a `dister` command for a POSIX shell. Arguments come from the cluster, so none can become code or an option. */
export function commandLine(command: string, ...args: readonly string[]): string {
  const endOfOptions = args.some((one) => one.startsWith("-") && one !== "-") ? ["--"] : [];
  return ["dister", command, ...endOfOptions, ...args.map(quoted)].join(" ");
}

export function quoted(text: string): string {
  return /^[\w./:,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
