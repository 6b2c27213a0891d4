import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";
import { FakeApi } from "./fake-api.ts";

let api: FakeApi;
let io: Capture;
let directory: string;

beforeEach(async () => {
  api = await FakeApi.start();
  api
    .on("POST /api/v1/batch/set-keys", { logId: 1, changed: 1 })
    .on("POST /api/v1/batch/delete-keys", { logId: 1, changed: 1 });
  api.on("POST /api/v1/transactions", { succeeded: true, logId: 2, changed: 2, results: [] });
  io = new Capture({ DISTER_URL: api.url });
  directory = mkdtempSync(join(tmpdir(), "dister-kv-"));
});
afterEach(async () => {
  await api.close();
  rmSync(directory, { recursive: true, force: true });
});

const dister = (...argv: string[]): Promise<number> => run(argv, io);
const sent = (): unknown[] => api.requests.map(({ method, url, body }) => [method, url, body]);
const input = (text: string | Buffer): Readable => Readable.from([Buffer.from(text)]);
/** Standard input of a terminal. */
const typed = (text: string): Readable => Object.assign(input(text), { isTTY: true });

describe("kv put", () => {
  test("sends its conditions and the time to live", async () => {
    expect(await dister("kv", "put", "a", "1", "--ttl", "5s", "--if-modify-index", "0", "--fence", "l:7")).toBe(0);
    expect(await dister("kv", "put", "a", "@@home", "--if-absent")).toBe(0);
    expect(sent()).toEqual([
      ["POST", "/api/v1/batch/set-keys?ifModifyIndex=0&fence=l%3A7&ttlMs=5000&keep=true", { a: "1" }],
      ["POST", "/api/v1/batch/set-keys?ifAbsent=true&keep=true", { a: "@home" }],
    ]);
  });

  test("prints the modifyIndex of a conditional write, which kv rm takes", async () => {
    api.on("POST /api/v1/batch/set-keys", { logId: 70_001, changed: 1, modifyIndex: 7 });
    expect(await dister("kv", "put", "a", "1", "--if-absent")).toBe(0);
    expect(io.out).toBe("ok, modifyIndex 7\n");
    expect(await dister("kv", "rm", "a", "--if-modify-index", "7")).toBe(0);
    expect(sent().at(-1)).toEqual(["POST", "/api/v1/batch/delete-keys?ifModifyIndex=7", ["a"]]);
  });

  test("sends text as text, and other bytes as base64", async () => {
    const file = join(directory, "value");
    writeFileSync(file, Buffer.of(0xff, 0, 10));
    expect(await dister("kv", "put", "a", "--file", file)).toBe(0);
    io.stdin = input("a\0b");
    expect(await dister("kv", "put", "a", "-")).toBe(0);
    io.stdin = input("grün\n");
    expect(await dister("kv", "put", "a", "-")).toBe(0);
    expect(sent()).toEqual([
      ["POST", "/api/v1/batch/set-keys?encoding=base64&keep=true", { a: "/wAK" }],
      ["POST", "/api/v1/batch/set-keys?encoding=base64&keep=true", { a: "YQBi" }],
      ["POST", "/api/v1/batch/set-keys?keep=true", { a: "grün\n" }],
    ]);
  });

  test("exits with 8 if a condition is false", async () => {
    api.fail("POST /api/v1/batch/set-keys", 409, "DISTER_ERR_CONFLICT", "condition not met: key 'a' exists");
    expect(await dister("kv", "put", "a", "1", "--if-absent")).toBe(8);
    expect(io.err).toBe("ERROR: condition not met: key 'a' exists\n");
  });

  test("names the false condition with --json", async () => {
    api.fail("POST /api/v1/batch/set-keys", 409, "DISTER_ERR_CONFLICT", "lost", { condition: "fence", lock: "l" });
    expect(await dister("kv", "put", "a", "1", "--if-absent", "--fence", "l:1", "--json")).toBe(8);
    expect(JSON.parse(io.out).details).toEqual({ condition: "fence" });
  });

  test.each([
    [["a"], "the value is missing. Give a value, or --file"],
    [["a", "1", "--file", "x"], "give either a value or --file, not both"],
    [["a", "1", "--ttl", "999ms"], "Expected a duration from 1s to 1d."],
    [["a", "1", "--if-absent", "--if-modify-index", "1"], "cannot be used with option '--if-modify-index <n>'"],
    [["a", "1", "--if-version", "1"], "unknown option '--if-version'"],
  ])("%j is wrong usage", async (argv, text) => {
    expect(await dister("kv", "put", ...argv)).toBe(2);
    expect(io.err).toContain(text);
    expect(api.requests).toEqual([]);
  });
});

