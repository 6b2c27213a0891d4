import { describe, expect, it } from "vitest";
import { CHECK_FIELDS, CheckSchema } from "./check-schema.ts";
import { CHECK_TYPE_NAMES, CHECK_TYPES, type CheckType, checkTypesWith, hasCheckField } from "./check-types.ts";
import { CHECK_TIMING } from "./instance-checks.ts";
import { InstanceSpecSchema } from "./instance-schema.ts";
import { ServicesSchema } from "./schemas.ts";
import { parseServices } from "./service-problem.ts";
import { ServiceSpecSchema } from "./service-schema.ts";

const node = (more: object = {}): unknown => ({ host: "h", port: 1, ...more });
const reads = (more: object): boolean => InstanceSpecSchema.safeParse(node(more)).success;

const readsCheck = (more: object): boolean => CheckSchema.safeParse({ type: "http", ...more }).success;

function errorOf(service: object): string {
  try {
    parseServices(ServicesSchema, [{ name: "s", ...service }]);
    return "";
  } catch (error) {
    return (error as Error).message;
  }
}

describe("the definition of a service", () => {
  it("an instance with only a host and a port gets a TCP check, and an empty list means no check", () => {
    expect(ServiceSpecSchema.parse({ name: "db", instances: [node({ port: 5432 }), node({ checks: [] })] })).toEqual({
      name: "db",
      instances: [
        { id: "h:5432", host: "h", port: 5432, weight: 100, checks: [{ type: "tcp" }] },
        { id: "h:1", host: "h", port: 1, weight: 100, checks: [] },
      ],
    });
  });

  it("an instance without a port must name its checks", () => {
    expect(errorOf({ instances: [{ host: "h" }] })).toMatch(
      /^invalid 0.instances.0.port .* "checks": \[\] means no check$/,
    );
  });

  it.each(Object.keys(CHECK_FIELDS).filter((field) => !["id", "name", "host", "port"].includes(field)))(
    "the field %s of a check is refused on an instance and on a service, with its right place",
    (field) => {
      expect(errorOf({ instances: [node({ [field]: "tcp" })] })).toContain("belongs to a check of an instance");
      expect(errorOf({ [field]: "tcp", instances: [node()] })).toContain("belongs to a check of an instance");
    },
  );

  it.each([
    ...["port", "weight", "lease", "forgetMs"].map((field) => ({ instances: [node({ [field]: "60000" })] })),
    ...["slowStartMs", "forgetMs"].map((field) => ({ [field]: "60000" })),
    ...["port", "redirects", "ttlMs", "intervalMs", "timeoutMs", "rise", "fall", "jitter"].map((field) => ({
      instances: [node({ checks: [{ type: "tcp", [field]: "10" }] })],
    })),
  ])("a number as text is refused in %j", (service) => {
    expect(errorOf(service)).toContain("as a number");
  });

  it("a service is unchanged when it is parsed again, for example from a reply", () => {
    const checks = [{ type: "http", url: "https://h/x?y=1" }];
    const once = ServiceSpecSchema.parse({ name: "w", instances: [{ checks, weight: 0 }] });
    expect(ServiceSpecSchema.parse(once)).toEqual(once);
  });

  it.each([
    ["user", { user: "me" }],
    ["contains", { method: "head", contains: "ok" }],
    ["equals", { method: "HEAD", equals: "ok" }],
  ])("an http check that could never pass is rejected with its field %s", (field, more) => {
    const checks = [{ type: "http", url: "http://h/", ...more }];
    const read = ServiceSpecSchema.safeParse({ name: "w", instances: [{ checks }] });
    expect(read.error?.issues.map(({ path }) => path)).toEqual([["instances", 0, "checks", 0, field]]);
  });

  it.each(["db", "a.b", "A_1", "x:y", "a-b", "__proto__", "constructor"])("the service name %s is valid", (name) => {
    expect(ServiceSpecSchema.safeParse({ name, instances: [node()] }).success).toBe(true);
  });

  it.each(["", " ", "a/b", "a b", "*", "a\n", "n".repeat(129)])("the service name %j is rejected", (name) => {
    expect(ServiceSpecSchema.safeParse({ name, instances: [node()] }).success).toBe(false);
  });

  it.each(["a b", ".a", "", "é", "__proto__"])("the meta name %j is rejected with its path", (name) => {
    const read = InstanceSpecSchema.safeParse(node({ meta: JSON.parse(`{${JSON.stringify(name)}:"x"}`) }));
    expect(read.error?.issues[0]?.path).toEqual(["meta", name]);
  });

  it.each(["h", "10.0.0.1", "::1", "2001:db8::5", "fe80::1%eth0", "xn--hst-sna"])("the host %s is valid", (host) => {
    expect(reads({ host })).toBe(true);
  });

  it.each(["[::1]", "h:80", "10.0.0.1:80", "[::1]:80", "a b", "u@h", "höst", "ｌocalhost"])(
    "the host %s is rejected",
    (host) => {
      expect(reads({ host })).toBe(false);
    },
  );

  it.each([100, 86_400_000])("the interval %j is valid", (intervalMs) => {
    expect(readsCheck({ intervalMs })).toBe(true);
  });

  it.each([
    "0",
    "100",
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
    expect(readsCheck({ intervalMs })).toBe(false);
  });

  it.each(["http://h/", "https://h:8443/x", "http://[::1]:80/"])("the url %s is valid", (url) => {
    expect(readsCheck({ url })).toBe(true);
  });

  it.each(["h", "//h/", "ftp://h/", "file:///etc/passwd", "gopher://h/", "javascript:alert(1)", "ftp://u:p@h/"])(
    "the url %j is rejected (X9)",
    (url) => {
      expect(readsCheck({ url })).toBe(false);
    },
  );

  it("the login in a url becomes a header", () => {
    const given = { url: "http://u:p%40%C3%A4@h/up", headers: "x: 1" };
    const stored = { url: "http://h/up", headers: "Authorization: Basic dTpwQMOk\nx: 1" };
    expect(InstanceSpecSchema.parse({ checks: [{ type: "http", ...given }] }).checks).toMatchObject([stored]);
    expect(readsCheck({ ...given, headers: "******" })).toBe(false);
  });
});

