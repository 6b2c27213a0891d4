#!/usr/bin/env node
import { createRequire } from "node:module";

// The version is checked before the program is loaded, because SQLite crashes older versions of Node.js without a message.
const [major, minor] = process.versions.node.split(".").map(Number);
if (!((major === 22 && minor >= 19) || (major === 24 && minor >= 11) || major >= 26)) {
  console.error(`disterd needs Node.js 22.19, 24.11 or 26 and newer; this is ${process.version}.`);
  process.exit(78);
}
// A blocked disk occupies up to six threads of the pool, and name lookups need one. The default is four.
process.env.UV_THREADPOOL_SIZE ??= "12";
// An `import` would first scan the whole bundle for its exports.
createRequire(import.meta.url)("../dist/disterd.cjs");
