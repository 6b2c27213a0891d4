// Runs first in each program. A "part" is code that a program needs rarely or only in another thread, and that therefore has a file
// of its own. The program opens all its parts now and reads them later. An open file stays readable, with the same content, after
// npm has replaced or removed the package.

import { fstatSync, openSync, readSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { compileFunction } from "node:vm";

/** The bundler defines this as the names of the parts, separated by spaces. They lie beside the bundle. */
declare const PARTS: string;

const pathOf = (part: string): string => fileURLToPath(new URL(`${part}.cjs`, import.meta.url));
const descriptors = new Map(PARTS.split(" ").map((part) => [part, openSync(pathOf(part), "r")]));

/** Returns the code of a part, as it was when this program started. */
export function readPart(part: string): string {
  const descriptor = descriptors.get(part)!;
  const bytes = Buffer.alloc(fstatSync(descriptor).size);
  readSync(descriptor, bytes, { position: 0 });
  return bytes.toString();
}

/** Runs a part as a CommonJS module, and returns its exports. */
export function loadPart(part: string): unknown {
  const filename = pathOf(part);
  const loaded = { exports: {} };
  const run = compileFunction(readPart(part), ["module", "exports", "require", "__filename"], { filename });
  run(loaded, loaded.exports, createRequire(filename), filename);
  return loaded.exports;
}
