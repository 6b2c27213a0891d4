import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { LogLines } from "./log-lines.ts";
import { MemoryCluster } from "./memory-cluster.ts";
import { exchange, jsonOf, type RawReply } from "./raw-http.ts";

const PAGE = "<!doctype html><title>page</title>";
const SECRET = "root:x:0:0";
const CSP =
  "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; " +
  "form-action 'none'; frame-ancestors 'none'";

/** Starts a node with a console directory. */
async function startNode(consoleDirectory?: string) {
  const lines = new LogLines();
  const cluster = new MemoryCluster({ loggerOf: () => lines.logger });
  const { url } = await cluster.start(1, { minNode: 2, consoleDirectory });
  const warnings = lines.all.filter(([level]) => level === "warn" || level === "error");
  return { url: new URL(url), warnings, stop: () => cluster.close() };
}

function raw(url: URL, target: string, head: readonly string[] = [], method = "GET"): Promise<RawReply> {
  const lines = [`${method} ${target} HTTP/1.1`, `Host: ${url.host}`, "Connection: close", ...head, "", ""];
  return exchange(url.href, lines);
}

/** Sends a write like a browser and returns the reply. */
async function write(
  url: URL,
  path: string,
  { host = url.host, origin }: { host?: string; origin: string },
): Promise<unknown> {
  const body = '{"a":"b"}';
  const lines = [
    `POST ${path} HTTP/1.1`,
    `Host: ${host}`,
    `Origin: ${origin}`,
    "Connection: close",
    "Content-Type: application/json",
    `Content-Length: ${body.length}`,
    "",
    body,
  ];
  return jsonOf(await exchange(url.href, lines));
}

const outside = mkdtempSync(join(tmpdir(), "dister-console-"));
const root = join(outside, "page");
let node: Awaited<ReturnType<typeof startNode>>;

beforeAll(async () => {
  mkdirSync(join(root, "inner"), { recursive: true });
  writeFileSync(join(outside, "secret.html"), SECRET);
  writeFileSync(join(root, "index.html"), PAGE);
  writeFileSync(join(root, "main.js"), "export {};");
  writeFileSync(join(root, "main.js.br"), "as br");
  writeFileSync(join(root, "main.js.gz"), "as gzip");
  symlinkSync(join(outside, "secret.html"), join(root, "page.css.gz"));
  writeFileSync(join(root, "page.css"), "body{}");
  writeFileSync(join(root, "icon.svg"), "<svg/>");
  writeFileSync(join(root, "main.js.map"), SECRET);
  writeFileSync(join(root, "notes.txt"), SECRET);
  writeFileSync(join(root, "plain"), SECRET);
  writeFileSync(join(root, ".hidden.html"), SECRET);
  writeFileSync(join(root, "inner", "deep.html"), SECRET);
  writeFileSync(join(root, "large.js"), Buffer.alloc(1024 * 1024 + 1, SECRET));
  mkdirSync(join(root, "directory.html"));
  symlinkSync(join(outside, "secret.html"), join(root, "link.html"));
  symlinkSync("index.html", join(root, "inside.html"));
  symlinkSync(outside, join(root, "up"));
  node = await startNode(root);
});
afterAll(async () => {
  await node.stop();
  rmSync(outside, { recursive: true });
});

