import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { promisify } from "node:util";
import { type Client, type ClientOptions, connect } from "@dister/client";
import { eventually } from "@dister/testing/internal";
import { logIdIndex } from "@dister/types";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { startTestCluster } from "../src/testing/test-cluster.ts";

const cluster = await startTestCluster(3);
afterAll(() => cluster.stop());

function clientAt(node: number, options: ClientOptions = {}): Client {
  const urls = [...cluster.urls.slice(node), ...cluster.urls.slice(0, node)];
  const client = connect({ urls, timeoutMs: 60_000, onError: () => undefined, ...options });
  onTestFinished(() => client.close());
  return client;
}

const waitingFor = async (name: string) => (await cluster.client.locks({ prefix: name }))[0]?.waiting;

test("a lock takes one log entry to acquire and one to release, also if it must wait", async () => {
  const first = clientAt(0);
  const second = clientAt(1);
  const index = async () => logIdIndex((await first.kv.set("mark", "")).logId);
  const counts: number[] = [];
  // The cluster writes entries of its own now and then.
  for (let round = 0; round < 5; round++) {
    const before = await index();
    const held = await first.lock("counted", { ttlMs: 3_600_000 });
    const waiting = second.lock("counted", { ttlMs: 3_600_000 });
    await eventually(async () => expect(await waitingFor("counted")).toBe(1));
    await held.release();
    await (await waiting).release();
    counts.push((await index()) - before - 1);
  }
  expect(Math.min(...counts)).toBe(4);
});

test("releaseLock aborts the signal of the holder, and the next one gets the lock after its delay", async () => {
  const operator = clientAt(2).namespace("stuck/");
  const held = await clientAt(0).lock("stuck/job", { ttlMs: 3_600_000, delayMs: 3_600_000 });
  const conflict = { code: "DISTER_ERR_CONFLICT" };
  await expect(operator.releaseLock("job", { token: held.token + 1 })).rejects.toMatchObject(conflict);
  const release = `${cluster.urls[0]}/api/v1/locks/${held.name}?lease=${held.id}&token=${held.token + 1}`;
  expect(await (await fetch(release, { method: "DELETE" })).json()).toMatchObject(conflict);

  const aborted = once(held.signal, "abort");
  expect(await operator.releaseLock("job", { token: held.token })).toMatchObject({ token: held.token });
  await aborted;
  await expect(operator.lock("job", { waitMs: 0 })).rejects.toMatchObject({ code: "DISTER_ERR_LOCK_HELD" });
  expect(await operator.releaseLock("job")).toBeNull();

  const ttlMs = 8_000;
  await clientAt(0).lock("stuck/short", { ttlMs });
  const next = operator.lock("short");
  const startMs = performance.now();
  await operator.releaseLock("short");
  await (await next).release();
  expect(performance.now() - startMs).toBeGreaterThan(ttlMs - 100);
});

test("the message of a write reaches reads, the history, and watches", async () => {
  const client = clientAt(1);
  const events = client.watch({ key: "noted" });
  await client.kv.setJson("noted", 1, { message: "first & é" });
  expect((await events.next()).value).toMatchObject({ message: "first & é" });
  await client.txn({ then: [{ op: "put", key: "noted", value: "2", message: "second" }] });
  for await (const event of events) if ("message" in event && event.message === "second") break;
  await client.kv.set("noted", "3", { message: undefined });
  const { current, versions } = await client.kv.history("noted");
  expect([current, ...versions].map((record) => record?.message)).toEqual([undefined, "second", "first & é"]);
});

test("of three replicas, one runs the job of each tick", async () => {
  const replicas = [0, 1, 2].map((node) => clientAt(node));
  const runs: number[] = [];
  for (let tick = 0; tick < 10; tick++) {
    const results = await Promise.all(replicas.map((client) => client.once(`tick/${tick}`, () => runs.push(tick))));
    expect(results.filter(({ ran }) => ran)).toEqual([{ ran: true, value: tick + 1 }]);
  }
  expect(await replicas[0]!.once("tick/0", () => runs.push(0))).toEqual({ ran: false });
  expect(runs).toHaveLength(10);
});

