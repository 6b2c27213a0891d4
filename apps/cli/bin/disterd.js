#!/usr/bin/env node
// This file is plain ES5, so that every Node.js gets as far as this check. An older one cannot even parse the bundle.
if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error("disterd needs Node.js 26 or newer; " + process.execPath + " is " + process.version);
  process.exit(78);
}
// Without a listener, this signal opens the debugger, also while the bundle loads.
process.on("SIGUSR1", function () {});
// A reload that comes while the bundle loads must not end the node. The node reads its files afterward anyway.
process.on("SIGHUP", function () {});
require("../dist/disterd.cjs");
