// The arrows of ARCHITECTURE.md. Siblings never import siblings; only `server` joins them, only the daemon picks parts.
const MAY = {
  types: [],
  model: ["types"],
  testing: ["types"],
  wire: ["types"],
  log: ["types"],
  raft: ["types"],
  store: ["types", "model"],
  balance: ["types", "model"],
  health: ["types"],
  certificates: ["types"],
  consul: ["types", "model"],
  dns: ["types", "model"],
  client: ["types", "model", "balance"],
  server: ["types", "model", "raft", "store", "balance", "health", "certificates"],
};
const APPS = {
  daemon: ["types", "model", "wire", "log", "store", "server", "consul", "dns", "console", "client", "certificates"],
  cli: ["types", "model", "client", "consul", "certificates"],
  console: ["types", "model", "client"],
};
const folder = (names) => names.map((name) => (name in APPS ? `^apps/${name}/` : `^packages/${name}/`));
const rule = (name, from, allowed) => ({
  name,
  severity: "error",
  comment: `${name} imports only ${allowed.join(", ") || "nothing of ours"}`,
  from: { path: from, pathNot: "\\.test\\.ts$|/test/|/bench/" },
  to: { path: "^(packages|apps|tools)/", pathNot: [from, ...folder(allowed)] },
});

// The folders of the store, each with those that it may import. `backup` also uses the list of tables in the root.
const STORE_FOLDERS = {
  codec: [],
  core: ["codec"],
  sqlite: ["codec", "core", "state-version\\.ts"],
  snapshot: ["codec", "core", "sqlite"],
  access: ["codec", "core"],
  keys: ["codec", "core"],
  history: ["codec", "core"],
  services: ["codec", "core"],
  requests: ["codec", "core", "keys"],
  leases: ["codec", "core", "keys", "services"],
  txn: ["codec", "core", "keys", "leases"],
  owners: ["codec", "core", "keys", "services", "leases", "requests"],
  backup: ["codec", "core", "snapshot", "keys", "services", "tables\\.ts", "state\\.ts", "state-version\\.ts"],
};
// The folders of the other packages, lowest first: each imports only those before it, and never the files in the root of `src`.
const LAYERS = {
  "packages/types": [
    ...["base", "schema", "cluster", "contracts", "system", "config"],
    ...["access", "keys", "services", "leases", "watches", "admin", "state", "api", "schemas"],
  ],
  "packages/model": ["basics", "access", "keys", "watches", "services"],
  "packages/log": ["format", "file-system", "files", "checks", "recovery", "store", "dump"],
  "packages/consul": ["base", "definitions", "calls", "filter", "kv", "services"],
  "packages/client": [
    ...["connection", "kv", "services/instances\\.ts", "watches"],
    ...["coordination", "services", "config", "rollout", "admin"],
  ],
  "packages/server": [
    ...["metrics", "peers", "cluster/identity", "cluster/discovery", "cluster/founding", "cluster/membership"],
    ...["cluster/member-state\\.ts", "gateway", "dispatch", "transport"],
    ...["watches", "client-nodes", "keys", "leases", "services", "health", "agents", "owners", "tokens", "admin"].map(
      (name) => `features/${name}`,
    ),
    ...["client-node", "node"],
  ],
  "apps/daemon": ["version\\.ts", "machine", "logging", "config", "offline", "node", "testing"],
  "apps/cli": [
    ...["version\\.ts", "terminal", "session", "files", "processes", "up", "kv", "wrapper", "rollout", "service"],
    ...["lock", "watch", "backup", "access", "cluster", "cert", "setup", "migrate"],
  ],
};
const layers = (names) => Object.fromEntries(names.map((name, at) => [name, names.slice(0, at)]));
const folderRules = (root, folders) =>
  Object.entries(folders).map(([folder, allowed]) => ({
    name: `${root}/src/${folder}`,
    severity: "error",
    from: { path: `^${root}/src/${folder}(/|$)`, pathNot: "\\.test\\.ts$" },
    to: { path: `^${root}/src/`, pathNot: `^${root}/src/(${[folder, ...allowed].join("|")})(/|$)` },
  }));

export default {
  forbidden: [
    { name: "no-circle", severity: "error", from: {}, to: { circular: true, dependencyTypesNot: ["type-only"] } },
    { name: "no-unresolvable", severity: "error", from: {}, to: { couldNotResolve: true } },
    ...Object.entries(MAY).map(([name, allowed]) => rule(`packages-${name}`, `^packages/${name}/`, allowed)),
    ...Object.entries(APPS).map(([name, allowed]) => rule(`apps-${name}`, `^apps/${name}/`, allowed)),
    ...folderRules("packages/store", STORE_FOLDERS),
    ...Object.entries(LAYERS).flatMap(([root, names]) => folderRules(root, layers(names))),
    {
      name: "features-know-no-transport",
      comment: "features get a call from the dispatcher, never a socket",
      severity: "error",
      from: { path: "^packages/server/src/features/", pathNot: "\\.test\\.ts$" },
      to: { path: "^packages/server/src/transport/" },
    },
    {
      name: "no-deep-import",
      comment:
        "another package is reached through its exports only, which the resolver checks; never by a relative path",
      severity: "error",
      from: { path: "^(packages|apps)/([^/]+)/" },
      // The tests of health reserve ports, and a dependency on the daemon would be a cycle. One test of the server compares
      // its choice with that of the client, and one of the command line starts Consul.
      to: {
        path: "^(packages|apps)/",
        pathNot: [
          "^$1/$2/",
          "^apps/daemon/src/testing/ports\\.ts$",
          "^apps/daemon/test/real-consul\\.ts$",
          "^packages/client/test/fake-service\\.ts$",
        ],
        dependencyTypes: ["local"],
      },
    },
    {
      name: "core-is-pure",
      comment: "the core of raft imports no runtime module",
      severity: "error",
      from: { path: "^packages/raft/src/core/", pathNot: "\\.test\\.ts$" },
      to: { dependencyTypes: ["core"] },
    },
  ],
  options: {
    doNotFollow: { path: "node_modules" },
    exclude: { path: "(^|/)(dist|coverage|node_modules)/|^tools/release/test/application/" },
    tsPreCompilationDeps: true,
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      conditionNames: ["@dister/source", "import", "types", "node", "default"],
      extensions: [".ts", ".mjs", ".js"],
    },
  },
};
