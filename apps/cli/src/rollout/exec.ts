import type { Variables } from "@dister/model";
import { startTree } from "@dister/supervisor/processes";
import { TOKEN_VARIABLES } from "../session/connection.ts";
import { type Io, PASSED_SIGNALS } from "../terminal/io.ts";

/** Milliseconds between SIGTERM and SIGKILL for the command if this process is killed. */
const GRACE_MS = 5_000;

/** Runs a command with the variables of a service, and returns its exit code. Processes that it leaves behind are stopped. */
export async function execute(
  command: readonly string[],
  { variables, passToken }: { readonly variables: Variables; readonly passToken?: boolean },
  io: Io,
): Promise<number> {
  const inherited = Object.entries(io.env).filter(([name]) => passToken || !TOKEN_VARIABLES.includes(name));
  const env = { ...Object.fromEntries(inherited), ...variables };
  const tree = await startTree(command, { env, stdin: "inherit", graceMs: GRACE_MS });
  const endListening = io.onSignal((signal) => tree.signal(signal), PASSED_SIGNALS);
  await tree.exited;
  return await tree.stop().finally(endListening);
}
