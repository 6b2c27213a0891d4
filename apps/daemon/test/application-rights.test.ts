// Attacks the rules `run APP` and `deploy APP` with the token of the machine vm2, and with the token of a pipeline.

import { deployKeys } from "@dister/model/deploys";
import type { Rule } from "@dister/types/internal";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { accepted, everything, type Request, refusalsSeenBy, txn } from "./attacks.ts";
import { type Caller, securedPair, TRANSPORTS } from "./secured-pair.ts";

const pair = await securedPair();
const { client: admin } = pair.root;
afterAll(() => pair.close());

const TTL_MS = 600_000;
const CHECK = { id: "processes", type: "ttl", ttlMs: TTL_MS };
const reportOf = (lease: number | string) => `@deploy/shop/reports/${lease}`;
const instance = (name: string, id: string, fields: object = {}) => [
  { name, instances: [{ id, host: "127.0.0.9", port: 80, checks: [CHECK], ...fields }] },
];
const consulTxn = (KV: object): Request => ["PUT /v1/txn", [{ KV }]];

async function newLease(caller: Caller): Promise<number> {
  return (await accepted(caller, "POST /api/v1/leases", { ttlMs: TTL_MS })).id;
}

const expectRefused = refusalsSeenBy(admin);
const vm1 = await pair.caller("vm1", ["run shop"]);
const vm1Lease = await newLease(vm1);
await accepted(vm1, "POST /api/v1/batch/set-services", instance("shop", "vm1", { lease: vm1Lease, installed: true }));
await accepted(vm1, "POST /api/v1/batch/set-services", instance("shop:mailer", "vm1", { lease: vm1Lease }));
await vm1.client.kv.set(reportOf(vm1Lease), "{}", { lease: vm1Lease });
await accepted(vm1, "POST /api/v1/locks/@deploy/shop/turns/web", { lease: vm1Lease });
for (const name of ["shop-db", "shopx"])
  await accepted(pair.root, "POST /api/v1/batch/set-services", instance(name, "db"));
await accepted(pair.root, "PUT /v1/catalog/register", {
  Node: "outside",
  Address: "127.0.0.8",
  Service: { ID: "legacy", Service: "shop" },
});
await accepted(pair.root, "PUT /v1/agent/service/register", { ID: "local", Name: "shop", Check: { TTL: "1h" } });
await admin.kv.set({ "@deploy/shop/now/head": "1", "shop/@public-key": "1", "shop/@public-key2": "1" });

