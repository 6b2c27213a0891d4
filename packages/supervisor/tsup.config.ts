import { library } from "@dister/build";
import { defineConfig } from "tsup";

export default defineConfig(library("src/index.ts", "src/reports.ts", "src/processes/process-tree.ts"));
