import { expect, test } from "vitest";
import { FakeService } from "./fake-service.ts";

test("watchState yields complete states with their changes, and a new copy after missed changes", async () => {
  const service = new FakeService();
  await service.set("a");
  await service.set("b");
  const states = service.connect().watchState({ service: "orders" });
  const next = async () => (await states.next()).value!;

  const first = await next();
  expect([...first.entries.keys()]).toEqual(["orders/a", "orders/b"]);
  expect(first.changes).toBeUndefined();

  const logId = await service.remove("a");
  const second = await next();
  expect(second).toMatchObject({ logId, changes: [{ id: "a", instance: null }] });
  expect(second.entries, "a change does not copy the entries").toBe(first.entries);

  await service.compacted(() => Promise.all([service.remove("b"), service.set("c", { weight: 7 })]));
  const third = await next();
  expect([...third.entries]).toMatchObject([["orders/c", { instance: { weight: 7 } }]]);
  expect(third.changes).toBeUndefined();
  expect([...second.entries.keys()], "the earlier state stays complete").toEqual(["orders/b"]);

  await states.return();
  await service.wake();
  expect(service.waitingCount).toBe(0);
});
