import { readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { defineConfig, type Options } from "tsup";

/** Contains what it uses of our other packages, so that applications install neither them nor zod. */
const bundle: Options = {
  noExternal: [/^@dister\//],
  esbuildOptions: (options) => {
    options.conditions = ["@dister/source"];
  },
};

/**
 * The build for Node.js also contains `ws`, so that no tool can change it: webpack in Next.js replaces its optional native modules
 * by empty ones, Jest with jsdom loads its stub for browsers, and Bun has its own `ws`, which ignores options that the client needs.
 */
const withWs: Options = {
  noExternal: [/^@dister\//, "ws"],
  env: { WS_NO_BUFFER_UTIL: "1", WS_NO_UTF_8_VALIDATE: "1" },
  banner: { js: `/*! This file contains the package ws.\n\n${readFileSync("node_modules/ws/LICENSE", "utf8")}*/` },
  esbuildPlugins: [
    {
      // `ws` loads the modules of Node.js with `require`, which an ES module does not have.
      name: "imported-builtins",
      setup(build) {
        build.onResolve({ filter: /^\w+$/ }, ({ path }) => (isBuiltin(path) ? { path, namespace: "builtin" } : null));
        build.onLoad({ filter: /./, namespace: "builtin" }, ({ path }) => ({
          contents: `import builtin from "node:${path}"; module.exports = builtin;`,
        }));
      },
    },
  ],
};

export default defineConfig([
  {
    ...bundle,
    ...withWs,
    entry: ["src/index.ts"],
    format: ["esm", "cjs"],
    target: "node26",
    removeNodeProtocol: false,
    clean: ["!browser.js", "!internal.*", "!*.d.*"],
  },
  {
    ...bundle,
    entry: ["src/internal.ts", "src/internal.node.ts"],
    splitting: false,
    format: ["esm", "cjs"],
    target: "node26",
  },
  {
    ...bundle,
    entry: { browser: "src/index.ts" },
    format: ["esm"],
    target: "es2022",
    platform: "browser",
    treeshake: true,
    minifySyntax: true,
  },
]);
