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

test.each([
  ["kv.set", "ifModifyIndex"],
  ["kv.set", "fence"],
  ["kv.setJson", "ifModifyIndex"],
  ["kv.setJson", "fence"],
  ["kv.delete", "ifModifyIndex"],
  ["kv.delete", "fence"],
  ["releaseLock", "token"],
])("%s refuses the condition %s if it is undefined, instead of dropping it", async (name, condition) => {
  const method = new Map(methodsOf(client)).get(name)!;
  const result = method(...ARGUMENTS[name]!, { [condition]: undefined });
  await expect(result).rejects.toThrow(`invalid ${condition}: got undefined`);
});
