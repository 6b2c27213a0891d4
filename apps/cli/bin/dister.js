#!/usr/bin/env node
import { createRequire } from "node:module";

// Without a listener, this signal opens the debugger, also while the bundle loads.
process.on("SIGUSR1", () => {});
// Commands that only send requests run on older versions of Node.js than nodes; `dister up` checks the version for nodes.
const major = Number.parseInt(process.versions.node, 10);
if (major < 20) {
  console.error(`dister needs Node.js 20 or newer, and 22.19, 24.11 or 26 for nodes; this is ${process.version}.`);
  process.exit(2);
}
// An `import` would first scan the whole bundle for its exports.
createRequire(import.meta.url)("../dist/dister.cjs");
