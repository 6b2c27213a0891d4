import { describe, expect, it } from "vitest";
import { InstanceSpecSchema } from "./instance-schema.ts";
import { ServicesSchema } from "./schemas.ts";
import { parseServices } from "./service-problem.ts";
import { ServiceSpecSchema } from "./service-schema.ts";

const node = (more: object = {}): unknown => ({ host: "h", port: 1, ...more });
const reads = (more: object): boolean => InstanceSpecSchema.safeParse(node(more)).success;

describe("the definition of a service", () => {
  it("a service stores numbers as text and fills in defaults", () => {
    expect(ServiceSpecSchema.parse({ name: "db", type: "TCP", instances: [node({ port: 5432, rise: "3" })] })).toEqual({
      name: "db",
      type: "tcp",
      instances: [
        {
          id: "h:5432",
          host: "h",
          port: "5432",
          weight: "100",
          intervalMs: "2000",
          timeoutMs: "2000",
          rise: "3",
          fall: "2",
        },
      ],
    });
  });

  it("a service is unchanged when it is parsed again, for example from a reply", () => {
    const once = ServiceSpecSchema.parse({
      name: "w",
      type: "http",
      instances: [{ url: "https://h/x?y=1", weight: 0 }],
    });
    expect(ServiceSpecSchema.parse(once)).toEqual(once);
  });

  it.each([
    ["user", { user: "me", pass: "secret" }],
    ["contains", { method: "head", contains: "ok" }],
    ["equals", { method: "HEAD", equals: "ok" }],
  ])("an http check that could never pass is rejected with its field %s", (field, more) => {
    const read = ServiceSpecSchema.safeParse({ name: "w", type: "http", instances: [{ url: "http://h/", ...more }] });
    expect(read.error?.issues.map(({ path }) => path)).toEqual([["instances", 0, field]]);
  });

  it.each(["db", "a.b", "A_1", "x:y", "a-b", "__proto__", "constructor"])("the service name %s is valid", (name) => {
    expect(ServiceSpecSchema.safeParse({ name, type: "tcp", instances: [node()] }).success).toBe(true);
  });

  it.each(["", " ", "a/b", "a b", "*", "a\n", "n".repeat(129)])("the service name %j is rejected", (name) => {
    expect(ServiceSpecSchema.safeParse({ name, type: "tcp", instances: [node()] }).success).toBe(false);
  });

  it.each(["a b", ".a", "", "é", "__proto__"])("the meta name %j is rejected with its path", (name) => {
    const read = InstanceSpecSchema.safeParse(node({ meta: JSON.parse(`{${JSON.stringify(name)}:"x"}`) }));
    expect(read.error?.issues[0]?.path).toEqual(["meta", name]);
  });

  it.each(["h", "10.0.0.1", "::1", "2001:db8::5", "fe80::1%eth0", "höst"])("the host %s is valid", (host) => {
    expect(reads({ host })).toBe(true);
  });

  it.each(["[::1]", "h:80", "10.0.0.1:80", "[::1]:80", "a b", "u@h"])("the host %s is rejected", (host) => {
    expect(reads({ host })).toBe(false);
  });

  it.each([100, "100", " 100 ", 86_400_000])("the interval %j is valid", (intervalMs) => {
    expect(reads({ intervalMs })).toBe(true);
  });

  it.each([
    "0",
    0,
    -1,
    "-1",
    99,
    "99.5",
    100.5,
    "1e3",
    "0x64",
    "1_000",
    "２０００",
    "2000abc",
    "",
    Number.NaN,
    Number.POSITIVE_INFINITY,
    true,
    null,
    [],
    {},
  ])("the interval %j is rejected (X13)", (intervalMs) => {
    expect(reads({ intervalMs })).toBe(false);
  });

  it.each(["http://h/", "https://h:8443/x", "http://[::1]:80/"])("the url %s is valid", (url) => {
    expect(InstanceSpecSchema.safeParse({ url }).success).toBe(true);
  });

  it.each(["h", "//h/", "ftp://h/", "file:///etc/passwd", "gopher://h/", "javascript:alert(1)", "ftp://u:p@h/"])(
    "the url %j is rejected (X9)",
    (url) => {
      expect(InstanceSpecSchema.safeParse({ url }).success).toBe(false);
    },
  );

  it("the login in a url becomes a header, also in a list of checks", () => {
    const given = { url: "http://u:p%40%C3%A4@h/up", headers: "x: 1" };
    const stored = { url: "http://h/up", headers: "Authorization: Basic dTpwQMOk\nx: 1" };
    expect(InstanceSpecSchema.parse(given)).toMatchObject(stored);
    expect(InstanceSpecSchema.parse({ checks: [{ type: "http", ...given }] }).checks).toMatchObject([stored]);
    expect(InstanceSpecSchema.safeParse({ ...given, headers: "******" }).success).toBe(false);
  });
});

