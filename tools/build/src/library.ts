import type { Options } from "tsup";
import { inlinedScripts } from "./scripts.ts";

/**
 * How every library is built: one ESM file for each entry, and a map to the sources, which are published too. `declarations.ts`
 * adds the types.
 */
export function library(...entry: string[]): Options {
  return {
    entry,
    format: ["esm"],
    clean: true,
    target: "node26",
    sourcemap: true,
    esbuildPlugins: [inlinedScripts],
    esbuildOptions: (options) => {
      options.sourcesContent = false;
      options.conditions = ["@dister/source"];
    },
  };
}
