// What a site holds, and the parts from which samples build their inputs.

import type { Site } from "./site.ts";

/** The amounts at the usual size. */
const USUAL = {
  keys: 5_000,
  machines: 200,
  /** Each has three instances. */
  services: 100,
  /** The instances of the service `web`. */
  web: 500,
  /** The services that the node itself has registered through the Consul API. */
  ownServices: 10,
  /** Each has a lease. */
  locks: 100,
  sessions: 50,
  /** Each has a name of its own, and there are as many roles. */
  tokens: 50,
  policies: 10,
  /** The items of an input that has a size. */
  batch: 100,
  /** The keys of an export. */
  exported: 2_000,
} as const;
type Kind = keyof typeof USUAL;

export const DAY_MS = 86_400_000;
export const NODE = "node0";
export const POLICY_RULES = 'key_prefix "app/" { policy = "read" }';
const ZONES = ["east", "west", "north"];
const CALLS_AT_ONCE = 50;
const ITEMS_PER_WRITE = 1_000;

export const range = (length: number): number[] => Array.from({ length }, (_, at) => at);
/** Returns the numbers of all items of a kind. */
export const all = (site: Site, kind: Kind): number[] => range(USUAL[kind] * site.scale);
/** Draws the number of one item. */
export const any = (site: Site, kind: Kind): number => site.chance.below(USUAL[kind] * site.scale);

/** Each folder has 100 keys. */
const keyAt = (at: number): string => `app/f${Math.floor(at / 100)}/k${at % 100}`;
export const anyKey = (site: Site): string => keyAt(any(site, "keys"));
export const anyFolder = (site: Site): string => anyKey(site).replace(/k\d+$/, "");
export const anyMachine = (site: Site): string => `m${any(site, "machines")}`;
export const anyService = (site: Site): string => `s${any(site, "services")}`;
export const addressAt = (at: number): string => `127.1.${at >> 8}.${at & 255}`;
export const newValue = ({ chance }: Site): string => chance.hex(64 + chance.below(128));
export const newName = ({ chance }: Site): string => `new-${chance.hex(12)}`;

export function instanceAt(site: Site, at: number): object {
  const machine = at % (USUAL.machines * site.scale);
  return {
    id: `i${at}`,
    host: addressAt(machine),
    port: 1_000 + at,
    machine: `m${machine}`,
    tags: [at % 2 === 0 ? "even" : "odd"],
    meta: { version: site.chance.hex(8) },
    checks: [{ type: "ttl", ttlMs: DAY_MS }],
    start: "passing",
  };
}

export function pairsOf(site: Site, keys: readonly string[]): Record<string, string> {
  return Object.fromEntries(keys.map((key) => [key, newValue(site)]));
}

export const batchKeys = (site: Site): string[] => all(site, "batch").map((at) => `batch/k${at}`);

/** Writes new values, and returns the keys. */
export async function write<const Keys extends readonly string[]>(site: Site, keys: Keys): Promise<Keys> {
  await site.call("kv.setMany", { body: pairsOf(site, keys) });
  return keys;
}

/** Returns a key with earlier versions. */
export async function rewrittenKey(site: Site): Promise<string> {
  const key = anyKey(site);
  for (const _ of range(2)) await write(site, [key]);
  return key;
}

/** Changes an instance of `web`, so that no cache has the next reply. Returns its id. */
export async function changeWeb(site: Site): Promise<string> {
  const at = any(site, "web");
  await site.call("instance.set", { query: { name: "web", id: `i${at}` }, body: instanceAt(site, at) });
  return `i${at}`;
}

/** Adds an instance to `web`, and returns its id. */
export async function addToWeb(site: Site, more: object = {}): Promise<string> {
  const id = newName(site);
  await site.call("instance.set", { query: { name: "web", id }, body: { ...instanceAt(site, 0), id, ...more } });
  return id;
}

