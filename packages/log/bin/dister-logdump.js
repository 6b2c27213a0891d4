#!/usr/bin/env node
// Without a listener, this signal opens the debugger.
process.on("SIGUSR1", () => {});
await import("../dist/logdump.js");
