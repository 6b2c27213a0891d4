import { isIP } from "node:net";
import { memberMachine } from "@dister/model/services";
import { memberIdByName } from "@dister/store/internal";
import type { Member } from "@dister/types";
import type { Machine } from "@dister/types/internal";
import type { HostNetwork } from "../../cluster/discovery/host-network.ts";

/** Maximum number of resolved addresses of one member that are stored in the record of its machine. */
const RESOLVED_MAX = 16;

/**
 * Returns the machine of a member, with its host name resolved. Its programs may register with an IP address instead of the name.
 * @param record - the stored machine. After a restore, instances belong to it by the member's name, and that alias stays.
 */
export async function resolvedMachine(
  member: Member,
  record: Machine | undefined,
  network: Pick<HostNetwork, "lookup">,
): Promise<Pick<Machine, "address" | "aliases">> {
  const { host } = member.address;
  const resolved = host === "" || isIP(host) !== 0 ? [] : await network.lookup(host).catch(() => []);
  const restored = record?.aliases.filter((alias) => alias === memberIdByName(member.name)) ?? [];
  return memberMachine(member, [...resolved.slice(0, RESOLVED_MAX), ...restored]);
}
