import { expect, test } from "vitest";
import { instancesOfDirectory, parseServiceFile, servicesOfFile } from "../src/index.ts";

const ttl = { ttl: "10s" };

function read(files: Record<string, unknown>) {
  const { instances, errors, omitted } = instancesOfDirectory(new Map(Object.entries(files)), {
    name: "web1",
    address: "web1.invalid",
  });
  return {
    instances: instances.map(({ files, service: { name, instances } }) => ({ files, name, ...instances[0]! })),
    errors: Object.fromEntries(errors),
    omitted: Object.fromEntries(omitted),
  };
}

test("service files have services and checks of Consul, also for another file or the node, or services of dister", () => {
  const http = { http: "http://localhost:80/", interval: "1s" };
  expect(
    read({
      a: { checks: [{ id: "later", service_id: "w", ...ttl }], check: { name: "disk", ...ttl } },
      b: { service: { name: "web", id: "w", port: 80, check: http }, services: [{ name: "db" }], datacenter: "dc1" },
      c: { name: "cache", instances: [{ id: "main", port: 6379 }] },
    }),
  ).toMatchObject({
    instances: [
      { files: ["a"], name: "consul.checks", id: "web1", checks: [{ id: "disk" }] },
      { files: ["b", "a"], name: "web", id: "w@web1", checks: [{ url: http.http }, { id: "later" }] },
      { files: ["b"], name: "db", host: "web1.invalid" },
      { files: ["c"], name: "cache", id: "main@web1", host: "web1.invalid" },
    ],
    omitted: { b: ["datacenter"] },
  });
});

test.each([
  [{ services: [{ name: "a" }, { name: "b", port: "80" }] }, "invalid services.1.port"],
  [{ services: [{ name: "a" }, { name: "b", port: 70_000 }] }, "services.1: invalid port"],
  [{ service: { name: "a", prot: 80 } }, "service.prot is not supported"],
  [{ service: { name: "a", connect: { sidecar_service: {} } } }, "service.connect is not supported"],
  [{ service: { name: "a", check: { http: "http://localhost/" } } }, "invalid service.check.Interval"],
  [{ services: [{ name: "a" }, { name: "good" }] }, "not in good.json already"],
  [{ service: { name: "a" }, check: { name: "c", service_id: "b", ...ttl } }, "invalid check.service_id"],
  [{ checks: [1, 2].map(() => ({ name: "c", service_id: "good", ...ttl })) }, "checks.1: Invalid check"],
  [{ check: ttl }, "invalid check.name"],
  [{ name: "a", instances: [{ port: "x" }] }, "instances.0.port"],
  [{ name: "consul.checks", instances: [{ checks: [] }] }, "not reserved"],
  ["text", "expected an object"],
  [null, "expected an object"],
  [{ servcie: { name: "a" } }, '"servcie"'],
  [{ service: { name: "a" }, cheks: [ttl] }, '"cheks"'],
  [{ ID: "a", Port: 81, Check: { Name: "c", ...ttl } }, '"ID"'],
  [{ name: "a", instance: [{ port: 80 }] }, "instance is not supported"],
  [{ name: "a", lastResort: false, instances: [] }, "an instance of a"],
  [{ service: { name: "a", service: { name: "b" } } }, "invalid service.service"],
  [{ service: { name: "a", weights: { pasing: 5 } } }, "service.weights.pasing is not supported"],
  [{ service: { name: "a", tagged_addresses: { wan: { adress: "b" } } } }, "adress is not supported"],
  [{ service: { name: "a", meta: [{ v: "1" }, { v: "2" }] } }, "each name once"],
  [{ service: { name: "a", port: 1, Port: 2 } }, "service.port is set twice"],
  [{ service: { name: "a", checks: [ttl, { udp: "localhost:53", interval: "1s" }] } }, "checks.1.udp is not supported"],
])("the service file %j defines nothing, and its error has the field", (bad, reason) => {
  const { instances, errors } = read({ "good.json": { service: { name: "good" } }, "bad.json": bad });
  expect(errors).toEqual({ "bad.json": expect.stringContaining(reason) });
  expect(instances).toMatchObject([{ name: "good", files: ["good.json"], checks: [] }]);
  if (!JSON.stringify(bad).includes("good")) expect(() => servicesOfFile(bad, "a.invalid")).toThrow();
});

const parsed = (text: string, name: string) => parseServiceFile(Buffer.from(text), name);
const WEB = {
  name: "web",
  port: 80,
  meta: { v: "1" },
  tagged_addresses: { wan: { address: "wan.invalid", port: 81 } },
  check: { http: "http://web1.invalid/up", interval: "10s", header: { "X-Probe": ["yes"] } },
};
const blocks = (value: unknown): unknown =>
  typeof value === "object" && !Array.isArray(value)
    ? [Object.fromEntries(Object.entries(value!).map(([name, field]) => [name, blocks(field)]))]
    : value;
const WEB_HCL = `service {
  name = "web"
  port = 80
  meta { v = "1" }
  tagged_addresses "wan" { address = "wan.invalid", port = 81 }
  check = {
    http     = "http://web1.invalid/up"
    interval = "10s"
    header { X-Probe = ["yes"] }
  }
}`;

test.each([
  ["HCL", parsed(WEB_HCL, "web.hcl")],
  ["HCL from Windows", parsed(`\uFEFF${WEB_HCL.replaceAll("\n", "\r\n")}`, "web.hcl")],
  ["JSON in a file for HCL", parsed(JSON.stringify({ service: WEB }), "web.hcl")],
  ["JSON that was made from HCL", { service: blocks(WEB) }],
  ["the body of a registration", WEB],
])("%s defines the same as plain JSON, for an agent and for an import", (_form, content) => {
  const { instances } = read({ f: { service: WEB } });
  expect(instances).toMatchObject([{ name: "web", meta: { v: "1" }, checks: [{ headers: "X-Probe: yes" }] }]);
  expect(read({ f: content })).toEqual({ instances, errors: {}, omitted: {} });
  expect(servicesOfFile(content, "a.invalid")).toEqual(servicesOfFile({ service: WEB }, "a.invalid"));
});

test.each([
  [{ service: { name: "a", weights: { passing: 10 } } }, 10, 1],
  [{ service: { name: "a", weights: { warning: 2 } } }, 1, 2],
  [{ service: { name: "a", weights: { passing: 10, warning: 0 } } }, 10, 0],
  [{ Name: "a", Weights: { Passing: 10 } }, 10, 0],
])("an omitted weight is 1 in a configuration file, and 0 in a registration: %j", (content, weight, warningWeight) => {
  expect(read({ f: content }).instances).toMatchObject([{ weight, consul: { warningWeight } }]);
});

test("the output of `service get` is a service file, whose revisions are no conditions", () => {
  const content = { name: "a", revision: "0".repeat(40), instances: [{ port: 1, revision: "0".repeat(20) }] };
  const { instances } = instancesOfDirectory(new Map([["f", content]]), { name: "web1", address: "web1.invalid" });
  expect(instances).toHaveLength(1);
  expect(JSON.stringify(instances)).not.toContain("revision");
});

test("an empty file is refused, and one with only comments or settings defines nothing", () => {
  expect(() => parsed("\n", "web.hcl")).toThrow("web.hcl: it is empty");
  const content = parsed('# service { name = "web" }\ndata_dir = "/opt/consul"', "consul.hcl");
  expect(read({ f: content })).toEqual({ instances: [], errors: {}, omitted: { f: ["data_dir"] } });
  expect(() => servicesOfFile(content, "a.invalid")).toThrow("defines no service");
});
