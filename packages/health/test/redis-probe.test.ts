import { expect, test } from "vitest";
import { redisProbe } from "../src/index.ts";
import { listen } from "./servers.ts";

const host = "127.0.0.1";
const timeoutMs = 30_000;

test("a redis check without a password sends only PING", async () => {
  const server = await listen((socket) => socket.once("data", () => socket.write("+PONG\r\n")));
  expect(await redisProbe({ host, port: server.port, timeoutMs })).toMatchObject({ ok: true, output: "PONG" });
  expect(server.received()).toBe("*1\r\n$4\r\nPING\r\n");
});

test("a redis check with a user and no password logs in with an empty one", async () => {
  const server = await listen((socket) => socket.once("data", () => socket.write("+OK\r\n+PONG\r\n")));
  expect(await redisProbe({ host, port: server.port, user: "me", timeoutMs })).toMatchObject({ ok: true });
  expect(server.received()).toBe("*3\r\n$4\r\nAUTH\r\n$2\r\nme\r\n$0\r\n\r\n*1\r\n$4\r\nPING\r\n");
});

test("a redis check sends a password as one string, regardless of its characters", async () => {
  const server = await listen((socket) => socket.once("data", () => socket.write("+OK\r\n+PONG\r\n")));
  const pass = '$4 "*1" ü';
  expect(await redisProbe({ host, port: server.port, user: "me", pass, timeoutMs })).toMatchObject({ ok: true });
  const sent = Buffer.from(server.received(), "latin1").toString("utf8");
  expect(sent).toBe(`*3\r\n$4\r\nAUTH\r\n$2\r\nme\r\n$10\r\n${pass}\r\n*1\r\n$4\r\nPING\r\n`);
});

test.each([
  ["-LOADING s3cret\r\n", "error LOADING"],
  ["-S3CRET no\r\n", "error reply"],
  ["$4\r\nPONG\r\n", "invalid reply"],
  [":1\r\n", "invalid reply"],
  [`+${"P".repeat(2_000)}`, "invalid reply"],
])("a redis check fails with the reply %j: %s", async (words, output) => {
  const server = await listen((socket) => socket.once("data", () => socket.write(words)));
  expect(await redisProbe({ host, port: server.port, timeoutMs })).toMatchObject({ ok: false, output });
});

test("X9 a redis check does not connect to a link-local address", async () => {
  const options = { host: "169.254.169.254", port: 6379, timeoutMs };
  expect(await redisProbe(options)).toMatchObject({ ok: false, output: "address refused" });
});
