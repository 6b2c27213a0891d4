import { X509Certificate } from "node:crypto";
import { createKey, newNodeToken, parseJoinToken, publicKeyOf } from "@dister/certificates";
import { firstAuthority } from "@dister/certificates/signing";
import { SteadyClock, until } from "@dister/testing/internal";
import { newTokenSecret, type OperationReply, type RoleName } from "@dister/types/internal";
import { systemRng } from "@dister/types/system";
import { afterAll, expect, it } from "vitest";
import { Policy } from "../src/dispatch/policy.ts";
import { tokenOf } from "../src/dispatch/token-secret.ts";
import { request, type TestNode } from "./memory-cluster.ts";
import { bearer, securedCluster } from "./secured-cluster.ts";

const HOUR_MS = 3_600_000;
const secrets = { Secret: ["of servers"], ClientSecret: ["of client nodes"] };
const key = publicKeyOf(createKey());

let aheadMs = 0;
const steady = new SteadyClock();
const clock = Object.assign(new SteadyClock(), { wallMs: () => steady.wallMs() + aheadMs });
const { cluster, nodes, root, asRoot } = await securedCluster({ secrets, clock });
afterAll(() => cluster.close());
const authority = await firstAuthority({ group: "test", secrets: secrets.Secret, wallMs: clock.wallMs() });
await nodes[0]!.node.write({ type: "authoritySet", authority });
await asRoot("PUT", "/api/v1/roles/node", { rules: ["service:read"] });

async function invite(role: RoleName, name?: string): Promise<string> {
  return parseJoinToken((await asRoot<{ token: string }>("POST", "/api/v1/invitations", { role, name })).body.token)
    .secret;
}

async function use(at: TestNode, invitation: string, name: string, role: RoleName) {
  const secret = newNodeToken();
  const { status } = await request(
    at,
    "POST",
    "/api/v1/invitations/use",
    { name, role, secret },
    bearer({ secret: invitation }),
  );
  return { status, secret };
}

const join = async (name: string, role: RoleName) => use(nodes[0]!, await invite(role, name), name, role);
const certificate = (token: { secret: string }, at = nodes[0]!, publicKey = key) =>
  request<OperationReply<"certificate.issue">>(
    at,
    "POST",
    `/api/v1/certificates?key=${publicKey}`,
    undefined,
    bearer(token),
  );

it("a node cannot choose the id of its token", async () => {
  const body = { name: "chooser", role: "client", secret: newTokenSecret(systemRng) };
  const invitation = bearer({ secret: await invite("client") });
  expect((await request(nodes[0]!, "POST", "/api/v1/invitations/use", body, invitation)).status).toBe(403);
});

it("only the node of a server gets a token for root, which ends with the next one and with the node", async () => {
  const ask = (node: { secret: string }) =>
    request<{ secret: string }>(nodes[0]!, "POST", "/api/v1/tokens/server", undefined, bearer(node));
  const statusOf = async (token: { secret: string }) =>
    (await request(nodes[0]!, "GET", "/api/v1/tokens", undefined, bearer(token))).status;
  for (const role of ["client", "monitor"] as const)
    expect((await ask(await join(`no-${role}`, role))).status).toBe(403);
  const server = await join("managed", "server");
  const first = (await ask(server)).body;
  const second = (await ask(server)).body;
  expect([await statusOf(server), await statusOf(first), await statusOf(second)]).toEqual([403, 401, 200]);
  await request(nodes[0]!, "POST", "/api/v1/machines/leave", {}, bearer(server));
  expect(await statusOf(second)).toBe(401);
});

it("of several nodes that use one invitation at the same time, one gets a token", async () => {
  const invitation = await invite("client");
  const outcomes = await Promise.all(nodes.map((node, at) => use(node, invitation, `racer${at}`, "client")));
  expect(outcomes.map(({ status }) => status).sort((a, b) => a - b)).toEqual([204, 401, 401]);
});