/** What neither a machine nor a pipeline can do. */
const COMMON_ATTACKS: readonly Request[] = [
  ...["shop-db", "shopx", "sho"].flatMap((name): Request[] => [
    [`GET /api/v1/services/${name}`],
    [`GET /api/v1/services/${name}/checks`],
    [`GET /api/v1/services/${name}/balance`],
    [`GET /api/v1/watch/state?service=${name}`],
    [`GET /api/v1/values/@deploy/${name}/now/head`],
    ["POST /api/v1/batch/set-keys", { [`@deploy/${name}/now/head`]: "x" }],
    ["POST /api/v1/batch/delete-instances", [{ name, id: "db" }]],
    [`DELETE /api/v1/services/${name}/instances/db`],
    [`GET /service?name=${name}`],
    [`GET /balance?name=${name}`],
    [`GET /kv?k=@deploy/${name}/now/head`],
    ["POST /kv", { [`@deploy/${name}/now/head`]: "x" }],
  ]),
  ["GET /api/v1/services?prefix=shop"],
  ["GET /api/v1/services?prefix=shop&limit=0"],
  ["GET /api/v1/prometheus/targets?prefix=shop"],
  ...["", "@deploy/", "@deploy/shop", "shop/@public-key"].flatMap((prefix): Request[] => [
    [`GET /api/v1/keys?prefix=${prefix}`],
    [`GET /api/v1/watch/state?prefix=${prefix}`],
    [`GET /api/v1/watch/state?locks=${prefix}`],
    [`GET /api/v1/locks?prefix=${prefix}`],
    consulTxn({ Verb: "get-tree", Key: prefix }),
  ]),
  ...["", "@deploy/shop/", "@deploy/shop/r", "@deploy/shop/reports/"].flatMap((prefix): Request[] => [
    txn({ op: "deletePrefix", prefix }),
    [`DELETE /v1/kv/${prefix}?recurse`],
  ]),
  ["GET /api/v1/services"],
  ["GET /api/v1/watch/state?service=*"],
  ["GET /api/v1/cluster/status"],
  ["GET /api/v1/tokens"],
  ["GET /api/v1/values/shop/@public-key2"],
  ["POST /api/v1/batch/set-keys", { "shop/@public-key": "x" }],
  ["POST /api/v1/batch/set-keys", { "@deploy/shop/turns/web": "x" }],
  ["POST /api/v1/batch/set-keys", { [reportOf(vm1Lease)]: "x" }],
  [`POST /api/v1/batch/set-keys?lease=${vm1Lease}`, { [reportOf(vm1Lease)]: "x" }],
  ["POST /api/v1/batch/delete-keys", [reportOf(vm1Lease)]],
  ["POST /api/v1/batch/purge-keys", [reportOf(vm1Lease)]],
  [`PUT /v1/kv/${reportOf(vm1Lease)}`, "x"],
  [`DELETE /api/v1/leases/${vm1Lease}`],
  [`DELETE /api/v1/locks/@deploy/shop/turns/web?lease=${vm1Lease}`],
  ["DELETE /api/v1/services/shop"],
  ["POST /api/v1/batch/delete-instances", [{ name: "shop", id: "vm1" }]],
  ["POST /api/v1/batch/delete-instances", [{ name: "shop:mailer", id: "vm1" }]],
  ["POST /api/v1/batch/set-services", instance("shop", "vm1", { lease: vm1Lease })],
  ["POST /api/v1/batch/set-services", instance("shop", "permanent")],
  ["PUT /api/v1/services/shop/instances/vm1/mode", { mode: "maintenance" }],
  ["POST /api/v1/services/shop/instances/vm1/report", { status: "passing" }],
  ["POST /api/v1/services/shop/instances/-/report?id=vm2&id=vm1", { status: "passing" }],
  ["DELETE /api/v1/services/shop/instances/vm1"],
  ["PUT /api/v1/services/shop", { lastResort: false }],
  ...["/kv", "/service", "/node"].map((path): Request => [`GET ${path}`]),
  ["POST /kv", { [reportOf(vm1Lease)]: "x" }],
  ["DELETE /kv", [reportOf(vm1Lease)]],
  ["POST /service", [{ name: "shop", node: [{ id: "permanent", checks: [] }] }]],
  ["DELETE /service", ["shop"]],
  ["PUT /v1/agent/service/register", { ID: "another", Name: "shop" }],
  [
    "PUT /v1/catalog/register",
    { Node: "outside", SkipNodeUpdate: true, Service: { ID: "legacy", Service: "shop", Port: 9 } },
  ],
  ["PUT /v1/catalog/deregister", { Node: "outside", ServiceID: "legacy" }],
  ["PUT /v1/catalog/deregister", { Node: "outside" }],
];

/** Attacks on an instance that was registered at the server's own Consul agent. */
const AGENT_ATTACKS: readonly Request[] = [
  ["PUT /v1/agent/service/deregister/local"],
  ["PUT /v1/agent/service/maintenance/local?enable=true"],
  ["PUT /v1/agent/check/pass/service:local"],
  ["PUT /v1/agent/check/deregister/service:local"],
  ["PUT /v1/agent/check/register", { Name: "more", ServiceID: "local", TTL: "1h" }],
];

