import { describe, expect, it } from "vitest";
import { LIMITS } from "../base/limits.ts";
import type { ServiceType } from "./check-types.ts";
import { instanceAddress, instanceIds } from "./instance-id.ts";
import { ServiceSpecSchema } from "./service-schema.ts";

const read = (type: ServiceType, instances: object[]) => ServiceSpecSchema.safeParse({ name: "s", type, instances });
const ids = (type: ServiceType, ...instances: object[]) => read(type, instances).data?.instances.map(({ id }) => id);
const problem = (type: ServiceType, ...instances: object[]) => {
  const { error } = read(type, instances);
  return error?.issues.map(({ path, message }) => `${path.join(".")}: ${message}`).join("; ");
};

describe("the id of an instance", () => {
  it("an instance keeps a configured id", () => {
    expect(ids("tcp", { id: "first", host: "h", port: 1 }, { id: "h:1", host: "g", port: 1 })).toEqual([
      "first",
      "h:1",
    ]);
  });

  it("the default id is the address, with IPv6 in brackets and without a missing port", () => {
    expect(
      ids("tcp", { host: "10.0.0.1", port: 80 }, { host: "::1", port: "80" }, { host: "DB.local", port: " 7 " }),
    ).toEqual(["10.0.0.1:80", "[::1]:80", "DB.local:7"]);
    expect(ids("ttl", { host: "worker", ttlMs: 1_000 }, { host: "fe80::1", ttlMs: 1_000 })).toEqual([
      "worker",
      "[fe80::1]",
    ]);
  });

  it("the default id of an http check is the address in its URL, with the default port", () => {
    const urls = ["http://a/x", "https://b/", "http://c:8080/", "http://[::1]/", "http://A.b:80/?q#f", "https://é/"];
    expect(ids("http", ...urls.map((url) => ({ url })))).toEqual([
      "a:80",
      "b:443",
      "c:8080",
      "[::1]:80",
      "a.b:80",
      "xn--9ca:443",
    ]);
    // The address of the instance takes precedence, because its users connect to it.
    expect(ids("http", { url: "http://checks/", host: "h", port: 1 }, { url: "http://checks/", host: "g" })).toEqual([
      "h:1",
      "g",
    ]);
  });

  it("the default id is the position for an instance without an address, as with a script", () => {
    expect(ids("custom", { script: "/a" }, { script: "/b", host: "h" }, { script: "/c" })).toEqual([
      "instance-0",
      "h",
      "instance-2",
    ]);
  });

  it("instances with the same address get numbered ids, independent of other instances", () => {
    const twin = { host: "h", port: 1 };
    expect(ids("tcp", twin, twin, { host: "g", port: 1 }, twin)).toEqual(["h:1", "h:1#2", "g:1", "h:1#3"]);
    expect(ids("http", { url: "http://h/a" }, { url: "http://h/b" })).toEqual(["h:80", "h:80#2"]);
  });

  it("a default id yields to an equal configured id at any position", () => {
    const plain = { host: "h", port: 1 };
    expect(ids("tcp", plain, { id: "h:1", host: "g", port: 1 })).toEqual(["h:1#2", "h:1"]);
    expect(ids("tcp", plain, plain, { id: "h:1#2", host: "g", port: 1 })).toEqual(["h:1", "h:1#3", "h:1#2"]);
    expect(ids("custom", { script: "/a" }, { id: "instance-0", script: "/b" })).toEqual(["instance-0#2", "instance-0"]);
  });

  it("ids are stable when the same definition, or the reply for it, is registered again", () => {
    const node = [
      { host: "h", port: 1 },
      { host: "h", port: 1 },
      { id: "h:1#2", host: "::1", port: 2 },
    ];
    const once = read("tcp", node).data!;
    expect(read("tcp", node).data).toEqual(once);
    expect(ServiceSpecSchema.parse(once)).toEqual(once);
  });

  it("a repeated id is rejected with the name of the field", () => {
    const twin = { id: "a", host: "h", port: 1 };
    expect(problem("tcp", twin, { ...twin, id: "b" }, twin)).toBe("instances.2.id: a unique id");
  });

  it.each([
    "",
    " ",
    "a b",
    "a\n",
    "\u0000",
    "a\u007f",
    "a\u2028b",
    "\ud800",
    "x".repeat(LIMITS.instanceIdCharsMax + 1),
    1,
    null,
  ])("the instance id %j is rejected", (id) => {
    expect(problem("tcp", { id, host: "h", port: 1 })).toMatch(/^instances\.0\.id: /);
  });

  it.each(["a", "__proto__", "[::1]:80#2", "é/ö?", "\u{1F600}", "x".repeat(LIMITS.instanceIdCharsMax)])(
    "the instance id %j is valid",
    (id) => {
      expect(ids("tcp", { id, host: "h", port: 1 })).toEqual([id]);
    },
  );

  it("an id from the longest address is within the limit, and a longer address is rejected", () => {
    const longest = "h".repeat(255);
    expect(ids("tcp", { host: longest, port: 65_535 })![0]!.length).toBeLessThanOrEqual(LIMITS.instanceIdCharsMax);
    expect(ids("http", { url: `http://${longest}/` })).toEqual([`${longest}:80`]);
    expect(problem("http", { url: `http://${longest}h/` })).toMatch(/^instances\.0\.url: /);
  });

  it("an id from an address is also valid as a configured id: addresses have no control characters and spaces", () => {
    for (const host of ["a\u0001", "a\u007f", "a b", "a\u0085"]) {
      expect(problem("tcp", { host, port: 1 }), JSON.stringify(host)).toMatch(/^instances\.0\.host: /);
    }
  });

  it("as many instances as a service can have get distinct ids for the same address", () => {
    const twins = new Array<object>(LIMITS.serviceInstancesMax).fill({ host: "h", port: "1" });
    expect(new Set(instanceIds(twins)).size).toBe(LIMITS.serviceInstancesMax);
  });
});

describe("the address of an instance", () => {
  it.each([
    [{ host: "h", port: "1", url: "http://other:2/" }, "h", "1"],
    [{ host: "", port: "", url: "https://other/" }, "other", "443"],
    [{ url: "http://[::1]:8080/" }, "::1", "8080"],
    [{ port: "5" }, null, "5"],
    [{ url: "not an address" }, null, null],
    [{}, null, null],
  ])("the address of %j has host %s and port %s", (instance, host, port) => {
    expect(instanceAddress(instance)).toEqual({ host, port });
  });
});
