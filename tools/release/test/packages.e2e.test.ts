// The packed packages, all in one project. registry.deep.test.ts publishes them, and installs each alone.

import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { reservePorts, startTestCluster } from "@dister/daemon/testing";
import { publint } from "publint";
import { formatMessage } from "publint/utils";
import { describe, expect, inject, it } from "vitest";
import { readmeExamples } from "../src/readme-example.ts";
import { run } from "../src/run.ts";
import { deadLinks, ROOT } from "../src/staged.ts";
import { install } from "./application-project.ts";
import { compileTypes, writeEntries } from "./entry-types.ts";
import { runExample } from "./run-example.ts";

const { repository, packages, tarballs } = inject("released");
// The package dister contains only programs, so its README has no example to import.
const libraries = packages.filter(({ entries }) => entries.length > 0);
const project = await install("all", tarballs);

describe.each(packages)("$name", ({ directory }) => {
  it("has a valid manifest", async () => {
    const { messages, pkg } = await publint({ strict: true, pkgDir: directory, pack: false });
    expect(messages.map((message) => formatMessage(message, pkg))).toEqual([]);
    expect(pkg).toMatchObject({ license: "MIT", repository: { url: `git+${repository}.git` } });
  });

  it("has source maps that lead to its sources and do not repeat them", () => {
    const maps = readdirSync(join(directory, "dist"), { recursive: true, encoding: "utf8" }).filter((file) =>
      file.endsWith(".map"),
    );
    for (const map of maps.map((file) => join(directory, "dist", file))) {
      const { sources, sourcesContent } = JSON.parse(readFileSync(map, "utf8"));
      expect(sourcesContent).toBeUndefined();
      expect(sources.filter((source: string) => !existsSync(join(map, "..", source)))).toEqual([]);
    }
  });

  it("has a README whose links lead to files of the repository", () => {
    const readme = readFileSync(join(directory, "README.md"), "utf8");
    expect(readme).not.toMatch(/\]\((?!https:|#)/);
    expect(deadLinks(readme, repository)).toEqual([]);
  });
});

it.each(libraries)("the example in the README of $name runs", (staged) => runExample(staged, project));

it("each program in the README of the repository prints what its comments say, or passes its test", async () => {
  await using cluster = await startTestCluster();
  const env = { DISTER_URL: cluster.urls[0]!, ADDRESS: `127.0.0.1:${(await reservePorts(1))[0]}` };
  const programs = readmeExamples(ROOT);
  expect(programs).toHaveLength(5);
  for (const program of programs) {
    writeFileSync(join(project, "try.mjs"), program);
    const printed = await run("node", ["try.mjs"], project, env);
    if (program.includes("node:test")) expect(printed).toMatch(/ pass 1$/m);
    else expect(printed.trimEnd().split("\n")).toEqual(program.match(/(?<=\/\/ prints: ).*/g));
  }
});

it("the types of all entries compile without skipLibCheck", async () => {
  await compileTypes([writeEntries(project, libraries)], "nodenext");
});
