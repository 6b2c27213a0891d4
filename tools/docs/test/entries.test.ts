// Checks the rules for the entries of packages, which ARCHITECTURE.md states.

import { globSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { expect, test } from "vitest";
import { ROOT } from "../src/public-entries.ts";

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const packageOf = (path: string): string => path.split("/", 2).join("/");

const MANIFESTS = globSync("{packages,apps}/*/package.json", { cwd: ROOT });

const ENTRIES = MANIFESTS.flatMap((manifest) => {
  const { name, exports } = JSON.parse(read(manifest));
  return Object.entries<{ "@dister/source"?: string }>(exports).flatMap(([path, { "@dister/source": source }]) => {
    if (source === undefined) return [];
    const file = join(dirname(manifest), source);
    return { specifier: name + path.slice(1), file, exports: exportsOf(file) };
  });
});

/** Returns each name of the `import` or `export` lists in a file, with the module that it comes from. */
function listedNames(file: string, keyword: "import" | "export"): { name: string; from: string }[] {
  const lists = read(file).matchAll(new RegExp(`^${keyword} (?:type )?\\{([^}]*)\\} from "(.+)"`, "gm"));
  return [...lists].flatMap(([, list, from]) =>
    [...list!.matchAll(/(?:type )?(\w+)(?: as \w+)?/g)].map(([, name]) => ({
      name: name!,
      from: from!.startsWith(".") ? relative(ROOT, join(ROOT, dirname(file), from!)) : from!,
    })),
  );
}

function exportsOf(file: string): { name: string; from: string }[] {
  const declared = read(file).matchAll(/^export (?:async )?(?:function|class|const|interface|type) (\w+)/gm);
  return [...listedNames(file, "export"), ...[...declared].map(([, name]) => ({ name: name!, from: file }))];
}

test("a package exports each name from one entry, so that a public name cannot be imported from an internal one", () => {
  const exported = ENTRIES.flatMap(({ file, specifier, exports }) =>
    exports.map(({ name, from }) => ({ key: `${name} of ${from} in ${packageOf(file)}`, specifier })),
  );
  const repeated = [...Map.groupBy(exported, ({ key }) => key)].filter(([, found]) => found.length > 1);
  expect(repeated.map(([key, found]) => `${key}: ${found.map(({ specifier }) => specifier).join(", ")}`)).toEqual([]);
});

test("two packages use each file of helpers in types and model; otherwise the file belongs to its only user", () => {
  const isHelper = /^@dister\/(model\/|types\/internal\/(?!api$|schemas$))/;
  const helpers = ENTRIES.filter(({ specifier }) => isHelper.test(specifier));
  const users = new Map(helpers.flatMap(({ exports }) => exports.map(({ from }) => [from, new Set<string>()])));
  for (const file of globSync("{packages,apps}/*/src/**/*.{ts,tsx}", { cwd: ROOT, exclude: ["**/*.test.*"] })) {
    const whole = [...read(file).matchAll(/^import \* as \w+ from "(.+)"/gm)].map(([, from]) => from);
    for (const entry of helpers) if (whole.includes(entry.specifier)) users.get(entry.file)?.add(packageOf(file));
    for (const { name, from } of listedNames(file, "import")) {
      const entry = helpers.find(({ specifier }) => specifier === from);
      users.get(entry?.exports.find((one) => one.name === name)?.from ?? from)?.add(packageOf(file));
    }
  }
  expect([...users].filter(([, packages]) => packages.size < 2)).toEqual([]);
});

test.each(MANIFESTS)("%s has the scripts test, typecheck, lint, and build", (manifest) => {
  expect(Object.keys(JSON.parse(read(manifest)).scripts)).toEqual(
    expect.arrayContaining(["test", "typecheck", "lint", "build"]),
  );
});
