// Through random changes of instances, checks, machines, and rights, a cached reply always equals a reply that is built anew.

import { SeededRng } from "@dister/testing";
import type { Rule } from "@dister/types/internal";
import { expect, onTestFinished, test } from "vitest";
import { type Caller, securedPair } from "./secured-pair.ts";

const NAMES = ["shop", "blog"];
const CONSUL_PATHS = [
  ...NAMES.flatMap((name) => [
    `health/service/${name}?passing`,
    `health/service/${name}?tag=a`,
    `catalog/service/${name}?`,
  ]),
  ...["health/checks/SHOP?", "health/state/any?", "catalog/services?", "catalog/nodes?", "catalog/node/m1?"],
];
const RULES: Rule[][] = [
  ["service:read shop*"],
  ["service:read blog*"],
  ["service:read shop*", "service:read consul."],
];

function change(rng: SeededRng, root: Caller): Promise<unknown> {
  const pick = <T>(...choices: T[]): T => choices[Math.floor(rng.next() * choices.length)]!;
  const [Node, name] = [pick("m1", "m2"), pick(...NAMES)];
  const register = async (fields: object): Promise<void> => {
    const { status, text } = await root.send("PUT /v1/catalog/register", { Node, Address: "127.0.1.1", ...fields });
    expect(status, text).toBe(200);
  };
  const Service = { Service: name, Port: pick(80, 81), Tags: [pick("a", "b")] };
  const Status = pick("passing", "critical");
  return pick<() => Promise<unknown>>(
    () => register({ Service }),
    () => register({ Service, Check: { Name: `${name}-up`, ServiceID: name, Status } }),
    () => register({ Check: { Name: "disk", Status } }),
    () => register({ NodeMeta: { zone: pick("eu", "us") } }),
    () => root.send("PUT /v1/catalog/deregister", { Node, ServiceID: pick(name, undefined) }),
    () => root.client.roles.set({ name: "readers", rules: pick(...RULES) }),
  )();
}

test.for([1, 2, 3])("cached replies equal fresh ones, with the seed %s", { tags: "slow" }, async (seed) => {
  const pair = await securedPair();
  onTestFinished(() => pair.close());
  const { root } = pair;
  await root.client.roles.set({ name: "readers", rules: RULES[0]! });
  const reader = pair.callerWith((await root.client.tokens.create({ name: "reader", roles: ["readers"] })).secret);
  const rng = new SeededRng(seed);
  let freshCount = 0;

  /** An unknown parameter gives a request a name that is not in the cache. */
  const compareConsul = async (caller: Caller, path: string): Promise<void> => {
    const cached = await caller.send(`GET /v1/${path}`);
    const fresh = await caller.send(`GET /v1/${path}&fresh=${++freshCount}`);
    expect([cached.status, cached.text], path).toEqual([200, fresh.text]);
  };
  /** The list of services is never cached. */
  const compareOwn = async (caller: Caller, name: string, filter: string): Promise<void> => {
    const { status, text } = await caller.send(`GET /api/v1/services/${name}?${filter}`);
    const fresh = JSON.parse((await caller.send(`GET /api/v1/services?prefix=${name}&${filter}`)).text);
    expect(status === 200 ? JSON.parse(text) : undefined, `${name} ${filter}`).toEqual(fresh.items?.[0]);
  };
  /** The route of 2018 shares the cache, and has another body. */
  const compareOriginal = async (name: string): Promise<void> => {
    const cached = JSON.parse((await root.send(`GET /service?name=${name}`)).text);
    expect(cached.data, name).toEqual(JSON.parse((await root.send("GET /service")).text).data[name] ?? null);
  };

  for (let step = 0; step < 25; step++) {
    await change(rng, root);
    await Promise.all(NAMES.map(compareOriginal));
    for (const caller of [root, reader]) {
      await Promise.all([
        ...CONSUL_PATHS.map((path) => compareConsul(caller, path)),
        ...NAMES.flatMap((name) => ["", "passing=true", "tags=a"].map((filter) => compareOwn(caller, name, filter))),
      ]);
    }
  }
});
