// The only entry to the deploy commands. Only the files in the root of `src` import it.
// Every command pays for all that this file imports, so large modules are loaded with `await import`.

import type { Applications } from "../session/applications.ts";
import { keyLine } from "./access/key-line.ts";
import { deployRule, runRule } from "./access/run-rules.ts";
import { assertRemovable, readProblems } from "./status/applications.ts";
import { withArrivals } from "./status/arriving-requests.ts";
import { installedUnits } from "./units/installed-units.ts";

export { HOSTS_RULE, isSshHost } from "@dister/deploy/internal/browser";
export { addDailyCommands, addDeploy, addRareCommands } from "./changes/commands.ts";
export { addEnv } from "./env/env-commands.ts";
export { addKeypair } from "./env/keypair-commands.ts";
export { addInspection } from "./inspect/commands.ts";
export { readProject } from "./project/project.ts";
export { addRun } from "./run/commands.ts";
export { unitsOf } from "./units/installed-units.ts";

export const applications: Applications = {
  readProblems,
  withArrivals,
  assertRemovable,
  unitNames: () => installedUnits().map(({ unit }) => unit),
  tokenRules: ({ run, deploy }) => [...run.map(runRule), ...deploy.map(deployRule)],
  keyLine,
};
