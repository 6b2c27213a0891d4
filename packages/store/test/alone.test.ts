// What happens to a store outside of a daemon: a second opener, a lost thread, a reader of its file, and bundles.
import { execFile } from "node:child_process";
import { existsSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Worker } from "node:worker_threads";
import { buildSync } from "esbuild";
import { expect, test } from "vitest";
import { FilePersister } from "../src/sqlite/persister.ts";
import { EntryMaker } from "./check.ts";
import { open, openReader, setEntry } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const PACKAGE = join(import.meta.dirname, "..");

/** A program that saves an entry in the database `path`, and prints "saved" or its error. */
const programFor = (path: string): string => `
  import { openStore } from "@dister/store";
  openStore({ path: ${JSON.stringify(path)} })
    .then((store) => store.apply([{ index: 1, kind: 1, payload: new Uint8Array() }]).then(() => store.close()))
    .then(() => console.log("saved"), (error) => console.log(error.code, error.message));`;

async function node(...args: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(process.execPath, ["--conditions=@dister/source", ...args], {
    cwd: PACKAGE,
  });
  return stdout.trim();
}

test("an open database is refused to this process, also through a link, and to another process until it is closed", {
  tags: "slow",
}, async () => {
  const directory = temporaryDirectory();
  const path = directory.file("state.db");
  const store = await open(path);
  symlinkSync(path, directory.file("link.db"));
  writeFileSync(`${path}.new`, "a database that the first store is writing");
  for (const name of [path, directory.file("link.db")]) {
    await expect(open(name)).rejects.toMatchObject({ code: "DISTER_ERR_LOCKED" });
  }
  expect(await node("--input-type=module", "-e", programFor(path))).toMatch(/^DISTER_ERR_LOCKED /);
  expect(existsSync(`${path}.new`)).toBe(true);
  await store.close();
  expect(await node("--input-type=module", "-e", programFor(path))).toBe("saved");
});

test.each(["esm", "cjs"] as const)(
  "a store in a bundle of format %s says so before it creates a file",
  async (format) => {
    const directory = temporaryDirectory();
    const outfile = directory.file(format === "esm" ? "bundle.mjs" : "bundle.cjs");
    const stdin = { contents: programFor(directory.file("state.db")), resolveDir: PACKAGE };
    buildSync({
      stdin,
      outfile,
      format,
      bundle: true,
      platform: "node",
      conditions: ["@dister/source"],
      logLevel: "silent",
    });
    // With this link, the bundle can find the driver, but still lacks the code of its thread.
    symlinkSync(join(PACKAGE, "node_modules"), directory.file("node_modules"));
    expect(await node(outfile)).toMatch(/^DISTER_ERR_CONFIG .* does not work inside a bundle/);
    expect(existsSync(directory.file("state.db"))).toBe(false);
  },
);

test("a store refuses an older version of Node.js", async () => {
  const older = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "24.21.0" })';
  const output = await node("--import", older, "--input-type=module", "-e", programFor(":memory:"));
  expect(output).toMatch(/^DISTER_ERR_CONFIG @dister\/store needs Node.js .* this is v24.21.0$/);
});

test("a transaction fails if its thread ends between two writes, instead of committing the second write alone", async () => {
  const path = temporaryDirectory().file("state.db");
  await (await open(path)).close();
  const started = new Promise<Worker>((resolve) => process.once("worker", resolve));
  const persister = new FilePersister({ path, digest: {} });
  await persister.write([["head", 1, "first"]]);
  await (await started).terminate();
  await expect(persister.write([["head", 2, "second"]])).rejects.toMatchObject({ code: "DISTER_ERR_STORE" });
  await expect(persister.commit()).rejects.toMatchObject({ code: "DISTER_ERR_STORE" });
  await persister.close();
});

test("a second close resolves only when the first one has saved the state", async () => {
  const store = await open(temporaryDirectory().file("state.db"));
  await store.apply([setEntry(1, ["a", "1"])]);
  await Promise.race([store.close(), store.close()]);
  expect(store.durable().index).toBe(1);
});

test("close saves the entries before one that cannot be decoded, also while another connection reads the file", async () => {
  const path = temporaryDirectory().file("state.db");
  const store = await open(path);
  const make = new EntryMaker();
  const reader = openReader(path);
  await store.apply([make.set(["a", "1"])]);
  await expect(store.apply([make.unreadable()])).rejects.toMatchObject({ code: "DISTER_ERR_ENTRY" });
  await store.close();
  reader.close();
  expect((await open(path)).kv("a")?.value).toBe("1");
});
