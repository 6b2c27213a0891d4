/** What dister's server asks about each command that it has already validated. These functions trust their arguments. */
export { changesAccess, commandGrowth, commandStateVersion, restampCommand } from "./commands.ts";