describe("the type of a check", () => {
  const reads = (type: string, fields: object): string => {
    const read = ServiceSpecSchema.safeParse({ name: "s", instances: [{ checks: [{ type, ...fields }] }] });
    return read.success ? "" : [...new Set(read.error.issues.map(({ path }) => path.slice(4).join(".")))].join();
  };

  it.each([
    ["mysql", { host: "h", port: 3306, user: "root", pass: "", database: "shop" }],
    ["pgsql", { host: "h", port: 5432, user: "u" }],
    ["redis", { host: "h", port: 6379, pass: "p" }],
    ["grpc", { host: "h", port: 50_051, service: "shop.Cart" }],
    ["custom", { script: "/usr/local/bin/check --all" }],
    ["ttl", { host: "worker-1", ttlMs: 30_000 }],
    ["http", { url: "http://h/", method: "head", headers: "a: b\nc: d", expect: "200-299,401", equals: "" }],
  ])("the type %s is valid", (type, fields) => {
    expect(reads(type, fields)).toBe("");
  });

  it.each([
    ["mysql", { host: "h", port: 1 }, "user"],
    ["pgsql", { host: "h", port: 1, user: "" }, "user"],
    ["redis", { port: 1 }, "host"],
    ["grpc", { host: "h" }, "port"],
    ["custom", {}, "script"],
    ["ttl", { host: "h" }, "ttlMs"],
    ["http", { url: "" }, "url"],
    ["ttl", { host: "h", ttlMs: 99 }, "ttlMs"],
    ["TCP", { host: "h", port: 1 }, "type"],
    ["tcp", { host: "h", port: 1, ttlMs: 1_000 }, "ttlMs"],
    ["ftp", { host: "h", port: 1 }, "type"],
    ["http", { url: "http://h/", method: "CONNECT" }, "method"],
    ["http", { url: "http://h/", headers: "transfer-encoding: chunked" }, "headers"],
    ["http", { url: "http://h/", headers: "a: b\u0000" }, "headers"],
    ["http", { url: "http://h/", headers: "a: 1\n".repeat(21) }, "headers"],
    ["http", { url: "http://h/", expect: "20x" }, "expect"],
    ["http", { url: "http://h/", expect: "299-200" }, "expect"],
    ["http", { url: "http://h/", contains: "" }, "contains"],
    ["http", { url: "http://h/a\r\nb" }, "url"],
    ["redis", { host: "h", port: 1, pass: "a\r\nFLUSHALL" }, "pass"],
    ["redis", { host: "h", port: 1, user: "a\n" }, "user"],
    ["pgsql", { host: "h", port: 1, user: "u", database: "a\n" }, "database"],
    ["grpc", { host: "h", port: 1, service: "a\u007f" }, "service"],
    ["redis", { host: "h", port: 1, tls: "a b" }, "tls"],
    ["redis", { host: "h", port: 1, tls: 1 }, "tls"],
    ["http", { url: "https://h/", tls: true }, "tls"],
    ["http", { url: "http://h/", tls: "h" }, "tls"],
  ])("type %s with %j is rejected at %s", (type, fields, field) => {
    expect(reads(type, fields)).toBe(field);
  });

  it.each([true, false, "db.example"])("tls %j is stored as it is", (tls) => {
    expect(CheckSchema.parse({ type: "redis", tls }).tls).toBe(tls);
  });
});

