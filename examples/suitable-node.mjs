// Runs an example again with the Node.js that `npm start` uses, where the one that was called is too old for a node.
import { spawnSync } from "node:child_process";
import { fits, nodeEnvironment } from "../tools/toolchain.mjs";

if (!fits(process.versions.node)) {
  const { status } = spawnSync("node", process.argv.slice(1), { stdio: "inherit", env: nodeEnvironment() });
  process.exit(status ?? 1);
}
