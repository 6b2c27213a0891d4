import { library } from "@dister/build";
import { defineConfig } from "tsup";

export default defineConfig(
  library("src/index.ts", "src/browser.ts", "src/destination.ts", "src/file.ts", "src/instance.ts"),
);
