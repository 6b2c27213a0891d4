import { expect, onTestFinished, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";
import { FakeApi } from "./fake-api.ts";

async function started() {
  const api = await FakeApi.start();
  onTestFinished(() => api.close());
  const io = new Capture({ DISTER_URL: api.url });
  return { api, io, bodies: () => api.requests.flatMap(({ body }) => body ?? []) };
}

test("owner rm shows what an owner holds, and deletes it only without --dry-run", async () => {
  const { api, io } = await started();
  const none = { count: 0, first: [] };
  api.on("DELETE /api/v1/owners/shop", {
    keys: { count: 3, first: ["a", "b"] },
    instances: none,
    locks: none,
    leases: 1,
  });
  expect(await run(["owner", "rm", "shop", "--dry-run"], io)).toBe(0);
  expect(io.out).toBe("shop holds:\n  3 keys: a, b, …\n  0 instances\n  0 locks\n  1 lease\n");
  expect(await run(["owner", "rm", "shop"], io)).toBe(0);
  expect(api.requests.map(({ url }) => url)).toEqual(["/api/v1/owners/shop?dryRun=true", "/api/v1/owners/shop"]);
});

test("--quota takes numbers with units, and refuses other text", async () => {
  const { api, io, bodies } = await started();
  api.onList("GET /api/v1/roles", []).on("PUT /api/v1/roles/r", { logId: 1, changed: 1 });
  expect(await run(["role", "set", "r", "kv:read", "--quota", "bytes=2MiB,leases=5", "--quota", "claims=1"], io)).toBe(
    0,
  );
  for (const wrong of ["much", "byte=1", "leases=1KiB"]) {
    expect(await run(["role", "set", "r", "kv:read", "--quota", wrong], io)).toBe(2);
  }
  expect(bodies()).toEqual([
    { name: "r", revision: "none", rules: ["kv:read"], quota: { bytes: 2 * 2 ** 20, leases: 5, claims: 1 } },
  ]);
});
