#!/usr/bin/env node
import { createRequire } from "node:module";

// Without a listener, this signal opens the debugger, also while the bundle loads.
process.on("SIGUSR1", () => {});
// An `import` would first scan the whole bundle for its exports.
createRequire(import.meta.url)("../dist/disterd.cjs");