describe("kv get", () => {
  const record = { key: "a", value: "/wAK", encoding: "base64", createIndex: 1, modifyIndex: 2, version: 2 };

  test("--raw prints exactly the bytes, and --meta the record", async () => {
    api.on("GET /api/v1/keys/a", record);
    const written: (string | Uint8Array)[] = [];
    Object.assign(io, { stdout: { write: (chunk: string | Uint8Array) => written.push(chunk) } });
    expect(await dister("kv", "get", "a", "--raw")).toBe(0);
    expect(written).toEqual([Uint8Array.of(0xff, 0, 10)]);
    expect(await dister("kv", "get", "a", "--meta")).toBe(0);
    expect(JSON.parse(String(written[1]))).toEqual(record);
    expect(await dister("kv", "get", "a", "--raw", "--json")).toBe(2);
  });

  test.each([[["kv", "get"]], [["getkv"]]])(
    "%j writes the bytes of a binary value into a file or a pipe",
    async (argv) => {
      api.on("GET /api/v1/keys/a", record);
      const written: (string | Uint8Array)[] = [];
      Object.assign(io, { stdout: { write: (chunk: string | Uint8Array) => written.push(chunk) } });
      expect(await dister(...argv, "a")).toBe(0);
      expect([written, io.err]).toEqual([[Uint8Array.of(0xff, 0, 10)], ""]);
      expect(await dister(...argv, "a", "--json")).toBe(0);
      expect(JSON.parse(String(written[1]))).toMatchObject({ data: "/wAK", encoding: "base64" });
    },
  );

  test("prints bytes as base64 at a terminal, with a note", async () => {
    api.on("GET /api/v1/keys/a", record);
    Object.assign(io.stdout, { isTTY: true });
    expect(await dister("kv", "get", "a")).toBe(0);
    expect([io.out, io.err]).toEqual(["/wAK\n", "binary value, printed as base64; kv get --raw prints its bytes\n"]);
  });
});

describe("kv ls", () => {
  test("prints each page when it arrives, in one table", async () => {
    api.on("GET /api/v1/keys", { items: [{ key: "longer", value: "1" }], next: "longer" });
    api.answers.set("GET /api/v1/keys?after=longer", "silence");
    const ended = dister("kv", "ls");
    await io.seen(/longer : 1\n/);
    api.on("GET /api/v1/keys?after=longer", { items: [{ key: "z", value: "2" }], next: null });
    expect(await ended).toBe(0);
    expect(io.out).toBe("K      : V\nlonger : 1\nz      : 2\n");
  });

  test("--keys prints a key per line", async () => {
    api.on("GET /api/v1/keys", {
      items: [
        { key: "a\nb", value: "1" },
        { key: "c", value: "" },
      ],
      next: null,
    });
    expect(await dister("kv", "ls", "--keys")).toBe(0);
    expect(await dister("kv", "ls", "--keys", "--json")).toBe(0);
    expect(io.out).toBe('a\\nb\nc\n{"result":1,"message":"ok","data":["a\\nb","c"]}\n');
  });
});

