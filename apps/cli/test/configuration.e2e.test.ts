import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer, get, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import type { Operation, Value } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { afterAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const { client, url, stop } = await startTestNode();
afterAll(stop);

let root: string;
let io: Capture;
beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), "dister-configuration-"));
  io = new Capture({ DISTER_URL: url, PATH: process.env["PATH"] });
  await client.txn({ then: [{ op: "deletePrefix", prefix: "" }] });
  return () => rmSync(root, { recursive: true });
});

const kv = (...argv: string[]): Promise<number> => run(["kv", ...argv], io);

function directoryWith(files: Record<string, Value>): string {
  const directory = mkdtempSync(join(root, "directory-"));
  for (const [name, value] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), value);
  }
  return directory;
}

async function stored(): Promise<Record<string, Value>> {
  return Object.fromEntries((await client.kv.page()).items.map(({ key, value }) => [key, value]));
}

/** Types an answer on a terminal, after something else has happened. */
function answer(text: string, meanwhile?: () => Promise<unknown>): void {
  async function* typed() {
    await meanwhile?.();
    yield Buffer.from(`${text}\n`);
  }
  io.stdin = Object.assign(typed(), { isTTY: true });
}

describe("kv import of a directory", () => {
  const prune = (directory: string, ...more: string[]) =>
    kv("import", directory, "--prefix", "shop/", "--prune", ...more);
  const KEYS = { "shop/same": "1", "shop/env": "A=1\n", "shop/old": "", shopping: "" };
  const FILES = { same: "1", env: "A=2\n" };
  beforeEach(() => client.kv.set(KEYS, { flags: "7" }).then(() => undefined));

  test("shows the difference, and writes only that, in one entry", async () => {
    const directory = directoryWith({ ...FILES, "a/logo": Uint8Array.of(0, 255), ".git/HEAD": "", "a/.gitkeep": "" });
    symlinkSync("same", join(directory, "link"));
    await client.kv.set("shop/leased", "", { ttlMs: 3_600_000 });
    const before = await stored();
    expect(await prune(directory, "--dry-run", "--show-values")).toBe(0);
    expect(io.out).toBe(
      "added shop/a/logo\nadded shop/link\nchanged shop/env\n--- shop/env\n+++ shop/env\n@@ -1,1 +1,1 @@\n-A=1\n+A=2\n" +
        "removed shop/old\ndry run: 2 added, 1 changed, 1 removed, 1 unchanged\n",
    );
    expect([await prune(directory, "--check"), await stored()]).toEqual([8, before]);

    expect([await prune(directory, "-m", "why"), await prune(directory, "--check")]).toEqual([0, 0]);
    const written = { "shop/env": "A=2\n", "shop/link": "1", "shop/a/logo": Uint8Array.of(0, 255) };
    expect(await stored()).toEqual({ ...before, ...written, "shop/old": undefined });
    const { modifyIndex } = (await client.kv.record("shop/link"))!;
    expect(await client.kv.record("shop/env")).toMatchObject({ modifyIndex, flags: "7", message: "why" });
    expect(await client.kv.record("shop/same")).toMatchObject({ version: 1 });
  });

  test("removes nothing without --prune", async () => {
    expect(await kv("import", directoryWith({ ...FILES, zone: "" }), "--prefix", "shop/")).toBe(0);
    expect(await stored()).toHaveProperty(["shop/old"]);
  });

  test.each(["new", "env", "old", "same"])("writes nothing if the key %s changes meanwhile", async (name) => {
    answer("y", () => client.kv.set(`shop/${name}`, "other"));
    expect(await prune(directoryWith({ ...FILES, new: "" }))).toBe(8);
    expect(await stored()).toEqual({ ...KEYS, [`shop/${name}`]: "other" });
  });

  const withLink = (target: string) => () => {
    const directory = directoryWith({ ...FILES, ".git/config": "", "sub/a": "", "../secret": "" });
    symlinkSync(target, join(directory, "link"));
    return prune(directory);
  };
  test.each([
    ["an empty directory", () => prune(directoryWith({ ".gitkeep": "" }), "--force"), "contains no keys"],
    ["empty input", () => prune("-", "--force"), "contains no keys"],
    ["a missing directory", () => prune(join(root, "missing")), "ENOENT"],
    ["the parent directory", () => prune(directoryWith({ "shop/same": "1" })), "would remove 3 of 3 keys"],
    ["no prefix", () => kv("import", directoryWith(FILES), "--prune", "--force"), "ends with a slash"],
    [
      "an empty prefix",
      () => kv("import", directoryWith(FILES), "--prefix", "", "--prune", "--force"),
      "ends with a slash",
    ],
    [
      "a prefix without a slash",
      () => kv("import", directoryWith(FILES), "--prefix", "shop", "--prune"),
      "ends with a slash",
    ],
    ["a large file", () => prune(directoryWith({ ...FILES, z: "x".repeat(2 ** 20 + 1) })), "at most 1048576"],
    [
      "a value too large for JSON",
      () => prune(directoryWith({ ...FILES, z: "\u0001".repeat(2 ** 20) })),
      "bytes of JSON",
    ],
    ["a link to the outside", withLink("../secret"), "in the same directory"],
    ["a link into .git", withLink(".git/config"), "in the same directory"],
    ["a link to a directory", withLink("sub"), "a regular file"],
    ["a broken link", withLink("missing"), "ENOENT"],
  ])("refuses %s", async (_name, command, text) => {
    expect(await command()).not.toBe(0);
    expect([io.err, await stored()]).toEqual([expect.stringContaining(text), KEYS]);
  });

  test("removes most keys with --force", async () => {
    expect(await prune(directoryWith({ a: "" }), "--force")).toBe(0);
    expect(await stored()).toEqual({ "shop/a": "", shopping: "" });
  });

  test("finds no difference from its export, which omits the keys of rollouts", async () => {
    await client.kv.set({ "shop/a/b": Uint8Array.of(0), "shop/@rollout": Uint8Array.of(0) });
    for (const path of [join(root, "new/"), join(root, "lines")]) {
      expect([await kv("export", path, "--prefix", "shop/"), await prune(path, "--check")]).toEqual([0, 0]);
      expect(await kv("export", path, "--prefix", "shop/")).toBe(2);
      expect(existsSync(path)).toBe(true);
    }
  });

  test("restores the flags of its export", async () => {
    const flags = async () => (await client.kv.page("shop/")).items.map(({ key, flags }) => [key, flags]);
    await client.kv.set({ "shop/a": "1", "shop/a/b": "2", "shop/__proto__": "3" }, { flags: "18446744073709551615" });
    const before = await flags();
    expect(await kv("export", join(root, "new/"), "--prefix", "shop/")).toBe(0);
    await client.txn({ then: [{ op: "deletePrefix", prefix: "shop/" }] });
    expect(await prune(join(root, "new/"))).toBe(0);
    expect(await flags()).toEqual(before);
  });

  test.each([
    ['{"renamed":"7"}', "has flags for renamed, but no file has that key"],
    ['{"same":7}', "flags of same"],
    ["[]", "a JSON object"],
    ["{", "invalid JSON in line 1"],
  ])("refuses the flags %s", async (flags, text) => {
    expect(await prune(directoryWith({ same: "2", env: "", ".dister-flags": flags }))).toBe(2);
    expect([io.err, await stored()]).toEqual([expect.stringContaining(text), KEYS]);
  });

  test.each(["../outside", "a/.dister-value", ".dister-flags", "a//b", ".git/config"])(
    "has no export with the key %s",
    async (name) => {
      await client.kv.set(`shop/${name}`, "");
      expect(await kv("export", join(root, "new/"), "--prefix", "shop/")).toBe(2);
      expect(["new", "outside"].filter((file) => existsSync(join(root, file)))).toEqual([]);
    },
  );
});

