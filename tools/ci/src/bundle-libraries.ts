// Bundles the client and the test nodes for the examples, after `npm start` has installed too little for `pnpm build`.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { ROOT } from "./bundle-programs.ts";

await build({
  absWorkingDir: ROOT,
  entryPoints: {
    "packages/client/dist/index": "packages/client/src/index.ts",
    "apps/daemon/dist/testing": "apps/daemon/src/testing/index.ts",
  },
  outdir: ".",
  bundle: true,
  platform: "node",
  format: "esm",
  target: "node20",
  conditions: ["@dister/source"],
  // `npm start` does not install this development dependency of the daemon.
  alias: { "@dister/testing/system": "./packages/testing/src/system/index.ts" },
  external: ["ws", "@dister/client"],
  logLevel: "warning",
});
// Test nodes start this script.
writeFileSync(join(ROOT, "apps/daemon/dist/main.js"), 'import "../../cli/bin/disterd.js";\n');