describe("kv rm --prefix", () => {
  const items = [{ key: "a/1", value: "" }];

  test("asks on a terminal, and deletes nothing without a yes", async () => {
    api.on("GET /api/v1/keys", { items, next: null });
    for (const answer of ["n\n", "\n", ""]) {
      io.stdin = typed(answer);
      expect(await dister("kv", "rm", "--prefix", "a/")).toBe(1);
    }
    expect(api.requests.every(({ method }) => method === "GET")).toBe(true);
    io.stdin = typed("y\n");
    expect(await dister("kv", "rm", "--prefix", "a/")).toBe(0);
    expect(io.err).toContain('Delete 1 key with the prefix "a/"? [y/N] ');
    expect(sent().at(-1)).toEqual(["POST", "/api/v1/transactions", { then: [{ op: "deletePrefix", prefix: "a/" }] }]);
  });

  test.each([
    [[], input("")],
    [["--yes"], typed("")],
  ])("does not ask with %j", async (more, stdin) => {
    api.on("GET /api/v1/keys", { items, next: null });
    io.stdin = stdin;
    expect(await dister("kv", "rm", "--prefix", "a/", ...more)).toBe(0);
    expect([io.out, io.err]).toEqual(["deleted 2 keys\n", ""]);
  });

  test.each([[[]], [["a", "--prefix", "b"]], [["--prefix", ""]]])("%j is wrong usage", async (argv) => {
    expect(await dister("kv", "rm", ...argv)).toBe(2);
    expect(api.requests).toEqual([]);
  });
});

describe("kv export", () => {
  test("writes the encoding of values, and omits keys with a lease", async () => {
    const meta = { createIndex: 1, modifyIndex: 1, version: 1 };
    const items = [
      { key: "a", value: "1", ...meta },
      { key: "b", value: "/wAK", encoding: "base64", ...meta },
      { key: "c", value: "1", lease: 5, ...meta },
    ];
    api.on("GET /api/v1/keys?prefix=x", { items, next: null });
    expect(await dister("kv", "export", "--prefix", "x")).toBe(0);
    const lines = '{"key":"a","value":"1"}\n{"key":"b","value":"/wAK","encoding":"base64"}\n';
    expect([io.out, io.err]).toEqual([lines, "omitted 1 key with a lease\n"]);

    const file = join(directory, "keys");
    expect(await dister("kv", "export", file, "--prefix", "x")).toBe(0);
    expect(readFileSync(file, "utf8")).toBe(lines);
    expect(await dister("kv", "export", file, "--prefix", "x")).toBe(2);
  });

  describe("of several pages", () => {
    const state = (cluster: string) => ({ events: [], logId: 1, next: "a", cluster });
    beforeEach(() => {
      api.on("GET /api/v1/keys?prefix=x", { items: [], next: "a" }).onList("GET /api/v1/keys", []);
      api.answers.set("GET /api/v1/watch/changes", "silence");
    });

    test("fails and leaves no file if a later page cannot show the moment of the first", async () => {
      api.on("GET /api/v1/watch/state", state("00000000000000C1"));
      api.onRequest = () => {
        const hasReadState = api.requests.some(({ url }) => url.startsWith("/api/v1/watch/state"));
        if (hasReadState) api.on("GET /api/v1/watch/state", state("00000000000000C2"));
      };
      expect(await dister("kv", "export", join(directory, "keys"), "--prefix", "x")).toBe(8);
      expect([io.err, readdirSync(directory)]).toEqual([expect.stringContaining("Repeat the export"), []]);
    });

    test("fails after --timeout if the node stops answering", async () => {
      api.answers.set("GET /api/v1/watch/state", "silence");
      expect(await dister("kv", "export", join(directory, "keys"), "--prefix", "x", "--timeout", "2s")).not.toBe(0);
      expect([io.err, readdirSync(directory)]).toEqual([expect.stringContaining("took longer than"), []]);
    });
  });
});