it("of several nodes that ask for one name at the same time, one gets it, and nobody gets the name of a member", async () => {
  const { token } = (await asRoot<{ token: string }>("POST", "/api/v1/invitations", { role: "client", reusable: true }))
    .body;
  const outcomes = await Promise.all(nodes.map((node) => use(node, parseJoinToken(token).secret, "twin", "client")));
  expect(outcomes.map(({ status }) => status).sort((a, b) => a - b)).toEqual([204, 409, 409]);
  expect((await use(nodes[0]!, await invite("server"), "node1", "server")).status).toBe(409);
});

it("a full cluster refuses a client node, whose invitation still works when there is room", async () => {
  const [node] = nodes as [TestNode];
  let max = 0;
  Object.assign(node.node.components.host!, { clientNodes: () => ({ count: 0, max }) });
  const invitation = await invite("client");
  expect((await use(node, invitation, "surplus", "client")).status).toBe(409);
  expect((await join("reinforcement", "server")).status).toBe(204);
  max = 10_000;
  expect((await use(node, invitation, "surplus", "client")).status).toBe(204);
});

it("the repeated requests of a node for its certificate are counted, and displace no audit line of others", {
  tags: "slow",
}, async () => {
  const token = await join("repeater", "client");
  const leader = cluster.leader!;
  await request(leader, "POST", "/api/v1/batch/set-keys", { kept: "" }, bearer(root));
  for (let count = 0; count < 510; count++) await certificate(token, leader);
  const { body } = await request<{ items: unknown[] }>(leader, "GET", "/api/v1/audit", undefined, bearer(root));
  expect(body.items.slice(0, 2)).toMatchObject([
    { call: "POST /api/v1/certificates", count: 510 },
    { names: ["kept"] },
  ]);
});

it("a client node gets a certificate without an address, and nothing of servers", async () => {
  const web = await join("web1", "client");
  const data = (await certificate(web)).body;
  expect(new X509Certificate(data.cert).subjectAltName).toBe("URI:dister://test/client");
  expect([data.authority, data.secrets]).toEqual([undefined, { ...secrets, Secret: [] }]);
  expect((await certificate(web, nodes[0], "AAAA")).body.code).toBe("DISTER_ERR_INVALID");

  const { state } = nodes[0]!;
  const policy = new Policy(tokenOf(web.secret, state.access()), state.access());
  expect(["web1", "web10"].map((name) => policy.allows({ right: "agent", name }, state))).toEqual([true, false]);
});

it("after an hour no node gets the secrets, and only members get certificates of servers", async () => {
  const member = await join("node2", "server");
  const stranger = await join("stranger", "server");
  expect((await certificate(stranger)).body).toMatchObject({ secrets, authority });
  const unused = await invite("server");
  aheadMs += HOUR_MS;
  expect((await certificate(member)).body).not.toHaveProperty("secrets");
  expect((await certificate(stranger)).body.detail).toContain("stranger is not a member");
  expect((await use(nodes[0]!, unused, "late", "server")).status).toBe(401);
});

it("a new invitation removes the expired ones, and a new CA all", async () => {
  const invitations = () => [...cluster.state.access().tokens.values()].filter(({ node }) => node?.joinedMs === 0);
  await invite("client");
  aheadMs += HOUR_MS;
  await invite("client");
  expect(invitations().map(({ invitation }) => invitation?.reusable)).toEqual([true, false]);
  // More than one command can remove.
  for (let count = 0; count < 100; count++) await invite("client");
  expect((await asRoot("POST", "/api/v1/certificates/rotate")).body).toMatchObject({ generation: 2 });
  expect(invitations()).toEqual([]);
});

it("a server that has missed a removal gives the client node no certificate, but still one to a member", async () => {
  const web = await join("web2", "client");
  const member = await join("node3", "server");
  const alone = nodes.find((node) => node !== cluster.leader)!;
  await until(() => tokenOf(member.secret, alone.state.access()) !== undefined);
  for (const { id } of nodes) {
    cluster.network.cut(alone.id, id);
    cluster.network.cut(id, alone.id);
  }
  await until(() => cluster.leader !== undefined && cluster.leader !== alone);
  expect((await asRoot("DELETE", "/api/v1/members/web2")).status).toBe(204);
  expect((await certificate(web, cluster.leader)).status).toBe(401);
  expect((await certificate(web, alone)).status).toBeGreaterThanOrEqual(503);
  expect((await certificate(member, alone)).status).toBe(200);
});
