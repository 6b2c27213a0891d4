import { describe, expect, it } from "vitest";
import { urlAddress } from "../addresses/host-and-port.ts";
import { LIMITS } from "../base/limits.ts";
import { instanceIds } from "./instance-id.ts";
import { ServiceSpecSchema } from "./service-schema.ts";

const read = (instances: object[]) => ServiceSpecSchema.safeParse({ name: "s", instances });
const ids = (...instances: object[]) => read(instances).data?.instances.map(({ id }) => id);
const problem = (...instances: object[]) => {
  const { error } = read(instances);
  return error?.issues.map(({ path, message }) => `${path.join(".")}: ${message}`).join("; ");
};

describe("the id of an instance", () => {
  it("an instance keeps a configured id", () => {
    expect(ids({ id: "first", host: "h", port: 1 }, { id: "h:1", host: "g", port: 1 })).toEqual(["first", "h:1"]);
  });

  it("the default id is the address, with IPv6 in brackets and without a missing port", () => {
    expect(ids({ host: "10.0.0.1", port: 80 }, { host: "::1", port: 80 }, { host: "DB.local", port: 7 })).toEqual([
      "10.0.0.1:80",
      "[::1]:80",
      "DB.local:7",
    ]);
    expect(ids({ host: "worker", checks: [] }, { host: "fe80::1", checks: [] })).toEqual(["worker", "[fe80::1]"]);
  });

  it("the default id is the position for an instance without an address, as with a script", () => {
    expect(
      ids(
        { checks: [{ type: "custom", script: "/a" }] },
        { checks: [{ type: "custom", script: "/b" }], host: "h" },
        { checks: [{ type: "custom", script: "/c" }] },
      ),
    ).toEqual(["instance-0", "h", "instance-2"]);
  });

  it("instances with the same address get numbered ids, independent of other instances", () => {
    const twin = { host: "h", port: 1 };
    expect(ids(twin, twin, { host: "g", port: 1 }, twin)).toEqual(["h:1", "h:1#2", "g:1", "h:1#3"]);
  });

  it("a default id yields to an equal configured id at any position", () => {
    const plain = { host: "h", port: 1 };
    expect(ids(plain, { id: "h:1", host: "g", port: 1 })).toEqual(["h:1#2", "h:1"]);
    expect(ids(plain, plain, { id: "h:1#2", host: "g", port: 1 })).toEqual(["h:1", "h:1#3", "h:1#2"]);
    expect(
      ids(
        { checks: [{ type: "custom", script: "/a" }] },
        { id: "instance-0", checks: [{ type: "custom", script: "/b" }] },
      ),
    ).toEqual(["instance-0#2", "instance-0"]);
  });

  it("ids are stable when the same definition, or the reply for it, is registered again", () => {
    const node = [
      { host: "h", port: 1 },
      { host: "h", port: 1 },
      { id: "h:1#2", host: "::1", port: 2 },
    ];
    const once = read(node).data!;
    expect(read(node).data).toEqual(once);
    expect(ServiceSpecSchema.parse(once)).toEqual(once);
  });

  it("a repeated id is rejected with the name of the field", () => {
    const twin = { id: "a", host: "h", port: 1 };
    expect(problem(twin, { ...twin, id: "b" }, twin)).toBe("instances.2.id: a unique id");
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
    expect(problem({ id, host: "h", port: 1 })).toMatch(/^instances\.0\.id: /);
  });

  it.each(["a", "__proto__", "[::1]:80#2", "é/ö?", "\u{1F600}", "x".repeat(LIMITS.instanceIdCharsMax)])(
    "the instance id %j is valid",
    (id) => {
      expect(ids({ id, host: "h", port: 1 })).toEqual([id]);
    },
  );

  it("an id from the longest address is within the limit, and a longer address is rejected", () => {
    const longest = "h".repeat(255);
    expect(ids({ host: longest, port: 65_535 })![0]!.length).toBeLessThanOrEqual(LIMITS.instanceIdCharsMax);
    expect(problem({ host: `${longest}h`, port: 1 })).toMatch(/^instances\.0\.host: /);
  });

  it("an id from an address is also valid as a configured id: addresses have no control characters and spaces", () => {
    for (const host of ["a\u0001", "a\u007f", "a b", "a\u0085"]) {
      expect(problem({ host, port: 1 }), JSON.stringify(host)).toMatch(/^instances\.0\.host: /);
    }
  });

  it("as many instances as a service can have get distinct ids for the same address", () => {
    const twins = new Array<object>(LIMITS.serviceInstancesMax).fill({ host: "h", port: 1 });
    expect(new Set(instanceIds(twins)).size).toBe(LIMITS.serviceInstancesMax);
  });
});

it.each([
  ["http://a/x", { host: "a", port: 80 }],
  ["https://b/", { host: "b", port: 443 }],
  ["http://[::1]:8080/", { host: "::1", port: 8080 }],
  ["http://A.b:80/?q#f", { host: "a.b", port: 80 }],
  ["https://xn--9ca/", { host: "xn--9ca", port: 443 }],
  ["https://é/", undefined],
  ["https://%C3%A9/", undefined],
  [`https://xn--${"a".repeat(60)}/`, undefined],
  ["not an address", undefined],
])("the URL %s leads to %j", (url, address) => {
  expect(urlAddress(url)).toEqual(address);
});
