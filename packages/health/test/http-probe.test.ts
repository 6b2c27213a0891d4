import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { createSecureContext } from "node:tls";
import { ManualClock } from "@dister/testing";
import { until } from "@dister/testing/internal";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { httpProbe } from "../src/index.ts";
import { BODY_BYTES_MAX, OUTPUT_CHARS_MAX } from "../src/internal.ts";
import { CERTIFICATE, CERTIFICATE_KEY } from "./certificate.ts";
import { answering, deadPort, listen } from "./servers.ts";

const timeoutMs = 30_000;
const answer = (status: string, body = "", ...headers: string[]): string =>
  [`HTTP/1.1 ${status}`, `content-length: ${body.length}`, ...headers, "", body].join("\r\n");

test("an http check sends a plain GET with connection: close and accepts status 200", async () => {
  const server = await answering(answer("200 OK", "fine"));
  expect(await httpProbe({ url: `${server.url}health?full=1`, timeoutMs })).toMatchObject({
    ok: true,
    output: "status 200",
  });
  const [line, ...headers] = server.received().toLowerCase().split("\r\n");
  expect(line).toBe("get /health?full=1 http/1.1");
  expect(headers).toContain(`host: 127.0.0.1:${server.port}`);
  expect(headers).toContain("connection: close");
});

test("an http check reads a body without a length to the end of the connection", async () => {
  const server = await answering("HTTP/1.0 200 OK\r\n\r\nall of it");
  expect(await httpProbe({ url: server.url, timeoutMs })).toMatchObject({ ok: true, output: "status 200" });
});

test.each(["201 Created", "204 No Content", "404 Not Found", "500 Internal Server Error", "503 Service Unavailable"])(
  "an http check fails with status %s",
  async (status) => {
    const server = await answering(answer(status));
    const code = Number.parseInt(status, 10);
    const result = await httpProbe({ url: server.url, timeoutMs });
    expect(result).toMatchObject({ ok: false, status: code, output: `status ${code}` });
  },
);

test.each([301, 302, 307, 308])(
  "X9 an http check fails with a redirect (%i) and does not follow it",
  async (status) => {
    const other = await answering(answer("200 OK"));
    const server = await answering(answer(`${status} Moved`, "", `location: ${other.url}`));
    expect(await httpProbe({ url: server.url, timeoutMs })).toMatchObject({ ok: false, output: `status ${status}` });
    expect(other.sockets).toHaveLength(0);
  },
);

test("an http check of a killed target fails, and succeeds after a restart", async () => {
  const server = await answering(answer("200 OK"));
  const probe = () => httpProbe({ url: server.url, timeoutMs });
  expect((await probe()).ok).toBe(true);
  await server.close();
  expect(await probe()).toMatchObject({ ok: false, output: expect.stringMatching(/ECONN(REFUSED|RESET)/) });
  await answering(answer("200 OK"), server.port);
  expect((await probe()).ok).toBe(true);
});

describe("conditions of an http check", () => {
  test.each([
    ["202 Accepted", { expect: "200-299" }, true],
    ["401 Unauthorized", { expect: "200, 401" }, true],
    ["302 Found", { expect: "300-399" }, true],
    ["200 OK", { expect: "201-299" }, false],
    ["200 OK", { contains: "well" }, true],
    ["200 OK", { contains: "WELL" }, false],
    ["200 OK", { contains: "(.*)*" }, false],
    ["200 OK", { equals: " all is well\n" }, true],
    ["200 OK", { equals: "all is" }, false],
    ["200 OK", { equals: "" }, false],
    ["500 Internal Server Error", { contains: "well" }, false],
  ])("status %s with %j is ok: %s", async (status, options, ok) => {
    const server = await answering(answer(status, "all is well\r\n"));
    const result = await httpProbe({ url: server.url, timeoutMs, ...options });
    expect(result.ok).toBe(ok);
    expect(result.output).not.toContain("all is");
  });

  test("contains applies to the evaluated part of a long body, and equals never matches a long body", async () => {
    const body = (at: number) => `${"x".repeat(at)}here${"y".repeat(2 * BODY_BYTES_MAX)}`;
    const read = await answering(answer("200 OK", body(BODY_BYTES_MAX - 4)));
    expect(await httpProbe({ url: read.url, timeoutMs, contains: "here" })).toMatchObject({ ok: true });
    expect(await httpProbe({ url: read.url, timeoutMs, equals: body(BODY_BYTES_MAX - 4) })).toMatchObject({
      ok: false,
    });
    const beyond = await answering(answer("200 OK", body(BODY_BYTES_MAX - 3)));
    expect(await httpProbe({ url: beyond.url, timeoutMs, contains: "here" })).toMatchObject({ ok: false });
  });

  test("equals does not match a body that only starts with the text", async () => {
    const server = await answering(answer("200 OK", `fine${" ".repeat(BODY_BYTES_MAX)}and more`));
    expect(await httpProbe({ url: server.url, timeoutMs, equals: "fine" })).toMatchObject({ ok: false });
  });

  test("method and headers are sent as configured", async () => {
    const server = await answering(answer("200 OK"));
    const options = { method: "HEAD", headers: "Host: shop.example\nx-key: k3y: 1\r\nUser-Agent: me" } as const;
    expect(await httpProbe({ url: server.url, timeoutMs, ...options })).toMatchObject({ ok: true });
    const [line, ...headers] = server.received().split("\r\n");
    expect(line).toBe("HEAD / HTTP/1.1");
    expect(headers).toEqual(expect.arrayContaining(["Host: shop.example", "x-key: k3y: 1", "User-Agent: me"]));
    expect(headers.filter((header) => /^(host|user-agent):/i.test(header))).toHaveLength(2);
  });

  test.each([
    ["headers", { headers: "no colon" }],
    ["headers", { headers: "content-length: 5" }],
    ["headers", { headers: "a: b\u0001" }],
    ["expect", { expect: "20x" }],
    ["expect", { expect: "299-200" }],
  ])("an invalid option is refused with its name: %s", async (field, options) => {
    await expect(httpProbe({ url: "http://127.0.0.1:1/", timeoutMs, ...options })).rejects.toThrow(`${field}: got`);
  });
});

