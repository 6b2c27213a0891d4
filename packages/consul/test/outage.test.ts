import { SeededRng } from "@dister/testing";
import { sampleSize } from "@dister/testing/internal";
import { RIGHTS, type Rule } from "@dister/types/internal";
import { expect, test } from "vitest";
import { hasRight } from "../src/outage/briefing.ts";
import { Agent } from "./agent.ts";
import { CutAgent, type Link } from "./cut-agent.ts";

const REGISTER = "PUT agent/service/register";
const CUTS: Link[] = ["refusing", "dropping", "deaf", "leaderless"];
const RULES = {
  root: [...RIGHTS],
  agent: ["agent n1"],
  // Only a server knows whether the checks that an instance already has need the right `checks`.
  shop: ["service:read shop", "service:write shop", "checks"],
  bank: ["service:read bank", "service:write bank", "checks"],
  brief: ["service:read", "service:write"],
  unseen: [...RIGHTS],
} satisfies Record<string, Rule[]>;
type Name = keyof typeof RULES;
const idOf = (name: string): string => String(Object.keys(RULES).indexOf(name)).repeat(16);
const secretOf = (name: Name): string => `dister_${idOf(name)}_${name.padEnd(43, "x")}`;
const ROOT = secretOf("root");
const SHOP = secretOf("shop");
const BANK = secretOf("bank");

async function securedServer(): Promise<Agent> {
  const server = await Agent.open();
  for (const [name, rules] of Object.entries(RULES)) {
    const expiresMs = name === "brief" ? server.clock.wallMs() + 60_000 : 0;
    const token = { id: idOf(name), hash: "0".repeat(64), name, rules, roles: [], expiresMs };
    await server.write({ type: "tokenAdd", token, isFirst: name === "root" });
  }
  return server;
}

/** An agent that has seen all tokens but one. */
async function start() {
  const server = await securedServer();
  const agent = await CutAgent.start(server, secretOf("agent"));
  for (const secret of [ROOT, SHOP, BANK, secretOf("brief")]) await agent.call("GET agent/self", {}, secret);
  await agent.pass(1_000);
  const stored = async () => Object.keys(await server.json(`GET agent/services?token=${ROOT}`)).sort();
  return { server, agent, stored };
}

/** One of all the requests that an agent answers alone, valid or not. */
function randomRequest(pick: <T>(list: readonly T[]) => T): [line: string, body?: object] {
  const id = pick(["a", "b c"]);
  const path = encodeURIComponent(id);
  const check = encodeURIComponent(pick([`service:${id}`, "disk"]));
  const Check = pick([undefined, { TTL: "24h" }, { TTL: "24h" }, { TCP: "localhost:1", Interval: "1s" }, { TCP: "x" }]);
  const service = { ID: id, Name: pick(["shop", "shop", "bank", ""]), Port: pick([1, 1, 2, 70_000]), Check };
  return pick<[string, object?]>([
    [REGISTER, service],
    [REGISTER, { ID: id, Name: "shop", Check: { TTL: "24h" } }],
    [`${REGISTER}?replace-existing-checks`, service],
    [`PUT agent/service/deregister/${path}`],
    [`PUT agent/service/maintenance/${path}?enable=${pick([true, false, "x"])}&reason=r`],
    [`PUT agent/maintenance?enable=${pick([true, false])}`],
    ["PUT agent/check/register", { Name: "disk", ServiceID: pick([id, undefined]), TTL: pick(["24h", "24h", "x"]) }],
    [`PUT agent/check/deregister/${pick([check, check, "_node_maintenance", `_service_maintenance:${path}`])}`],
    [`PUT agent/check/${pick(["pass", "warn", "fail"])}/${check}`],
    [`PUT agent/check/update/${check}`, { Status: pick(["passing", "x"]) }],
    [`GET agent/${pick(["services", "checks", `service/${path}`, "services?filter=Port==1", "checks?filter=x"])}`],
  ]);
}

/** Indexes depend on the log, and the server of these tests ignores reports. */
function comparable({ status, text }: { status: number; text: string }): unknown {
  if (status !== 200 || text === "") return status;
  return JSON.parse(text, (field, value) => (/Index$|^Status$|^Output$/.test(field) ? undefined : value));
}

