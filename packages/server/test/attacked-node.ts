import { type Logger, NO_LOGGER } from "@dister/types";

import { afterAll, afterEach, beforeAll, expect } from "vitest";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";
import { errorOf } from "./raw-error.ts";
import { exchange, type RawReply } from "./raw-http.ts";

let cluster: MemoryCluster;
export let node: TestNode;
const errors: string[] = [];
const logger: Logger = { ...NO_LOGGER, error: (message) => void errors.push(message) };

/** Starts {@link node} for a test file, and checks after each test that the node is unharmed. */
export function useAttackedNode(): void {
  beforeAll(async () => {
    cluster = new MemoryCluster({ loggerOf: () => logger });
    [node] = (await cluster.bootstrap(1)) as [TestNode];
  });
  afterAll(() => cluster.close());

  afterEach(async () => {
    // The node still accepts writes and reads, and has not stopped.
    expect((await request(node, "POST", "/api/v1/batch/set-keys", { still: "here" })).status).toBe(200);
    expect((await request(node, "GET", "/api/v1/values/still")).body).toBe("here");
    expect([node.fatal, errors]).toEqual([[], []]);
  });
}

export const HEAD = ["Host: localhost", "Content-Type: application/json"];

/** Sends a raw body with its length. */
export function send(method: string, path: string, body: string | Buffer): Promise<RawReply> {
  const bytes = Buffer.from(body);
  const head = [`${method} ${path} HTTP/1.1`, ...HEAD, `Content-Length: ${bytes.length}`, "Connection: close", "", ""];
  return exchange(node.url, Buffer.concat([Buffer.from(head.join("\r\n")), bytes]));
}

/** Expects an error reply without internal details. */
export function expectError(reply: RawReply, status: number, code: string, message: RegExp = /./): void {
  const body = errorOf(reply);
  expect([reply.status, body.code]).toEqual([status, code]);
  expect(body).toEqual({
    detail: expect.stringMatching(message),
    code,
    details: expect.any(Object),
  });
  expect(body.detail).not.toMatch(/\bat .*[:/]\d+|node_modules|\.ts\b|Error:|undefined|\[object/);
  expect(body.detail.length).toBeLessThan(600);
}
