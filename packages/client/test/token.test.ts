import { expect, test, vi } from "vitest";
import { connect } from "../src/index.ts";
import { NODE_HEADERS } from "./fake-node.ts";

test("a token is not sent to another machine without https, unless the client is insecure", async () => {
  const fetch = vi.fn<typeof globalThis.fetch>(async () => new Response("v", { headers: NODE_HEADERS }));
  const options = { urls: "http://node.invalid", token: "secret", fetch };
  await expect(connect(options).kv.get("k")).rejects.toThrow("without encryption. Use https, and set DISTER_CA_FILE");
  expect(fetch).not.toHaveBeenCalled();
  await connect({ transport: "http", ...options, insecure: true }).kv.get("k");
  expect(fetch.mock.lastCall![1]!.headers).toMatchObject({ authorization: "Bearer secret" });
});