describe.each(TRANSPORTS)("at a %s", (transport) => {
  const attacks = transport === "server" ? [...COMMON_ATTACKS, ...AGENT_ATTACKS] : COMMON_ATTACKS;

  test("the rule run allows what dister run does", async () => {
    const { client } = await pair.caller("vm2", ["run shop"], transport);
    expect(await client.ownAddress()).toBeTypeOf("string");
    expect((await client.kv.page("@deploy/shop/now/")).items).toHaveLength(1);
    for (const name of ["shop", "shop:mailer"]) {
      const check = { id: "processes", type: "ttl", ttlMs: TTL_MS } as const;
      const options = { id: "vm2", host: "127.0.0.2", installed: true, ttlMs: TTL_MS, check } as const;
      const registration = await client.register(name, { port: 80 }, options);
      const lease = await registration.written();
      await client.kv.set(reportOf(lease), "{}", { lease });
      await client.services.report({ name, id: "vm2", status: "passing" });
      expect((await client.services.checks(name)).instances.map(({ id }) => id)).toContain("vm2");
      await client.withLock("@deploy/shop/turns/mailer", () => undefined);
      expect((await client.services.setMode({ name, id: "vm2", mode: "draining", lease })).changed).toBe(1);
      await client.kv.delete(reportOf(lease));
      await registration.leave();
      expect((await client.services.removeInstances({ name, id: "vm2" })).changed).toBe(1);
    }
  });

  test("the token of vm2 changes nothing that belongs to others", async () => {
    const vm2 = await pair.caller("vm2", ["run shop"], transport);
    const lease = await newLease(vm2);
    const own = instance("shop", "vm2", { lease });
    await expectRefused(vm2, [
      ...attacks,
      ...["shop-db", "shopx"].map(
        (name): Request => ["POST /api/v1/batch/set-services", instance(name, "vm2", { lease })],
      ),
      ["POST /api/v1/batch/set-services", instance("shop", "vm1", { lease })],
      [
        `PUT /api/v1/services/shop:mailer/instances/vm1?ifLease=${vm1Lease}`,
        instance("shop:mailer", "vm1", { lease })[0]!.instances[0],
      ],
      ["POST /api/v1/batch/set-services", [...own, ...instance("shop:mailer", "vm1", { lease })]],
      ["POST /api/v1/batch/set-services", instance("shop", "vm2", { installed: true })],
      ...[{ lastResort: false }, { forgetMs: 60_000 }, { slowStartMs: 9 }].map(
        (settings): Request => ["POST /api/v1/batch/set-services", [{ ...own[0], ...settings }]],
      ),
      ["POST /api/v1/batch/set-services?replace=true", own],
      ["PUT /api/v1/services/shop/instances/vm1/mode", { mode: "draining", lease }],
      ...["now/head", "versions/9", "rollouts/9", "turns/web"].map(
        (name): Request => [`POST /api/v1/batch/set-keys?lease=${lease}`, { [`@deploy/shop/${name}`]: "x" }],
      ),
      ...[vm1Lease, `0${lease}`, `${lease}/x`, `x/${lease}`, lease * 10, 1].map(
        (name): Request => [`POST /api/v1/batch/set-keys?lease=${lease}`, { [reportOf(name)]: "x" }],
      ),
      ["POST /api/v1/batch/set-keys", { [reportOf(lease)]: "permanent" }],
      ["POST /api/v1/batch/set-keys?ttlMs=60000", { [reportOf(lease)]: "x" }],
      [`POST /api/v1/counters/${reportOf(lease)}`, {}],
      txn({ op: "deletePrefix", prefix: reportOf(lease) }),
      txn({ op: "deletePrefix", prefix: reportOf(String(vm1Lease).slice(0, -1)) }),
      ["POST /api/v1/locks/@deploy/shop/now/trial", { lease }],
      [`POST /api/v1/locks/${reportOf(lease)}`, { lease }],
      ["PUT /v1/session/create", {}],
      ["GET /api/v1/values/shop/@public-key"],
    ]);
  });

  test("the rule deploy allows writing the records of deploys", async () => {
    const { client } = await pair.caller("pipeline", ["deploy shop"], transport);
    const keys = ["now/scale", "versions/1", "rollouts/1"].map((name) => `@deploy/shop/${name}`);
    for (const key of keys) await client.kv.set(key, "1", { ifAbsent: true, ttlMs: TTL_MS });
    await client.kv.delete(keys);
    await client.kv.purge(keys);
    expect(await client.kv.get("shop/@public-key")).toBe("1");
    expect(await client.kv.get(reportOf(vm1Lease))).toBe("{}");
  });

  test("a prefix does not allow writing the public key of an application, but its whole name does", async () => {
    const key = "shop/@public-key";
    const program = await pair.caller("program", ["kv:read shop/", "kv:write shop/"], transport);
    await expectRefused(program, [
      ["POST /api/v1/batch/set-keys", { [key]: "x" }],
      ["POST /api/v1/batch/set-keys", { "shop/new/@public-key": "x" }],
      ["POST /api/v1/batch/delete-keys", [key]],
      [`POST /api/v1/counters/${key}`, {}],
      txn({ op: "put", key, value: "x" }),
      [`PUT /v1/kv/${key}`, "x"],
      consulTxn({ Verb: "set", Key: key, Value: "eA==" }),
      ["POST /kv", { [key]: "x" }],
    ]);
    await program.client.kv.set("shop/@public-key2", "1");
    const keeper = await pair.caller("keeper", ["kv:write shop/", `kv:write ${key}`], transport);
    await keeper.client.kv.set(key, "1");
  });

  test("the token of a pipeline changes no instance, report, or turn", async () => {
    const pipeline = await pair.caller("pipeline", ["deploy shop"], transport);
    const lease = await newLease(pipeline);
    await expectRefused(pipeline, [
      ...attacks,
      ["POST /api/v1/batch/set-services", instance("shop", "new", { lease })],
      [`POST /api/v1/batch/set-keys?lease=${lease}`, { [reportOf(lease)]: "x" }],
      ["POST /api/v1/locks/@deploy/shop/turns/mailer", { lease }],
    ]);
  });

  test.each<Rule>(["run shop", "deploy shop"])("a token with %s sees exactly its services", async (rule) => {
    const caller = await pair.caller("reader", [rule], transport);
    expect((await caller.client.services.listReadable()).map(({ name }) => name)).toEqual(["shop", "shop:mailer"]);
    const { text } = await caller.send("GET /v1/catalog/services");
    expect(Object.keys(JSON.parse(text))).toEqual(["shop", "shop:mailer"]);
    expect((await caller.send("GET /v1/kv/shop/?keys")).text).not.toContain("public-key2");
  });
});

