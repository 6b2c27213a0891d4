import type { Variables } from "@dister/model";
import { type ProcessTree, startTree } from "@dister/supervisor/processes";
import { inheritedVariables } from "../session/connection.ts";
import { type Io, PASSED_SIGNALS } from "../terminal/io.ts";

/** Milliseconds between SIGTERM and SIGKILL for the command if this process is killed. */
const GRACE_MS = 5_000;

/** Runs a command with the variables of a service, and returns its exit code. Processes that it leaves behind are stopped. */
export async function execute(
  command: readonly string[],
  { variables, passToken }: { readonly variables: Variables; readonly passToken?: boolean },
  io: Io,
): Promise<number> {
  const inherited = inheritedVariables(io.env, { passToken });
  const env = { ...Object.fromEntries(inherited), ...variables };
  let tree: ProcessTree | undefined;
  // The listener comes first, so that no signal ends this process while the command already runs.
  const endListening = io.onSignal((signal) => tree?.signal(signal), PASSED_SIGNALS);
  try {
    tree = await startTree(command, { env, stdin: "inherit", graceMs: GRACE_MS });
    await tree.exited;
    return await tree.stop();
  } finally {
    endListening();
  }
}
