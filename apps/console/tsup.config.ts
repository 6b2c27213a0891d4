import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { brotliCompressSync, constants, gzipSync } from "node:zlib";
import { library, writeLicenses } from "@dister/build";
import { defineConfig, type Options } from "tsup";

/** Brotli quality 9. The highest quality, 11, would make every `npm start` much slower. */
const BROTLI = { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } };

const source = (file: string): string => fileURLToPath(new URL(`src/${file}`, import.meta.url));

/** Builds the page: its scripts, a style sheet, two copied files, their compressed copies, and the licenses of the libraries. */
export function page(outDir: string): Options {
  let inputs: string[] = [];
  let outputs: string[] = [];
  return {
    entry: {
      main: source("main.tsx"),
      page: source("page.css"),
      icon: source("icon.svg"),
      index: source("page.html"),
    },
    outDir,
    clean: true,
    tsconfig: source("../tsconfig.json"),
    format: "esm",
    outExtension: () => ({ js: ".js" }),
    platform: "browser",
    target: "es2022",
    minify: true,
    noExternal: [/./],
    loader: { ".svg": "copy", ".html": "copy" },
    esbuildOptions(options) {
      options.conditions = ["@dister/source"];
      // Chunk names contain no hash, so that a tab that was opened before an upgrade can still load the editor.
      options.chunkNames = "[name]";
    },
    esbuildPlugins: [
      {
        name: "list-files",
        setup: (builder) =>
          builder.onEnd(({ metafile }) => {
            outputs = Object.keys(metafile?.outputs ?? {});
            inputs = Object.values(metafile?.outputs ?? {}).flatMap((output) => Object.keys(output.inputs));
          }),
      },
    ],
    async onSuccess() {
      for (const path of outputs) compress(path);
      writeLicenses(outDir, inputs);
    },
  };
}

function compress(path: string): void {
  const bytes = readFileSync(path);
  writeFileSync(`${path}.br`, brotliCompressSync(bytes, BROTLI));
  writeFileSync(`${path}.gz`, gzipSync(bytes, { level: 9 }));
}

export default defineConfig([{ ...library("src/index.ts"), sourcemap: false, clean: ["!page/**"] }, page("dist/page")]);