describe("kv edit", () => {
  /** The script has the file in `$1`. */
  function edit(script: string, ...more: string[]): Promise<number> {
    writeFileSync(join(root, "editor"), script);
    Object.assign(io.env, { VISUAL: `sh -e '${join(root, "editor")}'`, EDITOR: "false" });
    return kv("edit", "k", ...more);
  }
  const editedPath = (): string => /^editing (.*)/.exec(io.err)![1]!;

  function keptEdit(): string {
    const path = editedPath();
    onTestFinished(() => rmSync(dirname(path), { recursive: true, force: true }));
    expect(io.err).toContain(`dister kv edit k --file ${path}`);
    return readFileSync(path, "utf8");
  }

  test("writes the value from a private file, and keeps flags and lease", async () => {
    const { lease } = await client.kv.set("k", "blue", { flags: "7", ttlMs: 3_600_000 });
    expect(
      await edit('ls -ld "$(dirname "$1")" | grep -q ^drwx------; echo red > "$1"', "-m", "why", "--show-values"),
    ).toBe(0);
    expect(await client.kv.record("k")).toMatchObject({ value: "red", flags: "7", lease, message: "why" });
    expect(io.err).toContain("-blue\n+red\n");
    expect(existsSync(dirname(editedPath()))).toBe(false);
  });

  test("writes no version without a change, and creates a missing key", async () => {
    expect([await edit("true"), await stored()]).toEqual([0, {}]);
    expect([await edit('echo a > "$1"'), await edit('echo >> "$1"')]).toEqual([0, 0]);
    expect(await client.kv.record("k")).toMatchObject({ value: "a", version: 1 });
  });

  test("shows the other change after a conflict, and continues with the kept edit", async () => {
    await client.kv.set("k", "1");
    answer("y", () => client.kv.set("k", "2", { message: "theirs" }));
    expect(await edit('echo mine > "$1"', "-m", "it's mine", "--show-values")).toBe(8);
    expect(io.err).toContain(" --message 'it'\\''s mine'\n");
    expect(io.err).toContain("someone has changed the key (theirs):\n--- k\n+++ k\n@@ -1,1 +1,1 @@\n-1\n+2\n");
    expect([keptEdit(), await stored()]).toEqual(["mine\n", { k: "2" }]);
    io.stdin = Readable.from([]);
    expect([await edit('echo 3 > "$1"', "--file", editedPath()), await stored()]).toEqual([0, { k: "3" }]);
    expect(existsSync(editedPath())).toBe(false);
  });

  test("does not remove a file of the user", async () => {
    const file = join(directoryWith({ draft: "1" }), "draft");
    expect([await edit("true", "--file", file), await stored(), existsSync(file)]).toEqual([0, { k: "1" }, true]);
  });

  test.each([
    ["broken JSON in a script", 'echo { > "$1"', undefined, "Add --yes"],
    ["broken JSON that is not confirmed", 'echo { > "$1"', "n", "no longer is"],
    ["a failure of the editor", 'echo {} > "$1"; exit 3', undefined, "ended with 3"],
    ["a value that is too large", '{ echo {; head -c 1048576 /dev/zero; } > "$1"', undefined, "at most 1048576"],
  ])("keeps the edit after %s", async (_name, script, typed, text) => {
    await client.kv.set("k", "[]");
    if (typed !== undefined) answer(typed);
    expect(await edit(script)).not.toBe(0);
    expect([io.err, keptEdit()[0], await stored()]).toEqual([expect.stringContaining(text), "{", { k: "[]" }]);
  });

  test("writes broken JSON with --yes, and refuses bytes", async () => {
    await client.kv.set("k", "[]");
    expect([await edit('echo { > "$1"', "--yes"), await stored()]).toEqual([0, { k: "{" }]);
    await client.kv.set("k", Uint8Array.of(0));
    expect(await edit("true")).toBe(1);
  });
});

