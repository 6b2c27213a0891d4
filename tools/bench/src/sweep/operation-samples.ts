// The samples of dister's own API, for the library and for HTTP.

import type { CallParameters, OperationName } from "@dister/types/internal";
import { type Exclusions, fixed, growing, type Prepared, type Samples } from "./sample.ts";
import type { Input, Site } from "./site.ts";
import {
  addBatchService,
  addLease,
  addLock,
  addOwner,
  addRole,
  addToken,
  addToWeb,
  all,
  any,
  anyFolder,
  anyKey,
  anyMachine,
  anyService,
  batchKeys,
  batchService,
  changeWeb,
  DAY_MS,
  endLease,
  instanceAt,
  newName,
  newValue,
  pairsOf,
  removeBatchService,
  rewrittenKey,
  write,
} from "./state.ts";

export const EXCLUDED_OPERATIONS: Exclusions<OperationName> = {
  "works only once": ["token.bootstrap"],
  "changes the members or the leader": ["member.add", "member.remove", "machine.leave", "cluster.transfer"],
  "needs the certificates of `dister init`": [
    "token.forServer",
    "invitation.create",
    "invitation.use",
    "certificate.issue",
    "certificate.rotate",
  ],
};

const PAGE = { query: { limit: 10 } };
const WHOLE = { query: { limit: 0 } };
const LARGE_VALUE_CHARS = 50_000;

function afterChange(query: CallParameters): (site: Site) => Promise<Input> {
  return (site) => changeWeb(site).then(() => ({ query }));
}

async function lastLogId(site: Site): Promise<number> {
  return (await site.call<{ logId: number }>("watch.state", { query: { key: "ready" } })).logId;
}

function drain(site: Site, name: OperationName, query: CallParameters): Prepared<Input> {
  return { query, body: { mode: "draining" }, undo: () => site.call(name, { query, body: { mode: "active" } }) };
}

function report(status: string): (site: Site) => Promise<Prepared<Input>> {
  return async (site) => {
    const query = { name: "web", id: await changeWeb(site) };
    return { query, body: { status }, undo: () => site.call("check.report", { query, body: { status: "passing" } }) };
  };
}

async function leaseIds(site: Site, limit: number): Promise<number[]> {
  const { items } = await site.call<{ items: { id: number }[] }>("lease.list", { query: { limit } });
  return items.map(({ id }) => id);
}

const KEYS: Samples<Input, OperationName> = {
  "kv.get": fixed((site) => ({ query: { key: anyKey(site) } })),
  "kv.value": fixed((site) => ({ query: { key: anyKey(site) } })),
  "kv.value, large": growing(async (site) => {
    await site.call("kv.set", { query: { key: "large" }, body: site.chance.hex(LARGE_VALUE_CHARS * site.scale) });
    return { query: { key: "large" } };
  }),
  "kv.history": fixed(async (site) => ({ query: { key: await rewrittenKey(site), limit: 2 } })),
  "kv.list, a folder": fixed((site) => ({ query: { prefix: anyFolder(site) } })),
  "kv.list, a page": growing((site) => ({ query: { prefix: "app/", limit: 100 * site.scale } })),
  "kv.list, folders": growing(() => ({ query: { prefix: "app/", separator: "/" }, mayBeEmpty: true })),
  "kv.list, a search": growing(() => ({ query: { prefix: "app/", contains: "F1/K1" } })),
  "kv.set": fixed((site) => ({ query: { key: anyKey(site) }, body: newValue(site) })),
  "kv.set, large": growing((site) => ({
    query: { key: "large" },
    body: site.chance.hex(LARGE_VALUE_CHARS * site.scale),
  })),
  "kv.delete": fixed(async (site) => ({ query: { key: (await write(site, [newName(site)]))[0] } })),
  "kv.setMany": growing((site) => ({ body: pairsOf(site, batchKeys(site)) })),
  "kv.deleteMany": growing(async (site) => ({ body: await write(site, batchKeys(site)) })),
  "kv.purge": fixed(async (site) => ({ body: [await rewrittenKey(site)] })),
  "counter.add": fixed((site) => ({ query: { key: "counter" }, body: { by: 1 + site.chance.below(9) } })),
  "txn.run": growing(async (site) => {
    const keys = await write(site, batchKeys(site));
    const then = keys.map((key) => ({ op: "put", key, value: newValue(site) }));
    return { body: { compare: keys.map((key) => ({ key, exists: true })), then } };
  }),
  "txn.run, a prefix is deleted": growing(async (site) => {
    await write(site, batchKeys(site));
    return { body: { then: [{ op: "deletePrefix", prefix: "batch/" }] } };
  }),
};

