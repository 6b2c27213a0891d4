// Scripts for other interpreters and threads are files in directories named `scripts`, where linters read them. The `index.ts` of
// such a directory exports their texts. A build inlines those texts, so that a program keeps its own scripts while npm replaces the
// package, and so that an application can bundle a library.

import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Plugin } from "esbuild";

const READ = /readFileSync\(\s*new URL\("([\w.-]+)", import\.meta\.url\),\s*"utf8",?\s*\)/g;

export const inlinedScripts: Plugin = {
  name: "inlined-scripts",
  setup(builder) {
    builder.onLoad({ filter: /[\\/]scripts[\\/]index\.ts$/ }, ({ path }) => {
      const contents = readFileSync(path, "utf8").replace(READ, (_call, name: string) =>
        JSON.stringify(readFileSync(join(dirname(path), name), "utf8")),
      );
      if (contents.includes("import.meta")) throw new Error(`${path} reads a script in a way that cannot be inlined`);
      return { contents, loader: "ts" };
    });
  },
};
