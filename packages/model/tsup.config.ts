import { library } from "@dister/build";
import { defineConfig } from "tsup";

export default defineConfig(library("src/index.ts", "src/deploys/index.ts", "src/json/shape.ts"));