test.each(["put", "set"])("kv %s stores its message, and refuses a long one", async (command) => {
  expect([await kv(command, "k", "1", "-m", "why"), await kv(command, "k", "2", "-m", "é".repeat(513))]).toEqual([
    0, 2,
  ]);
  expect(await client.kv.record("k")).toMatchObject({ value: "1", message: "why" });
});

test("a rollout refuses a long message before its first stage", async () => {
  const argv = ["env", "set", "shop", "A=1", "-m", "é".repeat(513)];
  expect([await run(argv, io), io.err]).toEqual([2, expect.stringContaining("invalid message: got 1026 bytes")]);
});

test("lock release takes a lock only from the holder with the given token", async () => {
  const { token } = await client.lock("job");
  const release = (...more: string[]) => run(["lock", "release", "job", ...more], io);
  expect([await release("--if-token", "1"), await release("--if-token", `${token}`), await release()]).toEqual([
    8, 0, 0,
  ]);
  expect(io.out).toBe(`released, token ${token}\nthe lock is not held\n`);
  await run(["lock", "ls", "job"], io);
  expect(io.out).toMatch(/^job .* delayed$/m);
  // Log ids are this long after a restore.
  expect(await release("--if-token", "630720240510000")).toBe(8);
});

describe.each([
  ["kv import", () => ["import", directoryWith({ pass: "new-hunter" }), "--prefix", "db/", "--dry-run"]],
  ["kv edit", () => ["edit", "db/pass", "--yes", "--file", join(directoryWith({ pass: "new-hunter" }), "pass")]],
  ["kv diff", () => ["diff", "db/pass"]],
])("%s", (_, words) => {
  test.each([
    { where: "in a script", isTTY: false, flags: [], shows: false },
    { where: "in a script with --json", isTTY: false, flags: ["--json"], shows: false },
    { where: "at the terminal of a CI job", isTTY: true, CI: "true", flags: [], shows: false },
    { where: "at a terminal", isTTY: true, flags: [], shows: true },
    { where: "with --show-values", isTTY: false, flags: ["--show-values"], shows: true },
  ])("shows a password $where: $shows", async ({ isTTY, CI, flags, shows }) => {
    for (const value of ["old-hunter", "current-hunter"]) await client.kv.set("db/pass", value);
    const output = new Capture({ ...io.env, CI, EDITOR: "true" });
    for (const stream of [output.stdout, output.stderr]) Object.assign(stream, { isTTY });
    await run(["kv", ...words(), ...flags], output);
    expect((output.out + output.err).includes("hunter")).toBe(shows);
  });
});

test("kv export of several pages shows one moment, although keys change meanwhile", async () => {
  const keys = Array.from({ length: 3_500 }, (_, at) => `m/${String(at).padStart(4, "0")}`);
  await client.kv.set(keys.map((key) => [key, "old"] as const));
  const then: Operation[] = [
    { op: "put", key: "m/0000", value: "new" },
    { op: "put", key: "m/3499", value: "new" },
    { op: "put", key: "m/added", value: "new" },
    { op: "delete", key: "m/3400" },
  ];
  // The proxy changes the keys before it asks for a later page.
  const forward = async (incoming: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (incoming.url!.includes("after=")) await client.txn({ then });
    const forwarded = get(url + incoming.url, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode!, reply.headers)),
    );
    forwarded.on("error", () => response.destroy());
    response.on("close", () => forwarded.destroy());
  };
  await using proxy = createServer((incoming, response) => void forward(incoming, response)).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  io.env["DISTER_URL"] = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  expect(await kv("export", "--prefix", "m/")).toBe(0);
  expect(io.out).toBe(keys.map((key) => `{"key":"${key}","value":"old"}\n`).join(""));
  expect(await client.kv.get("m/3499")).toBe("new");
});
