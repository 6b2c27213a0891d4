// Lists the methods of a client, for the tests that walk all of them.

export const ANY = {
  "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) },
} as const;
const work = (): void => undefined;

/** The arguments of every method before its options; null for a method without options. */
export const ARGUMENTS: Record<string, readonly unknown[] | null> = {
  "kv.get": ["k"],
  "kv.getBytes": ["k"],
  "kv.getJson": ["k"],
  "kv.record": ["k"],
  "kv.history": ["k"],
  "kv.list": [""],
  "kv.page": [""],
  "kv.set": ["k", "v"],
  "kv.setJson": ["k", 1],
  "kv.increment": ["k", 1],
  "kv.delete": ["k"],
  "kv.purge": ["k"],
  txn: [{}],
  lock: ["l"],
  withLock: ["l", work],
  campaign: ["l", work],
  once: ["l", work],
  holder: ["l"],
  locks: [],
  releaseLock: ["l"],
  config: ["k", ANY],
  watch: [{ key: "k" }],
  watchState: [{ key: "k" }],
  namespace: null,
  "services.list": [],
  "services.listReadable": [],
  "services.get": ["s"],
  "services.register": [[]],
  "services.replace": [[]],
  "services.removeInstances": [[]],
  "services.setMode": [{ name: "s", id: "a", mode: "active" }],
  "services.checks": ["s"],
  "services.report": [{ name: "s", id: "a" }],
  "services.remove": ["s"],
  "nodes.list": [],
  "nodes.machines": [],
  "nodes.machinePage": [],
  "nodes.clientPage": [],
  "nodes.drain": ["n"],
  "nodes.resume": ["n"],
  "nodes.zones": [],
  "nodes.drainZone": ["z"],
  "nodes.resumeZone": ["z"],
  "nodes.add": ["n"],
  "nodes.remove": ["n"],
  "nodes.leave": [],
  "nodes.invite": [],
  "nodes.rotateAuthority": [],
  "tokens.bootstrap": [],
  "tokens.forServer": [],
  "tokens.create": [{ name: "t" }],
  "tokens.list": [],
  "tokens.self": [],
  "tokens.revoke": [[]],
  "owners.list": [],
  "owners.remove": [{ name: "t" }],
  "roles.list": [],
  "roles.set": [{ name: "r", rules: [] }],
  "roles.remove": [[]],
  register: ["s", { port: 80 }],
  ownAddress: [],
  lease: [],
  leases: [],
  audit: [],
  subscribers: [{ key: "k" }],
  // Its options are those of the platform.
  fetch: null,
  createFetch: [],
  httpAgent: [{}],
  onStateChange: null,
  balancer: ["s"],
  balance: ["s"],
  balanceMany: ["s", 1],
  explainBalance: ["s"],
  health: [],
  status: [],
  snapshot: [],
  transferLeadership: [undefined],
  finishUpgrade: [],
  close: null,
};

type Method = (...args: unknown[]) => unknown;

/** Returns the methods of an object, of its class, and of its fields, by their paths. */
export function methodsOf(object: object, path = ""): [string, Method][] {
  const prototype = Object.getPrototypeOf(object) as object;
  const inherited = prototype === Object.prototype ? [] : Object.getOwnPropertyNames(prototype);
  return [...Object.keys(object), ...inherited].flatMap((name): [string, Method][] => {
    const field: unknown = Reflect.get(object, name);
    if (typeof field === "function") return name === "constructor" ? [] : [[path + name, field.bind(object)]];
    return typeof field === "object" && field !== null ? methodsOf(field, `${path}${name}.`) : [];
  });
}