describe("the console", () => {
  test.each([
    ["/ui/", "text/html; charset=utf-8", PAGE],
    ["/ui/?x=1", "text/html; charset=utf-8", PAGE],
    ["/ui/index.html", "text/html; charset=utf-8", PAGE],
    ["/ui/main.js", "text/javascript; charset=utf-8", "export {};"],
    ["/ui/page.css", "text/css; charset=utf-8", "body{}"],
    ["/ui/icon.svg", "image/svg+xml", "<svg/>"],
  ])("is served: %s", async (target, contentType, body) => {
    const reply = await raw(node.url, target);
    expect([reply.status, reply.headers["content-type"], reply.body]).toEqual([200, contentType, body]);
  });

  test("has headers that block external content", async () => {
    for (const target of ["/ui", "/ui/", "/ui/main.js", "/ui/none.js"]) {
      const { headers } = await raw(node.url, target);
      expect(headers["content-security-policy"], target).toBe(CSP);
      expect(headers["x-content-type-options"], target).toBe("nosniff");
      expect(headers["referrer-policy"], target).toBe("no-referrer");
      expect(headers["cache-control"], target).toBe(target === "/ui/none.js" ? "no-store" : "no-cache");
    }
  });

  test("can be opened by a link of another site, but not embedded there", async () => {
    const statusOf = async (target: string, dest: string): Promise<number> =>
      (await raw(node.url, target, ["Sec-Fetch-Site: cross-site", `Sec-Fetch-Dest: ${dest}`])).status;
    expect(await Promise.all([statusOf("/ui/", "document"), statusOf("/ui", "document")])).toEqual([200, 302]);
    expect(await Promise.all([statusOf("/ui/", "iframe"), statusOf("/ui/main.js", "script")])).toEqual([403, 403]);
  });

  test("redirects to the path with a trailing slash, because its links are relative", async () => {
    const reply = await raw(node.url, "/ui?x=1");
    expect([reply.status, reply.headers["location"]]).toEqual([302, "/ui/"]);
  });

  test("is where the root leads, also from a link of another site", async () => {
    const link = ["Sec-Fetch-Site: cross-site", "Sec-Fetch-Dest: document"];
    for (const reply of [await raw(node.url, "/"), await raw(node.url, "/?x=1", link)])
      expect([reply.status, reply.headers["location"]]).toEqual([302, "/ui/"]);
    for (const target of ["/kv", "/uix", "//"]) expect((await raw(node.url, target, link)).status, target).toBe(403);
  });

  test("returns 304 for unchanged files", async () => {
    const etag = (await raw(node.url, "/ui/main.js")).headers["etag"]!;
    expect(etag).toMatch(/^"[\w-]{22}"$/);
    for (const known of [etag, `W/${etag}`, `"other", ${etag}`, "*"]) {
      const reply = await raw(node.url, "/ui/main.js", [`If-None-Match: ${known}`]);
      expect([reply.status, reply.headers["etag"], reply.body], known).toEqual([304, etag, ""]);
    }
    expect((await raw(node.url, "/ui/main.js", ['If-None-Match: "other"'])).status).toBe(200);
    expect((await raw(node.url, "/ui/page.css")).headers["etag"]).not.toBe(etag);
  });

  test.each([
    ["main.js", "gzip, deflate, br, zstd", "br", "as br"],
    ["main.js", "GZIP;q=0.5, deflate", "gzip", "as gzip"],
    ["main.js", "br; q=0.0, gzip", "gzip", "as gzip"],
    ["main.js", "identity", undefined, "export {};"],
    ["page.css", "gzip, br", undefined, "body{}"],
  ])("serves %s for the encodings %s as %s", async (name, accepted, encoding, body) => {
    const reply = await raw(node.url, `/ui/${name}`, [`Accept-Encoding: ${accepted}`]);
    expect([reply.headers["content-encoding"], reply.body]).toEqual([encoding, body]);
    expect(reply.headers["vary"]).toContain("accept-encoding");
  });

  test("has a tag for each encoding of a file", async () => {
    const { etag } = (await raw(node.url, "/ui/main.js", ["Accept-Encoding: br"])).headers;
    const again = (accepted: string) =>
      raw(node.url, "/ui/main.js", [`Accept-Encoding: ${accepted}`, `If-None-Match: ${etag}`]);
    expect(await again("br")).toMatchObject({ status: 304, headers: { vary: "accept-encoding" } });
    expect([(await again("gzip")).status, (await again("identity")).status]).toEqual([200, 200]);
  });

  test("responds to HEAD with the same headers and no body", async () => {
    const reply = await raw(node.url, "/ui/", [], "HEAD");
    expect([reply.status, reply.headers["content-length"], reply.body]).toEqual([200, String(PAGE.length), ""]);
  });

  test("cannot be written to", async () => {
    for (const method of ["POST", "PUT", "DELETE"]) {
      const head = ["Content-Type: application/json", "Content-Length: 0"];
      expect((await raw(node.url, "/ui/index.html", head, method)).status, method).toBeGreaterThanOrEqual(400);
    }
    expect((await raw(node.url, "/ui/index.html")).body).toBe(PAGE);
  });

  test("includes only files that existed at the start", async () => {
    writeFileSync(join(root, "late.html"), SECRET);
    expect((await raw(node.url, "/ui/late.html")).status).toBe(404);
  });
});

