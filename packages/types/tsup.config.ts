import { library } from "@dister/build";
import { defineConfig } from "tsup";

export default defineConfig(library("src/index.ts", "src/internal.ts", "src/*/index.ts"));
