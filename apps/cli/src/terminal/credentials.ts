// Keeps the credentials of a command out of the environment of its children.

import type { Io } from "./io.ts";

export const TOKEN_VARIABLE = /^DISTER_TOKEN(?:_FILE)?$/;
/**
 * Matches the environment variables that contain credentials of dister. That includes a node's secrets, such as `DISTER_SECRET`,
 * which the shell that started the node may still export.
 */
const CREDENTIAL_VARIABLE = /^DISTER_(?!LOCK_)\w*(?:TOKEN|SECRET)/i;

/** Returns the variables that a user's program inherits. It gets no credentials of dister, except the token with `--pass-token`. */
export function inheritedVariables(env: Io["env"], { passToken }: { readonly passToken?: boolean | undefined }) {
  return Object.entries(env).filter(([name]) =>
    TOKEN_VARIABLE.test(name) ? passToken : !CREDENTIAL_VARIABLE.test(name),
  );
}

/** Returns the environment of a program that works for a command, such as `ssh`, Git, or a browser. */
export function withoutCredentials(env: Io["env"]): Io["env"] {
  return Object.fromEntries(inheritedVariables(env, {}));
}
