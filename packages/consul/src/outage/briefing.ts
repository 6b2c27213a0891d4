// The briefing: the data that a client node fetches from a server in advance, so that it can answer requests under `/v1/agent`
// while no server is reachable.

import { type CatalogNode, NODE_CHECKS_SERVICE, NODES_SCOPE } from "@dister/model/consul-catalog";
import { machineNeeds, RIGHTS, type Right, tokenIdOf } from "@dister/types/internal";
import { type CheckSource, sourceOf } from "../calls/own-results.ts";
import { agentReadNeed, nodeWrite, orPolicy } from "../calls/policy-needs.ts";
import { json, type RouteParts, type Routes } from "../calls/route.ts";
import { type Entry, SERF_CHECK } from "../definitions/checks.ts";
import { viewSelf } from "../services/status-routes.ts";
import { CheckViews, type viewCheck, viewService } from "../services/views.ts";

/** What the token of a caller may do. */
export interface Rights {
  /** False if the cluster has no tokens, so that these rights are those of every caller. */
  readonly hasTokens: boolean;
  readonly token?: { readonly name: string; readonly expiresMs: number } | undefined;
  readonly prefixes: Readonly<Partial<Record<Right, readonly string[]>>>;
  /** The rules for exactly one name. They include those that the token of a node got when the node was invited. */
  readonly exactRules?: readonly string[] | undefined;
  /** The prefixes for which the token has `service:write` among the names below `consul.`. Default: those of `prefixes`. */
  readonly reservedWrites?: readonly string[] | undefined;
  /** False if the policies of the token do not let it read `agent/self`. */
  readonly readsAgent?: boolean | undefined;
  /** True if the token can drain the machine of the client node. */
  readonly ownsMachine: boolean;
}

/** A service or a check as the Consul API shows it, with the extra data that a client node needs to serve it during an outage. */
export interface Listed<Shown> {
  readonly shown: Shown;
  /** The name of the service in dister. Rights apply to this name. */
  readonly scope: string;
}

export type ListedService = Listed<ReturnType<typeof viewService>>;
export type ListedCheck = Listed<ReturnType<typeof viewCheck>> & CheckSource;

/** A machine with its services and checks. It contains no secrets of checks. */
export interface Inventory {
  readonly self: ReturnType<typeof viewSelf>;
  readonly services: readonly ListedService[];
  readonly checks: readonly ListedCheck[];
}

export interface Briefing {
  readonly rights: Rights;
  /**
   * The services and checks of the client node's machine. Present only if the client node has asked for them with the query
   * parameter `inventory`, using its own agent token.
   */
  readonly inventory?: Inventory | undefined;
  /** Present with `inventory` if the cluster was restored: the last log id of the former cluster that the backup contains. */
  readonly backupLogId?: number | undefined;
}

export function briefingRoutes(parts: RouteParts): Routes {
  const { backend } = parts;
  return {
    "GET agent/dister-briefing": async ({ access, secret, query, node }) => {
      await backend.sync("linearizable");
      const { tokens } = backend.state.access();
      const token = tokens.get(tokenIdOf(secret ?? "") ?? "");
      const granted = RIGHTS.map((right) => [right, access.prefixes(right)] as const).filter(
        ([, all]) => all.length > 0,
      );
      const named = RIGHTS.flatMap((right) => access.names(right).map((name) => `${right} ${name}`));
      const isValid = granted.length + named.length > 0;
      const rights: Rights = {
        hasTokens: tokens.size > 0,
        token: token && { name: token.name, expiresMs: token.expiresMs },
        prefixes: Object.fromEntries(granted),
        exactRules: [...(token?.node ? token.rules : []), ...named],
        reservedWrites: access.prefixes("service:write", "reserved"),
        readsAgent: token === undefined || access.allows(agentReadNeed(node().name)),
        ownsMachine:
          isValid && orPolicy(machineNeeds(node().name), nodeWrite(node().name)).every((need) => access.allows(need)),
      };
      const isAgent = rights.ownsMachine && access.allows({ right: "agent", name: node().name.toLowerCase() });
      if (!isAgent || !query.has("inventory")) return json({ rights });
      const backupLogId = backend.state.machine(node().name)?.backupLogId;
      return json({ rights, inventory: inventoryOf(node(), parts), backupLogId });
    },
  };
}

export function hasRight({ prefixes, exactRules, reservedWrites }: Rights, right: Right, name = ""): boolean {
  if (exactRules?.includes(`${right} ${name}`.trim())) return true;
  const needed = right === "service:read" && name === NODE_CHECKS_SERVICE ? NODES_SCOPE : name;
  const isReserved = right === "service:write" && name.startsWith(NODES_SCOPE);
  const granted = (isReserved ? reservedWrites : undefined) ?? prefixes[right] ?? [];
  return granted.some((prefix) => needed.startsWith(prefix));
}

/**
 * Combines a check, as the Consul API shows it, with its TTL or the key of its probe, and with the name of its service in dister.
 * @param entry - the instance to which the check belongs.
 */
export function listedCheck(shown: ListedCheck["shown"], entry: Entry | undefined): ListedCheck {
  return { shown, scope: entry?.service.name ?? NODE_CHECKS_SERVICE, ...sourceOf(shown.CheckID, entry) };
}

function inventoryOf(node: CatalogNode, parts: RouteParts): Inventory {
  const entries = [...parts.catalog.ofNode(node.name)];
  const views = new CheckViews(parts.catalog.nodes);
  const ofNode = views.ofNode(node).filter(({ CheckID }) => CheckID !== SERF_CHECK.id);
  return {
    self: viewSelf(node, parts),
    services: entries.map((entry) => ({ shown: viewService(entry), scope: entry.service.name })),
    checks: [
      ...ofNode.map((shown) => listedCheck(shown, node.checks)),
      ...entries.flatMap((entry) => views.ofEntry(entry).map((shown) => listedCheck(shown, entry))),
    ],
  };
}
