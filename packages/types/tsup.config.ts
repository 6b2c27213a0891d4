import { library } from "@dister/build";
import { defineConfig } from "tsup";

const directories = ["api", "schemas", "system"];
export default defineConfig(
  library(
    "src/index.ts",
    "src/internal.ts",
    "src/system.ts",
    ...directories.map((directory) => `src/${directory}/index.ts`),
  ),
);
