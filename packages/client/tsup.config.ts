import { defineConfig, type Options } from "tsup";

/** Contains what it uses of our other packages, so that applications install neither them nor zod. */
const bundle: Options = {
  noExternal: [/^@dister\//],
  esbuildOptions: (options) => {
    options.conditions = ["@dister/source"];
  },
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
  { ...bundle, entry: { browser: "src/index.ts" }, format: ["esm"], target: "es2022", platform: "browser" },
]);
