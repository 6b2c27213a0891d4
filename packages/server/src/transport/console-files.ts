import { createHash } from "node:crypto";
import { lstatSync, readdirSync, readFileSync, realpathSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { join } from "node:path";
import { DisterError, type Logger } from "@dister/types";
import { REPLY_HEADERS } from "./http-errors.ts";

const PREFIX = "/ui/";
const INDEX = "index.html";

/** Served file types by extension. Other files are ignored. */
const CONTENT_TYPES: ReadonlyMap<string, string> = new Map([
  ["html", "text/html; charset=utf-8"],
  ["css", "text/css; charset=utf-8"],
  ["js", "text/javascript; charset=utf-8"],
  ["svg", "image/svg+xml"],
]);

/** Compressed copies that the build puts next to a file, the smallest first. */
const ENCODINGS = [
  { encoding: "br", suffix: ".br" },
  { encoding: "gzip", suffix: ".gz" },
] as const;

/** Limits for the files that are loaded. The console has only a few small files, so the limits guard against a wrong directory. */
const FILES_MAX = 64;
const FILE_BYTES_MAX = 1024 * 1024;

const HEADERS = {
  "content-security-policy": [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "connect-src 'self'",
    "img-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join("; "),
  "referrer-policy": "no-referrer",
  "cache-control": "no-cache",
} as const;

interface PageFile {
  readonly contentType: string;
  readonly plain: Content;
  readonly compressed: readonly Content[];
}

interface Content {
  readonly encoding?: string;
  readonly etag: string;
  readonly bytes: Buffer;
}

/**
 * `/ui/`: the console, a directory of static files. They are read once at the start, and requests select them by name.
 * Requests never become file paths, which excludes path traversal.
 */
export class ConsoleFiles {
  readonly #files: ReadonlyMap<string, PageFile> | undefined;

  /** @param directory - the built console. If it cannot be read, `/ui/` returns 404 with the reason. */
  constructor(directory: string, logger: Logger) {
    this.#files = readFiles(directory, logger);
  }

  /**
   * Answers a request for the console, and redirects `/` and `/ui` to it. The query is ignored, because browsers and proxies add
   * one to bypass caches.
   * @returns false for other paths.
   * @throws DisterError `DISTER_ERR_ROUTE`, `DISTER_ERR_METHOD`.
   */
  serve(response: ServerResponse): boolean {
    const { method = "", url = "", headers } = response.req;
    // Not decoded: file names in the directory need no escapes.
    const [path] = url.split("?", 1) as [string];
    if (path !== "/" && !`${path}/`.startsWith(PREFIX)) return false;
    const details = { method, path: path.slice(0, 200) };
    if (method !== "GET" && method !== "HEAD")
      throw new DisterError("DISTER_ERR_METHOD", { ...details, allowed: "GET, HEAD" });
    for (const [name, value] of Object.entries({ ...REPLY_HEADERS, ...HEADERS })) response.setHeader(name, value);
    if (this.#files === undefined) {
      throw new DisterError("DISTER_ERR_ROUTE", details, {
        message: "the console is not built: its directory has no page",
      });
    }
    const file = this.#files.get(path.slice(PREFIX.length) || INDEX);
    if (file === undefined) throw new DisterError("DISTER_ERR_ROUTE", details);
    const accepted = acceptedEncodings(headers["accept-encoding"]);
    const { encoding, etag, bytes } = file.compressed.find((one) => accepted.includes(one.encoding)) ?? file.plain;
    const content = {
      "content-type": file.contentType,
      "content-length": bytes.length,
      ...(encoding && { "content-encoding": encoding }),
    };
    response.appendHeader("vary", "accept-encoding");
    if (!path.startsWith(PREFIX)) response.writeHead(302, { location: PREFIX, "content-length": 0 }).end();
    else if (isKnown(headers["if-none-match"], etag)) response.writeHead(304, { etag }).end();
    else response.writeHead(200, { etag, ...content }).end(bytes);
    return true;
  }
}

/** Regular files in the directory by name, without subdirectories and symbolic links. */
function readFiles(directory: string, logger: Logger): ReadonlyMap<string, PageFile> | undefined {
  try {
    const root = realpathSync(directory);
    const files = new Map<string, PageFile>();
    for (const name of readdirSync(root).slice(0, FILES_MAX)) {
      const file = readPageFile(root, name);
      if (file !== undefined) files.set(name, file);
    }
    if (!files.has(INDEX)) throw new Error(`there is no ${INDEX}`);
    return files;
  } catch (error) {
    logger.warn("console unavailable", { directory, reason: (error as Error).message });
    return undefined;
  }
}

function readPageFile(root: string, name: string): PageFile | undefined {
  const contentType = CONTENT_TYPES.get(/^[\w-]+\.([a-z]+)$/.exec(name)?.[1] ?? "");
  const path = join(root, name);
  const plain = contentType && readContent(path);
  if (!plain) return undefined;
  const compressed = ENCODINGS.flatMap(({ encoding, suffix }) => {
    const content = readContent(path + suffix);
    return content ? { ...content, encoding } : [];
  });
  return { contentType, plain, compressed };
}

function readContent(path: string): Content | undefined {
  const stat = lstatSync(path, { throwIfNoEntry: false });
  if (!stat?.isFile() || stat.size > FILE_BYTES_MAX) return undefined;
  const bytes = readFileSync(path);
  const digest = createHash("sha256").update(bytes).digest("base64url");
  return { etag: `"${digest.slice(0, 22)}"`, bytes };
}

/** Returns the encodings in an `Accept-Encoding` header, except those with weight 0 (RFC 9110 §12.5.3). */
function acceptedEncodings(header = ""): (string | undefined)[] {
  const entries = header.split(",").map((entry) => entry.split(";").map((part) => part.trim().toLowerCase()));
  return entries.filter(([, weight = ""]) => !/^q=0(\.0*)?$/.test(weight)).map(([name]) => name);
}

/** True if an `If-None-Match` header contains the tag or `*`. Tags are compared weakly (RFC 9110 §13.1.2). */
function isKnown(header: string | undefined, etag: string): boolean {
  const tags = (header ?? "").split(",").map((tag) => tag.trim().replace(/^W\//, ""));
  return tags.includes(etag) || tags.includes("*");
}
