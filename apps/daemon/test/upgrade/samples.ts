import type { Command } from "@dister/types";
import type { ConsulPolicy, InstanceConfig, Token } from "@dister/types/internal";

/** Encrypts the secrets of checks in the saved backups. */
export const SECRET = "the secret of the saved backups";

/** The leases of the first two commands, which follow the membership. */
const LEASE = 20_000;
const ENDED_LEASE = 30_000;
const YEAR_2100_MS = 4_102_444_800_000;

const token = (name: string, more: Partial<Token> = {}): Token => {
  return { id: name, hash: "0".repeat(64), name, rules: ["admin"], roles: [], expiresMs: 0, ...more };
};

const policy = (id: string): ConsulPolicy => {
  const rules = [{ resource: "key", access: "read", name: "a/", isPrefix: true } as const];
  return { id, description: "d", datacenters: ["dc1"], text: 'key_prefix "a/" { policy = "read" }', rules };
};
const OF_CONSUL = { description: "", isLocal: true, createdMs: 1, createIndex: 0, sealed: "sealed" };

const instance = (id: string, more: Partial<InstanceConfig> = {}): InstanceConfig => {
  return { id, host: "127.0.0.1", port: 1, weight: 100, checks: [{ type: "tcp" }], ...more };
};

/**
 * The commands of the saved data, in their order; a new type does not compile without one. Together they leave a row in every
 * table. Those after `tokenAdd` have the token `root`.
 */
export const SAMPLES: {
  readonly [Type in Command["type"]]: readonly Omit<Extract<Command, { type: Type }>, "type">[];
} = {
  leaseAdd: [{ lease: { ttlMs: 0, name: "kept", keepsKeys: true, lockDelayMs: 1_000 } }, { lease: { ttlMs: 60_000 } }],
  // The service of this command has been defined at index 4.
  serviceSet: [
    {
      services: [
        { name: "web", lastResort: false, instances: [instance("a"), instance("b"), instance("c")] },
        { name: "gone", instances: [] },
      ],
    },
  ],
  roleSet: [
    { role: { name: "anonymous", rules: ["kv:read", "kv:write", "service:read=web"] } },
    { role: { name: "gone", rules: ["observe"], quota: { leases: 5 } } },
  ],
  tokenAdd: [
    { token: token("root"), isFirst: true },
    { token: token("gone", { expiresMs: YEAR_2100_MS }), isFirst: false },
    { token: token("invitation", { rules: [], node: { role: 0, joinedMs: 0 } }), isFirst: false },
    { token: token("node:gone", { node: { role: 1, joinedMs: 1 } }), isFirst: false },
    { token: token("consul", { rules: [], consul: OF_CONSUL }), isFirst: false },
  ],
  invitationUse: [{ id: "invitation", token: token("node:a", { rules: [], node: { role: 0, joinedMs: 1 } }) }],
  stateLimitSet: [{ bytes: 1_000_000_000 }],
  authoritySet: [{ authority: { generation: 1, cert: "certificate", key: "key", bridge: "" } }],
  tokenDelete: [{ ids: ["gone", "node:gone"] }],
  roleDelete: [{ names: ["gone"] }],
  kvSet: [
    { pairs: [["greeting", "hello"]] },
    { pairs: [["greeting", "grüß dich"]] },
    { pairs: ["large", "gone", "given up"].map((key) => [key, "x".repeat(600)]) },
  ],
  kvAdd: [{ key: "counter", by: -3 }],
  kvDelete: [{ keys: ["gone"] }],
  kvPurge: [{ keys: ["counter"] }],
  txn: [
    {
      compare: [{ field: "value", name: "counter", is: "=", to: "-3" }],
      then: [
        { type: "put", key: "bytes", value: "/wA=", encoding: "base64", flags: "7", lease: LEASE, message: "why" },
        { type: "put", key: "bytes", value: "/wE=", encoding: "base64", keeps: true },
        { type: "lock", name: "job", lease: LEASE, value: "holder", delayMs: 0, waits: false },
        { type: "get", key: "greeting" },
      ],
      else: [{ type: "deletePrefix", prefix: "" }],
      mayUseReserve: true,
    },
  ],
  instanceSet: [
    {
      services: [
        { name: "db", instances: [instance("a", { checks: [{ type: "redis", pass: "password" }], lease: LEASE })] },
      ],
    },
    // The end of its lease leaves this instance absent.
    { services: [{ name: "db", instances: [instance("b", { installed: true, lease: ENDED_LEASE })] }] },
  ],
  serviceStatus: [
    { changes: [{ service: "web", id: "a", check: "1", definedIndex: 4, status: "passing", output: "ok" }] },
  ],
  lastResortStart: [{ instances: [{ service: "web", id: "a", definedIndex: 1 }] }],
  lastResortEnd: [{ instances: [{ service: "web", id: "a", untilMs: 1 }] }],
  portStatus: [{ changes: [{ service: "web", id: "b", definedIndex: 4, failure: "refused" }] }],
  instanceMode: [{ changes: [{ service: "web", id: "b", mode: "draining" }] }],
  instanceDelete: [{ instances: [{ service: "web", id: "c" }] }],
  serviceDelete: [{ names: ["gone"] }],
  machineJoin: [
    {
      name: "web1",
      address: "127.0.0.1",
      aliases: ["127.0.0.1"],
      agent: "A",
      place: { directory: "1", boot: "1" },
      isMember: false,
      isCopy: false,
      leaseMs: 3_600_000,
      keepsAddress: false,
    },
  ],
  machineStop: [{ agent: "A" }],
  machineSet: ["db1", "gone"].map((name) => ({ name, address: "db.invalid", meta: { rack: "7" } })),
  machineMode: [{ name: "web1", mode: "draining", reason: "a new kernel" }],
  machineMeta: [{ name: "web1", meta: { zone: "east" }, aliases: ["web1.invalid"] }],
  zoneMode: [{ zone: "east", mode: "draining", reason: "a new switch", isForced: true }],
  machineRename: [{ from: "gone", name: "renamed" }],
  machineDelete: [{ name: "renamed" }],
  timersStart: [{ kind: "leases" }],
  leaseRenew: [{ leases: [ENDED_LEASE] }],
  leaseEnd: [{ leases: [ENDED_LEASE], isExpiry: false }],
  sealingKeySet: [{ key: "sealed key", replaces: "" }],
  policySet: ["reader", "gone"].map((name) => ({ name, policy: policy(name), isNew: true })),
  tokenUpdate: [{ id: "consul", roles: ["reader", "gone"], description: "a reader" }],
  policyDelete: [{ id: "gone" }],
  ownerRemove: [{ owner: "root", keys: ["given up"] }],
  digest: [{}],
};
