import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { connect, type RolloutOptions, type RolloutProgress } from "@dister/client";
import { configReports, reportsMeta, rolloutKey, trialKey } from "@dister/model";
import { until } from "@dister/testing/system";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { startTestNode } from "../src/testing/index.ts";
import { standIn } from "./stand-in.ts";

const node = await startTestNode();
const { kv, rollouts, services } = node.client;
afterAll(() => node.stop());

/** Returns the values of a trial that its history or a replay of its changes still shows. */
async function remainsOfTrial(key: string): Promise<unknown[]> {
  const reply = await fetch(`${node.url}/watch?k=${trialKey(key)}&from=0&recent=1&previous=1&wait=0`);
  const { data } = (await reply.json()) as { data: { events: unknown[] } };
  return [...data.events, ...(await kv.history(trialKey(key))).versions];
}

let serviceCount = 0;

/** A service whose instances fail their check with the value "harmful", and refuse the value "invalid". */
async function startService(count: number) {
  const service = `shop${++serviceCount}`;
  const key = `${service}/env`;
  await kv.setJson(key, "old");
  async function startInstance() {
    const client = connect({ urls: node.url, onError: () => undefined });
    const server = createServer((_request, response) =>
      response.writeHead(values.at(-1) === "harmful" ? 500 : 200).end(),
    );
    const values: string[] = [];
    onTestFinished(() => client.close().then(() => void server.close()));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const check = { type: "http", url: "/", intervalMs: 100, timeoutMs: 800, fall: 2 } as const;
    const registration = await client.register(service, server, { check });
    function use(value: unknown): string | undefined {
      if (value === "invalid") return "it cannot use this value";
      values.push(String(value));
      return undefined;
    }
    await standIn(client, registration, { key, detectionMs: 1_000, use });
    const { id } = registration.instance!;
    const report = async () =>
      configReports((await services.get(service))!.instances.find((one) => one.id === id)?.meta)[0];
    await registration.ready();
    return { id, client, values, report };
  }
  const instances = await Promise.all(Array.from({ length: count }, () => startInstance()));
  const roll = (value: string, options: RolloutOptions = {}) =>
    rollouts.run({ service, key, value: JSON.stringify(value) }, { soakMs: 1_000, ...options });
  const histories = () => instances.map(({ values }) => values.join()).sort();
  return { service, key, instances, startInstance, roll, histories };
}

test("a good value reaches the instances stage by stage, and is stored last, without a second change", async () => {
  const { service, key, instances, roll, histories } = await startService(4);
  await kv.set(trialKey(key), "left by a mistake");
  const seen: unknown[] = [];
  const verify = async () =>
    seen.push([instances.filter(({ values }) => values.includes("new")).length, await kv.getJson(key)]);
  const rollout = await roll("new", { verify });
  expect(seen).toEqual([1, 2, 4].map((count) => [count, "old"]));
  expect([await kv.getJson(key), await kv.get(trialKey(key))]).toEqual(["new", undefined]);
  expect(await remainsOfTrial(key)).toEqual([]);
  expect(await rollouts.get(service)).toEqual({ ...rollout, status: "done" });
  for (const { report } of instances) await until(async () => (await report())?.version === 2);
  expect(histories()).toEqual(Array(4).fill("old,new"));
});

test.each([
  ["fails a check", "harmful", {}, "its check fails: status 500", "old,harmful,old"],
  ["an instance refuses", "invalid", {}, "it cannot use this value", "old"],
  [
    "fails the verification",
    "new",
    { verify: () => Promise.reject(new Error("no orders")) },
    "no orders",
    "old,new,old",
  ],
])("a value that %s does not pass the first stage, and is undone", async (_name, value, options, reason, history) => {
  const { service, key, roll, histories } = await startService(3);
  await expect(roll(value, options)).rejects.toMatchObject({
    code: "DISTER_ERR_ROLLOUT",
    details: { status: "failed", reason: expect.stringContaining(reason) },
  });
  expect(histories()).toEqual(["old", "old", history]);
  expect(await remainsOfTrial(key)).toEqual([]);
  expect(await kv.record(key)).toMatchObject({ version: 1 });
  expect(JSON.stringify([await rollouts.get(service), await services.get(service)])).not.toContain(`\\"${value}\\"`);
});