describe("slow web targets", () => {
  const drip =
    (start: string, drop: string) =>
    (socket: Socket): void => {
      socket.once("data", () => {
        socket.write(start);
        const more = (): void => {
          if (socket.destroyed) return;
          socket.write(drop);
          setImmediate(more);
        };
        more();
      });
    };

  test.each([
    ["never replies", () => {}],
    ["sends header bytes slowly", drip("HTTP/1.1 200 OK\r\nx-slow: ", "y")],
    ["sends headers slowly", drip("HTTP/1.1 200 OK\r\n", "x: y\r\n")],
    ["sends the body slowly", drip("HTTP/1.1 200 OK\r\ncontent-length: 1000000\r\n\r\n", "z")],
    ["sends half of the body", drip("HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\nab", "")],
  ])("an http check times out if the target %s", async (_what, serve) => {
    const server = await listen(serve);
    const clock = new ManualClock();
    const probing = httpProbe({ url: server.url, timeoutMs: 200, clock });
    await until(() => server.received().endsWith("\r\n\r\n"));
    // A few more turns, so that the target can send some data.
    for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setImmediate(resolve));
    clock.advance(199);
    clock.advance(1);
    expect(await probing).toEqual({
      ok: false,
      answered: false,
      failure: "timeout",
      latencyMs: 200,
      output: "timed out after 200 ms",
    });
    await until(() => server.sockets[0]?.destroyed === true);
    expect(clock.pending).toBe(0);
  });

  test("received bytes do not extend the timeout of an http check", async () => {
    const server = await listen((socket) => {
      socket.once("data", () => {
        socket.write("HTTP/1.1 200 OK\r\ncontent-length: 1000\r\n\r\n");
        const timer = setInterval(() => socket.write("."), 10);
        socket.on("close", () => clearInterval(timer));
      });
    });
    const result = await httpProbe({ url: server.url, timeoutMs: 150 });
    expect(result).toMatchObject({ ok: false, output: "timed out after 150 ms" });
  });

  test("an abort ends an http check immediately", async () => {
    const server = await listen(() => {});
    const controller = new AbortController();
    const probing = httpProbe({ url: server.url, timeoutMs, signal: controller.signal });
    await until(() => server.received() !== "");
    controller.abort();
    expect(await probing).toMatchObject({ ok: false, output: "aborted" });
  });
});

