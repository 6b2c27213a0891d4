import { bundleCli, bundleDaemon } from "./bundle-programs.ts";

/** Vitest calls this before the tests of a package that start programs. The daemon's tests do not depend on the command line. */
export default async function beforeTests({ name }: { readonly name: string }): Promise<void> {
  await Promise.all([bundleDaemon(), name !== "daemon" && bundleCli()]);
}
