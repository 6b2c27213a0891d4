import { library } from "@dister/build";
import { defineConfig } from "tsup";

const folders = ["api", "schemas", "system"];
export default defineConfig(
  library("src/index.ts", "src/internal.ts", "src/system.ts", ...folders.map((folder) => `src/${folder}/index.ts`)),
);