describe("invalid HTTP responses", () => {
  test.each([
    ["closes the connection", "", "closed without a reply"],
    ["uses another protocol", "SSH-2.0-OpenSSH\r\n", "not a valid HTTP response"],
    ["closes during the body", "HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nab", "closed during the body"],
    ["sends too long headers", `HTTP/1.1 200 OK\r\nx: ${"y".repeat(600_000)}`, "more than"],
    ["switches protocols", "HTTP/1.1 101 Switching\r\nupgrade: x\r\nconnection: upgrade\r\n\r\n", "status 101"],
  ])("an http check fails if the target %s", async (_what, words, output) => {
    const server = await answering(words);
    const result = await httpProbe({ url: server.url, timeoutMs });
    expect(result.ok).toBe(false);
    expect(result.output).toContain(output);
  });

  test("the output of an http check is one short line without data or the address of the target", async () => {
    const server = await answering(answer("500 s3cret\u0007", "s3cret", "x-reason: s3cret"));
    const { output } = await httpProbe({ url: `${server.url}s3cret?token=s3cret`, timeoutMs });
    expect(output).toBe("status 500");
    const dead = await httpProbe({ url: `http://127.0.0.1:${await deadPort()}/?token=s3cret`, timeoutMs });
    expect(dead.output).not.toMatch(/s3cret|127\.0\.0\.1|[\r\n]/);
    expect(dead.output.length).toBeLessThanOrEqual(OUTPUT_CHARS_MAX);
  });
});

describe("HTTP responses with small violations", () => {
  test.each([
    ["lines that end with LF only", "HTTP/1.1 200 OK\n\nok"],
    ["headers in lines that end with LF only", "HTTP/1.0 200 OK\ncontent-length: 2\n\nok"],
    ["no reason after the status", "HTTP/1.1 200\r\n\r\nok"],
    ["a blank before the colon", "HTTP/1.1 200 OK\r\ncontent-length : 2\r\n\r\nok"],
    ["a header over two lines", "HTTP/1.1 200 OK\r\nx: a\r\n b\r\ncontent-length: 2\r\n\r\nok"],
    ["control characters in a header", "HTTP/1.1 200 OK\r\nx: a\u0001b\r\ncontent-length: 2\r\n\r\nok"],
    [
      "a length and chunks",
      "HTTP/1.1 200 OK\r\ncontent-length: 9\r\ntransfer-encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
    ],
    ["its length twice", "HTTP/1.1 200 OK\r\ncontent-length: 2\r\ncontent-length: 2\r\n\r\nok"],
    ["more data than its length", "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok\r\n"],
  ])("an http check accepts %s", async (_what, words) => {
    const server = await answering(words);
    expect(await httpProbe({ url: server.url, timeoutMs, equals: "ok" })).toMatchObject({ ok: true });
  });
});

describe("large pages", () => {
  test.each([
    ["200 OK", 8 * 1024 * 1024],
    ["500 Internal Server Error", 1024 * 1024],
  ])("a target can write a large page to its end: %s, %i bytes", async (status, bytes) => {
    const ended = Promise.withResolvers<Error | undefined>();
    const server = await listen((socket) => {
      socket.on("error", ended.resolve);
      socket.on("close", () => ended.resolve(undefined));
      socket.once("data", () => {
        socket.write(`HTTP/1.1 ${status}\r\ncontent-length: ${bytes}\r\n\r\n`);
        socket.end(Buffer.alloc(bytes, "x"));
      });
    });
    const result = await httpProbe({ url: server.url, timeoutMs });
    expect(result.output).toBe(`status ${status.slice(0, 3)}`);
    expect(await ended.promise).toBeUndefined();
    expect(server.sockets[0]!.bytesWritten).toBeGreaterThan(bytes);
  });
});

test("an http check reads only a part of an endless body and succeeds", async () => {
  const server = await listen((socket) => {
    socket.once("data", () => {
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      const more = (): void => {
        while (!socket.destroyed && socket.write("x".repeat(16_384)));
      };
      socket.on("drain", more);
      more();
    });
  });
  expect(await httpProbe({ url: server.url, timeoutMs })).toMatchObject({ ok: true, output: "status 200" });
  await until(() => server.sockets[0]?.destroyed === true);
  expect(server.sockets[0]!.bytesWritten).toBeGreaterThanOrEqual(BODY_BYTES_MAX);
});

test.each(["file:///etc/passwd", "gopher://127.0.0.1/", "ftp://127.0.0.1/", "", "no address", "//127.0.0.1"])(
  "X9 an http check refuses the URL '%s'",
  async (url) => {
    expect(await httpProbe({ url, timeoutMs })).toMatchObject({ ok: false, output: "not an http or https address" });
  },
);

test("an http check refuses a URL with a password and does not repeat the password", async () => {
  const result = await httpProbe({ url: "http://me:s3cret@127.0.0.1/", timeoutMs });
  expect(result).toMatchObject({ ok: false, output: "an address with user or password" });
});

