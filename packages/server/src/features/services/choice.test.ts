import { createBalancer } from "@dister/balance";
import { SeededRng } from "@dister/testing";
import type { Service, ServiceInstance } from "@dister/types";
import { describe, expect, it } from "vitest";
import { serviceOf } from "../../../test/service-of.ts";
import { Choices } from "./choice.ts";

const choicesOf = (service: Service) => new Choices().all(service);

function choices(type: string, node: readonly object[]): [string, string | null, string | null][] {
  return choicesOf(serviceOf({ name: "s", type, node })).map(({ id, host, port }) => [id, host, port]);
}

it("the id of a candidate is its address, with a number for duplicates", () => {
  const node = [
    { host: "a", port: 1 },
    { host: "::1", port: 2 },
    { host: "a", port: 1 },
    { host: "a", port: 1 },
  ];
  expect(choices("tcp", node)).toEqual([
    ["a:1", "a", "1"],
    ["[::1]:2", "::1", "2"],
    ["a:1#2", "a", "1"],
    ["a:1#3", "a", "1"],
  ]);
});

it("the address of a candidate defaults to that of its check URL, without path and query", () => {
  const urls = ["http://a/x?token=s3cret", "https://b/", "http://[::1]:81/y", "http://a/z"];
  expect(
    choices(
      "web",
      urls.map((url) => ({ url })),
    ),
  ).toEqual([
    ["a:80", "a", "80"],
    ["b:443", "b", "443"],
    ["[::1]:81", "::1", "81"],
    ["a:80#2", "a", "80"],
  ]);
  expect(choices("web", [{ url: "http://a/", host: "front", port: 8080 }])).toEqual([["front:8080", "front", "8080"]]);
});

describe("instances at one address", () => {
  const alive = { checked: true, status: 1 } as const;
  const chosen = (service: Service) => choicesOf(service).filter(({ excluded }) => excluded === undefined);
  const ids = (service: Service) => chosen(service).map(({ id }) => id);

  it("have one eligible instance: the one that was registered last", () => {
    const node = ["a", "b", "c"].map((id) => ({ id, host: "h", port: 1 }));
    const service = serviceOf({ name: "s", type: "tcp", node: [...node, { id: "d", host: "h", port: 2 }] }, alive);
    expect(ids(service)).toEqual(["a", "d"]);
    const restarted = service.node.map((one) => (one.id === "b" ? { ...one, definedIndex: 9 } : one));
    expect(ids({ ...service, node: restarted })).toEqual(["b", "d"]);
  });

  it("replace an ineligible one", () => {
    const node = ["a", "b", "c", "d"].map((id) => ({ id, host: "h", port: 1, priority: id === "a" ? 0 : 1 }));
    const service = serviceOf({ name: "s", type: "tcp", node }, alive);
    const [a, b, c, d] = service.node as [ServiceInstance, ServiceInstance, ServiceInstance, ServiceInstance];
    const changed = { ...service, node: [a, { ...b, status: 0 as const }, { ...c, mode: "draining" as const }, d] };
    expect(choicesOf(changed).map(({ excluded }) => excluded)).toEqual([undefined, undefined, "draining", undefined]);
    expect(createBalancer({ rng: new SeededRng(1) }, { policy: "priority" }, choicesOf(changed)).size).toBe(1);
  });

  it("are all eligible if they have different check URLs or no port", () => {
    const urls = serviceOf({ name: "s", type: "web", node: [{ url: "http://h/a" }, { url: "http://h/b" }] }, alive);
    expect(ids(urls)).toHaveLength(2);
    const workers = ["a", "b"].map((id) => ({ id, host: "h", ttl: 1_000 }));
    expect(ids(serviceOf({ name: "s", type: "ttl", node: workers }, alive))).toHaveLength(2);
  });
});
