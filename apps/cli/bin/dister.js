#!/usr/bin/env node
// This file is plain ES5, so that every Node.js gets as far as this check. An older one cannot even parse the bundle.
if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error("dister needs Node.js 26 or newer; " + process.execPath + " is " + process.version);
  process.exit(2);
}
// Without a listener, this signal opens the debugger, also while the bundle loads.
process.on("SIGUSR1", function () {});
require("../dist/dister.cjs");
