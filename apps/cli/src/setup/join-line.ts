import { commandLine } from "@dister/model/text";

/** Returns the command that uses a join token. The shell passes the token on standard input, so no process list shows it. */
export function joinLine(token: string, { consul = false }: { readonly consul?: boolean | undefined } = {}): string {
  return `${commandLine("join", { consul })} <<< ${token}`;
}
