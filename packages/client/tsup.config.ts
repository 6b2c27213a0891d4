import { defineConfig, type Options } from "tsup";

/** Contains what it uses of our other packages, so that applications install neither them nor zod. */
const bundle: Options = {
  noExternal: [/^@dister\//],
  esbuildOptions: (options) => {
    options.conditions = ["@dister/source"];
  },
};

/** Tree shaking keeps all fields of a frozen object. The client does not export `LIMITS`, so this lets it drop those that only servers use. */
const unfrozenLimits = {
  name: "unfrozen-limits",
  renderChunk: (code: string) => ({ code: code.replace("var LIMITS = Object.freeze(", "var LIMITS = (") }),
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
    plugins: [unfrozenLimits],
  },
]);
