import { afterAll, describe, expect, test } from "vitest";
import { type Caller, securedPair, TRANSPORTS } from "./secured-pair.ts";

const pair = await securedPair();
const { client: own } = pair.root;
afterAll(() => pair.close());

const rule = (target: string, level: string): string => `${target} { policy = "${level}" }\n`;
const statusOf = async (caller: Caller, line: string, body?: unknown) => (await caller.send(line, body)).status;
let count = 0;

describe.each(TRANSPORTS)("at a %s", (transport) => {
  const root = pair.rootAt(transport);
  const send = (line: string, body?: unknown) => root.send(line.replace(" ", " /v1/acl/"), body);
  const acl = async (line: string, body?: unknown) => {
    const { status, text } = await send(line, body);
    expect(status, text).toBe(200);
    return JSON.parse(text);
  };
  const refusal = async (line: string, body?: unknown) => {
    const { status, text } = await send(line, body);
    return `${status} ${text}`;
  };
  const policy = (Rules: string) => acl("PUT policy", { Name: `p${count++}`, Rules });
  const token = (...policies: { Name: string }[]) =>
    acl("PUT token", { Policies: policies.map(({ Name }) => ({ Name })) });
  const callerOf = ({ SecretID }: { SecretID: string }) => pair.callerWith(SecretID, transport);

  test("the refusal of a caller without a token names the default token", async () => {
    const reply = await pair.callerWith("", transport).send("PUT /v1/kv/a");
    expect(reply).toMatchObject({ status: 403, text: expect.stringContaining("a default token") });
  });

  test("a policy reads back as it was written, and keeps its id, its quota, and its tokens under a new name", async () => {
    const written = {
      Name: `p${count++}`,
      Description: "d",
      Datacenters: ["dc1"],
      Rules: `# a\n${rule('key  "a"', "write")}`,
    };
    const { ID } = await acl("PUT policy", written);
    expect(await acl(`GET policy/${ID}`)).toEqual({ ID, ...written });
    expect(await acl(`GET policy/name/${written.Name}`)).toEqual({ ID, ...written });
    expect(await refusal("PUT policy", written)).toMatch(/^400 .*already exists/);
    const holder = await token(written);
    const role = { rules: ["kv:write a", "kv:read a"], quota: { leases: 7 } };
    expect(await statusOf(root, `PUT /api/v1/roles/${written.Name}`, role)).toBe(200);
    expect(await statusOf(callerOf(holder), "PUT /v1/kv/a")).toBe(200);

    const Name = `p${count++}`;
    await acl(`PUT policy/${ID}`, { ID, Name, Rules: rule('key "b"', "read") });
    expect((await acl(`GET token/${holder.AccessorID}`)).Policies).toEqual([{ ID, Name }]);
    expect(await statusOf(callerOf(holder), "PUT /v1/kv/a")).toBe(403);
    expect(await statusOf(callerOf(holder), "GET /v1/kv/b")).toBe(404);
    expect(JSON.parse((await root.send("GET /api/v1/roles")).text).items).toContainEqual({
      name: Name,
      rules: ["kv:read b"],
      quota: { leases: 7 },
    });

    await acl(`DELETE policy/${ID}`);
    expect(await refusal(`GET policy/${ID}`)).toMatch(/^404 .*ACL not found/);
    expect((await acl(`GET token/${holder.AccessorID}`)).Policies).toEqual([]);
    expect(await statusOf(callerOf(holder), "GET /v1/kv/b")).toBe(403);
  });

  test("a token is read, changed, cloned, and revoked, and only its own route shows its secret", async () => {
    const writer = await policy(rule('key_prefix "t/"', "write"));
    const first = await acl("PUT token", { Description: "first", Local: true, ExpirationTTL: "1h" });
    const path = `token/${first.AccessorID}`;
    expect(await acl(`GET ${path}`)).toEqual(first);
    expect(await statusOf(callerOf(first), "PUT /v1/kv/t/a")).toBe(403);
    const changed = await acl(`PUT ${path}`, { ...first, Description: "new", Policies: [{ ID: writer.ID }] });
    expect(changed).toEqual({ ...first, Description: "new", Policies: [{ ID: writer.ID, Name: writer.Name }] });
    expect(await statusOf(callerOf(first), "PUT /v1/kv/t/a")).toBe(200);
    const self = await callerOf(first).send("GET /v1/acl/token/self");
    expect(JSON.parse(self.text)).toEqual({ ...changed, SecretID: "<hidden>" });
    const clone = await acl(`PUT ${path}/clone`, {});
    expect(clone).toMatchObject({ Description: "new", ExpirationTime: first.ExpirationTime });
    expect(await acl(`GET tokens?policy=${writer.ID}`)).toHaveLength(2);

    const lists = ["/v1/acl/tokens", "/api/v1/tokens", "/api/v1/roles", "/api/v1/audit"];
    for (const list of lists)
      expect((await pair.root.send(`GET ${list}`)).text).not.toMatch(/dister_[\dA-F]{16}|sealed/);
    expect(JSON.parse((await pair.root.send("GET /api/v1/audit")).text).items).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ call: "GET /v1/acl/token/", outcome: "ok" }),
        expect.objectContaining({ call: "PUT /v1/acl/token/", grants: { rules: [], roles: [writer.Name] } }),
        expect.objectContaining({ names: [writer.Name], grants: { rules: ["kv:read t/", "kv:write t/"] } }),
      ]),
    );

    expect(await refusal(`DELETE token/${first.SecretID}`)).toBe("400 Expected the AccessorID of a token");
    for (const _attempt of [1, 2]) await acl(`DELETE ${path}`);
    expect(await refusal(`GET ${path}`)).toBe("403 ACL not found");
    expect(await statusOf(callerOf(first), "PUT /v1/kv/t/a")).toBe(403);
    expect(await statusOf(callerOf(clone), "PUT /v1/kv/t/a")).toBe(200);
  });

  test("no change through either API leaves a token with a rule that limits another", async () => {
    const wide = await policy(rule('key_prefix "l/"', "write"));
    const narrow = await policy(rule('key_prefix "l/n/"', "read"));
    const lifting = await policy(rule('key_prefix "l/n/"', "write"));
    const holder = await token(wide, narrow, lifting);
    const plain = `plain${count++}`;
    await root.send(`PUT /api/v1/roles/${plain}`, { rules: ["observe"] });
    await token(narrow, { Name: plain });
    const Policies = [wide, narrow].map(({ ID }) => ({ ID }));
    const changes: [string, unknown?][] = [
      ["PUT /v1/acl/token", { Policies }],
      ["PUT /v1/acl/token", { Policies: [{ Name: "global-management" }, { ID: narrow.ID }] }],
      [`PUT /v1/acl/token/${holder.AccessorID}`, { Policies }],
      [`PUT /v1/acl/policy/${lifting.ID}`, { Name: lifting.Name }],
      [`DELETE /v1/acl/policy/${lifting.ID}`],
      ["POST /api/v1/tokens", { name: "a", roles: [wide.Name, narrow.Name] }],
      ["POST /api/v1/tokens", { name: "a", roles: [narrow.Name], rules: ["kv:write"] }],
      [`PUT /api/v1/roles/${plain}`, { rules: ["kv:write l/"] }],
    ];
    for (const change of changes) {
      const { status, text } = await root.send(...change);
      expect([status, text], change[0]).toEqual([
        change[0].includes("/api/") ? 409 : 400,
        expect.stringMatching(/l\/n\/.* limits key_prefix/),
      ]);
    }
    expect((await root.send(`PUT /api/v1/roles/${narrow.Name}`, { rules: ["kv:write"] })).text).toContain(
      "is a policy",
    );
  });

  test("a prefix from a policy reaches reserved keys and nodes only if it names them", async () => {
    await own.kv.set([
      ["@deploy/a/x", "1"],
      ["@deploy/b/x", "1"],
    ]);
    const all = await policy(rule('key_prefix ""', "write") + rule('service_prefix ""', "write"));
    const caller = callerOf(await token(all, await policy(rule('key_prefix "@deploy/a/"', "write"))));
    const refused: [string, unknown?][] = [
      ["GET /v1/kv/@deploy/b/x"],
      ["PUT /v1/kv/@deploy/b/x"],
      ["DELETE /v1/kv/@deploy/?recurse"],
      ["GET /api/v1/keys?prefix=@deploy/"],
      ["PUT /v1/catalog/register", { Node: "external", Address: "127.0.0.9" }],
      ["PUT /v1/agent/check/register", { Name: "disk", TTL: "1h" }],
      ["PUT /v1/agent/service/register", { Name: "consul.other" }],
      ["GET /v1/agent/self"],
    ];
    for (const call of refused) expect(await statusOf(caller, ...call), call[0]).toBe(403);
    expect((await caller.send("GET /v1/kv/@deploy/?keys")).text).toBe('["@deploy/a/x"]');
    expect((await caller.send("GET /v1/catalog/nodes")).text).toBe("[]");
    expect(await statusOf(caller, "PUT /v1/kv/@deploy/a/x")).toBe(200);
    const registration = { Node: "node0", SkipNodeUpdate: true, Service: { Service: "consul-web" } };
    expect(await statusOf(caller, "PUT /v1/catalog/register", registration)).toBe(200);
  });

  // The client node has no token of its own, so it cannot have instances.
  test.runIf(transport === "server")("a rule for a service does not change an instance in another case", async () => {
    const rules = rule('service "cased"', "write") + rule('node_prefix ""', "write");
    const [lower, both] = [await policy(rules), await policy(rules + rule('service "Cased"', "write"))];
    const [refused, allowed] = [callerOf(await token(lower)), callerOf(await token(both))];
    const ID = `cased${count++}`;
    const registration = { Name: "Cased", ID, Check: { TTL: "1h" } };
    expect(await statusOf(root, "PUT /v1/agent/service/register", registration)).toBe(200);
    const calls: [string, unknown?][] = [
      [`GET /v1/agent/service/${ID}`],
      [`PUT /v1/agent/check/pass/service:${ID}`],
      [`PUT /v1/agent/service/maintenance/${ID}?enable=true`],
      ["PUT /v1/agent/check/register", { Name: `of-${ID}`, ServiceID: ID, TTL: "1h" }],
      ["PUT /v1/agent/service/register", { Name: "cased", ID }],
      [`PUT /v1/agent/service/deregister/${ID}`],
    ];
    for (const call of calls) expect(await statusOf(refused, ...call), call[0]).toBe(403);
    for (const call of calls) expect(await statusOf(allowed, ...call), call[0]).toBe(200);
  });

  test("all routes but token/self need admin, which global-management has", async () => {
    const other = await pair.caller("other", ["kv:write", "service:write", "observe", "operate", "agent"], transport);
    const { ID, Name } = await policy("");
    const { AccessorID } = await token();
    const lines = [
      ...[
        "GET policies",
        "PUT policy",
        `GET policy/name/${Name}`,
        "GET tokens",
        "PUT token",
        `PUT token/${AccessorID}/clone`,
      ],
      ...["GET", "PUT", "DELETE"].flatMap((method) => [`${method} policy/${ID}`, `${method} token/${AccessorID}`]),
    ];
    const manager = callerOf(await token({ Name: "global-management" }));
    for (const line of lines.map((one) => one.replace(" ", " /v1/acl/"))) {
      const body = /^PUT .*policy/.test(line) ? { Name: `p${count++}` } : undefined;
      expect([await statusOf(other, line, body), await statusOf(manager, line, body)], line).toEqual([403, 200]);
    }
  });

  test("a rule for a service reaches no instance that was registered in another case", async () => {
    const name = `shop${count++}`;
    const Name = name.replace("s", "S");
    const ID = `upper-${name}`;
    const Node = `node-${name}`;
    const register = (Service: object) =>
      statusOf(root, "PUT /v1/catalog/register", { Node, Address: "127.0.0.9", Service });
    const deregister = (caller: Caller) => statusOf(caller, "PUT /v1/catalog/deregister", { Node, ServiceID: ID });
    const rulesFor = (service: string) => rule(`service "${service}"`, "write") + rule('node_prefix ""', "read");
    expect(await register({ Service: Name, ID })).toBe(200);
    expect(await refusal("PUT policy", { Name: name, Rules: rulesFor(name) })).toMatch(
      /^400 .*has an instance named "Shop/,
    );
    expect(await deregister(root)).toBe(200);

    const lower = callerOf(await token(await policy(rulesFor(name))));
    const upper = callerOf(await token(await policy(rulesFor(Name))));
    expect([await register({ Service: name }), await register({ Service: Name, ID })]).toEqual([200, 200]);
    const reads = [
      ...[name, Name].flatMap((one) => [`/v1/health/service/${one}`, `/api/v1/services/${one}`]),
      `/v1/catalog/node/${Node}`,
    ];
    const showing = async (caller: Caller) => {
      const replies = await Promise.all(reads.map((path) => caller.send(`GET ${path}`)));
      return reads.filter((_path, at) => replies[at]!.text.includes(ID));
    };
    await expect.poll(() => showing(upper)).toEqual(reads.slice(2));
    expect(await showing(lower)).toEqual([]);
    expect(await deregister(lower)).toBe(403);
    expect(await statusOf(lower, `DELETE /api/v1/services/${Name}`)).toBe(403);

    const instances = [{ id: "a", host: "127.0.0.9", port: 80, checks: [], consul: { name: Name } }];
    const { text } = await root.send(`PUT /api/v1/services/${name}`, { instances });
    expect(text).toContain("the same rule for both names");
  });

  test("many changes at once all succeed, and so do the writes of others", async () => {
    const policies = await Promise.all(Array.from({ length: 10 }, () => policy("")));
    await token(...policies);
    const updates = policies.map(({ ID, Name }) => acl(`PUT policy/${ID}`, { Name, Description: "new" }));
    expect(await Promise.all(policies.map(({ Name }) => statusOf(root, `PUT /v1/kv/${Name}`)))).toEqual(
      policies.map(() => 200),
    );
    await Promise.all(updates);
  });

  test.each([
    ["POST login", {}, /^404 .*no auth methods and no logins/],
    ["PUT auth-method", {}, /^404 .*no auth methods and no logins/],
    ["PUT role", {}, /^404 \/v1\/acl\/role is not supported/],
    ["PUT token", { SecretID: "a" }, /^400 SecretID of a new token is not supported/],
    ["PUT token", { ServiceIdentities: [{ ServiceName: "a" }] }, /^400 ServiceIdentities is not supported/],
    ["PUT token", { Policies: [{ Name: "missing" }] }, /^400 No such ACL policy with name missing/],
    ["PUT token", { ExpirationTime: "2020-01-01T00:00:00Z" }, /^400 .*ExpirationTime/],
    ["PUT token/00000000-0000-0000-0000-000000000002", {}, /^400 The anonymous token is not supported/],
    ["PUT policy", { Name: "anonymous" }, /^400 A policy with the name anonymous/],
    ["PUT policy", { Name: "node" }, /^400 A policy with the name node/],
    ["PUT policy", { Name: "a", Datacenters: ["dc2"] }, /^400 A policy only for other Datacenters/],
    ["PUT policy", { Name: "a", Rules: rule('key "a"', "deny") }, /^400 key "a" \{ policy = "deny" \} is not/],
    ["DELETE policy/00000000-0000-0000-0000-000000000001", undefined, /^400 The built-in policy/],
  ])("%s with %j is refused by name", async (line, body, text) => {
    expect(await refusal(line, body)).toMatch(text);
  });
});
