packages:
  - packages/*
  - apps/*
  - tools/*
  - "!tools/site" # it has its own lockfile, so that only `npm run docs` installs its tools
  - examples
# The versions of the dependencies that several packages declare.
catalog:
  "@openfeature/core": ^1.12.0
  "@openfeature/server-sdk": ^1.23.0
  "@types/dns-packet": ^5.6.5
  "@types/ws": ^8.18.2
  better-sqlite3: ^13.2.0
  dns-packet: ^5.6.1
  esbuild: ^0.28.2
  express: ^5.3.0
  fast-check: ^5.0.1
  jsonc-parser: ^3.3.1
  mysql2: ^3.27.0
  pg: ^8.23.1
  pino: ^10.4.0
  tsup: ^9.0.0
  # Version 6 is for the tools that call the API of the compiler. Version 7 is `tsc`.
  typescript: npm:@typescript/typescript6@6.0.2
  typescript-native: npm:typescript@7.1.2
  vitest: ^5.1.2
  ws: ^8.23.4
  yaml: ^2.9.1
  # Only patches: packages/types/src/schema/first-issue.ts depends on how Zod runs a schema.
  zod: ~4.7.3
allowBuilds:
  esbuild: true
  protobufjs: false # its script only warns of versions
  better-sqlite3: false # version 13 ships its binaries in the package
verifyDepsBeforeRun: install # a script in a fresh clone installs first
updateNotifier: false
preferSymlinkedExecutables: true
overrides:
  recheck-jar:optional: "-" # needs Java; recheck has a native program, and falls back on JavaScript
  openapi-typescript>typescript:peer: "6" # it declares version 5; its test shows that 6 works
