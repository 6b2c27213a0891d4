/**
 * Joins the default arguments of a test's command with those of one call, which replace the defaults of the same name. The
 * programs of dister refuse a flag that is given twice.
 * @param defaults - words such as `--name value` or `--name=value`.
 */
export function withFlags(defaults: readonly string[], args: readonly string[]): string[] {
  const nameOf = (word = ""): string | undefined => /^--[\w-]+/.exec(word)?.[0].toLowerCase();
  const given = new Set(args.slice(0, args.includes("--") ? args.indexOf("--") : undefined).map(nameOf));
  const isReplaced = (word: string, at: number): boolean => {
    const name = nameOf(word) ?? nameOf(defaults[at - 1]);
    return name !== undefined && given.has(name);
  };
  return [...defaults.filter((word, at) => !isReplaced(word, at)), ...args];
}