test("a soak does not end with the last result of an observer that has died", async () => {
  const { service, key, histories } = await startService(2);
  let diedAtMs: number | undefined;
  async function forward(request: IncomingMessage, response: ServerResponse) {
    const { method, url } = request;
    const sent = method === "GET" ? {} : { body: await text(request), headers: { "content-type": "application/json" } };
    const reply = await fetch(node.url + url, { method: method!, ...sent });
    const silence = diedAtMs === undefined ? "" : `"silentMs":${Date.now() - diedAtMs},`;
    response.writeHead(reply.status, { "content-type": "application/json" });
    response.end((await reply.text()).replaceAll('"latencyMs":', `${silence}$&`));
  }
  const proxy = createServer((request, response) => void forward(request, response).catch(() => response.destroy()));
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const client = connect({ urls: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`, transport: "http" });
  onTestFinished(() => client.close().then(() => void proxy.close()));
  const onProgress = ({ rollout }: RolloutProgress) => {
    if (rollout.phase === "soaking") diedAtMs ??= Date.now();
  };
  const rolled = client.rollouts.run(
    { service, key, value: '"new"' },
    { soakMs: 1_000, stageTimeoutMs: 3_000, onProgress },
  );
  await expect(rolled).rejects.toThrow("it did not become healthy with the change within 3");
  expect(histories().filter((history) => history.includes("new"))).toHaveLength(1);
});

type Started = Awaited<ReturnType<typeof startService>>;

test.each<[string, string, (started: Started) => Promise<unknown>]>([
  ["a plain write", "conflict", ({ key }) => kv.setJson(key, "other")],
  ["an abort", "aborted", ({ service }) => rollouts.abort(service)],
  ["the deletion of its trial", "aborted", ({ key }) => kv.delete(trialKey(key))],
  ["the end of its lease", "interrupted", ({ service }) => endLease(service)],
  ["the end of a changed instance", "failed", ({ instances }) => changed(instances).client.close()],
])("%s in its last step ends a rollout as %s, and its value is not stored", async (_name, status, interfere) => {
  const started = await startService(2);
  const { service, key, roll } = started;
  const rolled = roll("new", { stages: ["100%"], verify: () => interfere(started) });
  await expect(rolled).rejects.toMatchObject({ code: "DISTER_ERR_ROLLOUT", details: { status } });
  const stored = await kv.getJson(key);
  expect([stored === "new", (await rollouts.get(service))?.status]).toEqual([false, status]);
  expect(await remainsOfTrial(key)).toEqual([]);
  await until(() => started.instances.at(-1)!.values.at(-1) === stored);
});

function changed(instances: Started["instances"]) {
  return instances.find(({ values }) => values.includes("new"))!;
}

async function endLease(service: string): Promise<void> {
  const { lease } = (await node.client.holder(rolloutKey(service)))!;
  const headers = { "content-type": "application/json" };
  await fetch(`${node.url}/lease`, { method: "DELETE", headers, body: JSON.stringify([lease]) });
}

test("a newcomer has the stored value until the end, and so has config()", async () => {
  const { key, startInstance, roll } = await startService(1);
  const validate = (value: unknown) => ({ value });
  using config = await node.client.config(key, { "~standard": { version: 1, vendor: "test", validate } });
  let newcomer: Awaited<ReturnType<typeof startInstance>> | undefined;
  await roll("new", {
    stages: ["100%"],
    async verify() {
      newcomer = await startInstance();
      expect([newcomer.values, config.value]).toEqual([["old"], "old"]);
    },
  });
  await until(() => newcomer!.values.at(-1) === "new" && config.value === "new");
});

test.each([
  ["uses the trial of another key", { key: "other", trial: 1 }],
  ["is being replaced", { key: "other", isChanging: true }],
] as const)("a rollout does not begin while an instance %s", async (_name, other) => {
  const { service, key, roll } = await startService(0);
  const meta = reportsMeta([{ key }, other].map((report) => ({ ...report, startId: "start" })));
  await using _changing = await node.client.register(service, { host: "127.0.0.1", port: 1 }, { meta });
  const controller = new AbortController();
  let readCount = 0;
  const onProgress = () => void (++readCount > 2 && controller.abort(new Error("still waiting")));
  await expect(roll("new", { onProgress, signal: controller.signal })).rejects.toThrow("still waiting");
  expect(await rollouts.get(service)).toBeUndefined();
});

test("a second rollout of a service is refused, and an aborted signal undoes the first", async () => {
  const { service, roll, histories } = await startService(1);
  const controller = new AbortController();
  async function verify(): Promise<void> {
    await expect(roll("other")).rejects.toThrow(`another rollout for ${service} is running`);
    controller.abort(new Error("stop"));
  }
  await expect(roll("new", { verify, signal: controller.signal })).rejects.toThrow("stop");
  expect(await rollouts.get(service)).toMatchObject({ status: "aborted" });
  await until(() => histories()[0] === "old,new,old");
  await expect(rollouts.abort(service)).rejects.toThrow(`no rollout for ${service} is running`);
});

test("an instance that is out of use is skipped; one that follows no trial blocks, and so does a short soak", async () => {
  const { service, key, instances, roll } = await startService(2);
  const [skipped, serving] = instances;
  await services.setMode({ name: service, id: skipped!.id, mode: "maintenance" });
  expect(await rollouts.plan({ service, key, value: "1" })).toMatchObject({
    stages: [
      { step: "prepare", instances: [{ id: serving!.id }] },
      { instances: [{ id: serving!.id }] },
      { instances: [] },
      { instances: [] },
    ],
    skipped: [{ id: skipped!.id }],
  });
  await expect(roll("new", { soakMs: 999 })).rejects.toThrow("invalid soak: got 999 ms, expected at least 1000 ms");
  await expect(roll("new", { ifModifyIndex: 1 })).rejects.toThrow(`${key} was changed in the meantime`);
  await expect(rollouts.run({ service })).rejects.toThrow("1 of 1 instances of shop");
  await using _plain = await node.client.register(service, { host: "127.0.0.1", port: 1 });
  await expect(roll("new")).rejects.toThrow(
    /1 of 2 instances of .* do not follow .*: 127.0.0.1:1\. .*config\(\).*kv put/,
  );
  expect(await rollouts.get(service)).toBeUndefined();
});

test("a rollout goes on without a critical instance that disappears before it has seen the trial", async () => {
  const { service, key, roll, histories } = await startService(1);
  const meta = reportsMeta([{ key, startId: "dead" }]);
  const check = { type: "tcp", intervalMs: 100, timeoutMs: 800, fall: 1 } as const;
  const dead = await node.client.register(service, { host: "127.0.0.1", port: 1 }, { meta, check });
  await roll("new", { onProgress: ({ rollout }) => void (rollout.stages[0]?.instances && dead.leave()) });
  expect(histories()).toEqual(["old,new"]);
});

/** Returns the rollouts of a client that passes some of its requests to a function. */
function intercepted(marker: string, send: (url: Parameters<typeof fetch>[0], init: RequestInit) => Promise<Response>) {
  const client = connect({
    urls: node.url,
    retries: 0,
    onError: () => undefined,
    fetch: (input, init) => {
      const isMarked = JSON.stringify([input, init?.body]).includes(marker);
      return isMarked ? send(input, init!) : fetch(input, init);
    },
  });
  onTestFinished(() => client.close());
  return client.rollouts;
}

test("a rollout whose last step is repeated after the cluster has forgotten it does not claim that the key is unchanged", async () => {
  const { service, key } = await startService(1);
  const sleeping = intercepted("done", async (url, init) => {
    const headers = new Headers(init.headers);
    headers.set("x-request-id", "forgotten");
    await fetch(url, { ...init, headers });
    // As by a later rollout.
    await kv.delete(rolloutKey(service));
    return await fetch(url, init);
  });
  const rolled = sleeping.run({ service, key, value: '"new"' }, { soakMs: 1_000 });
  await expect(rolled).rejects.toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME" });
  expect(await kv.getJson(key)).toBe("new");
});

test("a rollout that loses the cluster while it takes its lock is interrupted, and has no unknown outcome", async () => {
  const cut = intercepted("/lock", (url, init) => fetch(url, init).then(() => Promise.reject(new Error("reset"))));
  await expect(cut.run({ service: "cut" })).rejects.toMatchObject({ details: { status: "interrupted" } });
});
