// Every package declares the packages that it imports, and a published package declares no others.
import { globSync, readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { dirname, join } from "node:path";
import ts from "typescript";
import { expect, it } from "vitest";

const ROOT = join(import.meta.dirname, "../../..");
/** The name of a package at the start of a specifier. */
const PACKAGE_NAME = /^(@[a-z-]+\/)?[a-z][\w.-]*(?=\/|$)/;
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

/** Development dependencies that a package needs although it does not import them. */
const USED_WITHOUT_IMPORT: Record<string, string[]> = {
  "@dister/release": ["tsup"],
  // The peer dependency of @openfeature/server-sdk, the server of a program in test/programs/apps, and a loader that a test runs.
  "@dister/e2e": ["@openfeature/core", "socket.io", "dotenv"],
  "@dister/examples": ["@openfeature/core"],
};

/** Returns the names of the packages that the files import. */
function importsOf(folder: string, patterns: string[], exclude: string[] = []): string[] {
  const texts = globSync(patterns, { cwd: folder, exclude }).map((file) => readFileSync(join(folder, file), "utf8"));
  const imports = texts.flatMap((text) => ts.preProcessFile(text, true, true).importedFiles);
  const specifiers = imports.map(({ fileName }) => fileName).filter((one) => !isBuiltin(one));
  const names = specifiers.flatMap((one) => PACKAGE_NAME.exec(one)?.[0] ?? []);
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
});

/** These programs run in projects that the tests install elsewhere. */
const INSTALLED_ELSEWHERE = ["test/application/**", "test/programs/apps/**"];

it.each(globSync("{packages/*,apps/*,tools/*,examples}/package.json", { cwd: ROOT }))(
  "%s declares what its tests, benchmarks, and build import, and nothing else for development",
  (path) => {
    const manifest = JSON.parse(readFileSync(join(ROOT, path), "utf8"));
    const { name, dependencies, devDependencies = {}, peerDependencies, optionalDependencies } = manifest;
    const declared = Object.keys({ ...dependencies, ...devDependencies, ...peerDependencies, ...optionalDependencies });
    const patterns = ["*.{ts,mjs}", "{src,test,bench,clients,demo}/**/*.{ts,tsx,mjs}"];
    const imported = importsOf(join(ROOT, dirname(path)), patterns, INSTALLED_ELSEWHERE);
    expect(imported.filter((one) => one !== name && !declared.includes(one))).toEqual([]);

    const used = [...imported, ...(USED_WITHOUT_IMPORT[name] ?? [])];
    const forDevelopment = Object.keys(devDependencies).map((one) => one.replace("@types/", ""));
    expect(forDevelopment.filter((one) => !used.includes(one))).toEqual([]);
  },
);

it("the root of the repository has only dependencies for development", () => {
  expect(JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"))).not.toHaveProperty("dependencies");
});
