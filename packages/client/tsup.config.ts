import { defineConfig, type Options } from "tsup";
import { LIMITS } from "../types/src/base/limits.ts";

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

/** The client sends each operation to its first route, so the table needs no other. */
const firstRoutes = {
  name: "first-routes",
  renderChunk: (code: string) => ({ code: code.replaceAll(/("[A-Z]+ \/[^"]*"), "[A-Z]+ \/[^"]*"\)/g, "$1)") }),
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
    plugins: [inlinedLimits, firstRoutes],
  },
]);