test.each(Array.from({ length: sampleSize(20, 4) }, (_, seed) => seed))(
  "through cuts and crashes, an agent answers as a server that was never cut, and leaves the same catalog (seed %d)",
  async (seed) => {
    const rng = new SeededRng(seed);
    const pick = <T>(list: readonly T[]): T => list[Math.floor(rng.next() * list.length)]!;
    const { server, agent } = await start();
    const model = await securedServer();
    const history: string[] = [];
    for (let step = 0; step < 120; step++) {
      if (rng.next() < 0.2) agent.link = pick<Link>(["up", "up", ...CUTS]);
      if (rng.next() < 0.05) {
        // What a server has accepted reaches the file within a second.
        await agent.pass(1_100);
        await agent.restart();
      }
      const [line, body = {}] = randomRequest(pick);
      const name = pick<Name>(["root", "root", "shop", "bank"]);
      const expected = await model.call(`${line}${line.includes("?") ? "&" : "?"}token=${secretOf(name)}`, body);
      history.push(`${name}: ${line} ${JSON.stringify(body)} ${expected.status}`);
      const reply = await agent.call(line, body, secretOf(name));
      expect(comparable(reply), history.slice(-12).join("\n")).toEqual(comparable(expected));
    }
    await agent.heal();
    for (const line of [`GET agent/services?token=${ROOT}`, `GET agent/checks?token=${ROOT}`]) {
      expect(comparable(await server.call(line))).toEqual(comparable(await model.call(line)));
    }
  },
);

test.each(CUTS)("on a %s link, a registration is answered promptly and outlasts a crash", async (link) => {
  const { agent, stored } = await start();
  agent.link = link;
  const { status, ms } = await agent.call(REGISTER, { Name: "shop" }, SHOP);
  expect([status, ms <= 2_000]).toEqual([200, true]);
  await agent.restart();
  expect((await agent.call("GET agent/self", {}, SHOP)).text).toContain('"NodeName":"n1"');
  await agent.heal();
  expect(await stored()).toEqual(["shop"]);
  expect(agent.text).not.toContain("dister_");
});

test.each([
  [0, '{"Status":"warning","Output":"last"}'],
  [60_000, '{"Status":"critical","Output":"TTL expired"}'],
  [-60_000, '{"Status":"critical","Output":"TTL expired"}'],
])("only the last report of a check is delivered, and after %d ms it is %s", async (jumpMs, body) => {
  const { agent } = await start();
  await agent.call(REGISTER, { Name: "shop", Check: { TTL: "60s", CheckID: "c" } }, SHOP);
  agent.link = "refusing";
  for (const path of ["pass/c", "fail/c", "warn/c?note=last"]) await agent.call(`PUT agent/check/${path}`, {}, SHOP);
  expect((await agent.call("PUT agent/check/pass/c", {}, BANK)).status).toBe(403);
  agent.clock.jumpWall(jumpMs);
  expect(JSON.parse((await agent.call("GET agent/checks", {}, SHOP)).text).c).toMatchObject(JSON.parse(body));
  await agent.heal();
  expect(agent.delivered.slice(1)).toEqual([`/v1/agent/check/update/c ${body}`]);
});

test("a token that has filled its half is refused, and displaces nothing", async () => {
  const { agent, stored } = await start();
  agent.link = "refusing";
  const Tags = Array.from({ length: 7 }, (_, at) => String(at).repeat(16_000));
  const statuses: number[] = [];
  // A repetition takes no room.
  for (const ID of "1111112345") statuses.push((await agent.call(REGISTER, { Name: "shop", ID, Tags }, SHOP)).status);
  expect(statuses).toEqual([...Array(9).fill(200), 500]);
  expect((await agent.call(REGISTER, { Name: "bank", Tags }, BANK)).status).toBe(200);
  await agent.heal();
  expect(await stored()).toEqual(["1", "2", "3", "4", "bank"]);
});

