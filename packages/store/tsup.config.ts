import { library } from "@dister/build";
import { defineConfig } from "tsup";

// The bundle looks for the code of its worker thread beside itself.
const entry = {
  index: "src/index.ts",
  internal: "src/internal.ts",
  "persist-worker": "src/sqlite/persist-worker.ts",
};

export default defineConfig({ ...library(), entry });
