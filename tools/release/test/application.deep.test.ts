// The packed packages with other people's runtimes, bundlers, test runners, and compilers.

import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { describe, expect, inject, it } from "vitest";
import { reservePorts, startTestNode } from "../../../apps/daemon/src/testing/index.ts";
import { readmeExample } from "../src/readme-example.ts";
import { pathWith, run } from "../src/run.ts";
import { DEAD_URL, install, installClient, work } from "./application-project.ts";
import { esModules } from "./public-packages.ts";

const TOOLS = [
  ...["jest@30.5.2", "jest-environment-jsdom@30.5.2", "vitest@5.1.2", "webpack@5.114.4"],
  ...["typescript@7.1.2", "typescript-oldest@npm:typescript@5.0.4", "@types/node@26"],
];

const { tarballs } = inject("released");
const [alone, project] = await Promise.all([installClient(), install("project", [...tarballs, ...TOOLS])]);

describe("the client from its tarball", () => {
  it.each([
    ["bun", "1.5.0", ["program.mjs"]],
    ["deno", "2.9.6", ["run", "--allow-all", "program.mjs"]],
  ])("runs as ESM and as CommonJS on %s %s", async (runtime, version, args) => {
    await using node = await startTestNode();
    const PATH = await pathWith(`${runtime}@${version}`);
    await run(runtime, args, alone, {
      PATH,
      DEAD_URL,
      DISTER_URL: node.url,
      DO_NOT_TRACK: "1",
      DENO_NO_UPDATE_CHECK: "1",
    });
  });
});

describe("a server that is bundled with the client", () => {
  const withEsbuild = (format: "esm" | "cjs") => (outfile: string) =>
    build({
      entryPoints: [join(project, "server.mjs")],
      outfile,
      format,
      platform: "node",
      bundle: true,
      minify: true,
    });
  const withTool = (tool: string) => (outfile: string) => run(process.execPath, ["bundle.mjs", tool, outfile], project);

  it.each([
    ["esbuild.mjs", withEsbuild("esm")],
    ["esbuild.cjs", withEsbuild("cjs")],
    ["webpack.cjs", withTool("webpack")],
    ["vite.mjs", withTool("vite")],
  ])("runs as %s in a directory without packages", async (name, bundle) => {
    const outfile = join(work, "bundles", name);
    await bundle(outfile);
    await using node = await startTestNode();
    await run(process.execPath, [outfile], work, { DEAD_URL, DISTER_URL: node.url });
    expect(await node.client.kv.get("from")).toBe("server");
  });
});

it.each(esModules)("$name works in Jest with the flag that the guide names", async ({ name, directory }) => {
  const file = name.replace("@dister/", "esm-");
  const test = join(project, `${file}.test.mjs`);
  writeFileSync(join(project, `${file}.mjs`), readmeExample(directory));
  // The example of Raft needs three terminals.
  if (name === "@dister/raft") copyFileSync(join(project, "replica-in-jest.mjs"), test);
  else writeFileSync(test, `test("the example runs", () => import("./${file}.mjs"));`);
  const env = { NODE_OPTIONS: "--experimental-vm-modules", ADDRESS: `127.0.0.1:${(await reservePorts(1))[0]}` };
  await run(join(project, "node_modules/.bin/jest"), ["--testTimeout=60000", test], project, env);
});

describe("the client and the test nodes from their tarballs", () => {
  // Under their final names, the test runner of this repository would find these files.
  copyFileSync(join(project, "in-jest.js"), join(project, "jest.test.js"));
  copyFileSync(join(project, "in-vitest.ts"), join(project, "vitest.test.mts"));
  for (const ending of ["cts", "mts"]) copyFileSync(join(project, "typed.ts"), join(project, `typed.${ending}`));

  it.each([
    ["Jest with its defaults", "jest", ["jest.test.js"]],
    ["Jest with jsdom", "jest", ["jest.test.js", "--env=jsdom", "--testNamePattern=a node"]],
    ["Vitest with its defaults", "vitest", ["run", "vitest.test.mts"]],
  ])("work in %s", async (_, program, args) => {
    await run(join(project, "node_modules/.bin", program), args, project, { DEAD_URL });
  });

  // Neither `skipLibCheck` nor `esnext.disposable` is set. TypeScript 7 has no resolution `node10`.
  it.each([
    ["typescript-oldest", "--module commonjs --moduleResolution node10 typed.ts"],
    ["typescript-oldest", "--module node16 typed.cts typed.mts"],
    ["typescript-oldest", "--module esnext --moduleResolution bundler typed.ts"],
    ["typescript-oldest", "--module nodenext typed.cts typed.mts"],
    ["typescript", "--module commonjs typed.ts"],
    ["typescript", "--module node16 --lib es2020 --types node typed.cts typed.mts"],
    ["typescript", "--module nodenext --lib esnext,dom --exactOptionalPropertyTypes typed.cts typed.mts"],
    ["typescript", "--module preserve --customConditions browser typed.ts typed.cts typed.mts"],
  ])("compile with %s %s", async (compiler, flags) => {
    const strict = ["--strict", "--skipDefaultLibCheck", "--declaration", "--outDir", "out", "--target", "es2020"];
    // It would load all packages of `@types`, which have come with Jest.
    if (compiler === "typescript-oldest") strict.push("--typeRoots", "none");
    await run(process.execPath, [`node_modules/${compiler}/bin/tsc`, ...strict, ...flags.split(" ")], project);
  });
});
