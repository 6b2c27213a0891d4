// The commands that do not work on every operating system. All others do: see docs/internals/platforms.md.

import { refused } from "./terminal/failure.ts";

/** A parsed command line. */
interface Invocation {
  /** The names that lead to the command, such as `kv put`. */
  readonly name: string;
  readonly options: { readonly install?: unknown; readonly uninstall?: unknown };
  /** Returns the hosts that the command reaches through SSH. */
  readonly hosts: () => Promise<readonly string[]>;
}

/** @throws CommandError with one sentence, if the command cannot work on this operating system. */
export async function assertPlatform({ name, options, hosts }: Invocation): Promise<void> {
  if (process.platform === "linux") return;
  if (["init", "join", "leave"].includes(name))
    throw refused(`dister ${name} needs Linux; on this system, run nodes with dister up or disterd`);
  if (name === "run" && (options.install || options.uninstall))
    throw refused(`dister run --${options.install ? "install" : "uninstall"} needs Linux with systemd`);
  if (name === "run" && process.platform === "win32")
    throw refused("dister run needs Linux or macOS, because it controls programs with signals");
  if (name === "logs" && (await hosts()).length === 0)
    throw refused("dister logs needs Linux with systemd; to read the logs of such a machine, add --ssh");
}
