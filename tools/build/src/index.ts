export { library } from "./library.ts";
export { licensesOf } from "./licenses.ts";
export { programs, ROOT } from "./programs.ts";
export { rebuildCli, rebuildDaemon } from "./rebuild.ts";
