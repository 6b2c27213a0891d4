import { expect, test, vi } from "vitest";
import { assertOptions } from "../src/connection/settings.ts";
import { connect } from "../src/index.ts";
import { ARGUMENTS, methodsOf } from "./client-methods.ts";

const fetch = vi.fn<typeof globalThis.fetch>(() => Promise.reject(new Error("a request was sent")));
const client = connect({ urls: "http://dister.invalid", token: "", fetch, retries: 0, timeoutMs: 1_000 });

test("the table of this test has every method of a client", () => {
  expect(new Set(methodsOf(client).map(([name]) => name))).toEqual(new Set(Object.keys(ARGUMENTS)));
});

test.each(methodsOf(client).filter(([name]) => ARGUMENTS[name]))(
  "%s refuses an unknown option, and sends nothing",
  async (name, method) => {
    const call = async (): Promise<unknown> => {
      const result = method(...ARGUMENTS[name]!, { cas: 0 }) as Partial<AsyncGenerator>;
      return await (result.next?.() ?? result);
    };
    await expect(call()).rejects.toThrow(/^unknown option cas\. The options are: (\w+, \w+|signal$)/);
    expect(fetch).not.toHaveBeenCalled();
  },
);

test.each(methodsOf(client).filter(([name]) => name.includes(".")))("%s accepts a signal", async (name, method) => {
  const result = method(...ARGUMENTS[name]!, { cas: 0 }) as Partial<AsyncGenerator>;
  await expect(result.next?.() ?? result).rejects.toThrow(/The options are: .*signal/);
});

test("the compiler refuses a list of options that differs from their type", () => {
  const options: { a?: 1; b?: 1 } = {};
  assertOptions(options, ["a", "b"]);
  // @ts-expect-error: b is missing.
  assertOptions(options, ["a"]);
  // @ts-expect-error: c is not an option.
  assertOptions(options, ["a", "b", "c"]);
});

test("the options of other methods are refused, and so is a second key in place of the options", async () => {
  const { kv } = client;
  await expect(kv.set("k", "v", JSON.parse('{"ttl":1000}'))).rejects.toThrow(
    /unknown option ttl\. The options are: .*ttlMs/,
  );
  await expect(kv.get("k", JSON.parse('{"requestId":"r"}'))).rejects.toThrow("unknown option requestId.");
  await expect(kv.delete("k", JSON.parse('{"ifAbsent":true}'))).rejects.toThrow("unknown option ifAbsent.");
  await expect(kv.delete("a", JSON.parse('"b"'))).rejects.toThrow("invalid options: got string, expected an object");
});

type Field = Record<string, undefined>;
const inOptions = (name: string) => (field: Field) => [...ARGUMENTS[name]!, field];
const inInstance = (field: Field) => [{ name: "s", instances: [{ id: "a", ...field }] }];
const SET_FIELDS = ["ifModifyIndex", "fence", "ifAbsent", "lease", "ttlMs", "keep"];

/** The fields that protect a call, by method, and the arguments that contain such a field. Default: in the options. */
const PROTECTING: [method: string, fields: string[], toArguments?: (field: Field) => unknown[]][] = [
  ["kv.set", SET_FIELDS],
  ["kv.set", SET_FIELDS, (field) => [{ k: "v" }, field]],
  ["kv.setJson", SET_FIELDS],
  ["kv.delete", ["ifModifyIndex", "fence"]],
  ["txn", ["compare", "ttlMs"], (field) => [field]],
  ["txn", ["lease", "autoPurge"], (field) => [{ then: [{ op: "put", key: "k", value: "v", ...field }] }]],
  ["txn", ["lease", "autoPurge"], (field) => [{ else: [{ op: "put", key: "k", value: "v", ...field }] }]],
  [
    "txn",
    ["is", "value", "createIndex", "modifyIndex", "lease", "exists"],
    (field) => [{ compare: [{ key: "k", exists: true, ...field }] }],
  ],
  ["txn", ["token"], (field) => [{ compare: [{ lock: "l", ...field }] }]],
  ["lock", ["delayMs"]],
  ["withLock", ["delayMs"]],
  ["campaign", ["delayMs"]],
  ["once", ["delayMs"]],
  ["releaseLock", ["token"]],
  ["services.register", ["lease", "revision"], inInstance],
  ["services.replace", ["lease", "revision"], inInstance],
  ["services.register", ["revision"], (field) => [{ name: "s", instances: [], ...field }]],
  ["services.setMode", ["lease"], (field) => [{ name: "s", id: "a", mode: "draining", ...field }]],
  ["tokens.create", ["ttlMs", "quota"], (field) => [{ name: "t", ...field }]],
  ["roles.set", ["revision"], (field) => [{ name: "r", rules: [], ...field }]],
  ["owners.remove", ["dryRun"], (field) => [{ name: "t", ...field }]],
  ["nodes.invite", ["role", "ttlMs"]],
  ["nodes.leave", ["dryRun"]],
];

test.each(
  PROTECTING.flatMap(([name, fields, toArguments = inOptions(name)]) =>
    fields.map((field) => [name, field, toArguments({ [field]: undefined })] as const),
  ),
)("%s refuses %s if it is undefined, instead of dropping it", async (name, field, args) => {
  const method = new Map(methodsOf(client)).get(name)!;
  await expect(async () => method(...args)).rejects.toThrow(`invalid ${field}: got undefined`);
  expect(fetch).not.toHaveBeenCalled();
});

test("kv.set with pairs refuses options in the place that they have after a single key", async () => {
  const set = new Map(methodsOf(client)).get("kv.set")!;
  await expect(set({ k: "v" }, undefined, { lease: 7 })).rejects.toThrow("a third argument");
});

test.each(methodsOf(client).filter(([name]) => ARGUMENTS[name]))(
  "%s refuses an argument after its options, and sends nothing",
  async (name, method) => {
    const call = async (...last: unknown[]): Promise<unknown> => {
      const result = method(...ARGUMENTS[name]!, ...last) as Partial<AsyncGenerator>;
      return await (result.next?.() ?? result);
    };
    await expect(call({}, { timeoutMs: 1 })).rejects.toThrow("invalid argument after the options");
    await expect(call(undefined, undefined, 5_000)).rejects.toThrow("invalid argument after the options");
    await expect(call({ cas: 0 }, undefined)).rejects.toThrow("unknown option cas");
    expect(fetch).not.toHaveBeenCalled();
  },
);

test("the methods of a namespace reject an argument after their options", async () => {
  const methods = new Map(methodsOf(client.namespace("shop/")));
  await expect(methods.get("kv.set")!("k", "v", {}, { ttlMs: 1 })).rejects.toThrow("argument after the options");
  await expect(methods.get("lock")!("l", {}, { waitMs: 1 })).rejects.toThrow("argument after the options");
});

test("a method can be the callback of map, which also passes an index and the array", async () => {
  expect([{ retries: 0 }, { retries: 1 }].map(client.createFetch.bind(client))).toHaveLength(2);
  expect(["a/", "b/"].map(client.namespace.bind(client))).toHaveLength(2);
  const other = connect({ urls: "http://dister.invalid" });
  await Promise.all(["SIGTERM"].map(other.close.bind(other)));
});
