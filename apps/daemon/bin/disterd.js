#!/usr/bin/env node
import { createRequire } from "node:module";

// Without a listener, this signal opens the debugger, also while the bundle loads.
process.on("SIGUSR1", () => {});
// A reload that comes while the bundle loads must not end the node. The node reads its files afterward anyway.
process.on("SIGHUP", () => {});
// An `import` would first scan the whole bundle for its exports.
createRequire(import.meta.url)("../dist/disterd.cjs");
