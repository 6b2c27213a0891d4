// The imports that ARCHITECTURE.md allows. Siblings never import siblings; only `server` joins them, only the daemon picks parts.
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
  secrets: ["types", "model"],
  consul: ["types", "model"],
  dns: ["types", "model"],
  client: ["types", "model", "balance"],
  supervisor: ["types", "model", "health"],
  deploy: ["types", "model", "client", "supervisor", "secrets"],
  server: ["types", "model", "raft", "store", "balance", "health", "certificates"],
};
const APPS = {
  daemon: [
    "types",
    "model",
    "wire",
    "log",
    "store",
    "server",
    "consul",
    "dns",
    "console",
    "client",
    "certificates",
    "testing",
  ],
  cli: ["types", "model", "client", "supervisor", "deploy", "consul", "certificates", "secrets"],
  console: ["types", "model", "client", "deploy"],
};
// The two programs share the code for their own process. The command line imports nothing else of the daemon.
const SHARED_BY_PROGRAMS = { "apps-cli": ["^apps/daemon/src/process/"] };
const directory = (names) => names.map((name) => (name in APPS ? `^apps/${name}/` : `^packages/${name}/`));
const rule = (name, from, allowed) => ({
  name,
  severity: "error",
  comment: `${name} imports only ${allowed.join(", ") || "nothing of ours"}`,
  from: { path: from, pathNot: "\\.test\\.ts$|/test/|/bench/|/tsup\\.config\\.ts$" },
  to: { path: "^(packages|apps|tools)/", pathNot: [from, ...directory(allowed), ...(SHARED_BY_PROGRAMS[name] ?? [])] },
});

// The tests of a package load only that package, what it imports (also indirectly), `@dister/testing`, and the following. Tests
// that need more belong in tools/e2e.
const ONLY_IN_TESTS = {
  consul: ["store"], // The adapter has no state of its own, so its tests give it a real one.
  cli: ["daemon"], // The command line starts the daemon as a process.
};
const IMPORTS = { ...MAY, ...APPS };
const withImports = (name) => [name, ...IMPORTS[name].flatMap(withImports)];
const testRule = (name) => ({
  name: `tests-of-${name}`,
  severity: "error",
  from: { path: directory([name]) },
  to: {
    path: "^(packages|apps)/",
    pathNot: directory([name, "testing", ...(ONLY_IN_TESTS[name] ?? [])].flatMap(withImports)),
  },
});

// The directories of the store, each with those that it may import. `backup` also uses the list of tables in the root.
const STORE_DIRECTORIES = {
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
  machines: ["codec", "core", "access", "services", "leases"],
  owners: ["codec", "core", "keys", "services", "leases", "machines", "requests"],
  backup: [
    "codec",
    "core",
    "snapshot",
    "access",
    "keys",
    "services",
    "tables\\.ts",
    "state\\.ts",
    "state-version\\.ts",
  ],
};
// The directories of the other packages, lowest first: each imports only those before it, and never the files in the root of `src`.
const LAYERS = {
  "packages/types": [
    "base",
    "addresses",
    "schema",
    "cluster",
    "contracts",
    "arguments",
    "files",
    "platform",
    "timers",
    "system",
    "access",
    "keys",
    "services",
    "machines",
    "leases",
    "watches",
    "admin",
    "config",
    "state",
    "api",
    "schemas",
  ],
  "packages/model": [
    "collections",
    "text",
    "json",
    "scheduling",
    "keys",
    "environment",
    "access",
    "watches",
    "services",
    "deploys",
  ],
  "packages/wire": ["codec", "tls", "connection", "peers"],
  "packages/health": ["probes", "scheduler"],
  "packages/log": ["format", "file-system", "files", "checks", "recovery", "store", "dump"],
  "packages/consul": ["base", "definitions", "files", "calls", "filter", "acl", "kv", "services", "outage"],
  "packages/client": [
    "connection",
    "kv",
    "services/instances\\.ts",
    "watches",
    "coordination",
    "services",
    "config",
    "admin",
  ],
  "packages/supervisor": ["core", "routes", "proxy", "processes"],
  "packages/deploy": ["settings", "judge", "records", "rollout", "changes", "instance"],
  "packages/server": [
    "metrics",
    "peers",
    "cluster/identity",
    "cluster/discovery",
    "cluster/bootstrap",
    "cluster/membership",
    "cluster/member-state\\.ts",
    "gateway",
    "dispatch",
    "transport",
    ...[
      "watches",
      "subscriptions",
      "problems",
      "client-nodes",
      "keys",
      "leases",
      "services",
      "health",
      "corrections",
      "agents",
      "owners",
      "tokens",
      "admin",
    ].map((name) => `features/${name}`),
    "leader",
    "client-node",
    "node",
  ],
  "apps/daemon": ["process", "version\\.ts", "machine", "logging", "config", "offline", "deploys", "node", "testing"],
  "apps/cli": [
    "version\\.ts",
    "own-programs\\.ts",
    "scripts",
    "terminal",
    "ssh",
    "session",
    "files",
    "up",
    "kv",
    "service",
    "lock",
    "watch",
    "backup",
    "access",
    "cluster",
    "machine",
    "setup",
    "console",
    "relay",
    // The deploy commands come last, so that no other directory can import them.
    ...["scripts", "text", "access", "status", "units", "project", "changes", "env", "run", "inspect"].map(
      (name) => `deploy/${name}`,
    ),
    "deploy/index\\.ts",
  ],
};
const layers = (names) => Object.fromEntries(names.map((name, at) => [name, names.slice(0, at)]));
const directoryRules = (root, directories) =>
  Object.entries(directories).map(([directory, allowed]) => ({
    name: `${root}/src/${directory}`,
    severity: "error",
    from: { path: `^${root}/src/${directory}(/|$)`, pathNot: "\\.test\\.ts$" },
    to: { path: `^${root}/src/`, pathNot: `^${root}/src/(${[directory, ...allowed].join("|")})(/|$)` },
  }));

