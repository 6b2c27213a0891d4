// The errors of the library name a field as the application has written it.

import { connect, isDisterError, ReplyError, type ServiceDefinition } from "@dister/client";
import { afterAll, expect, test } from "vitest";

import { MemoryCluster } from "../../../../packages/server/test/memory-cluster.ts";

const cluster = new MemoryCluster();
const [node] = await cluster.bootstrap(1);
const client = connect({ urls: node!.url });
afterAll(() => client.close().then(() => cluster.close()));

const ADDRESS = { host: "127.0.0.1", port: 1 };
const service = (fields: object): ServiceDefinition => ({ name: "node", instances: [ADDRESS], ...fields });
const instance = (fields: object) => service({ instances: [{ ...ADDRESS, ...fields }] });

/** Returns the path of the field that a call is refused for. */
async function refusedField(call: Promise<unknown>): Promise<string | undefined> {
  const error = await call.catch((thrown: unknown) => thrown);
  if (!isDisterError(error, "DISTER_ERR_INVALID")) throw new Error("the call was not refused", { cause: error });
  const field = String(error.details["field"]);
  expect(error.message).toContain(`invalid ${field}: got `);
  return field.split(" ")[0];
}

const WRONG_FIELDS: Record<string, [parent: string, ServiceDefinition]> = {
  instances: ["0", service({ instances: [] })],
  weight: ["0.instances.0", instance({ weight: -1 })],
  intervalMs: ["0.instances.0.checks.0", instance({ checks: [{ type: "tcp", intervalMs: -1 }] })],
  timeoutMs: ["0.instances.0.checks.0", instance({ checks: [{ type: "tcp", timeoutMs: -1 }] })],
  ttlMs: ["0.instances.0.checks.0", instance({ checks: [{ type: "ttl" }] })],
  forgetMs: ["0", service({ forgetMs: -1 })],
  slowStartMs: ["0", service({ slowStartMs: -1 })],
};

test.each(Object.entries(WRONG_FIELDS))(
  "an error names the field %s of a service",
  async (name, [parent, definition]) => {
    expect(await refusedField(client.services.replace(definition))).toBe(`${parent}.${name}`);
    expect(await refusedField(client.services.register([definition]))).toBe(`${parent}.${name}`);
  },
);

const LONG = "x".repeat(2_000);
const WRONG_PARAMETERS: Record<string, (() => Promise<unknown>)[]> = {
  key: [() => client.subscribers({ key: LONG })],
  limit: [() => client.kv.history("a", { limit: 0 })],
  ttlMs: [
    () => client.kv.set("a", "", { ttlMs: 1 }),
    () => client.txn({ ttlMs: 1 }),
    () => client.tokens.create({ name: "a", rules: ["admin"], ttlMs: 1 }),
    () => client.nodes.invite({ ttlMs: 1 }),
    () => client.lease({ ttlMs: 1 }),
  ],
  minWaitMs: [
    () => client.services.setMode({ name: "a", id: "a", mode: "active" }, { minWaitMs: -1 }),
    () => client.nodes.drain("a", { minWaitMs: -1 }),
  ],
  tags: [() => client.balance("a", { tags: [LONG] })],
  waitMs: [() => client.lock("a", { waitMs: -1 }), () => client.nodes.drain("a", { waitMs: -1 })],
  delayMs: [() => client.lock("a", { delayMs: -1 })],
};

test.each(Object.keys(WRONG_PARAMETERS))("an error names the parameter %s", async (name) => {
  for (const call of WRONG_PARAMETERS[name]!) expect(await refusedField(call())).toBe(name);
});

test.each([
  ["weight", { weight: 1e9 }],
  ["checks.0.url", { check: "//" }],
  ["checks.0.intervalMs", { check: { type: "tcp", intervalMs: 1 } }],
  ["checks.0.intervalMs", { check: [{ type: "tcp", intervalMs: 1 }] }],
] as const)("an error of register names the field %s of its instance, for %j", async (name, options) => {
  // If the node takes seconds to answer, `register` resolves, and the error goes to `onError`.
  const { promise, reject } = Promise.withResolvers();
  await using own = connect({ urls: node!.url, onError: reject });
  own.register("web", ADDRESS, options).catch(reject);
  expect(await refusedField(promise)).toBe(name);
});

test.each([
  ["0.instances.0.priority", instance({ priority: -1 })],
  ["0.instances.0.meta.priority", instance({ meta: { priority: 1 } })],
  ["0.instances.0.meta.a.node", instance({ meta: { "a.node": 1 } })],
  ["0.node", service({ node: [ADDRESS] })],
])("%s keeps its name, because the application has written it", async (field, definition) => {
  expect(await refusedField(client.services.replace(definition))).toBe(field);
});

test("an error is a reply, and has the names of the service and the instance", async () => {
  const call = client.services.replace(instance({ id: "a.priority.b", weight: -1 }));
  await expect(call).rejects.toBeInstanceOf(ReplyError);
  await expect(call).rejects.toThrow(
    'invalid 0.instances.0.weight (service "node", instance "a.priority.b"): got -1, expected a weight',
  );
});
