import { rebuildCli, rebuildDaemon } from "@dister/build";

let daemon: Promise<unknown> | undefined;
let cli: Promise<unknown> | undefined;

/** Vitest calls this before the tests of each package that starts programs. The daemon's tests do not depend on the command line. */
export default async function beforeTests({ name }: { readonly name: string }): Promise<void> {
  daemon ??= rebuildDaemon();
  if (!name.startsWith("daemon")) cli ??= rebuildCli();
  await Promise.all([daemon, cli]);
}
