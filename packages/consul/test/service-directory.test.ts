import { expect, test } from "vitest";
import { instancesOfDirectory } from "../src/index.ts";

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
])("the service file %j defines nothing, and its error has the field", (bad, reason) => {
  const { instances, errors } = read({ "good.json": { service: { name: "good" } }, "bad.json": bad });
  expect(errors).toEqual({ "bad.json": expect.stringContaining(reason) });
  expect(instances).toMatchObject([{ name: "good", files: ["good.json"], checks: [] }]);
});