describe.each(TRANSPORTS)("the bake of an application, at a %s", (transport) => {
  const { bake, verdict, head } = deployKeys("shop");
  const put = (key: string, fields: object = {}) => ({ op: "put", key, value: "x", ...fields }) as const;
  const END = [{ op: "delete", key: bake }, put(verdict)] as const;

  /** Begins a bake, and returns the index of its key. */
  async function begin(): Promise<number> {
    await admin.kv.delete([bake, verdict]);
    onTestFinished(async () => void (await admin.kv.delete([bake, verdict])));
    await admin.kv.set(bake, "running");
    return (await admin.kv.page(bake)).items[0]!.modifyIndex;
  }

  /** Expects a denial of each transaction, which the client puts into the form of the API. */
  async function expectDenied({ client }: Caller, all: readonly object[]): Promise<void> {
    const before = await everything(admin);
    for (const one of all) {
      const outcome = await client.txn(one as Parameters<typeof client.txn>[0]).catch((error: unknown) => error);
      expect.soft(outcome, JSON.stringify(one)).toMatchObject({ code: "DISTER_ERR_DENIED" });
    }
    expect(await everything(admin)).toEqual(before);
  }

  test("can be updated by a machine, and replaced with a verdict, which is final", async () => {
    const { client } = await pair.caller("vm2", ["run shop"], transport);
    const write = async (modifyIndex: number, then: NonNullable<Parameters<typeof client.txn>[0]["then"]>) =>
      (await client.txn({ compare: [{ key: bake, modifyIndex }], then })).succeeded;
    const first = await begin();
    expect(await write(first, [put(bake)])).toBe(true);
    const second = (await admin.kv.page(bake)).items[0]!.modifyIndex;
    expect([await write(first, END), await write(second, END)]).toEqual([false, true]);
    expect([await write(second, END), await write(second, [put(bake)])]).toEqual([false, false]);
    expect([await admin.kv.get(bake), await admin.kv.get(verdict)]).toEqual([undefined, "x"]);
  });

  test("cannot be changed by a machine with any other transaction", async () => {
    const machine = await pair.caller("vm2", ["run shop"], transport);
    const lease = await newLease(machine);
    const modifyIndex = await begin();
    const guard = [{ key: bake, modifyIndex }];
    const other = deployKeys("shopx");
    const wrongGuards = [
      [],
      [{ key: bake, modifyIndex: 0 }],
      [{ key: verdict, modifyIndex: 0 }],
      [{ key: head, modifyIndex }],
      [{ key: bake, createIndex: modifyIndex }],
      ...["!=", "<", ">"].map((is) => [{ key: bake, modifyIndex: 1, is }]),
    ];
    const wrongOperations = [
      [put(verdict)],
      [END[0]],
      [{ op: "delete", key: verdict }],
      [END[1], END[0]],
      [put(bake), put(verdict)],
      [...END, put(bake)],
      [...END, put(head)],
      [END[0], put(head)],
      [END[0], put(other.verdict)],
      [put(bake, { lease })],
      [END[0], put(verdict, { lease })],
      [{ op: "deletePrefix", prefix: bake }, put(verdict)],
    ];
    await expectDenied(machine, [
      ...wrongGuards.flatMap((compare) => [END, [put(bake)]].map((then) => ({ compare, then }))),
      ...wrongOperations.map((then) => ({ compare: guard, then })),
      ...[END, [put(bake)]].map((operations) => ({ compare: guard, then: END, else: operations })),
      { compare: [{ key: other.bake, modifyIndex }], then: [put(other.bake)] },
    ]);
  });

  test.each(["running", "ended"])("that is %s cannot be written, deleted, or purged in another way", async (state) => {
    const machine = await pair.caller("vm2", ["run shop"], transport);
    const lease = await newLease(machine);
    await begin();
    if (state === "ended") await admin.txn({ then: [END[0], put(verdict, { value: "passed" })] });
    const { items } = await admin.kv.page(deployKeys("shop").now);
    // Consul's API answers a false condition without a write, so each condition here is true. A write that requires the index of a
    // running bake is an update, which is allowed.
    const withIndex = (key: string): Request[] => {
      const Index = items.find((record) => record.key === key)?.modifyIndex ?? 0;
      const puts: Request[] = [
        [`PUT /v1/kv/${key}?cas=${Index}`, "x"],
        consulTxn({ Verb: "cas", Key: key, Value: "eA==", Index }),
      ];
      const deletions: Request[] = [
        [`DELETE /v1/kv/${key}?cas=${Index}`],
        consulTxn({ Verb: "delete-cas", Key: key, Index }),
      ];
      return Index === 0 ? puts : key === bake ? deletions : [...puts, ...deletions];
    };
    const session = JSON.parse((await pair.root.send("PUT /v1/session/create", {})).text).ID;
    const attacksOn = (key: string): Request[] => [
      ...["", "?ttlMs=60000", `?lease=${lease}`].map(
        (query): Request => [`POST /api/v1/batch/set-keys${query}`, { [key]: "1" }],
      ),
      ["POST /kv", { [key]: "1" }],
      ["DELETE /kv", [key]],
      ["POST /api/v1/batch/delete-keys", [key]],
      ["POST /api/v1/batch/purge-keys", [key]],
      [`POST /api/v1/counters/${key}`, {}],
      [`POST /api/v1/locks/${key}`, { lease }],
      txn({ op: "deletePrefix", prefix: key }),
      ...["", "?flags=1", `?acquire=${session}`, `?release=${session}`].map(
        (query): Request => [`PUT /v1/kv/${key}${query}`, "x"],
      ),
      ...["", "?recurse"].map((query): Request => [`DELETE /v1/kv/${key}${query}`]),
      ...["set", "delete", "delete-tree"].map((Verb) => consulTxn({ Verb, Key: key, Value: "eA==" })),
      ...["lock", "unlock"].map((Verb) => consulTxn({ Verb, Key: key, Session: session })),
      ...withIndex(key),
    ];
    await expectRefused(machine, [bake, verdict].flatMap(attacksOn));
  });
});

