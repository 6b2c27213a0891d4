// After a restore, a client node tells the new cluster which services of its machine were in use. Each becomes a last resort until its
// first result, if the cluster has the same address and tags for it.

import { isDeepStrictEqual } from "node:util";
import type { Fields } from "../base/fields.ts";
import { EMPTY, type RouteParts, type Routes } from "../calls/route.ts";
import type { Entry } from "../definitions/checks.ts";
import { nameOf } from "../services/registrar.ts";
import { viewService } from "../services/views.ts";
import type { Inventory, ListedService } from "./briefing.ts";

export interface Confirmation {
  readonly Services: readonly Pick<ListedService["shown"], "ID" | "Service" | "Address" | "Port" | "Tags">[];
}

/** Lists the services that have checks, none of which is critical. Returns undefined if there is no such service. */
export function confirmationOf({ services, checks }: Inventory): Confirmation | undefined {
  const byService = Map.groupBy(checks, ({ shown }) => shown.ServiceID);
  const Services = services
    .filter(({ shown }) => byService.get(shown.ID)?.every((check) => check.shown.Status !== "critical"))
    .map(({ shown: { ID, Service, Address, Port, Tags } }) => ({ ID, Service, Address, Port, Tags }));
  return Services.length === 0 ? undefined : { Services };
}

export function confirmationRoutes({ backend, catalog }: RouteParts): Routes {
  return {
    "PUT agent/dister-confirm": async (call) => {
      const { access, node, joinAgent } = call;
      await access.require([{ right: "agent", name: node().name.toLowerCase() }]);
      const confirmed = new Map((await call.fields()).objects("Services").map((one) => [one.text("ID"), one]));
      const agent = await joinAgent();
      await backend.sync("linearizable");
      const isWaiting = ({ instance }: Entry): boolean =>
        agent !== undefined && instance.agent === agent && instance.health === "unknown";
      const instances = [...catalog.ofNode(node().name)]
        .filter((entry) => isWaiting(entry) && isConfirmed(viewService(entry), confirmed))
        .map((entry) => ({ ...nameOf(entry), definedIndex: entry.instance.definedIndex }));
      if (instances.length > 0) await access.write({ type: "lastResortStart", instances });
      return EMPTY;
    },
  };
}

function isConfirmed(stored: ListedService["shown"], confirmed: ReadonlyMap<string | undefined, Fields>): boolean {
  const given = confirmed.get(stored.ID);
  if (given?.text("Service") !== stored.Service) return false;
  const hasAddress = (given.text("Address") ?? "") === stored.Address && (given.number("Port") ?? 0) === stored.Port;
  return hasAddress && isDeepStrictEqual(given.texts("Tags"), stored.Tags);
}
