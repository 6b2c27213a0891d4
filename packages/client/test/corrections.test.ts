import { expect, test } from "vitest";
import { FakeService } from "./fake-service.ts";

const NO_LEADER = { status: 503, code: "DISTER_ERR_NO_LEADER" };

/** A balancer over the instances a and b in the preferred zone, and x in another. */
async function start() {
  const service = new FakeService();
  service.preferredZone = "east";
  for (const id of "abx") await service.set(id, { zone: id === "x" ? "west" : "east" });
  const client = service.connect();
  const balancer = await client.balancer("orders");
  const pass = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) await service.pass(1_000);
  };
  const correct = (ids: string, health = "unreachable", definedIndex = 1): void => {
    service.corrections = ids.split("").map((id) => ({ id, definedIndex, health }));
  };
  const picked = (): string => [...new Set(Array.from({ length: 100 }, () => balancer.pick().id))].sort().join("");
  return { service, client, balancer, pass, correct, picked };
}

test("while the watch makes progress, the node is not asked for corrections", async () => {
  const { service, pass } = await start();
  await pass(60);
  expect(service.correctionsCount).toBe(0);
});

test("choices follow the node's corrections, also out of the zone, until the node has none", async () => {
  const { service, client, pass, correct, picked } = await start();
  service.failure = NO_LEADER;
  correct("a");
  await pass(13);
  expect(picked()).toBe("b");
  const states: unknown[] = [];
  client.onStateChange((state) => void states.push(state));
  const count = service.correctionsCount;
  correct("ab");
  await pass(2);
  expect(picked()).toBe("x");
  correct("b");
  await pass(2);
  expect([picked(), service.correctionsCount - count, states]).toEqual(["a", 4, []]);

  service.failure = undefined;
  await pass(10);
  expect([service.waitingCount, picked()]).toEqual([1, "a"]);
  correct("");
  await pass(2);
  const lastCount = service.correctionsCount;
  await pass(20);
  expect([picked(), service.correctionsCount]).toEqual(["ab", lastCount]);
});

test("a process that starts in an outage gets the corrected instances from its node, and later those of the watch", async () => {
  const service = new FakeService();
  for (const id of "abcx") await service.set(id, { zone: id === "x" ? "west" : "east" });
  Object.assign(service, { failure: NO_LEADER, hasStaleState: true, preferredZone: "east" });
  service.corrections = [{ id: "a", definedIndex: 1, health: "unreachable" }];
  const starting = service.connect().balancer("orders");
  await service.wake();
  for (let second = 0; second < 3; second++) await service.pass(1_000);
  const balancer = await starting;
  const ids = (): string => balancer.instances.map(({ id }) => id).join("");
  expect([ids(), balancer.pick().id]).toEqual(["bc", expect.stringMatching(/[bc]/)]);
  for (let second = 0; second < 20; second++) await service.pass(1_000);
  expect([ids(), service.stateCount]).toEqual(["bc", 1]);

  await service.remove("b");
  await service.remove("x");
  service.failure = undefined;
  while (service.waitingCount === 0) await service.pass(1_000);
  expect(ids()).toBe("c");
});

test("a process that starts just after an outage has its node's corrections from its first choice, and until they end", async () => {
  const service = new FakeService();
  for (const id of "abc") await service.set(id);
  const closed = (id: string) => ({ id, definedIndex: 1, health: "unreachable" });
  Object.assign(service, { isCorrecting: true, corrections: [closed("a")] });
  const balancer = await service.connect().balancer("orders");
  const lists = [balancer.instances.map(({ id }) => id).join("")];
  balancer.onChange((instances) => void lists.push(instances.map(({ id }) => id).join("")));
  for (const corrections of [[], [], [closed("b")], []]) {
    service.corrections = corrections;
    await service.pass(1_000);
  }
  expect(lists).toEqual(["bc", "abc", "ac", "abc"]);

  service.isCorrecting = false;
  await service.pass(1_000);
  const count = service.correctionsCount;
  await service.pass(60_000);
  expect(service.correctionsCount).toBe(count);
});

test("the first choice has the corrections although an earlier question for them is still open", async () => {
  const service = new FakeService();
  for (const id of "ab") await service.set(id);
  Object.assign(service, { failure: NO_LEADER, isDeaf: true });
  const firstChoice = service
    .connect()
    .balancer("orders")
    .then(({ instances }) => instances.map(({ id }) => id));
  while (service.correctionsCount === 0) await service.pass(100);
  const corrections = [{ id: "a", definedIndex: 1, health: "unreachable" }];
  Object.assign(service, { failure: undefined, isDeaf: false, isCorrecting: true, corrections });
  for (let step = 0; step < 50; step++) await service.pass(100);
  expect(await firstChoice).toEqual(["b"]);
});

