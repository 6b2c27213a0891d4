import { globSync, readdirSync, readFileSync } from "node:fs";
import { isAbsolute, join } from "node:path";
import { fileURLToPath } from "node:url";
import { brotliDecompressSync, gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { consoleDirectory } from "../src/index.ts";
import { buildPage } from "./built-page.ts";

const KB = 1_000;
const AT_START = ["icon.svg", "index.html", "main.js", "page.css"];
let page: Awaited<ReturnType<typeof buildPage>>;

beforeAll(async () => {
  page = await buildPage();
});
afterAll(() => page.remove());

const bytesOf = (name: string): Buffer => readFileSync(join(page.directory, name));
const read = (name: string): string => bytesOf(name).toString();

test("consoleDirectory returns the absolute path of the built page", () => {
  expect(isAbsolute(consoleDirectory())).toBe(true);
  expect(consoleDirectory()).toBe(fileURLToPath(new URL("../dist/page", import.meta.url)));
});

describe("the built page", () => {
  test("has five files, each with two compressed copies", () => {
    const names = [...AT_START, "editor.js"];
    const copies = names.flatMap((name) => [name, `${name}.br`, `${name}.gz`]);
    expect(readdirSync(page.directory).toSorted()).toEqual([...copies, "LICENSES.txt", "sbom.cdx.json"].toSorted());
    for (const name of names) {
      expect(gunzipSync(bytesOf(`${name}.gz`)).toString(), name).toBe(read(name));
      expect(brotliDecompressSync(bytesOf(`${name}.br`)).toString(), name).toBe(read(name));
    }
  });

  test("is below 100 kB compressed, and its editor below 200 kB", () => {
    expect(Buffer.concat(AT_START.map((name) => bytesOf(`${name}.gz`))).length).toBeLessThan(100 * KB);
    expect(bytesOf("editor.js.gz").length).toBeLessThan(200 * KB);
  });

  test("has the licenses of its libraries", () => {
    for (const name of ["preact", "@codemirror/view", "yaml"]) expect(read("LICENSES.txt")).toContain(`\n${name} `);
  });

  test("loads only its own files and complies with its content security policy", () => {
    const html = read("index.html");
    const loaded = [...html.matchAll(/(?:src|href)="([^"]*)"/g)].map(([, address]) => address);
    expect(new Set(loaded)).toEqual(new Set(["icon.svg", "main.js", "page.css"]));
    expect(html).not.toMatch(/<style|style=|\son\w+=|javascript:|<script(?! type="module" src="main\.js"><\/script>)/i);
    expect(read("page.css")).not.toMatch(/@import|url\(/);
    expect(read("icon.svg")).not.toMatch(/<script|href|style=/);
  });

  test("has a script that imports only the editor, and has no schema library", () => {
    const script = read("main.js");
    expect(script.replace('import("./editor.js")', "")).not.toMatch(/\bimport\b\s*[("'{*]|\bfrom\s*["'][\w.@]/);
    expect(script).not.toMatch(/zod/i);
  });

  // The compiler refuses the others too, but the types of Node.js declare `DisposableStack` whatever `lib` says.
  test("has a script without the built-in functions that browsers may lack", () => {
    expect(read("main.js").match(/getOrInsert|groupBy|withResolvers|DisposableStack/g)).toBeNull();
  });

  test("has sources that never convert text to markup", () => {
    const directory = join(import.meta.dirname, "../src");
    for (const name of globSync("**/*.{ts,tsx}", { cwd: directory })) {
      expect(readFileSync(join(directory, name), "utf8"), name).not.toMatch(
        /(?:inner|outer|Adjacent|set)HTML|DOMParser/i,
      );
    }
  });
});