describe("a registration with very many errors is refused for the first one", () => {
  const fields = (value: unknown) => Object.fromEntries(Array.from({ length: 140_000 }, (_, at) => [`f${at}`, value]));
  const numbers = ["port", "rise", "fall", "intervalMs", "timeoutMs", "weight", "jitter", "forgetMs", "ttl", "lease"];
  const invalid = { id: " ", host: "/", url: "x", ...Object.fromEntries(numbers.map((name) => [name, "x"])) };

  it.each([
    ["invalid instances", Array.from({ length: 10_000 }, () => invalid), /^invalid 0.instances.0.id /],
    ["invalid metadata", [node({ meta: fields("\u0000") })], /^invalid 0.instances.0.meta .* at most 100 names$/],
    ["unknown fields", [node(fields(0))], /^invalid 0.instances.0.f0 .* a known field/],
  ])("%s", (_name, instances, message) => {
    expect(() => parseServices(ServicesSchema, [{ name: "s", instances }])).toThrow(message);
  });
});

it("the setting lastResort is refused on an instance, where only the mark of a reply is ignored", () => {
  const parse = (lastResort: boolean) =>
    ServiceSpecSchema.safeParse({ name: "db", instances: [{ host: "db.invalid", checks: [], lastResort }] });
  expect(parse(false).error?.message).toContain("set lastResort on the service");
  expect(parse(true).data!.instances[0]).not.toHaveProperty("lastResort");
});

describe("the fields of each type of check", () => {
  const SAMPLES: Record<Exclude<keyof typeof CHECK_FIELDS, "type">, unknown> = {
    ...{ id: "a", name: "a", notes: "a", host: "h", port: 2, user: "a", pass: "a", database: "a" },
    ...{ tls: "a", verify: false, loopback: false, service: "a", script: "a", result: "exit-code" },
    ...{
      url: "/a",
      method: "PUT",
      headers: "a: b",
      body: "a",
      redirects: 1,
      expect: "204",
      contains: "a",
      equals: "a",
    },
    ...{ ttlMs: 5_000, intervalMs: 5_000, timeoutMs: 5_000, rise: 5, fall: 5, jitter: 5 },
  };
  const errorWith = (type: CheckType, more: object) => {
    const needed = Object.fromEntries(CHECK_TYPES[type].needs.map((field) => [field, SAMPLES[field]]));
    return errorOf({ instances: [node({ checks: [{ type, ...needed, ...more }] })] });
  };

  it.each(CHECK_TYPE_NAMES)("a %s check accepts its own fields, and refuses each other one by name", (type) => {
    for (const [field, value] of Object.entries(SAMPLES)) {
      const expected = hasCheckField(type, field) ? /^$/ : new RegExp(`checks.0.${field}.*no value for type ${type}`);
      const needed = type === "http" && field === "tls" ? { url: "https://h/" } : {};
      expect(errorWith(type, { ...needed, [field]: value }), field).toMatch(expected);
    }
  });

  it("every field belongs to a type, and a tcp check has no url", () => {
    expect(Object.keys(SAMPLES).filter((field) => checkTypesWith(field).length === 0)).toEqual([]);
    expect(errorWith("tcp", { url: "/health", expect: "200" })).toContain("Remove url, or use the type http");
  });

  it("an http check with a whole URL has no address of its own", () => {
    expect(errorWith("http", { url: "http://a.invalid/", port: 2 })).toContain("no value unless url is a path");
  });

  it("the empty texts and the default timing of the routes of 2018 count as no value", () => {
    expect(errorWith("ttl", { user: "", pass: "", tls: false, ...CHECK_TIMING })).toBe("");
  });
});
