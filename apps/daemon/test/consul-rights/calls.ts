// What two clusters contain, and the calls that each token tries there. Every name that a list could leak has the form of `MARK`.

/** A request below `/v1/`, such as `GET kv/a`. `SESSION` stands for a session of the root token. */
export type Call = readonly [line: string, body?: unknown];

export const MARK = /mark-[a-z\d/-]+|\b(?:web-db|web|cache|ext[12]|node[12])\b/g;

const KEYS = ["a", "a/b", "a/b/c", "ab", "b", "@deploy/x"];
const SERVICES = ["web", "web-db", "cache"];
const NODES = ["ext1", "ext2"];
const ADDRESS = "127.0.0.9";

const registration = (Name: string): Call => [
  "PUT agent/service/register",
  { Name, Check: { CheckID: `mark-check-${Name}`, TTL: "1h", Status: "passing" } },
];
const external = (Node: string): Call => [
  "PUT catalog/register",
  { Node, Address: ADDRESS, Service: { Service: "web" }, Check: { Name: `mark-of-${Node}`, Status: "passing" } },
];
const NODE_CHECK: Call = ["PUT agent/check/register", { Name: "mark-disk", TTL: "1h", Status: "passing" }];
const keyWrite = (key: string): Call => [`PUT kv/${key}`, `mark-${key.replace("@", "")}`];

/** The root token sends these before the calls of each token, to undo what the token before has done. */
export const SETUP: readonly Call[] = [
  ...KEYS.map(keyWrite),
  ...SERVICES.map(registration),
  // The id is the name, because Consul 1.7.3 hides an instance with another id in `catalog/node`, even from a rule for its service.
  ["PUT catalog/register", { Node: "ext4", Address: ADDRESS, Service: { Service: "Web", Tags: ["mark-upper"] } }],
  ...NODES.map(external),
  NODE_CHECK,
  ["PUT agent/maintenance?enable=false"],
];

const txn = (Verb: string, Key: string): Call => ["PUT txn", [{ KV: { Verb, Key } }]];
const PREFIXES = ["", "a", "a/", "a/b", "@deploy/"];

export const READS: readonly Call[] = [
  ...[
    ...KEYS.map((key) => `kv/${key}`),
    ...PREFIXES.flatMap((prefix) => [`kv/${prefix}?recurse`, `kv/${prefix}?keys`]),
    ...SERVICES.flatMap((name) =>
      [
        "health/service",
        "health/checks",
        "catalog/service",
        "agent/service",
        "agent/health/service/name",
        "agent/health/service/id",
      ].map((route) => `${route}/${name}`),
    ),
    ...[...NODES, "node2"].flatMap((name) =>
      ["catalog/node", "catalog/node-services", "health/node", "session/node"].map((route) => `${route}/${name}`),
    ),
    ...["health/service/Web", "catalog/service/Web", "catalog/node/ext4", "catalog/node-services/ext4"],
    ...["catalog/services", "catalog/nodes", "health/state/any", "agent/services", "agent/checks", "agent/members"],
    ...["agent/self", "session/list", "session/info/SESSION", "operator/raft/configuration"],
    ...["acl/tokens", "acl/policies", "acl/token/self"],
  ].map((path): Call => [`GET ${path}`]),
  ...KEYS.flatMap((key) => ["get", "check-index", "check-not-exists"].map((verb) => txn(verb, key))),
  ...PREFIXES.map((prefix) => txn("get-tree", prefix)),
];

/** Each call leaves in place what the later ones need. */
export const WRITES: readonly Call[] = [
  ["PUT session/renew/SESSION"],
  ...KEYS.flatMap((key): Call[] => [keyWrite(key), [`PUT kv/${key}?cas=0`], txn("set", key), [`DELETE kv/${key}`]]),
  ...PREFIXES.flatMap((prefix): Call[] => [[`DELETE kv/${prefix}?recurse`], txn("delete-tree", prefix)]),
  ["PUT agent/service/register", { Name: "Web", ID: "web" }],
  ["PUT catalog/deregister", { Node: "ext4", ServiceID: "Web" }],
  ...SERVICES.flatMap((name): Call[] => [
    registration(name),
    ["PUT agent/check/register", { Name: "further", CheckID: `further-${name}`, ServiceID: name, TTL: "1h" }],
    [`PUT agent/check/deregister/further-${name}`],
    [`PUT agent/check/pass/mark-check-${name}`],
    [`PUT agent/service/maintenance/${name}?enable=false`],
    ["PUT catalog/register", { Node: "ext1", Address: ADDRESS, SkipNodeUpdate: true, Service: { Service: name } }],
    ["PUT catalog/deregister", { Node: "ext1", ServiceID: name }],
  ]),
  ["PUT agent/service/register", { Name: "cache", ID: "web" }],
  ...SERVICES.map((name): Call => [`PUT agent/service/deregister/${name}`]),
  NODE_CHECK,
  ["PUT agent/check/pass/mark-disk"],
  ["PUT agent/check/deregister/mark-disk"],
  ["PUT agent/maintenance?enable=true"],
  ["PUT agent/reload"],
  ["PUT agent/token/default", { Token: "" }],
  ["PUT agent/force-leave/node2"],
  ["PUT catalog/register", { Node: "node1", Address: "127.0.0.1", Service: { Service: "cache", ID: "other" } }],
  ...[...NODES, "ext3"].flatMap((Node): Call[] => [
    ["PUT catalog/register", { Node, Address: ADDRESS, NodeMeta: { rack: "7" } }],
    external(Node),
    ["PUT catalog/deregister", { Node, CheckID: `mark-of-${Node}` }],
    ["PUT catalog/deregister", { Node }],
  ]),
  ["PUT acl/token", {}],
  ["PUT session/destroy/SESSION"],
];
