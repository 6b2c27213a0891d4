import { library } from "@dister/build";
import { defineConfig } from "tsup";

export default defineConfig({
  ...library(),
  entry: {
    index: "src/index.ts",
    internal: "src/internal.ts",
    logdump: "src/dump/logdump.ts",
  },
});
