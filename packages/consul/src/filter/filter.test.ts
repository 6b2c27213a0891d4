import { LIMITS } from "@dister/types";
import { expect, test } from "vitest";
import { Agent } from "../../test/agent.ts";
import { Filter } from "./filter.ts";
import { SELECTORS } from "./selectors.ts";

const SERVICES = [
  { ID: "web", Port: 80, Tags: ["a", "b c"], Meta: { k: "v", "a-b": '"' } },
  { ID: "db", Port: 0, Tags: [], Meta: {} },
];

const filterOf = (filter: string) => new Filter({ query: new URLSearchParams({ filter }) }, SELECTORS.service);

test.each([
  ["", "web db"],
  ["ID == web", "web"],
  ["ID != `web`", "db"],
  ['(Port=="80")', "web"],
  ['"b c" in Tags', "web"],
  ["b in Tags", ""],
  ["a not in Tags", "db"],
  ["Tags contains a", "web"],
  ["ID not contains we", "db"],
  ["k in Meta", "web"],
  ["constructor in Meta", ""],
  ['Meta["a-b"] == "\\""', "web"],
  ["Meta.k != v", "db"],
  ['Meta.none == ""', ""],
  ["x not in Meta.none", "web db"],
  ["Meta is empty", "db"],
  ["Tags is not empty", "web"],
  ['Kind == "" and Connect.Native == false', "web db"],
  ["TaggedAddresses.lan.Port != 1", "web db"],
  ["Port == 1 and Port == 2 or Port == 80", "web"],
  ["Port == 1 and (Port == 2 or Port == 80)", ""],
  ["not Port == 0 and Port == 80", "web"],
  ["not not notes in ID", ""],
])("the filter %j selects %j", (filter, ids) => {
  const selected = [...filterOf(filter).select(SERVICES, (one) => [one])].flat();
  expect(selected.map(({ ID }) => ID).join(" ")).toBe(ids);
});

test.each([
  ["Nope == 1", 'Selector "Nope" is not valid'],
  ["constructor == 1", 'Selector "constructor" is not valid'],
  ["ID.length == 1", 'Selector "ID.length" is not valid'],
  ["Tags == a", 'Invalid match operator "==" for selector "Tags"'],
  ["Port is empty", "Invalid match operator"],
  ["Port == abc", 'Failed to coerce value "abc"'],
  ["Port = 80", 'at character 6: expected "=="'],
  ["Port == 80 AND Port == 80", 'expected "and", "or", or the end'],
  ["(Port == 80", 'expected ")"'],
  ['ID == "web', "expected a selector or a value"],
  ['ID == "\\q"', "escapes of JSON"],
  ['ID not matches "^w"', '"matches" of ?filter is not supported'],
])("the filter %j is refused", (filter, text) => {
  expect(() => filterOf(filter)).toThrow(text);
});

test("the length of a filter limits its depth", () => {
  expect(() => filterOf("(".repeat(LIMITS.consulFilterCharsMax))).toThrow("expected a selector");
  expect(() => filterOf("(".repeat(LIMITS.consulFilterCharsMax + 1))).toThrow("more than 2048 characters");
});

test("an expensive filter lets the server pause in proportion to its work", () => {
  const service = { Tags: Array.from({ length: 200 }, String) };
  const filter = filterOf(Array(100).fill("x in Tags").join(" or "));
  expect([...filter.select([service], (one) => [one])].length).toBeGreaterThan(100);
});

test.each([
  ["agent/services", "Service != out"],
  ["agent/checks", "ServiceName != out"],
  ["catalog/services", "ServiceName != out"],
  ["catalog/service/kept", 'ServiceMeta.zone != "out"'],
  ["catalog/nodes", "Node != out"],
  ["catalog/node/n1", "Service != out"],
  ["catalog/node-services/n1", "Service != out"],
  ["health/service/kept", "Checks.Status == critical"],
  ["health/checks/kept", "Status == critical"],
  ["health/node/n1", "ServiceID != out"],
  ["health/state/critical", "ServiceID != out"],
])("%s takes the filter %s, and refuses an invalid one", async (path, filter) => {
  const agent = await Agent.open();
  for (const Name of ["kept", "out"]) await agent.json("PUT agent/service/register", { Name, Check: { TTL: "1h" } });
  const Service = { Service: "kept", Meta: { zone: "out" } };
  await agent.json("PUT catalog/register", { Node: "kept", Address: "127.0.0.8" });
  await agent.json("PUT catalog/register", { Node: "out", Address: "127.0.0.9", Service });
  await agent.json("PUT catalog/register", {
    Node: "out",
    Address: "127.0.0.9",
    Check: { CheckID: "c", ServiceID: "kept", Status: "passing" },
  });
  const read = (text: string) => agent.call(`GET ${path}?filter=${encodeURIComponent(text)}`);
  const { text } = await read(filter);
  expect([text.includes('"kept"'), text.includes('"out"')]).toEqual([true, false]);
  expect((await read("")).text).toContain('"out"');
  expect((await read("Nope == 1")).status).toBe(500);
});
