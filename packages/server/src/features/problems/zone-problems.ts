import { zoneOfMachine } from "@dister/model/services";
import type { Member } from "@dister/types";
import type { Finding, PublicMachine } from "@dister/types/internal";

const SPREAD_ADVICE =
  "Run three or five servers in at least three zones, so that each zone has fewer than half of them.";
const TWO_ZONES_ADVICE =
  "Two zones cannot avoid that. Run a server at a third site, or keep the majority in the zone that matters more. Without that zone, the other one still answers, but writes need `dister recover`.";

interface ZoneFacts {
  readonly members: readonly Pick<Member, "name" | "voter">[];
  readonly machines: readonly Pick<PublicMachine, "name" | "meta" | "agent">[];
}

/** Finds a zone whose loss stops a cluster that spans zones. With only two zones, there always is one, so that is no warning. */
export function zoneProblems({ members, machines }: ZoneFacts): Finding[] {
  const voters = members.filter(({ voter }) => voter).map(({ name }) => name.toLowerCase());
  const voterNames = new Set(voters);
  const zoneOfVoter = new Map<string, string>();
  /** The zones in which a server could run. An external node of Consul's catalog is no such place. */
  const sites = new Set<string>();
  for (const machine of machines) {
    const zone = zoneOfMachine(machine);
    if (zone === undefined) continue;
    const name = machine.name.toLowerCase();
    if (voterNames.has(name)) zoneOfVoter.set(name, zone);
    if (voterNames.has(name) || machine.agent !== undefined) sites.add(zone);
  }
  const byZone = Map.groupBy(
    voters.flatMap((name) => zoneOfVoter.get(name) ?? []),
    (zone) => zone,
  );
  if (byZone.size < 2) return [];
  return [...byZone]
    .filter(([, inZone]) => 2 * inZone.length >= voters.length)
    .map(([zone, inZone]) => {
      const title = `The zone ${zone} has ${inZone.length} of the ${voters.length} voters, so the cluster has no leader without that zone`;
      return sites.size > 2
        ? { type: "zoneVoters", title, advice: SPREAD_ADVICE }
        : { type: "twoZones", title, advice: TWO_ZONES_ADVICE };
    });
}