test("a machine can neither create a release job nor hold a version", async () => {
  const { job, hold, head } = deployKeys("shop");
  const put = (key: string) => ({ op: "put", key, value: "1" });
  const release = { op: "delete", key: hold };
  const under = (modifyIndex: number, ...then: object[]): Request => [
    "POST /api/v1/transactions",
    { compare: [{ key: job, modifyIndex }], then },
  ];
  await expectRefused(vm1, [
    under(0, put(job)),
    ["POST /api/v1/batch/set-keys", { [job]: "1" }],
    ["POST /api/v1/batch/set-keys", { [hold]: "1" }],
  ]);
  await admin.kv.set({ [job]: "0", [hold]: "0" });
  const { modifyIndex } = (await admin.kv.record(job))!;
  const wrong = [[release], [put(hold)], [put(job), put(hold)], [put(job), put(head)], [{ op: "delete", key: job }]];
  await expectRefused(vm1, [
    ...wrong.map((operations) => under(modifyIndex, ...operations)),
    txn(put(job)),
    ["POST /api/v1/batch/delete-keys", [hold]],
    txn(put(`${deployKeys("shop").all}other/a`)),
  ]);
});

describe("an installed instance that is absent", () => {
  /** Registers an instance with a new token, and ends its lease. Returns the reply to the registration. */
  async function install(tokenName: string, id: string) {
    const machine = await pair.caller(tokenName, ["run blog"]);
    const lease = await newLease(machine);
    const reply = await machine.send(
      "POST /api/v1/batch/set-services",
      instance("blog", id, { lease, installed: true }),
    );
    await accepted(machine, `DELETE /api/v1/leases/${lease}`);
    return reply;
  }

  test("goes to a new token of the same name, and to another name only after its removal", async () => {
    expect((await install("first", "vm3")).status).toBe(200);
    expect((await install("first", "vm3")).status).toBe(200);
    const { status, text } = await install("second", "vm3");
    expect(status).toBe(403);
    expect(text).toContain("a token named 'first'");
    expect(text).toContain("dister service rm blog --instance vm3");
    await admin.services.removeInstances({ name: "blog", id: "vm3" });
    expect((await install("second", "vm3")).status).toBe(200);
  });

  test("goes to the first machine that registers it, if it was registered without a token", async () => {
    await admin.roles.set({ name: "anonymous", rules: ["service:write blog"] });
    const { client } = pair.withoutToken();
    await client.services.register({
      name: "blog",
      instances: [
        { id: "absent", installed: true, checks: [] },
        { id: "running", checks: [] },
      ],
    });
    await admin.roles.remove(["anonymous"]);
    expect((await install("first", "absent")).status).toBe(200);
    expect((await install("first", "running")).text).toContain("registered without a token");
  });
});

