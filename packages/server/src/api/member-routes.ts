import type { Logger } from "@dister/types";
import { RecentAudit } from "../access/recent-audit.ts";
import type { ApiNode } from "./api-node.ts";
import { balanceRoutes } from "./balance-routes.ts";
import { clusterRoutes, nodeStateRoutes } from "./cluster-routes.ts";
import { kvRoutes } from "./kv-routes.ts";
import { leaseRoutes } from "./lease-routes.ts";
import { nodeRoutes } from "./node-routes.ts";
import { openApiRoutes } from "./openapi-routes.ts";
import type { Routes } from "./routes.ts";
import { serviceReadRoutes, serviceRoutes } from "./service-routes.ts";
import { snapshotRoutes } from "./snapshot-routes.ts";
import { auditRoutes, roleRoutes, tokenRoutes } from "./token-routes.ts";
import { txnRoutes } from "./txn-routes.ts";
import { watchRoutes } from "./watch-routes.ts";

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
