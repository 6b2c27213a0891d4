import { describe, expect, test } from "vitest";
import type { Balancer, BalancerOptions } from "../src/index.ts";
import { FakeService } from "./fake-service.ts";

/** The ids of all instances that a balancer returns, each once. */
function picked(balancer: Balancer): string {
  return [...new Set(Array.from({ length: 200 }, (_, at) => balancer.pick(`key ${at}`).id))].sort().join("");
}

async function opened(ids: string, options: BalancerOptions = {}) {
  const service = new FakeService();
  for (const id of ids) await service.set(id);
  const client = service.connect();
  return { service, client, balancer: await client.balancer("orders", options) };
}

describe.each(["weighted", "round-robin", "hash", "first"] as const)("a balancer with policy %s", (policy) => {
  test.each([
    ["critical", { health: "critical" }, "1 critical"],
    ["unchecked", { health: "unknown" }, "1 not checked yet"],
    ["on a failing machine", { machineChecks: "critical" }, "1 critical"],
    ["draining", { mode: "draining" }, "1 draining"],
    ["in maintenance", { mode: "maintenance" }, "1 in maintenance"],
    ["of weight 0", { weight: 0 }, "1 with weight 0"],
  ] as const)("avoids an instance that is %s, and names the cause if there is no other", async (_, fields, cause) => {
    const { service, client, balancer } = await opened("ab", { policy });
    expect(picked(balancer)).toContain("a");
    await service.set("a", fields);
    expect(picked(balancer)).toBe("b");
    expect(picked(await service.connect().balancer("orders", { policy }))).toBe("b");
    await service.remove("b");
    expect(() => balancer.pick("k")).toThrow(`service 'orders' has no eligible instance: ${cause}`);
    await expect(client.fetch("http://orders/")).rejects.toThrow(cause);
  });

  test.each([{ health: "unreachable" }, { health: "silent" }, { machineChecks: "unknown" }] as const)(
    "uses and lists instances with %j only while no instance passes",
    async (fields) => {
      const { service, balancer } = await opened("abc", { policy });
      const listed = () => balancer.instances.map(({ id }) => id).join("");
      for (const id of "ab") await service.set(id, fields);
      expect([picked(balancer), listed()]).toEqual(["c", "c"]);
      await service.set("c", { health: "critical" });
      expect([picked(balancer), listed()]).toEqual([policy === "first" ? "a" : "ab", "ab"]);
    },
  );

  test("uses only instances with all tags and meta values", async () => {
    const { service, balancer } = await opened("a", { policy, tags: ["v2", "eu"], meta: { zone: "1" } });
    await service.set("b", { tags: ["v2"], meta: { zone: "1" } });
    await service.set("c", { tags: ["v2", "eu"], meta: { zone: "2" } });
    expect(() => balancer.pick("k")).toThrow("has no eligible instance: 3 filtered out");
    await service.set("d", { tags: ["eu", "v2", "other"], meta: { zone: "1" } });
    expect(picked(balancer)).toBe("d");
  });
});

test("policy first follows a new order, and prefer excludes no instance", async () => {
  const { service, balancer } = await opened("ab", { policy: "first", prefer: ["eu"] });
  expect(picked(balancer)).toBe("a");
  await service.set("a", { position: 2 });
  expect(picked(balancer)).toBe("b");
  await service.set("c", { position: 3, tags: ["eu"] });
  expect(picked(balancer)).toBe("c");
});

test.each([
  [{ tag: "v2" }, "unknown option tag."],
  [{ tags: "v2" }, "invalid tags: got string"],
  [{ meta: { zone: 1 } }, "invalid meta"],
  [{ policy: "fastest" }, "invalid policy: got fastest"],
  [{ prefer: ["eu"] }, "the option prefer needs the policy first"],
])("a balancer refuses the options %j", async (options: object, message) => {
  await expect(new FakeService().connect().balancer("orders", options)).rejects.toThrow(message);
});

describe("the table of a service", () => {
  test("is shared by all balancers of a client, and dropped after ten minutes without use", async () => {
    const { service, client, balancer } = await opened("a");
    const second = await client.balancer("orders", { policy: "first" });
    balancer.close();
    balancer.close();
    await service.pass(700_000);
    expect([picked(second), service.stateCount, service.waitingCount]).toEqual(["a", 1, 1]);
    second.close();
    await service.pass(590_000);
    expect(service.waitingCount).toBe(1);
    await service.pass(30_000);
    expect(service.waitingCount).toBe(0);
    expect([picked(await client.balancer("orders")), service.stateCount]).toEqual(["a", 2]);
  });

  test("is dropped soon if the service does not exist", async () => {
    const service = new FakeService();
    await expect(service.connect().fetch("http://typo/")).rejects.toThrow("no service named 'typo'");
    await service.pass(20_000);
    expect(service.waitingCount).toBe(0);
  });

  test("keeps the process alive only while the first call waits", async () => {
    const service = new FakeService();
    await service.set("a");
    let holds = 0;
    const keepAlive = () => {
      holds++;
      return () => void holds--;
    };
    const opening = service.connect({}, { keepAlive }).balancer("orders");
    expect(holds).toBe(1);
    await opening;
    await service.set("b");
    expect(holds).toBe(0);
  });

  test("serves through an outage of any length", async () => {
    const { service, balancer } = await opened("ab");
    service.failure = { status: 503, code: "DISTER_ERR_NO_LEADER" };
    await service.pass(900_000);
    expect(picked(balancer)).toBe("ab");
  });

  test("is replaced after missed changes", async () => {
    const { service, balancer } = await opened("ab");
    expect(picked(balancer)).toBe("ab");
    await service.compacted(() => Promise.all([service.remove("a"), service.set("c")]));
    await service.wake();
    expect([picked(balancer), service.stateCount]).toEqual(["bc", 2]);
  });

  test("makes calls wait for at most timeoutMs, then fail at once, and work when the cluster answers", async () => {
    const service = new FakeService();
    await service.set("a");
    service.failure = "silent";
    const client = service.connect({ timeoutMs: 3_000 });
    let balancer: Balancer | undefined;
    void client.balancer("orders").then((one) => (balancer = one));
    await service.pass(2_999);
    expect(balancer).toBeUndefined();
    await service.pass(1);
    const message = "service 'orders' has no eligible instance: its instances are not known yet";
    expect(() => balancer!.pick()).toThrow(message);
    await expect(client.fetch("http://orders/")).rejects.toThrow(message);
    service.failure = undefined;
    await service.pass(10_000);
    expect(picked(balancer!)).toBe("a");
  });

  test("does not make a call wait if a node refuses its watch", async () => {
    const service = new FakeService();
    service.failure = { status: 403, code: "DISTER_ERR_FORBIDDEN" };
    const failing = service.connect().fetch("http://orders/");
    await expect(failing).rejects.toMatchObject({ cause: { code: "DISTER_ERR_FORBIDDEN" } });
  });

  test("ends with its client", async () => {
    const { service, client, balancer } = await opened("a");
    await client.close();
    await service.wake();
    expect([service.waitingCount, service.clock.pending]).toEqual([0, 0]);
    expect(() => balancer.pick()).toThrow(expect.objectContaining({ code: "DISTER_ERR_CLOSED" }));
    await expect(client.fetch("http://orders/")).rejects.toMatchObject({ code: "DISTER_ERR_CLOSED" });
  });
});