const WATCHES: Samples<Input, OperationName> = {
  "watch.follow, a key": fixed((site) => ({ query: { key: anyKey(site) } })),
  "watch.follow, all keys": growing(() => ({ query: { prefix: "app/" } })),
  "watch.follow, web": growing(afterChange({ service: "web" })),
  "watch.state, a folder": fixed((site) => ({ query: { prefix: anyFolder(site) } })),
  "watch.state, a service": fixed((site) => ({ query: { service: anyService(site) } })),
  "watch.changes": fixed(async (site) => {
    const from = await lastLogId(site);
    await changeWeb(site);
    return { query: { service: "web", from } };
  }),
  "subscriber.list": fixed(() => ({ query: { service: "web" } })),
  "subscriber.acknowledge": fixed(async (site) => {
    const query = { service: anyService(site), name: "sweep", subscriber: "1", logId: await lastLogId(site) };
    return { query, undo: () => site.call("subscriber.acknowledge", { query: { ...query, leave: true } }) };
  }),
};

const LEASES: Samples<Input, OperationName> = {
  "lease.list, a page": fixed(() => PAGE),
  "lease.list, all": growing(() => WHOLE),
  "lease.create": fixed((site) => ({ body: { ttlMs: DAY_MS }, undo: ({ id }: { id: number }) => endLease(site, id) })),
  "lease.get": fixed(async (site) => ({ query: { id: (await leaseIds(site, 1))[0] } })),
  "lease.renew": fixed(async (site) => ({ query: { id: (await leaseIds(site, 1))[0] } })),
  "lease.renewMany": growing(async (site) => ({ body: await leaseIds(site, all(site, "batch").length) })),
  "lease.end, with an instance of web": fixed(async (site) => {
    const lease = await addLease(site);
    await addToWeb(site, { lease });
    return { query: { id: lease } };
  }),
  "lock.list, a page": fixed(() => PAGE),
  "lock.list, all": growing(() => WHOLE),
  "lock.get": fixed((site) => ({ query: { name: `lock${any(site, "locks")}` } })),
  "lock.acquire": fixed((site) => ({
    query: { name: newName(site) },
    body: { ttlMs: DAY_MS },
    undo: ({ lease }: { lease: number }) => endLease(site, lease),
  })),
  "lock.release": fixed(async (site) => {
    const { name, lease } = await addLock(site, newName(site));
    return { query: { name, lease }, undo: () => endLease(site, lease) };
  }),
};

