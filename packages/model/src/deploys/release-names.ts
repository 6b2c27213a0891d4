/** The name of the link to the release that a machine serves. It lies where a release of this name would. */
export const CURRENT_LINK = "current";
/** The name of the directory whose content outlives releases. It lies where a release of this name would. */
export const SHARED_DIRECTORY = "shared";
/** The variable with the hash of the commit that a release stands for. */
export const COMMIT_VARIABLE = "COMMIT";

/** Says why a text cannot name a release, or returns undefined. A valid name is safe as an argument. */
export function releaseProblem(name: string): string | undefined {
  if (/^[A-Za-z0-9][\w.@+/-]{0,127}$/.test(name)) return undefined;
  return 'the name of a release must start with a letter or digit, and consist of up to 128 letters, digits, and "._-@+/"';
}

/** Returns the start of a path, up to the end of the first name that contains `$RELEASE`; undefined if no name does. */
export function releasePart(cwd: string): string | undefined {
  return /^.*?\$(?:RELEASE\b|\{RELEASE\})[^/]*/s.exec(cwd)?.[0];
}
