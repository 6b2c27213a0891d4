/** Returns the command that uses a join token. The shell passes the token on standard input, so no process list shows it. */
export function joinLine(token: string): string {
  return `dister join <<< ${token}`;
}