const SERVICES: Samples<Input, OperationName> = {
  "service.list, a page": fixed(afterChange(PAGE.query)),
  "service.list, all": growing(afterChange(WHOLE.query)),
  "service.get": fixed((site) => ({ query: { name: anyService(site) } })),
  "service.get, web": growing(afterChange({ name: "web" })),
  "service.targets": growing(afterChange({})),
  "service.set": growing((site) => ({
    query: { name: "batch" },
    body: batchService(site),
    undo: () => removeBatchService(site),
  })),
  "service.set, a setting of web": fixed((site) => ({
    query: { name: "web" },
    body: { forgetMs: DAY_MS - site.chance.below(DAY_MS / 2) },
    // The reply counts the instances that have changed.
    mayBeEmpty: true,
  })),
  "service.setMany": growing((site) => ({
    body: all(site, "services").map((at) => ({ name: `s${at}`, instances: [instanceAt(site, 3 * at)] })),
  })),
  "service.delete": growing((site) => addBatchService(site).then(() => ({ query: { name: "batch" } }))),
  "instance.set": fixed((site) => {
    const at = any(site, "web");
    return { query: { name: "web", id: `i${at}` }, body: instanceAt(site, at) };
  }),
  "instance.delete": fixed(async (site) => ({ query: { name: "web", id: await addToWeb(site) } })),
  "instance.deleteMany": growing(async (site) => {
    await addBatchService(site);
    return { body: all(site, "batch").map((at) => ({ name: "batch", id: `i${at}` })) };
  }),
  "instance.setMode": fixed((site) => drain(site, "instance.setMode", { name: "web", id: `i${any(site, "web")}` })),
  "check.report, the same status": fixed(report("passing")),
  "check.report, a failure": fixed(report("critical")),
  "check.list": growing(afterChange({ name: "web" })),
  "balance.pick": fixed(afterChange({ name: "web" })),
  "balance.pick, round-robin": fixed(afterChange({ name: "web", policy: "round-robin" })),
  "balance.pick, first": fixed(afterChange({ name: "web", policy: "first" })),
  "balance.pick, hash": fixed(afterChange({ name: "web", policy: "hash", key: "k" })),
  "balance.pick, by tag and zone": fixed(afterChange({ name: "web", tags: "even", zone: "east" })),
  "balance.pickMany": fixed(afterChange({ name: "web", count: 10 })),
  "balance.explain": growing(afterChange({ name: "web" })),
  "balance.corrections": fixed(() => ({ query: { name: "web" }, mayBeEmpty: true })),
};

const ACCESS: Samples<Input, OperationName> = {
  "token.list, a page": fixed(() => PAGE),
  "token.list, all": growing(() => WHOLE),
  "token.self": fixed(() => ({})),
  "token.create": fixed((site) => ({
    body: { name: newName(site), roles: [`role${any(site, "tokens")}`] },
    undo: ({ id }: { id: string }) => site.call("token.revoke", { query: { id } }),
  })),
  "token.revoke": fixed(async (site) => ({ query: { id: (await addToken(site, newName(site))).id } })),
  "role.list": growing(() => WHOLE),
  "role.set": fixed((site) => ({
    query: { name: `role${any(site, "tokens")}` },
    body: { rules: [`kv:read ${newName(site)}/`] },
  })),
  "role.delete": fixed(async (site) => ({ query: { name: await addRole(site, newName(site)) } })),
  "audit.list": fixed(() => PAGE),
  "owner.list": fixed(() => PAGE),
  "owner.remove": fixed(async (site) => ({ query: { name: await addOwner(site) } })),
};

const CLUSTER: Samples<Input, OperationName> = {
  "machine.list, one": fixed((site) => ({ query: { name: anyMachine(site) } })),
  "machine.list, a page": fixed(afterChange(PAGE.query)),
  "machine.list, all": growing(afterChange(WHOLE.query)),
  "machine.setMode": fixed((site) => drain(site, "machine.setMode", { name: anyMachine(site) })),
  "zone.list": growing(afterChange({})),
  "zone.setMode": growing((site) => drain(site, "zone.setMode", { name: "east" })),
  "member.list": fixed(() => ({})),
  "cluster.status": fixed(afterChange({})),
  "cluster.clients": fixed(() => ({ ...PAGE, mayBeEmpty: true })),
  "cluster.upgrade": fixed(() => ({})),
  "cluster.snapshot": growing(() => ({})),
  "node.live": fixed(() => ({})),
  "node.ready": fixed(() => ({})),
  "node.metrics": growing(afterChange({})),
  "node.openapi": fixed(() => ({})),
};

export const OPERATION_SAMPLES: Samples<Input, OperationName> = {
  ...KEYS,
  ...WATCHES,
  ...LEASES,
  ...SERVICES,
  ...ACCESS,
  ...CLUSTER,
};
