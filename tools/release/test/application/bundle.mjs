// Bundles server.mjs and all that it imports into one minified file.
import assert from "node:assert/strict";
import { basename, dirname } from "node:path";
import { promisify } from "node:util";

const [tool, outfile] = process.argv.slice(2);
const path = dirname(outfile);
const filename = basename(outfile);

if (tool === "webpack") {
  const { default: webpack } = await import("webpack");
  const stats = await promisify(webpack)({
    mode: "production",
    target: "node",
    entry: "./server.mjs",
    output: { path, filename },
  });
  assert(!stats.hasErrors() && !stats.hasWarnings(), stats.toString());
} else {
  const { build } = await import("vite");
  await build({
    ssr: { noExternal: true },
    build: { ssr: "server.mjs", minify: true, outDir: path, rollupOptions: { output: { entryFileNames: filename } } },
  });
}
