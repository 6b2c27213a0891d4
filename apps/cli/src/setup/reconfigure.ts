import { configChanges, type ServerAddress } from "../machine/config-changes.ts";
import type { Machine } from "../machine/machine.ts";
import { assertMeta } from "../machine/meta.ts";
import { setupError } from "../machine/setup-error.ts";
import type { Applications } from "../session/applications.ts";
import type { Service } from "./service.ts";

/**
 * Gives an existing node the address, the ports, and the metadata that a repeated `init` or `join` asks for. If anything changes, the node is
 * stopped. At its next start, it signs a certificate for its new address, and the leader records that address.
 * @param servers - servers that the node should contact from now on.
 */
export async function reconfigure(
  machine: Machine,
  service: Service,
  applications: Applications,
  servers: readonly ServerAddress[] = [],
): Promise<void> {
  const { address, basePort, consulPorts, meta, paths } = machine;
  const changes = configChanges(machine.config!, { address, basePort, consulPorts, meta, servers });
  if (Object.keys(changes).length === 0) return machine.report(`kept ${paths.config}`);
  if ("Ports" in changes && machine.isSystem) assertNoUnits(applications.unitNames());
  assertMeta(changes["Meta"]);
  await machine.assertCanMove();
  // Stop first. After an interruption, a repeated command would otherwise find no change, and leave the node running as it was.
  await service.stop();
  if ("Ports" in changes) machine.withdrawNodeKey();
  await machine.setConfig(changes);
  machine.report(`changed ${Object.keys(changes).join(", ")} in ${paths.config}`);
}

function assertNoUnits(units: readonly string[]): void {
  if (units.length === 0) return;
  throw setupError(
    `these units use the present ports of the node: ${units.join(", ")}; nothing was changed\n` +
      "Remove them with dister run SERVICE --uninstall, repeat this command, and install them again.",
  );
}