test("last resorts are used only if there is no other instance, which is reported once", async () => {
  const { service, balancer } = await opened("abc");
  const silent = { health: "silent" } as const;
  await service.set("a", silent);
  await service.set("c", { ...silent, mode: "draining" });
  expect(picked(balancer)).toBe("b");
  await service.set("b", silent);
  expect(picked(balancer)).toBe("ab");
  expect(service.errors.map(({ message }) => message)).toEqual([expect.stringContaining("as a last resort")]);
  await service.set("a");
  expect(picked(balancer)).toBe("a");
  for (const id of "ab") await service.set(id, { health: "critical" });
  expect(() => balancer.pick()).toThrow("2 critical");
});

describe("ejection", () => {
  const fail = (balancer: Balancer, id: string, count = 5) => {
    for (let at = 0; at < count; at++) balancer.report({ id }, false);
  };

  test("follows five consecutive failures, and lasts longer each time", async () => {
    const { service, balancer } = await opened("ab");
    fail(balancer, "a", 4);
    balancer.report({ id: "a" }, true);
    fail(balancer, "a", 4);
    expect(picked(balancer)).toBe("ab");
    for (const [count, ms] of [
      [1, 10_000],
      [5, 20_000],
    ] as const) {
      fail(balancer, "a", count);
      await service.pass(ms - 1);
      expect(picked(balancer)).toBe("b");
      await service.pass(1);
      expect(picked(balancer)).toBe("ab");
    }
  });

  test("affects at most half of the eligible instances: those that failed last", async () => {
    const { service, balancer } = await opened("abcd");
    for (const id of "abc") fail(balancer, id);
    expect(picked(balancer)).toBe("ad");
    for (const id of "abd") await service.set(id, { health: "critical" });
    expect(picked(balancer)).toBe("c");
  });

  test("ends when the instance registers again", async () => {
    const { service, balancer } = await opened("ab");
    fail(balancer, "a");
    expect(picked(balancer)).toBe("b");
    await service.set("a", { port: 81 });
    expect(picked(balancer)).toBe("ab");
  });
});

describe("the list of a balancer", () => {
  const ids = (instances: Balancer["instances"]) => instances.map(({ id }) => id).join("");

  test("has an event for each of its changes, and for nothing else", async () => {
    const { service, balancer } = await opened("ab", { policy: "first", prefer: ["eu"] });
    const lists: string[] = [];
    balancer.onChange((instances) => lists.push(ids(instances)));
    for (let at = 0; at < 5; at++) balancer.report({ id: "a" }, false);
    await service.set("c", { health: "critical" });
    await service.compacted(() => service.set("a"));
    expect([ids(balancer.instances), lists]).toEqual(["ab", []]);
    await service.set("c", { tags: ["eu"] });
    await service.set("a", { mode: "draining" });
    await service.set("b", { port: 81 });
    await service.compacted(() => service.remove("c"));
    await service.remove("b");
    balancer.close();
    await service.set("d");
    expect([balancer.instances, lists]).toEqual([[], ["cab", "cb", "cb", "b", ""]]);
  });

  test("holds a drain until the promises of all listeners have settled", async () => {
    const { service, balancer } = await opened("ab");
    const closing = Promise.withResolvers<void>();
    balancer.onChange(() => expect.fail("a bug"));
    balancer.onChange(() => closing.promise);
    await service.set("a", { mode: "draining" });
    expect([service.busy, service.errors]).toMatchObject(["a", [{ message: "a bug" }]]);
    closing.resolve();
    await service.wake();
    expect(service.busy).toBe("");
  });
});

test("a drain waits for the work of use(), also after its balancer has closed", async () => {
  const { service, balancer } = await opened("a");
  const work = Promise.withResolvers<void>();
  const result = balancer.use(() => work.promise);
  await service.wake();
  balancer.close();
  await service.pass(700_000);
  await service.set("a", { mode: "draining" });
  expect(service.busy).toBe("a");
  work.reject(new Error("no luck"));
  await expect(result).rejects.toThrow("no luck");
  await service.wake();
  expect(service.busy).toBe("");
});
