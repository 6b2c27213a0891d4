import { expect, test } from "vitest";
import { registrationNeeds } from "./registration-needs.ts";
import { ServiceSpecSchema } from "./service-schema.ts";

const CONNECTING = ["tcp", "http", "mysql", "pgsql", "redis", "grpc"];

/** Each way to define a check of an instance's own address. */
function definitionsFor(host: string): object[] {
  const url = `http://${host.includes(":") ? `[${host.replace(/%.*/, "")}]` : host}:8080/`;
  const fieldsOf = (type: string) => (type === "http" ? { url } : type.endsWith("sql") ? { user: "u" } : {});
  return [
    { instances: [{ host, port: 8080, checks: [{ type: "tcp", host, port: 8080 }] }] },
    ...CONNECTING.map((type) => ({ instances: [{ host, port: 8080, checks: [{ type, ...fieldsOf(type) }] }] })),
  ];
}

const needsChecks = (definition: object): boolean =>
  registrationNeeds([ServiceSpecSchema.parse({ name: "web", ...definition })]).some(({ right }) => right === "checks");

test.each([
  ...["127.0.0.1", "127.9.9.9", "127.1", "2130706433", "0x7f.1", "0177.0.0.1", "0.0.0.0", "0", "127.0.0.1."],
  ...["::1", "::", "0:0:0:0:0:0:0:1", "::1%lo", "::ffff:127.0.0.1", "::FFFF:7f00:1", "::ffff:0.0.0.0"],
  ...["localhost", "LOCALHOST.", "a.localhost"],
])("every check of %s needs the right checks", (host) => {
  expect(definitionsFor(host).filter((one) => !needsChecks(one))).toEqual([]);
});

// These addresses are only parsed.
test.each(["192.0.2.1", "2001:db8::1", "web.invalid", "localhost.invalid"])(
  "no check of %s itself needs it",
  (host) => {
    expect(definitionsFor(host).filter(needsChecks)).toEqual([]);
  },
);

test("a check of an instance without an address needs it", () => {
  expect(needsChecks({ instances: [{ checks: [{ type: "http", url: "http://web.invalid/" }] }] })).toBe(true);
});

test("a loopback address without a probe does not need it", () => {
  expect(needsChecks({ instances: [{ host: "127.0.0.1", checks: [{ type: "ttl", ttlMs: 1_000 }] }] })).toBe(false);
});

test("a check with a method that writes needs it", () => {
  const needs = (method: string) =>
    needsChecks({ instances: [{ host: "web.invalid", port: 80, checks: [{ type: "http", url: "/", method }] }] });
  expect(["get", "HEAD", "OPTIONS", "post", "DELETE"].map(needs)).toEqual([false, false, false, true, true]);
});