export default {
  forbidden: [
    { name: "no-circle", severity: "error", from: {}, to: { circular: true } },
    { name: "no-unresolvable", severity: "error", from: {}, to: { couldNotResolve: true } },
    ...Object.entries(MAY).map(([name, allowed]) => rule(`packages-${name}`, `^packages/${name}/`, allowed)),
    ...Object.entries(APPS).map(([name, allowed]) => rule(`apps-${name}`, `^apps/${name}/`, allowed)),
    ...Object.keys(IMPORTS).map(testRule),
    ...directoryRules("packages/store", STORE_DIRECTORIES),
    ...Object.entries(LAYERS).flatMap(([root, names]) => directoryRules(root, layers(names))),
    {
      name: "core-knows-no-deploys",
      comment: "the daemon passes the rights and the metrics of deploys to a node",
      severity: "error",
      from: {
        path: "^(packages/[^/]+|apps/daemon|apps/cli)/src/",
        pathNot: [
          ...directory(["deploy", "supervisor", "client"]),
          "^(packages/model|apps/daemon)/src/deploys/",
          "^apps/cli/src/deploy/",
        ],
      },
      to: { path: "^packages/model/src/deploys/" },
    },
    {
      name: "features-know-no-transport",
      comment: "features get a call from the dispatcher, never a socket",
      severity: "error",
      from: { path: "^packages/server/src/features/", pathNot: "\\.test\\.ts$" },
      to: { path: "^packages/server/src/transport/" },
    },
    {
      name: "deploy-commands-have-one-entry",
      comment: "the rest of the command line reaches the deploy commands only through deploy/index.ts",
      severity: "error",
      from: { path: "^apps/cli/src/", pathNot: "^apps/cli/src/deploy/" },
      to: { path: "^apps/cli/src/deploy/", pathNot: "^apps/cli/src/deploy/index\\.ts$" },
    },
    {
      name: "only-the-root-adds-deploy-commands",
      comment: "a command of the cluster gets what it needs of deploys from program.ts",
      severity: "error",
      from: { path: "^apps/cli/src/[^/]+/", pathNot: "^apps/cli/src/deploy/" },
      to: { path: "^apps/cli/src/deploy/" },
    },
    {
      name: "only-deploy-commands-import-deploy-packages",
      comment: "other commands import only the part of the supervisor that starts process trees",
      severity: "error",
      from: { path: "^apps/cli/src/", pathNot: "^apps/cli/src/deploy/" },
      to: {
        path: "^packages/(deploy|secrets|supervisor)/",
        pathNot: "^packages/supervisor/src/processes/process-tree\\.ts$",
      },
    },
    {
      name: "no-deep-import",
      comment:
        "another package is reached through its exports only, which the resolver checks; never by a relative path",
      severity: "error",
      from: { path: "^(packages|apps)/([^/]+)/" },
      to: {
        path: "^(packages|apps)/",
        pathNot: "^$1/$2/",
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
    exclude: {
      path: "(^|/)(dist|coverage|node_modules)/|^tools/site/|^tools/release/test/application/|^tools/e2e/test/openapi/project/|/next-page\\.js$",
    },
    tsPreCompilationDeps: true,
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      conditionNames: ["@dister/source", "import", "types", "node", "default"],
      extensions: [".ts", ".mjs", ".js"],
    },
  },
};
