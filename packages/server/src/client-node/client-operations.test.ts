import { expect, test, vi } from "vitest";
import { Bench } from "../../test/cache-bench.ts";
import { ClientOperations } from "./client-operations.ts";
import { ownTokenWithoutServer } from "./unchecked-tokens.ts";

test("only the node's own token is recognized, and only without a server", () => {
  const without = { following: null, hasTokens: true };
  expect(["own", "other", "", undefined].map(ownTokenWithoutServer(without, "own"))).toEqual([
    true,
    false,
    false,
    false,
  ]);
  expect(ownTokenWithoutServer(without, undefined)(undefined)).toBe(false);
  expect(ownTokenWithoutServer({ ...without, following: "S" }, "own")("own")).toBe(false);
});

test("the status without a server names no callers, and only the services that a server has let the token read", async () => {
  const bench = await Bench.start();
  for (const name of ["web", "db"]) await bench.register(name, "active");
  await bench.service("web");
  bench.cache.use("two", "named other");
  await bench.deliver();
  await bench.cutOff();
  const instances = ["db", "web"].map((service) => ({ service, id: "a", reason: "portClosed" }));
  const operations = new ClientOperations({ cache: bench.cache } as never);
  vi.spyOn(operations, "view", "get").mockReturnValue({ corrections: { count: 2, instances }, callers: [{}] } as never);
  const named = (secret: string) => operations.ownStatus(secret).corrections!.instances.map(({ service }) => service);
  expect(["one", "two", "three"].map(named)).toEqual([["web"], ["db", "web"], []]);
  expect(operations.ownStatus("one").callers).toEqual([]);
});
