import { rmSync } from "node:fs";
import { library, programs } from "@dister/build";
import { defineConfig } from "tsup";

// This entry contains its part of `@dister/testing`, which is only a development dependency.
const testing = { testing: "src/testing/index.ts" };

// The three builds run at the same time, so none of them can clean the directory that they share.
rmSync("dist", { recursive: true, force: true });

export default defineConfig([
  programs(["disterd"]),
  { ...library(), entry: { index: "src/index.ts", internal: "src/process/index.ts", ...testing }, clean: false },
  // Jest loads only CommonJS by default. `@dister/types` is an ES module, so this build contains what it uses of that package.
  {
    ...library(),
    entry: testing,
    format: ["cjs"],
    noExternal: [/^@dister\/types/],
    clean: false,
    define: { "import.meta.filename": "__filename" },
  },
]);
