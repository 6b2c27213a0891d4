import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const HEAD = {
  group: "g",
  cluster: "00000000000000CC",
  node: "00000000000000A1",
  version: "1.2.3",
  timeMs: 5,
  logId: 90_001,
  keys: 3,
  services: 1,
  index: 9,
  term: 2,
  membership: { members: [] },
  secrets: "none",
};

/** A backup with a valid head and checksum; the CLI does not read the rest. */
function backup(head: object = HEAD, format = 7): Buffer {
  const text = Buffer.from(JSON.stringify(head));
  const fixed = Buffer.from("DISTERBK\0\0\0\0\0\0\0\0");
  fixed.writeUInt32BE(format, 8);
  fixed.writeUInt32BE(text.length, 12);
  const body = Buffer.concat([fixed, text, Buffer.alloc(300_000, 7)]);
  return Buffer.concat([body, createHash("sha256").update(body).digest()]);
}

let directory: string;
let file: string;
let server: Server;
let answer: (response: ServerResponse) => void;
let requests: string[];
let io: Capture;

const stream = { "content-type": "application/octet-stream", "x-dister-logid": "90001" };

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "dister-save-"));
  file = join(directory, "a.backup");
  requests = [];
  answer = (response) => response.writeHead(200, stream).end(backup());
  server = createServer((request, response) => {
    requests.push(request.url ?? "");
    answer(response);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  io = new Capture({ DISTER_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
});
afterEach(async () => {
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
  rmSync(directory, { recursive: true, force: true });
});

const dister = (...argv: string[]): Promise<number> => run(argv, io);

describe("snapshot save", () => {
  test("writes the backup with mode 0600 and prints its contents", async () => {
    expect(await dister("snapshot", "save", file)).toBe(0);
    expect(readFileSync(file).equals(backup())).toBe(true);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(readdirSync(directory)).toEqual(["a.backup"]);
    expect(io.out).toContain("cluster 00000000000000CC, group g, log id 90001, 3 keys, 1 service, 293.2 KiB");
    expect(requests).toEqual(["/api/v1/cluster/snapshot"]);
    io.out = "";
    expect(await dister("--json", "snapshot", "save", file, "--force", "--consistency", "local")).toBe(0);
    expect(JSON.parse(io.out)).toMatchObject({ result: 1, data: { file, bytes: backup().length, ...HEAD } });
    expect(requests[1]).toBe("/api/v1/cluster/snapshot?consistency=local");
  });

  test("warns about omitted passwords", async () => {
    answer = (response) => response.writeHead(200, stream).end(backup({ ...HEAD, secrets: "omitted" }));
    expect(await dister("snapshot", "save", file)).toBe(0);
    expect(io.out).toContain("Warning: the passwords and headers of checks are omitted.");
  });

  test("replaces an existing file only with --force, else sends no request", async () => {
    writeFileSync(file, "mine");
    expect(await dister("snapshot", "save", file)).toBe(2);
    expect(io.err).toBe(`ERROR: ${file} already exists. Choose another name, or add --force to overwrite it\n`);
    expect(requests).toEqual([]);
    expect(readFileSync(file, "utf8")).toBe("mine");
    expect(await dister("snapshot", "save", directory, "--force")).toBe(2);
    expect(await dister("snapshot", "save", file, "--force")).toBe(0);
    expect(readFileSync(file).equals(backup())).toBe(true);
  });

  test("does not replace a file that was created during the transfer", async () => {
    answer = (response) => {
      writeFileSync(file, "mine");
      response.writeHead(200, stream).end(backup());
    };
    expect(await dister("snapshot", "save", file)).toBe(2);
    expect(readFileSync(file, "utf8")).toBe("mine");
    expect(readdirSync(directory)).toEqual(["a.backup"]);
  });

  const complete = backup();
  const flipped = Buffer.from(complete);
  flipped[200_000]! ^= 1;
  test.each<[string, (response: ServerResponse) => void, RegExp]>([
    [
      "is cut off",
      (r) => void r.writeHead(200, stream).write(complete.subarray(0, 200_000), () => r.destroy()),
      /ended before the reply was complete/,
    ],
    ["is incomplete", (r) => r.writeHead(200, stream).end(complete.subarray(0, -1)), /incomplete or damaged/],
    ["has a flipped bit", (r) => r.writeHead(200, stream).end(flipped), /incomplete or damaged/],
    ["is empty", (r) => r.writeHead(200, stream).end(), /incomplete or damaged/],
    ["is something else", (r) => r.writeHead(200, stream).end("hello, hello, hello"), /not a dister backup/],
    [
      "is of a newer format",
      (r) => r.writeHead(200, stream).end(backup(HEAD, 8)),
      /needs a newer release of dister: it has version 8/,
    ],
    ["has an invalid head", (r) => r.writeHead(200, stream).end(backup({ a: 1 })), /header is damaged/],
    [
      "is a web page",
      (r) => r.writeHead(200, { "content-type": "text/html" }).end("<p>"),
      /the reply is not from dister/,
    ],
  ])("leaves the existing file unchanged if the reply %s", async (_what, reply, error) => {
    answer = reply;
    writeFileSync(file, "before");
    const code = await dister("snapshot", "save", file, "--force");
    expect([1, 3]).toContain(code);
    expect(io.err).toMatch(error);
    expect(readdirSync(directory)).toEqual(["a.backup"]);
    expect(readFileSync(file, "utf8")).toBe("before");
  });

  test("times out if the transfer stalls", async () => {
    answer = (response) => void response.writeHead(200, stream).write(backup().subarray(0, 100));
    expect(await dister("snapshot", "save", file, "--timeout", "300ms")).toBe(3);
    // On a busy machine, the limit can already end the wait for the headers.
    expect(io.err).toContain("snapshot took longer than 300 ms");
    expect(readdirSync(directory)).toEqual([]);
  });

  test("reports a missing directory and a target that is not a regular file", async () => {
    expect(await dister("snapshot", "save", join(directory, "none", "a"))).toBe(1);
    expect(io.err).toContain("ENOENT");
    if (!existsSync("/dev/full")) return;
    expect(await dister("snapshot", "save", "/dev/full", "--force")).toBe(2);
  });
});

describe("commands on stopped nodes run disterd", () => {
  const script = (code: string): string => {
    const path = join(directory, "disterd.mjs");
    writeFileSync(path, code);
    return path;
  };
  const echo = 'process.stdout.write(JSON.stringify(process.argv.slice(2)) + "\\n")';

  test.each([
    [
      ["snapshot", "inspect", "f"],
      ["inspect", "--from", "f"],
    ],
    [
      ["snapshot", "inspect", "f", "--json"],
      ["inspect", "--from", "f", "--json"],
    ],
    [
      ["snapshot", "restore", "f", "--SavePath", "x", "--cfg=y"],
      ["restore", "--from", "f", "--SavePath", "x", "--cfg=y"],
    ],
    [
      ["snapshot", "restore", "f", "--other-group"],
      ["restore", "--from", "f", "--other-group"],
    ],
    [
      ["snapshot", "restore", "f", "--without-passwords", "--cfg=y"],
      ["restore", "--from", "f", "--without-passwords", "--cfg=y"],
    ],
    [
      ["recover", "--yes", "--SavePath=x"],
      ["recover", "--yes", "--SavePath=x"],
    ],
    [
      ["recover", "--accept-damage", "--Group", "g"],
      ["recover", "--accept-damage", "--Group", "g"],
    ],
    [
      ["node", "reset", "--SavePath=x", "--yes", "--delete"],
      ["reset", "--yes", "--delete", "--SavePath=x"],
    ],
    [["node", "reset"], ["reset"]],
  ])("%j runs disterd with %j", async (argv, expected) => {
    expect(await run(argv, io, { daemon: script(echo) })).toBe(0);
    expect(JSON.parse(io.out)).toEqual(expected);
  });

  test("the output and the exit code of disterd are passed on", async () => {
    const daemon = script('process.stderr.write("disterd: why\\n"); process.exitCode = Number(process.env.CODE)');
    for (const [code, exit] of [
      ["0", 0],
      ["1", 1],
      ["78", 2],
    ] as const) {
      const one = new Capture({ CODE: code });
      expect(await run(["node", "reset"], one, { daemon })).toBe(exit);
      expect(one.err).toBe("disterd: why\n");
    }
    const killed = new Capture();
    expect(await run(["recover"], killed, { daemon: script("process.kill(process.pid, 'SIGKILL')") })).toBe(1);
    expect(killed.err).toContain("disterd has stopped: killed by SIGKILL");
  });
});