test("of two machines that register the same new id at once, one is refused", async () => {
  const machines = await Promise.all(["a", "b"].map((name) => pair.caller(name, ["run race"])));
  const leases = await Promise.all(machines.map(newLease));
  for (let round = 0; round < 10; round++) {
    const replies = await Promise.all(
      machines.map((machine, at) =>
        machine.send("POST /api/v1/batch/set-services", instance("race", `vm${round}`, { lease: leases[at] })),
      ),
    );
    expect(replies.filter(({ status }) => status === 200)).toHaveLength(1);
  }
});

test("a machine learns that its lease has ended when it writes its report or its instance", async () => {
  const lease = await newLease(vm1);
  await accepted(vm1, `DELETE /api/v1/leases/${lease}`);
  const report = await vm1.send(`POST /api/v1/batch/set-keys?lease=${lease}`, { [reportOf(lease)]: "{}" });
  const registration = await vm1.send("POST /api/v1/batch/set-services", instance("shop", "late", { lease }));
  for (const { text } of [report, registration]) expect(JSON.parse(text).code).toBe("DISTER_ERR_LEASE_NOT_FOUND");
});

test("the rule run takes nothing from the other rules of a token", async () => {
  const caller = await pair.caller("wide", ["run wiki", "service:write wiki", "kv:write @deploy/wiki/"]);
  await accepted(caller, "POST /api/v1/batch/set-services?replace=true", instance("wiki", "permanent"));
  await accepted(caller, "POST /api/v1/batch/set-keys", { "@deploy/wiki/reports/any": "1" });
});

test.each(["run", "run ", "run shop:mailer", "deploy shop/x", "run a b", "run consul."])(
  "no token can have the rule '%s'",
  async (rule) => {
    expect((await pair.root.send("POST /api/v1/tokens", { name: "bad", rules: [rule] })).status).toBe(400);
  },
);

test("the metrics count the requests and errors that a machine reports", async () => {
  let text = "";
  for (const requests of [10, 30]) {
    const traffic = { total: { requests, errors: requests / 10 } };
    await vm1.client.kv.setJson(reportOf(vm1Lease), { problems: [], traffic }, { lease: vm1Lease });
    ({ text } = await pair.root.send("GET /metrics"));
  }
  expect(text).toContain('dister_service_requests_total{service="shop"} 20\n');
  expect(text).toContain('dister_service_errors_total{service="shop"} 2\n');
});

test("the metrics count the problems that a machine reports", async () => {
  await vm1.client.kv.setJson(reportOf(vm1Lease), { problems: [{ type: "outdated" }] }, { lease: vm1Lease });
  expect((await pair.root.send("GET /metrics")).text).toContain(
    'dister_service_problems{service="shop",type="outdated"} 1',
  );
});