test.each([
  "http://169.254.169.254/latest/meta-data/",
  "http://2852039166/",
  "http://0xa9fea9fe/",
  "http://0251.0376.0251.0376/",
  "http://169.254.43518/",
  "http://[::ffff:169.254.169.254]/",
  "http://[fe80::1]/",
  "https://[fd00:ec2::254]/",
])("X9 an http check does not connect to %s", async (url) => {
  expect(await httpProbe({ url, timeoutMs })).toMatchObject({ ok: false, output: "address refused" });
});

test("X9 an http check filters the address of the actual connection, every time", async () => {
  const server = await answering(answer("200 OK"));
  const answers = ["127.0.0.1", "169.254.169.254"];
  const lookup = async () => [{ address: answers.shift()!, family: 4 }];
  const probe = () => httpProbe({ url: `http://rebinding.example:${server.port}/`, timeoutMs, lookup });
  expect(await probe()).toMatchObject({ ok: true });
  expect(await probe()).toMatchObject({ ok: false, output: "address refused" });
  expect(server.sockets).toHaveLength(1);
});

test("an http check removes the brackets of an IPv6 address", async () => {
  const addresses: string[] = [];
  const allow = (address: string): boolean => addresses.push(address) === 0;
  await httpProbe({ url: "http://[::1]:1/", timeoutMs, allow });
  expect(addresses).toEqual(["::1"]);
});

describe("https", () => {
  async function secureServer(): Promise<string> {
    const server = createServer({ cert: CERTIFICATE, key: CERTIFICATE_KEY }, (_request, response) => response.end());
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    });
    return `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  }

  test("X6 an http check refuses a self-signed certificate, regardless of the environment", async () => {
    const url = await secureServer();
    using _warningAboutVariable = vi.spyOn(process, "emitWarning").mockReturnValue();
    const before = process.env["NODE_TLS_REJECT_UNAUTHORIZED"];
    process.env["NODE_TLS_REJECT_UNAUTHORIZED"] = "0";
    onTestFinished(() => {
      if (before === undefined) delete process.env["NODE_TLS_REJECT_UNAUTHORIZED"];
      else process.env["NODE_TLS_REJECT_UNAUTHORIZED"] = before;
    });
    expect(await httpProbe({ url, timeoutMs })).toMatchObject({ ok: false, output: "DEPTH_ZERO_SELF_SIGNED_CERT" });
  });

  test("an http check accepts a trusted certificate only for its names", async () => {
    const url = await secureServer();
    const secureContext = createSecureContext({ ca: CERTIFICATE });
    expect(await httpProbe({ url, timeoutMs, secureContext })).toMatchObject({ ok: true });
    const named = { url, timeoutMs, secureContext, headers: "Host: other.invalid:8443" };
    expect(await httpProbe(named)).toMatchObject({ ok: true });
    const wrongName = { ok: false, output: "ERR_TLS_CERT_ALTNAME_INVALID" };
    expect(await httpProbe({ ...named, tls: "other.invalid" })).toMatchObject(wrongName);
    const elsewhere = { url: url.replace("127.0.0.1", "other.example"), timeoutMs, secureContext };
    const lookup = async () => [{ address: "127.0.0.1", family: 4 }];
    expect(await httpProbe({ ...elsewhere, lookup })).toMatchObject({
      ok: false,
      output: "ERR_TLS_CERT_ALTNAME_INVALID",
    });
  });
});

describe("an http check with showsBody", () => {
  const showsBody = true;

  test.each([
    ["503 Unavailable", "disk\nfull\n", {}, "status 503: disk full"],
    ["503 Unavailable", "", {}, "status 503"],
    ["503 Unavailable", "x".repeat(9_999), {}, "status 503: ".padEnd(OUTPUT_CHARS_MAX, "x")],
    ["200 OK", "down", { contains: "up" }, "status 200, the body lacks the expected text: down"],
    ["200 OK", "fine", {}, "status 200"],
  ])("shows the start of the body only if it fails (case %#)", async (status, body, options, output) => {
    const { url } = await answering(answer(status, body));
    expect(await httpProbe({ url, timeoutMs, showsBody, ...options })).toMatchObject({ output });
  });

  test("is rejected for its status even if the body breaks off", async () => {
    const { url } = await answering(answer("503 Unavailable", "disk full").slice(0, -5));
    const result = await httpProbe({ url, timeoutMs, showsBody });
    expect(result).toMatchObject({ answered: true, failure: "rejected", status: 503, output: "status 503: disk" });
  });

  test("does not show the body of a URL that the target has chosen", async () => {
    const other = await answering(answer("403 Forbidden", "secret"));
    const { url } = await answering(answer("302 Found", "", `location: ${other.url}`));
    expect(await httpProbe({ url, timeoutMs, showsBody, redirects: 1 })).toMatchObject({ output: "status 403" });
  });
});
