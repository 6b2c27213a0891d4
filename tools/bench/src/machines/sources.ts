// Loads the code of dister from the checkout that is measured, which need not be the one that contains this file.

import { join } from "node:path";

interface Modules {
  "apps/daemon/src/config/secrets.ts": typeof import("../../../../apps/daemon/src/config/secrets.ts");
  "apps/daemon/src/node/certificate-renewal.ts": typeof import("../../../../apps/daemon/src/node/certificate-renewal.ts");
  "apps/daemon/src/node/node.ts": typeof import("../../../../apps/daemon/src/node/node.ts");
  "packages/certificates/src/index.ts": typeof import("../../../../packages/certificates/src/index.ts");
  "packages/dns/src/index.ts": typeof import("../../../../packages/dns/src/index.ts");
  "packages/server/src/any-role.ts": typeof import("../../../../packages/server/src/any-role.ts");
  "packages/server/src/client-node/copies.ts": typeof import("../../../../packages/server/src/client-node/copies.ts");
  "packages/server/src/dispatch/call-account.ts": typeof import("../../../../packages/server/src/dispatch/call-account.ts");
  "packages/server/src/metrics/slowness-monitor.ts": typeof import("../../../../packages/server/src/metrics/slowness-monitor.ts");
  "packages/store/src/any-role.ts": typeof import("../../../../packages/store/src/any-role.ts");
  "packages/testing/src/memory-file-system.ts": typeof import("../../../../packages/testing/src/memory-file-system.ts");
  "packages/types/src/internal.ts": typeof import("@dister/types/internal");
  "packages/types/src/schemas/index.ts": typeof import("@dister/types/internal/schemas");
  "packages/types/src/system/index.ts": typeof import("@dister/types/internal/system");
  "packages/wire/src/index.ts": typeof import("../../../../packages/wire/src/index.ts");
}

export type Sources = Awaited<ReturnType<typeof loadSources>>;

export async function loadSources(root: string) {
  const load = <Path extends keyof Modules>(path: Path): Promise<Modules[Path]> => import(join(root, path));
  return {
    secrets: await load("apps/daemon/src/config/secrets.ts"),
    renewal: await load("apps/daemon/src/node/certificate-renewal.ts"),
    daemon: await load("apps/daemon/src/node/node.ts"),
    certificates: await load("packages/certificates/src/index.ts"),
    dns: await load("packages/dns/src/index.ts"),
    server: await load("packages/server/src/any-role.ts"),
    copies: await load("packages/server/src/client-node/copies.ts"),
    accounts: await load("packages/server/src/dispatch/call-account.ts"),
    slowness: await load("packages/server/src/metrics/slowness-monitor.ts"),
    store: await load("packages/store/src/any-role.ts"),
    testing: await load("packages/testing/src/memory-file-system.ts"),
    types: await load("packages/types/src/internal.ts"),
    schemas: await load("packages/types/src/schemas/index.ts"),
    system: await load("packages/types/src/system/index.ts"),
    wire: await load("packages/wire/src/index.ts"),
  };
}