export const batchService = (site: Site) => ({
  name: "batch",
  instances: all(site, "batch").map((at) => instanceAt(site, at)),
});
export const addBatchService = (site: Site): Promise<unknown> =>
  site.call("service.setMany", { body: [batchService(site)] });
export const removeBatchService = (site: Site): Promise<unknown> =>
  site.call("service.delete", { query: { name: "batch" } });

export async function addLease(site: Site): Promise<number> {
  return (await site.call<{ id: number }>("lease.create", { body: { ttlMs: DAY_MS } })).id;
}

export const endLease = (site: Site, id: number): Promise<unknown> => site.call("lease.end", { query: { id } });

export function addLock(site: Site, name: string): Promise<{ name: string; lease: number }> {
  return site.call("lock.acquire", { query: { name }, body: { ttlMs: DAY_MS } });
}

export function addToken(site: Site, name: string): Promise<{ id: string; secret: string }> {
  return site.call("token.create", { body: { name, rules: ["kv:write"] } });
}

/** Returns the name of an owner that has one key, and no token anymore. */
export async function addOwner(site: Site): Promise<string> {
  const name = newName(site);
  const { id, secret } = await addToken(site, name);
  await site.call("kv.set", { query: { key: name }, body: newValue(site), token: secret });
  await site.call("token.revoke", { query: { id } });
  return name;
}

export async function addRole(site: Site, name: string): Promise<string> {
  await site.call("role.set", { query: { name }, body: { rules: [`kv:read ${newName(site)}/`] } });
  return name;
}

export function ownService(site: Site, name: string): object {
  const Check = { TTL: "24h", Status: "passing" };
  return { Name: name, Address: "127.0.0.1", Port: 1_000 + site.chance.below(60_000), Check };
}

export function catalogNode(site: Site, name: string, at: number): object {
  const NodeMeta = { zone: ZONES[at % ZONES.length], boot: site.chance.hex(8) };
  return { Node: name, Address: addressAt(at), NodeMeta };
}

export async function fill(site: Site): Promise<void> {
  site.token = (await site.call<{ secret: string }>("token.bootstrap")).secret;
  // DNS answers with the rights of this role.
  await site.call("role.set", { query: { name: "anonymous" }, body: { rules: ["service:read"] } });
  const addEach = async (kind: Kind, add: (at: number) => Promise<unknown>): Promise<void> => {
    for (const numbers of slices(all(site, kind), CALLS_AT_ONCE)) await Promise.all(numbers.map(add));
  };
  for (const numbers of slices(all(site, "keys"), ITEMS_PER_WRITE)) await write(site, numbers.map(keyAt));
  await addEach("machines", (at) => site.consul("PUT catalog/register", catalogNode(site, `m${at}`, at)));
  for (const numbers of slices(all(site, "web"), ITEMS_PER_WRITE)) {
    const instances = numbers.map((at) => instanceAt(site, at));
    await site.call("service.set", { query: { name: "web" }, body: { instances } });
  }
  await addEach("services", (at) => {
    const instances = range(3).map((nth) => instanceAt(site, 3 * at + nth));
    return site.call("service.set", { query: { name: `s${at}` }, body: { instances } });
  });
  await addEach("ownServices", (at) => site.consul("PUT agent/service/register", ownService(site, `own${at}`)));
  await addEach("locks", (at) => addLock(site, `lock${at}`));
  await addEach("sessions", () => site.consul("PUT session/create", {}));
  await addEach("tokens", (at) => addToken(site, `token${at}`));
  // One at a time, because a change of the rules fails the calls that run beside it.
  for (const at of all(site, "tokens")) await addRole(site, `role${at}`);
  for (const at of all(site, "policies"))
    await site.consul("PUT acl/policy", { Name: `policy${at}`, Rules: POLICY_RULES });
}

function slices(numbers: readonly number[], length: number): number[][] {
  return range(Math.ceil(numbers.length / length)).map((nth) => numbers.slice(nth * length, (nth + 1) * length));
}
