import { createHash } from "node:crypto";
import { CATALOG_META, type CatalogNode, NODES_SERVICE } from "@dister/model";
import { isDisterError, type ServiceConfig } from "@dister/types";
import { Fields } from "../base/fields.ts";
import { SERF_CHECK, STATUSES } from "./checks.ts";
import { assertPlainService, Draft, meshFieldOf } from "./draft.ts";

/** Replies of a running Consul, as parsed JSON. */
export interface CatalogReplies {
  /** `catalog/nodes`. */
  readonly nodes: unknown;
  /** `health/state/any`. */
  readonly checks: unknown;
  /** The entries of `health/service/NAME` for all services. */
  readonly instances: unknown;
}

export interface CatalogCopy {
  /** One instance each; nodes are instances too. */
  readonly services: ServiceConfig[];
  readonly refused: { readonly kind: "node" | "instance"; readonly name: string; readonly reason: string }[];
  /** The start of `CATALOG_META.copy` in the copies of this datacenter. */
  readonly origin: string;
  /** Number of checks of which only the status is copied. */
  checks: number;
  /** Number of instances of the service mesh, which are left out. */
  mesh: number;
}

/** The service of Consul's own servers. */
const SERVERS_SERVICE = "consul";

/**
 * Translates the catalog of Consul. Only the agents have the definitions of checks, so each check keeps its current status.
 * @throws DisterError `DISTER_ERR_INVALID` if a reply is not a list of objects.
 */
export function copyOfCatalog(replies: CatalogReplies): CatalogCopy {
  const root = new Fields(replies);
  const nodes = root.objects("nodes");
  const origin = `${nodes[0]?.text("Datacenter") ?? ""} `;
  const copy: CatalogCopy = { services: [], refused: [], origin, checks: 0, mesh: 0 };
  const add = (kind: "node" | "instance", name: string, draft: () => Draft, checks: readonly Fields[]): void => {
    try {
      copy.services.push(marked(withStatuses(draft(), checks), origin));
      copy.checks += checks.filter((check) => check.text("Type") ?? check.value("Definition")).length;
    } catch (error) {
      if (!isDisterError(error)) throw error;
      copy.refused.push({ kind, name, reason: error.message });
    }
  };
  const nodeChecks = checksByNode(root.objects("checks"));
  for (const fields of nodes) {
    const node = nodeOf(fields);
    const described = new Fields({
      ID: fields.value("ID"),
      NodeMeta: fields.value("Meta"),
      TaggedAddresses: fields.value("TaggedAddresses"),
    });
    add("node", node.name, () => Draft.ofNode(node, described), nodeChecks.get(node.name) ?? []);
  }
  for (const entry of root.objects("instances")) {
    const [node, service] = [nodeOf(new Fields(entry.value("Node"))), new Fields(entry.value("Service"))];
    const name = service.text("Service");
    if (name === SERVERS_SERVICE || name === NODES_SERVICE) continue;
    const checks = entry.objects("Checks").filter((check) => check.text("ServiceID") !== undefined);
    const label = `${service.text("ID")} of ${name} on ${node.name}`;
    if (meshFieldOf(service) !== undefined) copy.mesh++;
    else add("instance", label, () => draftOf(service, node), checks);
  }
  return copy;
}

function nodeOf(fields: Fields): CatalogNode {
  return { name: fields.text("Node") ?? "", address: fields.text("Address") ?? "" };
}

/** The checks of the nodes themselves. A node shows a passing `serfHealth` without a stored one. */
function checksByNode(checks: readonly Fields[]): Map<string | undefined, Fields[]> {
  const byNode = new Map<string | undefined, Fields[]>();
  for (const check of checks) {
    const isAlive = check.text("CheckID") === SERF_CHECK.id && check.text("Status") === "passing";
    if (isAlive || check.text("ServiceID") !== undefined) continue;
    byNode.set(check.text("Node"), [...(byNode.get(check.text("Node")) ?? []), check]);
  }
  return byNode;
}

function draftOf(service: Fields, node: CatalogNode): Draft {
  assertPlainService(service);
  return Draft.ofService(service, node, "Service");
}

/** Without their outputs, which change with every run of a check. */
function withStatuses(draft: Draft, checks: readonly Fields[]): Draft {
  for (const check of checks) {
    draft.setFixedCheck({
      id: check.text("CheckID") ?? "",
      name: check.text("Name") ?? "",
      type: "",
      notes: check.text("Notes") ?? "",
      status: STATUSES.find((status) => status === check.text("Status")) ?? "critical",
      output: "status copied from Consul",
    });
  }
  return draft;
}

/** The digest shows whether a stored copy is current. */
function marked(draft: Draft, origin: string): ServiceConfig {
  const digest = createHash("sha256").update(JSON.stringify(draft.validated())).digest("hex");
  draft.meta.set(CATALOG_META.copy, origin + digest.slice(0, 16));
  return draft.validated();
}