test("a process with several nodes takes stale instances only when its watch has had the time for all of them", async () => {
  const service = new FakeService();
  await service.set("a");
  Object.assign(service, { failure: "silent", hasStaleState: true });
  const client = service.connect({ urls: ["http://127.0.0.1:1", "http://127.0.0.1:2"], timeoutMs: 10_000 });
  const starting = client.balancer("orders");
  await service.wake();
  for (let second = 0; second < 5; second++) await service.pass(1_000);
  expect(service.correctionsCount).toBe(0);
  for (let second = 0; second < 4; second++) await service.pass(1_000);
  expect((await starting).pick().id).toBe("a");
});

test("corrections never empty a choice, end a drain, or apply to another registration", async () => {
  const { service, pass, correct, picked } = await start();
  await service.set("x", { zone: "west", mode: "draining" });
  service.failure = NO_LEADER;
  correct("ab", "critical");
  await pass(13);
  expect(picked()).toBe("ab");
  correct("a", "critical", 2);
  await pass(2);
  expect(picked()).toBe("ab");
  service.corrections = ["a", "b", "x"].map((id) => ({
    id,
    definedIndex: 1,
    health: id === "x" ? "warning" : "critical",
  }));
  await pass(2);
  expect(picked()).toBe("ab");
});

test("a node of 0.6.0 is rarely asked, and the choices stay", async () => {
  const { service, pass, picked } = await start();
  service.failure = NO_LEADER;
  service.corrections = undefined;
  await pass(60);
  expect([picked(), service.correctionsCount]).toEqual(["ab", 2]);
});

test("when the watch is back, listeners never get an instance that both the node and the cluster have taken out", async () => {
  const { service, balancer, pass, correct } = await start();
  const lists: string[] = [];
  balancer.onChange((instances) => void lists.push(instances.map(({ id }) => id).join("")));
  service.failure = NO_LEADER;
  correct("a");
  await pass(13);
  await service.set("a", { zone: "east", health: "critical" });
  service.failure = undefined;
  await pass(10);
  expect([service.waitingCount, lists]).toEqual([1, ["b"]]);
});

/** Returns a balancer whose watch is back after an outage, and whose node still takes out the instance a. */
async function afterOutage() {
  const started = await start();
  const { service, pass, correct } = started;
  service.failure = NO_LEADER;
  correct("a");
  await pass(13);
  service.failure = undefined;
  while (service.waitingCount === 0) await pass(1);
  return started;
}

test("an instance that the node still takes out stays out through the new state of a recovered cluster", async () => {
  const { service, picked } = await afterOutage();
  await service.compacted(() => service.set("a", { zone: "east", definedIndex: 9 }));
  expect([service.stateCount, picked()]).toEqual([2, "b"]);
});

test("an instance stays out if the watch of a restarted node is back before its corrections", async () => {
  const { service, pass, correct, picked } = await start();
  service.failure = NO_LEADER;
  correct("a");
  await pass(13);
  service.isRestarting = true;
  await pass(60);
  service.failure = undefined;
  while (service.waitingCount === 0) await pass(1);
  expect(picked()).toBe("b");
  service.isRestarting = false;
  await pass(20);
  expect(picked()).toBe("b");
});

test("a process follows the corrections of a node that was down for the whole outage", async () => {
  const { service, pass, correct, picked } = await start();
  service.failure = NO_LEADER;
  service.isRestarting = true;
  await pass(60);
  service.failure = undefined;
  while (service.waitingCount === 0) await pass(1);
  service.isRestarting = false;
  correct("a");
  await pass(2);
  expect(picked()).toBe("b");
});

test("beside a watch that is back, a correction brings back no instance that the cluster has taken out", async () => {
  const { service, balancer, pass, correct } = await afterOutage();
  for (const id of "bx") await service.set(id, { health: "critical" });
  service.corrections!.push({ id: "b", definedIndex: 1, health: "passing" });
  await pass(2);
  expect(balancer.instances.map(({ id }) => id)).toEqual(["a"]);
  correct("a");
  await service.set("a", { health: "critical" });
  expect(balancer.instances).toEqual([]);
});

test("a correction ends after an outage if the node no longer answers for it", async () => {
  const { service, pass, picked } = await afterOutage();
  service.corrections = undefined;
  await pass(20);
  expect(picked()).toBe("ab");
});

test("the drain of a corrected instance waits for its open request", async () => {
  const { service, balancer, pass, correct } = await start();
  const work = Promise.withResolvers<string>();
  const used: string[] = [];
  const result = balancer.use(({ id }) => {
    used.push(id);
    return work.promise;
  });
  await service.wake();
  service.failure = NO_LEADER;
  correct(used[0]!);
  await pass(13);
  expect(service.busy).toBe("");
  await service.set(used[0]!, { zone: "east", mode: "draining" });
  service.failure = undefined;
  await pass(10);
  expect(service.busy).toBe(used[0]);
  work.resolve("done");
  await result;
  await service.wake();
  expect(service.busy).toBe("");
});
