// The rule of CONTRIBUTING.md: the quick test of one module lies beside that module and has its name. Every other test lies in `test`.
import { existsSync, globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, it } from "vitest";
import { ROOT } from "../src/staged.ts";

const testsIn = (directory: string): string[] =>
  globSync(`{packages,apps,tools}/*/${directory}/**/*.test.ts`, { cwd: ROOT });

it("every test in src has the name of a module beside it", () => {
  const hasModule = (test: string): boolean =>
    [".ts", ".tsx"].some((ending) => existsSync(join(ROOT, test.replace(/\.test\.ts$/, ending))));
  expect(testsIn("src").filter((test) => !hasModule(test))).toEqual([]);
});

it("no test in the directory test has the name of a module that it imports", () => {
  const importsItsNamesake = (test: string): boolean => {
    const namesake = new RegExp(`"(\\.\\./)+src/([^"]*/)?${basename(test, ".test.ts")}\\.ts"`);
    return namesake.test(readFileSync(join(ROOT, test), "utf8"));
  };
  expect(testsIn("test").filter(importsItsNamesake)).toEqual([]);
});

it("the deep tier repeats every end-to-end test that takes a sample", () => {
  const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
  const sampling = testsIn("test").filter(
    (test) => test.endsWith(".e2e.test.ts") && /(sampleOf|sampleSize|expectAccessible)\(/.test(read(test)),
  );
  const names = sampling.map((test) => basename(test, ".e2e.test.ts")).sort();
  expect(read("vitest.config.ts")).toContain(`"**/{${names.join()}}.e2e.test.ts"`);
});
