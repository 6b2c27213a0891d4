export { buildExecutable } from "./executable.ts";
export { library } from "./library.ts";
export { writeLicenses } from "./licenses.ts";
export { programs, ROOT } from "./programs.ts";
export { rebuildCli, rebuildDaemon } from "./rebuild.ts";
export { inlinedScripts } from "./scripts.ts";
