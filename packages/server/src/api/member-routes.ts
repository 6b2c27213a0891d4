import type { Logger } from "@dister/types";
import { RecentAudit } from "../dispatch/recent-audit.ts";
import { clusterRoutes, nodeStateRoutes } from "../features/admin/cluster-routes.ts";
import { nodeRoutes } from "../features/admin/node-routes.ts";
import { openApiRoutes } from "../features/admin/openapi-routes.ts";
import { snapshotRoutes } from "../features/admin/snapshot-routes.ts";
import { kvRoutes } from "../features/keys/kv-routes.ts";
import { txnRoutes } from "../features/keys/txn-routes.ts";
import { leaseRoutes } from "../features/leases/lease-routes.ts";
import { balanceRoutes } from "../features/services/balance-routes.ts";
import { serviceReadRoutes, serviceRoutes } from "../features/services/service-routes.ts";
import { auditRoutes, roleRoutes, tokenRoutes } from "../features/tokens/token-routes.ts";
import { watchRoutes } from "../features/watches/watch-routes.ts";
import type { ApiNode } from "./api-node.ts";
import type { Routes } from "./routes.ts";

/** Every route of a member. A client node answers some of them itself and forwards the rest, whatever they are. */
export function memberRoutes(server: Routes, node: ApiNode, logger: Logger, audit = new RecentAudit()): void {
  openApiRoutes(server, node);
  kvRoutes(server, node);
  txnRoutes(server, node);
  leaseRoutes(server, node);
  watchRoutes(server, () => node.watches, logger);
  serviceReadRoutes(server, node.reads, node);
  serviceRoutes(server, node);
  balanceRoutes(server, node);
  nodeRoutes(server, node);
  nodeStateRoutes(server, node);
  clusterRoutes(server, node);
  snapshotRoutes(server, node, logger);
  tokenRoutes(server, node);
  roleRoutes(server, node);
  auditRoutes(server, audit);
}
