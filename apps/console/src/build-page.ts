// Builds the page into dist/page or the given folder: three scripts, a style sheet, two copied files, their compressed copies,
// and the licenses of the libraries.
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { brotliCompress, constants, gzip } from "node:zlib";
import { build } from "esbuild";

/** Brotli quality 9. The highest quality, 11, would make every `npm start` much slower. */
const BROTLI = { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } };

const source = (file: string): string => join(import.meta.dirname, file);
const [outdir = source("../dist/page")] = process.argv.slice(2);
const { metafile } = await build({
  entryPoints: {
    main: source("main.tsx"),
    ticker: source("ticker.ts"),
    page: source("page.css"),
    icon: source("icon.svg"),
    index: source("page.html"),
  },
  loader: { ".svg": "copy", ".html": "copy" },
  outdir,
  // Chunk names contain no hash, so that a tab that was opened before an upgrade can still load the editor.
  splitting: true,
  chunkNames: "[name]",
  metafile: true,
  bundle: true,
  format: "esm",
  target: "es2022",
  minify: true,
  conditions: ["@dister/source"],
  nodePaths: [process.env["NODE_PATH"] ?? ""],
});
await Promise.all(Object.keys(metafile.outputs).map(compress));
const bundled = Object.values(metafile.outputs).flatMap(({ inputs }) => Object.keys(inputs));
writeFileSync(join(outdir, "LICENSES.txt"), licensesOf(bundled));

async function compress(path: string): Promise<void> {
  const bytes = readFileSync(path);
  await writeFile(`${path}.br`, await promisify(brotliCompress)(bytes, BROTLI));
  await writeFile(`${path}.gz`, await promisify(gzip)(bytes, { level: 9 }));
}

function licensesOf(files: readonly string[]): string {
  const folders = new Set(files.flatMap((file) => /.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? []));
  const paths = [...folders].flatMap((folder) =>
    globSync("LICENSE*", { cwd: folder }).map((name) => join(folder, name)),
  );
  return paths
    .map((path) => `${path.split("node_modules").at(-1)!.slice(1)}\n\n${readFileSync(path, "utf8")}`)
    .join("\n");
}