test("the marks of frequent jobs share their leases", async () => {
  const client = clientAt(0);
  const marks = [1, 2, 3].map((tick) => `frequent/${tick}`);
  for (const name of marks) await client.once(name, () => undefined);
  const records = await Promise.all(marks.map((name) => client.kv.record(`${name}.done`)));
  expect(records.map((record) => record?.lease)).toEqual(marks.map(() => records[0]!.lease));
  expect(records[0]!.lease).toBeGreaterThan(0);
});

test("a job that throws is run by a replica that has waited, and not by one that does not wait", async () => {
  const started = Promise.withResolvers<void>();
  const failure = Promise.withResolvers<void>();
  const failing = clientAt(0).once("report", () => {
    started.resolve();
    return failure.promise;
  });
  await started.promise;
  expect(await clientAt(2).once("report", () => "hasty", { waitMs: 0 })).toEqual({ ran: false });
  const waiting = clientAt(1).once("report", () => "sent");
  failure.reject(new Error("no mail"));
  await expect(failing).rejects.toThrow("no mail");
  expect(await waiting).toEqual({ ran: true, value: "sent" });
});

test("a standby leads after a rolling restart of all nodes and the end of the leader's campaign", async () => {
  const leaders: string[] = [];
  const run = (name: string, node: number) =>
    clientAt(node).campaign("cron", () => leaders.push(name), { value: name, ttlMs: 600_000 });
  const first = run("first", 0);
  await eventually(() => expect(first.isLeader).toBe(true));
  const second = run("second", 1);
  await eventually(async () => expect(await waitingFor("cron")).toBe(1));
  for (const node of [1, 2, 0]) await cluster.restart(node);
  expect(leaders).toEqual(["first"]);
  await first.stop();
  await eventually(() => expect(second.isLeader).toBe(true));
  expect([leaders, (await cluster.client.holder("cron"))?.value]).toEqual([["first", "second"], "second"]);
});

test("calls and watches use HTTP behind a proxy with a path that refuses WebSockets", async () => {
  const proxy = createServer((incoming, response) => {
    const { method, headers, url = "" } = incoming;
    const forwarded = request(cluster.urls[0] + url.slice("/dister".length), { method, headers }, (reply) => {
      reply.pipe(response.writeHead(reply.statusCode!, reply.headers));
    });
    response.on("close", () => forwarded.destroy());
    incoming.pipe(forwarded.on("error", () => response.destroy()));
  });
  const upgrades: unknown[] = [];
  proxy.on("upgrade", ({ url }, socket) => {
    upgrades.push(url);
    socket.end("HTTP/1.1 400 Bad Request\r\n\r\n");
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  const client = clientAt(0, { urls: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/dister`, retries: 0 });
  await client.kv.set("proxied", "1");
  for await (const event of client.watch({ key: "proxied" })) {
    if (event.type === "progress") await client.kv.set("proxied", "2");
    if (event.type === "put" && event.value === "2") break;
  }
  expect(upgrades[0]).toBe("/dister/api/v1/ws");
});

test.each([
  ["is idle", 'await client.kv.set("a", "1");'],
  ["has left a watch", 'await client.watch({ key: "a" }).next();'],
  ["has released its lock", 'await client.withLock("b", () => new Promise((resolve) => setTimeout(resolve, 200)));'],
  [
    "is closed with a watch, a lock, and a campaign",
    `await client.lock("closed", { ttlMs: 3_600_000 });
     client.campaign("closed", () => {});
     const loop = (async () => { for await (const event of client.watch({ key: "a" })); })();
     await client.close();
     await loop;`,
  ],
])("a program ends by itself when its client %s", async (_state, code) => {
  const program = `const client = (await import("@dister/client")).connect(); ${code}; console.log("end");`;
  const flags = ["--conditions=@dister/source", "--input-type=module", "--eval", program];
  const env = { DISTER_URL: cluster.urls.join() };
  const output = await promisify(execFile)(process.execPath, flags, { cwd: import.meta.dirname, env });
  expect(output).toEqual({ stdout: "end\n", stderr: "" });
  expect(await cluster.client.locks({ prefix: "closed" })).toEqual([]);
});
