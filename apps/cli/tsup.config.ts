import { programs } from "@dister/build";
import { defineConfig } from "tsup";

export default defineConfig({ ...programs(["dister", "disterd"]), clean: true });