describe("the type of a service", () => {
  const reads = (type: string, fields: object): string => {
    const read = ServiceSpecSchema.safeParse({ name: "s", type, instances: [fields] });
    return read.success ? "" : read.error.issues.map(({ path }) => path.join(".")).join();
  };

  it.each([
    ["mysql", { host: "h", port: "3306", user: "root", pass: "", database: "shop" }],
    ["PgSQL", { host: "h", port: 5432, user: "u" }],
    ["redis", { host: "h", port: 6379, pass: "p" }],
    ["grpc", { host: "h", port: 50_051, service: "shop.Cart" }],
    ["custom", { script: "/usr/local/bin/check --all" }],
    ["ttl", { host: "worker-1", ttlMs: 30_000 }],
    ["http", { url: "http://h/", method: "head", headers: "a: b\nc: d", expect: "200-299,401", equals: "" }],
  ])("the type %s is valid", (type, fields) => {
    expect(reads(type, fields)).toBe("");
  });

  it.each([
    ["mysql", { host: "h", port: 1 }, "instances.0.user"],
    ["pgsql", { host: "h", port: 1, user: "" }, "instances.0.user"],
    ["redis", { port: 1 }, "instances.0.host"],
    ["grpc", { host: "h" }, "instances.0.port"],
    ["custom", {}, "instances.0.script"],
    ["ttl", { host: "h" }, "instances.0.ttlMs"],
    ["http", { url: "" }, "instances.0.url"],
    ["ttl", { host: "h", ttlMs: 99 }, "instances.0.ttlMs"],
    ["ftp", { host: "h", port: 1 }, "type"],
    ["http", { url: "http://h/", method: "CONNECT" }, "instances.0.method"],
    ["http", { url: "http://h/", headers: "transfer-encoding: chunked" }, "instances.0.headers"],
    ["http", { url: "http://h/", headers: "a: b\u0000" }, "instances.0.headers"],
    ["http", { url: "http://h/", headers: "a: 1\n".repeat(21) }, "instances.0.headers"],
    ["http", { url: "http://h/", expect: "20x" }, "instances.0.expect"],
    ["http", { url: "http://h/", expect: "299-200" }, "instances.0.expect"],
    ["http", { url: "http://h/", contains: "" }, "instances.0.contains"],
    ["http", { url: "http://h/a\r\nb" }, "instances.0.url"],
    ["redis", { host: "h", port: 1, pass: "a\r\nFLUSHALL" }, "instances.0.pass"],
    ["redis", { host: "h", port: 1, user: "a\n" }, "instances.0.user"],
    ["pgsql", { host: "h", port: 1, user: "u", database: "a\n" }, "instances.0.database"],
    ["grpc", { host: "h", port: 1, service: "a\u007f" }, "instances.0.service"],
    ["redis", { host: "h", port: 1, tls: "a b" }, "instances.0.tls"],
    ["redis", { host: "h", port: 1, tls: 1 }, "instances.0.tls"],
    ["http", { url: "https://h/", tls: true }, "instances.0.tls"],
  ])("type %s with %j is rejected at %s", (type, fields, field) => {
    expect(reads(type, fields)).toBe(field);
  });

  it.each([
    [true, "true"],
    ["true", "true"],
    ["db.example", "db.example"],
    [false, undefined],
  ])("tls %j is stored as text", (tls, kept) => {
    const node = { host: "h", port: 1, tls };
    expect(ServiceSpecSchema.parse({ name: "s", type: "redis", instances: [node] }).instances[0]!.tls).toBe(kept);
  });
});

describe("a registration with very many errors is refused for the first one", () => {
  const fields = (value: unknown) => Object.fromEntries(Array.from({ length: 140_000 }, (_, at) => [`f${at}`, value]));
  const numbers = ["port", "rise", "fall", "intervalMs", "timeoutMs", "weight", "jitter", "forgetMs", "ttl", "lease"];
  const invalid = { id: " ", host: "/", url: "x", ...Object.fromEntries(numbers.map((name) => [name, "x"])) };

  it.each([
    ["invalid instances", Array.from({ length: 10_000 }, () => invalid), /^invalid 0.instances.0.id /],
    ["invalid metadata", [node({ meta: fields("\u0000") })], /^invalid 0.instances.0.meta .* at most 100 names$/],
    ["unknown fields", [node(fields(0))], /^invalid 0.instances.0 .* only known fields$/],
  ])("%s", (_name, instances, message) => {
    expect(() => parseServices(ServicesSchema, [{ name: "s", type: "tcp", instances }])).toThrow(message);
  });
});

it("the setting lastResort is refused on an instance, where only the mark of a reply is ignored", () => {
  const parse = (lastResort: boolean) =>
    ServiceSpecSchema.safeParse({ name: "db", instances: [{ host: "db.invalid", checks: [], lastResort }] });
  expect(parse(false).error?.message).toContain("set lastResort on the service");
  expect(parse(true).data!.instances[0]).not.toHaveProperty("lastResort");
});