describe("X8: only the files of the console are served", () => {
  test.each([
    ["a parent directory", "/ui/../secret.html"],
    ["a parent directory from a directory within", "/ui/inner/../../secret.html"],
    ["the page through another directory", "/ui/inner/../index.html"],
    ["a dot for the same directory", "/ui/./index.html"],
    ["many parents", `/ui/${"../".repeat(20)}etc/passwd`],
    ["encoded dots", "/ui/%2e%2e/secret.html"],
    ["encoded dots and slash", "/ui/%2e%2e%2fsecret.html"],
    ["encoded slash", "/ui/..%2fsecret.html"],
    ["encoded dots and slash in uppercase", "/ui/%2E%2E%2Fsecret.html"],
    ["double-encoded dots", "/ui/%252e%252e/secret.html"],
    ["double-encoded dots and slash", "/ui/%252e%252e%252fsecret.html"],
    ["an escaped name of a page", "/ui/%69ndex.html"],
    ["backslashes", "/ui/..\\secret.html"],
    ["encoded backslashes", "/ui/..%5csecret.html"],
    ["an encoded NUL", "/ui/index.html%00"],
    ["an encoded NUL before an allowed extension", "/ui/../secret.html%00.html"],
    ["an absolute path", "/ui//etc/passwd"],
    ["an encoded absolute path", "/ui/%2fetc%2fpasswd"],
    ["a Windows path", "/ui/C:\\windows\\win.ini"],
    ["a file address", "/ui/file:///etc/passwd"],
    ["a link out of the directory", "/ui/link.html"],
    ["a link within the directory", "/ui/inside.html"],
    ["a directory that is a link", "/ui/up/secret.html"],
    ["a directory", "/ui/inner"],
    ["a directory with a slash", "/ui/inner/"],
    ["a directory with the extension of a page", "/ui/directory.html"],
    ["a file in a directory", "/ui/inner/deep.html"],
    ["a file with another extension", "/ui/notes.txt"],
    ["a compressed copy", "/ui/main.js.gz"],
    ["a source map", "/ui/main.js.map"],
    ["a file without an extension", "/ui/plain"],
    ["a hidden file", "/ui/.hidden.html"],
    ["a file that is too large", "/ui/large.js"],
    ["a file with a trailing slash", "/ui/index.html/"],
    ["a second slash", "/ui//"],
    ["parameters in the path", "/ui/index.html;x=1"],
    ["another case", "/ui/INDEX.html"],
    ["a special property name of JavaScript", "/ui/__proto__"],
    ["a missing file", "/ui/none.html"],
    ["a path with a similar prefix", "/uindex.html"],
    ["a parent of the prefix", "/ui/../ui/index.html"],
  ])("%s: 404", async (_what, target) => {
    const reply = await raw(node.url, target);
    expect(reply.body).not.toContain(SECRET);
    expect(JSON.parse(reply.body)).toMatchObject({ code: "DISTER_ERR_ROUTE" });
    expect([reply.status, reply.headers["content-type"]]).toEqual([404, "application/problem+json"]);
  });

  test.each([
    ["dots in overlong UTF-8", "/ui/%c0%ae%c0%ae/secret.html"],
    ["an invalid escape", "/ui/%zz"],
    ["a bare NUL", "/ui/index.html\0"],
    ["a bare NUL before an allowed extension", "/ui/../secret.html\0.html"],
    ["an absolute URL", "http://127.0.0.1/ui/../secret.html"],
    ["a URL of another server", "http://elsewhere.test/ui/"],
  ])("%s: rejected", async (_what, target) => {
    const reply = await raw(node.url, target);
    expect(reply.body).not.toContain(SECRET);
    expect(reply.body).not.toContain(PAGE);
    expect([400, 403, 404]).toContain(reply.status);
  });
});

describe("a missing console", () => {
  test("does not stop the node, and is reported in the log and under /ui", async () => {
    for (const directory of [join(outside, "missing"), join(root, "inner"), join(root, "index.html")]) {
      const other = await startNode(directory);
      try {
        expect(other.warnings).toHaveLength(1);
        expect(other.warnings[0]![1]).toContain("console unavailable");
        for (const target of ["/ui", "/ui/", "/ui/main.js"]) {
          const reply = await raw(other.url, target);
          expect(reply.status).toBe(404);
          expect(JSON.parse(reply.body)).toMatchObject({ detail: expect.stringContaining("not built") as string });
        }
        expect((await raw(other.url, "/health/live")).status).toBe(200);
      } finally {
        await other.stop();
      }
    }
  });

  test("has no route if it is not configured", async () => {
    const other = await startNode();
    try {
      expect((await raw(other.url, "/ui/")).status).toBe(404);
      expect(other.warnings).toEqual([]);
    } finally {
      await other.stop();
    }
  });
});

describe.each(["/api/v1/batch/set-keys", "/kv"])("X7: origins at %s", (path) => {
  test("the console can write to its own node", async () => {
    const own = await write(node.url, path, { origin: `http://${node.url.host}` });
    // This error of a node without a cluster shows that the origin was accepted.
    expect(own).toMatchObject({ code: "DISTER_ERR_NOT_FORMED" });
    const named = await write(node.url, path, {
      host: `LOCALHOST:${node.url.port}`,
      origin: `http://localhost:${node.url.port}`,
    });
    expect(named).toMatchObject({ code: "DISTER_ERR_NOT_FORMED" });
  });

  test("pages of other, similar origins are rejected", async () => {
    const { host, port } = node.url;
    for (const origin of [
      "null",
      "",
      `https://${host}`,
      `http://${host}/`,
      `http://${host}.evil.test`,
      `http://evil.test:${port}`,
      `http://localhost:${port}`,
      `http://127.0.0.1:${Number(port) + 1}`,
      "http://127.0.0.1",
      `ftp://${host}`,
    ]) {
      expect(await write(node.url, path, { origin }), origin).toMatchObject({ code: "DISTER_ERR_FORBIDDEN" });
    }
  });

  test("a page whose name resolves to this machine is rejected, although origin and host match", async () => {
    const host = `evil.test:${node.url.port}`;
    expect(await write(node.url, path, { host, origin: `http://${host}` })).toMatchObject({
      code: "DISTER_ERR_FORBIDDEN",
    });
  });
});
