import { defineConfig, library } from "../../tsup.base.ts";

// This entry contains its part of `@dister/testing`, which is only a development dependency.
const testing = { testing: "src/testing/index.ts" };

export default defineConfig([
  { ...library(), entry: { index: "src/index.ts", main: "src/main.ts", ...testing }, clean: ["!testing.cjs*"] },
  // Jest loads only CommonJS by default.
  { ...library(), entry: testing, format: ["cjs"], clean: false, define: { "import.meta.filename": "__filename" } },
]);