describe("kv import", () => {
  const valid = '{"key":"a","value":"line\u2028separator"}\r\n';
  const transactions = () => api.requests.slice(1).map(({ body }) => body as { then: unknown[] });
  beforeEach(() => void api.on("GET /api/v1/keys", { items: [], next: null }));

  test("writes a portion of at most 1,000 keys per transaction", async () => {
    const lines = Array.from({ length: 1_001 }, (_, i) => `{"key":"k${i}","value":"v"}`);
    io.stdin = input(lines.join("\n"));
    expect(await dister("kv", "import")).toBe(0);
    expect(transactions().map(({ then }) => then.length)).toEqual([1_000, 1]);
    expect(api.requests[0]!.url).toBe("/api/v1/keys?prefix=k");
    expect(io.out).toContain("1001 added, 0 changed, 0 removed, 0 unchanged; not atomic: 2 transactions\n");
  });

  test.each([
    ["lines", '\n{"key":"a","value":"é"}\n{"key":"b","value":""}\n'],
    ["a list", '\n[\n{"key":"a","flags":0,"value":"w6k="},\n{"key":"b","flags":0,"value":""}\n]'],
  ])("reads %s from chunks of any size", async (_name, text) => {
    const bytes = Buffer.from(text);
    for (const size of [1, 7, 50]) {
      const starts = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) => at * size);
      io.stdin = Readable.from(starts.map((start) => bytes.subarray(start, start + size)));
      expect(await dister("kv", "import")).toBe(0);
      expect(transactions().at(-1)!.then).toEqual([
        { op: "put", key: "a", value: "é" },
        { op: "put", key: "b", value: "" },
      ]);
    }
  });

  test("prints each change of a large import once, in few writes", async () => {
    const keys = Array.from({ length: 200 }, (_, at) => String(at).padStart(1_000, "k"));
    io.stdin = input(keys.map((key) => JSON.stringify({ key, value: "" })).join("\n"));
    const write = vi.spyOn(io.stdout, "write");
    expect(await dister("kv", "import", "--dry-run")).toBe(0);
    expect(io.out.match(/^added .*/gm)).toEqual(keys.map((key) => `added ${key}`));
    expect(write.mock.calls.length).toBeLessThan(10);
  });

  test("splits lines only at newlines", async () => {
    io.stdin = input(valid);
    expect(await dister("kv", "import", "-")).toBe(0);
    expect(transactions()[0]!.then).toEqual([{ op: "put", key: "a", value: "line\u2028separator" }]);
  });

  test.each([
    ["{", "keys: invalid JSON in line 3"],
    ["[1]", "invalid line 3: got another JSON value"],
    ['{"key":"b"}', "invalid value (line 3): got nothing, expected string"],
    ['{"key":"\\u0000","value":""}', 'invalid key (line 3): got "\\u0000", expected 1 to 1024 bytes'],
    ['{"key":"b","value":"","codec":"x"}', 'invalid line 3: got the field "codec"'],
    ['{"key":"b","value":"?","encoding":"base64"}', "invalid value (line 3): got [redacted], expected base64"],
    ['{"key":"b","value":"?","encoding":"hex"}', 'invalid encoding (line 3): got "hex", expected base64'],
    [Buffer.of(0xff), "keys: it is not text in UTF-8"],
  ])("writes nothing if a line is %s", async (line, text) => {
    const file = join(directory, "keys");
    writeFileSync(file, Buffer.concat([Buffer.from(`${valid}\n`), Buffer.from(line)]));
    expect(await dister("kv", "import", file)).toBe(2);
    expect(io.err).toContain(text);
    expect(api.requests).toEqual([]);
  });

  test("does not take another list for Consul's export, whose values are in base64", async () => {
    io.stdin = input('[{"key":"port","value":"8080"}]');
    expect(await dister("kv", "import")).toBe(2);
    expect([io.err, api.requests]).toEqual([expect.stringContaining('must come from "consul kv export"'), []]);
  });

  test("reports how much was written before an error", async () => {
    const value = "\\n".repeat(900_000);
    io.stdin = input(`{"key":"a","value":"${value}"}\n{"key":"b","value":"${value}"}`);
    api.onRequest = () =>
      transactions().length > 0 && api.fail("POST /api/v1/transactions", 400, "DISTER_ERR_INVALID", "invalid");
    expect(await dister("kv", "import", "--json")).toBe(1);
    expect(io.err).toBe("wrote 1 of 2 changes; repeat the import to continue\n");
  });
});

