import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";
import { describe, expect, it } from "vitest";
import { startTestNode } from "../../../apps/daemon/src/testing/index.ts";
import { run } from "../src/run.ts";
import { DEAD_URL, installClient } from "./application-project.ts";

const PAGE_GZIP_BYTES_MAX = 54_900;

const alone = await installClient();

describe("the client from its tarball", () => {
  it("installs no other package", () => {
    const listed = (path: string) => readdirSync(join(alone, path)).filter((name) => !name.startsWith("."));
    expect([listed("node_modules"), listed("node_modules/@dister")]).toEqual([["@dister"], ["client"]]);
  });

  it("runs as ESM and as CommonJS", async () => {
    await using node = await startTestNode();
    const args = ["--no-experimental-require-module", "program.mjs"];
    expect(await run(process.execPath, args, alone, { DEAD_URL, DISTER_URL: node.url })).toMatch(/^\d+\n$/);
  });

  it("makes a small bundle for browsers, which works without modules of Node.js", async () => {
    const stdin = { contents: 'export * from "@dister/client"', resolveDir: alone };
    const outfile = join(alone, "page.mjs");
    const { outputFiles } = await build({ stdin, outfile, bundle: true, minify: true, format: "esm", write: false });
    const { contents } = outputFiles[0]!;
    console.log(`browser bundle: ${contents.length} bytes minified, ${gzipSync(contents).length} gzipped`);
    expect(gzipSync(contents).length).toBeLessThan(PAGE_GZIP_BYTES_MAX);
    writeFileSync(outfile, contents);
    await using node = await startTestNode();
    const script = `
      import { connect } from "./page.mjs";
      const client = connect({ urls: "${node.url}" });
      await client.kv.set("from", "page");
      await client.close();`;
    await run(process.execPath, ["--input-type=module", "--eval", script], alone);
    expect(await node.client.kv.get("from")).toBe("page");
  });
});
