// Every published package declares exactly the packages that its sources import.
import { globSync, readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";

const ROOT = join(import.meta.dirname, "../../..");
/** Static and dynamic imports, and `require`. */
const IMPORT = /(?:\bfrom |^import |(?<![\w#])(?:import|require)\()"([@a-z][\w@/.:-]*)"[;)]/gm;
/** These entries need zod, which is only an optional peer of their package. */
const NEED_ZOD = ["@dister/types/api", "@dister/types/schemas"];

/** Dependencies that a package needs although its sources do not import them. */
const INDIRECT: Record<string, string[]> = {
  // The peer dependencies of @peculiar/x509.
  "@dister/certificates": ["@peculiar/asn1-schema", "asn1js"],
  // The optional peer dependencies of @dister/health.
  "@dister/daemon": ["mysql2", "pg"],
  // Its public class SocketSession takes a WebSocket of ws.
  "@dister/server": ["@types/ws"],
};

/** Returns the names of the packages that the files import. */
function importsOf(folder: string, patterns: string[], exclude: string[] = []): string[] {
  const texts = globSync(patterns, { cwd: folder, exclude }).map((file) => readFileSync(join(folder, file), "utf8"));
  const specifiers = texts.flatMap((text) => [...text.matchAll(IMPORT)].map(([, specifier]) => specifier!));
  const names = specifiers.filter((one) => !isBuiltin(one)).map((one) => /^(@[^/]+\/)?[^/]+/.exec(one)![0]);
  if (specifiers.some((one) => NEED_ZOD.includes(one))) names.push("zod");
  return [...new Set(names)];
}

it.each(globSync("{packages,apps}/*/package.json", { cwd: ROOT }))("%s declares what the package uses", (path) => {
  const manifest = JSON.parse(readFileSync(join(ROOT, path), "utf8"));
  const folder = join(ROOT, dirname(path));
  const declared = { ...manifest.dependencies, ...manifest.peerDependencies, ...manifest.optionalDependencies };
  // The console publishes its page as a finished bundle, so only its entry counts.
  const sources = manifest.name === "@dister/console" ? "src/index.ts" : "src/**/*.ts";
  // The daemon's entry for tests contains its part of @dister/testing.
  const isBundled = (name: string) => manifest.name === "@dister/daemon" && name === "@dister/testing";
  const imported = importsOf(folder, [sources], ["**/*.test.ts"]).filter((name) => !isBundled(name));
  const used = [...imported, ...(INDIRECT[manifest.name] ?? [])];
  expect(Object.keys(declared).sort()).toEqual(used.sort());

  const importedAnywhere = importsOf(folder, ["{src,test,bench}/**/*.{ts,tsx,mjs}"]);
  const forDevelopment = Object.keys(manifest.devDependencies ?? {}).map((name) => name.replace("@types/", ""));
  expect(forDevelopment.filter((name) => !importedAnywhere.includes(name))).toEqual([]);
});
