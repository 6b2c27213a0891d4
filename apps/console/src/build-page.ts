// Builds the page into dist/page or the given folder: a script, a style sheet, and two copied files.
import { join } from "node:path";
import { build } from "esbuild";

const source = (file: string): string => join(import.meta.dirname, file);
const [outdir = source("../dist/page")] = process.argv.slice(2);
await build({
  entryPoints: {
    main: source("main.tsx"),
    page: source("page.css"),
    icon: source("icon.svg"),
    index: source("page.html"),
  },
  loader: { ".svg": "copy", ".html": "copy" },
  outdir,
  ...{ bundle: true, format: "esm", target: "es2022", minify: true, conditions: ["@dister/source"] },
  nodePaths: [process.env["NODE_PATH"] ?? ""],
});
