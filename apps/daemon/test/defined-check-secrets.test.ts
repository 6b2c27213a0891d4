// The secrets in the `Definition` of a check of `catalog/register` appear only in the health routes, and only for an administrator.

import { afterAll, describe, expect, test } from "vitest";
import { type Caller, securedPair, TRANSPORTS } from "./secured-pair.ts";

const SECRET = "hunter2";
const LEAK = new RegExp(`${SECRET}|${btoa(`user:${SECRET}`)}`);
const PUBLIC = "/public-path";
const HEALTH = ["service/web", "checks/web", "state/any", "node/node1"].map((path) => `/v1/health/${path}`);
const ELSEWHERE = [
  "/api/v1/services",
  "/api/v1/services/web",
  "/api/v1/watch/state?service=web",
  "/api/v1/watch/changes?service=web&from=0&waitMs=0",
  "/service?name=web",
];
/** The briefing is what a client node stores about the checks of its machine, to answer these routes in an outage. */
const OF_AGENT = ["checks", "health/service/name/web", "dister-briefing?inventory"].map((path) => `/v1/agent/${path}`);

const pair = await securedPair({ Secret: "the secret of the servers", ClientSecret: "the secret of the client nodes" });
afterAll(() => pair.close());
const Definition = {
  HTTP: `http://user:${SECRET}@127.0.0.1:${pair.portsAt("server").api}${PUBLIC}?key=${SECRET}`,
  Header: { "X-Key": [SECRET] },
  Body: SECRET,
  Interval: "1m0s",
};
for (const Node of ["node0", "node1"]) {
  const Check = { CheckID: "page", ServiceID: "web", Status: "passing", Definition };
  const registration = { Node, Address: "127.0.0.1", Service: { Service: "web" }, Check };
  const { status, text } = await pair.root.send("PUT /v1/catalog/register", registration);
  expect(status, text).toBe(200);
}

async function expectNoSecret(caller: Caller, path: string): Promise<void> {
  const { text } = await caller.send(`GET ${path}`);
  expect(text).toContain(PUBLIC);
  expect(text).not.toMatch(LEAK);
}

describe.each(TRANSPORTS)("at a %s", async (transport) => {
  const root = pair.rootAt(transport);
  // It sees the same names as the administrator, so their cached replies differ only in the secrets.
  const writer = await pair.caller(transport.replace(" ", "-"), ["service:read", "service:write", "checks"], transport);

  test.each(HEALTH)("%s has the secrets only for an administrator, whoever has asked before", async (path) => {
    for (let round = 0; round < 3; round++) {
      const all = JSON.parse((await root.send(`GET ${path}`)).text).flatMap(
        (one: { Checks?: object[] }) => one.Checks ?? one,
      );
      expect(all).toContainEqual(expect.objectContaining({ Definition: expect.objectContaining(Definition) }));
      await expectNoSecret(writer, path);
    }
  });

  test.each(ELSEWHERE)("%s has no secret, even for an administrator", (path) => expectNoSecret(root, path));
});

test("a backup has no secret", () => expectNoSecret(pair.root, "/api/v1/cluster/snapshot"));

test.each(OF_AGENT)("%s has no secret, even for an administrator", (path) => expectNoSecret(pair.root, path));
