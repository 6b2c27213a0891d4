import { LIMITS } from "@dister/types";
import { defineConfig, type Options } from "tsup";

/** Contains what it uses of our other packages, so that applications install neither them nor zod. */
const bundle: Options = {
  noExternal: [/^@dister\//],
  esbuildOptions: (options) => {
    options.conditions = ["@dister/source"];
  },
};

/** Replaces each limit by its number. The client does not export `LIMITS`, so tree shaking then drops the whole table. */
const inlinedLimits = {
  name: "inlined-limits",
  renderChunk: (code: string) => ({
    code: code
      .replace(" LIMITS = Object.freeze(", " LIMITS = (")
      .replaceAll(/\bLIMITS\.(\w+)/g, (_, name: keyof typeof LIMITS) => `(${LIMITS[name]})`),
  }),
};

/** No page runs under `dister run`, so tree shaking can drop the code for that. */
const unsupervised = {
  name: "unsupervised",
  renderChunk: (code: string) => ({ code: code.replaceAll(/[\w.#]*platform\.supervision\?\.\(\)/g, "undefined") }),
};

export default defineConfig([
  {
    ...bundle,
    entry: ["src/index.ts"],
    format: ["esm", "cjs"],
    target: "node20",
    removeNodeProtocol: false,
    clean: ["!browser.js"],
  },
  {
    ...bundle,
    entry: { browser: "src/index.ts" },
    format: ["esm"],
    target: "es2022",
    platform: "browser",
    treeshake: true,
    minifySyntax: true,
    plugins: [inlinedLimits, unsupervised],
  },
]);
