import { DisterError, ERRORS, type ErrorCode } from "@dister/types";
import { expect, test, vi } from "vitest";
import { Agent } from "./agent.ts";

const REGISTER = "PUT agent/service/register";

test.each<[string, unknown, number, string]>([
  ["GET kv/", "", 400, "Missing key name"],
  ["GET kv/%ff", "", 400, "Invalid URL path"],
  ["GET kv/a?index=-1", "", 400, "Invalid index"],
  ["GET kv/a?wait=5", "", 400, "Invalid wait time"],
  ["GET kv/a?stale&consistent", "", 400, "Cannot specify ?stale with ?consistent"],
  ["GET kv/a?dc=other", "", 500, "No path to datacenter"],
  ["PUT kv/a?cas=1&acquire=x", "", 400, "Conflicting flags"],
  ["PUT kv/a?flags=18446744073709551616", "", 400, "invalid flags"],
  ["PUT kv/a%00", "", 400, "invalid key"],
  ["DELETE kv/", "", 400, "Missing key name"],
  ["PUT txn", [{ Node: { Verb: "get" } }], 400, "only KV operations"],
  ["PUT txn", [{ KV: { Verb: "constructor" } }], 400, "invalid 0.KV.Verb"],
  ["PUT session/create", { TTL: "5s" }, 500, "Invalid Session TTL '5000000000', must be between [10s=24h0m0s]"],
  ["PUT session/create", { Checks: ["x"] }, 500, "Missing check 'x' registration"],
  ["GET health/service/a?passing=maybe", "", 400, "Invalid value for ?passing"],
  ["GET agent/service/a?hash=x", "", 400, "?hash is not supported"],
  ["PUT kv/a?ns=team", "", 400, "?ns is not supported"],
  ["GET kv/a?partition=team", "", 400, "?partition is not supported"],
  [REGISTER, { Name: "a", Namespace: "team" }, 400, "Namespace is not supported"],
  ["GET agent/check/pass/a", "", 405, "expected PUT"],
  ["PUT agent/check/pass/a", "", 404, 'Unknown check ID "a"'],
  ["PUT agent/maintenance", "", 400, "Missing value for enable"],
  ["PUT event/fire/a", "", 404, "/v1/event/fire/a is not supported"],
  ["GET acl/tokens", "", 401, "ACL support disabled"],
  [`GET catalog/nodes?${"a&".repeat(25)}`, "", 400, "more than 24 parameters"],
  ["PUT txn", [{ KV: { Verb: "set", Key: "a" }, Node: { Verb: "get" } }], 400, "only KV operations"],
  [REGISTER, { Name: "a", ID: " ".repeat(301) }, 400, "invalid ID"],
  [REGISTER, { Name: "a", Check: { ID: "c", TTL: "1s" }, Checks: [{ ID: "c", TTL: "2s" }] }, 400, "the same CheckID"],
  [REGISTER, { Name: "a", Check: { TTL: "48h" } }, 400, "invalid checks.0.ttlMs: got 172800000"],
  [REGISTER, "{", 400, "not JSON"],
  [REGISTER, "", 400, "Missing service name"],
  [REGISTER, { Name: "a", port: "80" }, 400, 'invalid port: got "80", expected an integer'],
  [REGISTER, { Name: "a", Address: "0.0.0.0" }, 400, "Invalid service address"],
  [REGISTER, { Name: "a", Connect: { SidecarService: {} } }, 400, "Connect is not supported"],
  [REGISTER, { Name: "a", Check: { TCP: "localhost:1" } }, 400, "invalid Check.Interval"],
  [
    REGISTER,
    { Name: "a", Checks: [{ docker_container_id: "x" }] },
    400,
    "Checks.0.docker_container_id is not supported",
  ],
  [REGISTER, { Name: "a", Ports: [{ Name: "http", Port: 80, Default: true }] }, 400, "Ports is not supported"],
  [REGISTER, { Name: "a", Check: { TTL: "1s", Intervall: "1s" } }, 400, "Check.Intervall is not supported"],
  [REGISTER, { Name: "Consul.Checks" }, 400, "not reserved"],
  ["PUT agent/check/register", { Name: "a", TTL: "1s", Other: 1 }, 400, "Other is not supported"],
  ["PUT catalog/register", { Node: "a", Address: "a.invalid", Locality: { Zone: "z" } }, 400, "Locality is not"],
  ["PUT catalog/register", { Node: "n1", Service: { Service: "a", Ports: [{}] } }, 400, "Service.Ports is not"],
  ["PUT catalog/register", { Node: "n1", Check: { Name: "a", Other: 1 } }, 400, "Check.Other is not supported"],
])("%s with %j is refused with %d and writes nothing", async (line, body, status, text) => {
  const agent = await Agent.open();
  expect(await agent.call(line, body)).toMatchObject({ status, text: expect.stringContaining(text) });
  expect(agent.store.applied().index).toBe(1);
});

test("every failure of the cluster has the status 500", async () => {
  const agent = await Agent.open();
  for (const [code] of Object.entries(ERRORS).filter(([, { status }]) => status >= 500)) {
    vi.spyOn(agent.backend, "sync").mockRejectedValueOnce(new DisterError(code as ErrorCode));
    expect((await agent.call("GET kv/a")).status).toBe(500);
  }
});

test("with legacyGet, a GET deregisters", async () => {
  const agent = await Agent.open({ legacyGet: true });
  await agent.json(REGISTER, { Name: "pg", ID: "scope/member" });
  await agent.json("GET agent/service/deregister/scope/member");
  expect(await agent.json("GET catalog/services")).toEqual({ consul: [] });
});

test.each([
  ...["info", "node"].map((path) => `GET session/${path}/`),
  ...["service", "health/service/id", "health/service/name"].map((path) => `GET agent/${path}/`),
  ...["service", "node", "node-services"].map((path) => `GET catalog/${path}/`),
  ...["service", "checks", "node", "state"].map((path) => `GET health/${path}/`),
  ...["renew", "destroy"].map((path) => `PUT session/${path}/`),
  ...["deregister", "maintenance"].map((path) => `PUT agent/service/${path}/?enable=true`),
  ...["deregister", "pass", "warn", "fail", "update"].map((path) => `PUT agent/check/${path}/`),
  "PUT kv/",
])("%s without a name is refused", async (line) => {
  const agent = await Agent.open();
  expect(await agent.call(line)).toMatchObject({ status: 400, text: expect.stringContaining("Missing") });
});
