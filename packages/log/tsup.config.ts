import { defineConfig, library } from "../../tsup.base.ts";

export default defineConfig({
  ...library(),
  entry: {
    index: "src/index.ts",
    logdump: "src/dump/logdump.ts",
    "node-file-system": "src/file-system/node-file-system.ts",
  },
});
