import { library } from "@dister/build";
import { defineConfig } from "tsup";

export default defineConfig(
  library(
    "src/*/index.ts",
    "src/config-file.ts",
    "src/json/shape.ts",
    "src/original-names.ts",
    "src/services/consul-catalog.ts",
  ),
);