test("an unknown, revoked, expired, or missing token can neither read nor write during an outage", async () => {
  const { server, agent, stored } = await start();
  await agent.call(REGISTER, { Name: "shop" }, SHOP);
  await server.write({ type: "tokenDelete", ids: [idOf("shop")] });
  agent.rules++;
  await agent.pass(60_000);
  agent.link = "refusing";
  for (const [secret, status] of [
    [secretOf("unseen"), 500],
    [SHOP, 500],
    [secretOf("brief"), 403],
    [undefined, 403],
  ] as const) {
    for (const line of ["GET agent/self", "GET agent/service/shop", "PUT agent/service/deregister/shop"]) {
      expect((await agent.call(line, {}, secret)).status, `${secret} ${line}`).toBe(status);
    }
    expect((await agent.call("GET agent/services", {}, secret)).text).not.toContain("shop");
  }
  await agent.heal();
  expect(await stored()).toEqual(["shop"]);
  expect(await server.json(`GET agent/dister-briefing?inventory&token=${BANK}`)).not.toHaveProperty("inventory");
});

test("a new check that needs the right checks is refused at once without it", async () => {
  const { agent } = await start();
  agent.link = "refusing";
  const service = { Name: "shop", Check: { TCP: "localhost:22", Interval: "1s" } };
  expect((await agent.call(REGISTER, service, secretOf("brief"))).status).toBe(403);
});

test("a kept request that a server refuses is logged, and the later ones are applied", async () => {
  const { server, agent, stored } = await start();
  agent.link = "refusing";
  await agent.call(REGISTER, { Name: "shop" }, SHOP);
  await agent.call(REGISTER, { Name: "bank" }, BANK);
  await server.write({ type: "tokenDelete", ids: [idOf("shop")] });
  await agent.heal();
  expect(await stored()).toEqual(["bank"]);
  expect(agent.warnings).toMatchObject([{ serviceId: "shop", token: "shop", status: 403 }]);
});

test("a request of a token that the agent cannot verify does not overtake a kept one", async () => {
  const { agent, stored } = await start();
  agent.link = "dropping";
  await agent.call(REGISTER, { Name: "shop" }, SHOP);
  agent.link = "up";
  expect((await agent.call(REGISTER, { Name: "late" }, secretOf("unseen"))).status).toBe(500);
  expect(await stored()).toEqual([]);
});

test("without tokens any token is accepted, and a request that cannot be saved is not acknowledged", async () => {
  const agent = await CutAgent.start(await Agent.open());
  agent.link = "refusing";
  expect((await agent.call(REGISTER, { Name: "a" }, "left over from Consul")).status).toBe(200);
  agent.isDiskFull = true;
  expect((await agent.call(REGISTER, { Name: "b" })).status).toBe(500);
});

test("a new write waits for a long queue that is being delivered, so that the queue ends", async () => {
  const { agent, stored } = await start();
  agent.link = "refusing";
  for (let at = 0; at < 10; at++) await agent.call(REGISTER, { Name: `shop${at}` }, SHOP);
  agent.latencyMs = 500;
  agent.link = "up";
  expect((await agent.call(REGISTER, { Name: "bank" }, BANK)).status).toBe(200);
  expect(await stored()).toHaveLength(11);
});

test("kept requests wait while the agent cannot join, as after a reboot at another address", async () => {
  const { agent, stored } = await start();
  agent.link = "refusing";
  expect((await agent.call(REGISTER, { Name: "shop" }, SHOP)).status).toBe(200);
  agent.link = "name taken";
  await agent.pass(15_000);
  await agent.heal();
  expect(await stored()).toEqual(["shop"]);
});

test("the rules of an invitation allow exactly their services in an outage", () => {
  const rights = { hasTokens: true, ownsMachine: true, prefixes: {}, exactRules: ["service:write web", "checks"] };
  expect(["web", "web-admin"].map((name) => hasRight(rights, "service:write", name))).toEqual([true, false]);
  expect(hasRight(rights, "checks")).toBe(true);
});

test("a service without checks that is registered during a cut has no critical check", async () => {
  const { agent } = await start();
  agent.link = "refusing";
  expect((await agent.call(REGISTER, { Name: "shop" }, ROOT)).status).toBe(200);
  expect(JSON.parse((await agent.call("GET agent/checks", {}, ROOT)).text)).toEqual({});
});
