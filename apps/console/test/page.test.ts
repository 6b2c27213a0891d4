import { globSync, readdirSync, readFileSync } from "node:fs";
import { isAbsolute, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { consoleFolder } from "../src/index.ts";
import { buildPage } from "./built-page.ts";

const KB = 1_000;
let page: ReturnType<typeof buildPage>;

beforeAll(async () => {
  page = buildPage();
});
afterAll(() => page.remove());

const read = (name: string): string => readFileSync(join(page.folder, name), "utf8");

test("consoleFolder returns the absolute path of the built page", () => {
  expect(isAbsolute(consoleFolder())).toBe(true);
  expect(consoleFolder()).toBe(fileURLToPath(new URL("../dist/page", import.meta.url)));
});

describe("the built page", () => {
  test("has four files, together below 100 kB compressed", () => {
    expect(readdirSync(page.folder).toSorted()).toEqual(["icon.svg", "index.html", "main.js", "page.css"]);
    const compressed = readdirSync(page.folder).map((name) => gzipSync(read(name)));
    expect(Buffer.concat(compressed).length).toBeLessThan(100 * KB);
  });

  test("loads only its own files and complies with its content security policy", () => {
    const html = read("index.html");
    const loaded = [...html.matchAll(/(?:src|href)="([^"]*)"/g)].map(([, address]) => address);
    expect(new Set(loaded)).toEqual(new Set(["icon.svg", "main.js", "page.css"]));
    expect(html).not.toMatch(/<style|style=|\son\w+=|javascript:|<script(?! type="module" src="main\.js"><\/script>)/i);
    expect(read("page.css")).not.toMatch(/@import|url\(/);
    expect(read("icon.svg")).not.toMatch(/<script|href|style=/);
  });

  test("has a script without imports and without the schema library", () => {
    const script = read("main.js");
    expect(script).not.toMatch(/\bimport\b\s*[("'{*]|\bfrom\s*["'][\w.@]/);
    expect(script).not.toMatch(/zod/i);
  });

  test("has sources that never convert text to markup", () => {
    const folder = join(import.meta.dirname, "../src");
    for (const name of globSync("**/*.{ts,tsx}", { cwd: folder })) {
      expect(readFileSync(join(folder, name), "utf8"), name).not.toMatch(/(?:inner|outer|Adjacent|set)HTML|DOMParser/i);
    }
  });
});