describe("txn", () => {
  test("exits with 8 if a comparison is false", async () => {
    io.stdin = input('{"compare":[]}');
    expect(await dister("txn", "--json")).toBe(0);
    api.on("POST /api/v1/transactions", { succeeded: false, logId: 2, changed: 0, results: [null] });
    const file = join(directory, "txn.json");
    writeFileSync(file, '{"else":[{"op":"get","key":"a"}]}');
    expect(await dister("txn", file)).toBe(8);
    expect(api.requests.map(({ body }) => body)).toEqual([{ compare: [] }, { else: [{ op: "get", key: "a" }] }]);
  });

  test("rejects invalid JSON and sends no request", async () => {
    io.stdin = input('{"compare":');
    expect(await dister("txn")).toBe(2);
    expect(io.err).toBe("ERROR: cannot use standard input: invalid JSON in line 1, column 12: value expected\n");
    expect(api.requests).toEqual([]);
  });
});

describe("earlier values", () => {
  /** The key was created at index 5, and again at 7. */
  const record = (value: string, modifyIndex: number) => {
    const createIndex = Math.min(modifyIndex, 7);
    return { key: "a", value, createIndex, modifyIndex, version: modifyIndex === createIndex ? 1 : 2 };
  };
  const until = "2026-01-02T03:04:05.000Z";
  const versions = [
    { ...record("one\ntwo\n", 7), until, untilIndex: 9 },
    { ...record("one\n", 5), until, untilIndex: 6, author: "ann", message: "a\nb" },
  ];

  test.each([
    ["a restore or a new owner has given the key another index", 2, "2026-01-02T03:04:05Z"],
    ["a value in between was not kept", 3, "-"],
  ])("show no deletion if %s", async (_name, version, written) => {
    api.on("GET /api/v1/history/a", { current: { ...record("new", 20), version }, versions: versions.slice(0, 1) });
    expect(await dister("kv", "history", "a")).toBe(0);
    const rows = io.out.trim().split("\n").slice(1);
    expect(rows.map((row) => row.split(/ +/).slice(0, 2))).toEqual([
      ["20", written],
      ["7", "-"],
    ]);
  });

  test("are listed, compared, and written again", async () => {
    api.on("GET /api/v1/history/a", { current: record("one\n2\n", 9), versions });
    expect(await dister("kv", "history", "a")).toBe(0);
    expect(io.out).toBe(String.raw`INDEX  WRITTEN               AUTHOR  MESSAGE  VALUE
9      2026-01-02T03:04:05Z  -       -        one\n2\n
7      -                     -       -        one\ntwo\n
6      2026-01-02T03:04:05Z  -       -        (deleted)
5      -                     ann     a\nb     one\n
`);
    io.out = "";
    expect([await dister("kv", "diff", "a"), io.out]).toEqual([2, ""]);
    expect(await dister("kv", "diff", "a", "--show-values")).toBe(0);
    expect(io.out).toContain("--- a\n+++ a\n@@ -1,2 +1,2 @@\n one\n-two\n+2\n");
    expect(await dister("kv", "rollback", "a", "5")).toBe(0);
    expect(sent().at(-1)).toEqual([
      "POST",
      "/api/v1/batch/set-keys?ifModifyIndex=9&flags=0&keep=true&message=rollback%20to%20index%205",
      { a: "one\n" },
    ]);
  });

  test("of a deleted key are written only if it is still missing", async () => {
    api.on("GET /api/v1/history/a", { current: null, versions });
    expect(await dister("kv", "rollback", "a", "-m", "why")).toBe(0);
    expect(sent().at(-1)).toEqual([
      "POST",
      "/api/v1/batch/set-keys?ifAbsent=true&flags=0&keep=true&message=why",
      { a: "one\ntwo\n" },
    ]);
    expect(await dister("kv", "rollback", "a", "6")).toBe(2);
    expect(io.err).toContain('has no earlier value with the index 6. List the indexes with "dister kv history"');
  });
});

test("kv incr adds 1 or its argument, and prints the sum", async () => {
  api.on("POST /api/v1/counters/a", { logId: 1, changed: 1, value: 7 });
  expect([await dister("kv", "incr", "a"), await dister("kv", "incr", "a", "-5")]).toEqual([0, 0]);
  expect(await dister("kv", "incr", "a", "1.5")).toBe(2);
  expect(io.out).toBe("7\n7\n");
  expect(sent()).toEqual([1, -5].map((by) => ["POST", "/api/v1/counters/a", { by }]));
});
