import type { Clock } from "@dister/types";
import { ANY_ZONE } from "@dister/types/internal";
import { OwnAddresses } from "@dister/types/internal/addresses";
import type { HostNetwork } from "../cluster/discovery/host-network.ts";
import type { Call } from "./call.ts";

interface CallerZonesParts {
  readonly network: Pick<HostNetwork, "interfaces">;
  readonly clock: Pick<Clock, "nowMs">;
}

/** Decides which zone a node prefers for a caller. */
export class CallerZones {
  readonly #preferredZone: () => string | undefined;
  readonly #addresses: OwnAddresses;

  /** @param preferredZone - returns the zone of this machine, if the node prefers it. */
  constructor({ network, clock }: CallerZonesParts, preferredZone: () => string | undefined) {
    this.#preferredZone = preferredZone;
    this.#addresses = new OwnAddresses(clock, () => network.interfaces());
  }

  /**
   * Returns the zone that the caller has named, or else the preferred zone if the caller is on this machine. A proxy hides its
   * callers, and a client node has decided for its own.
   */
  of({ auth: { caller } }: Pick<Call, "auth">, named?: string): string | undefined {
    if (named !== undefined) return named === ANY_ZONE ? undefined : named;
    if (caller.channel === "peer") return caller.zone;
    const zone = this.#preferredZone();
    if (zone === undefined || caller.channel === "proxy") return undefined;
    return caller.channel === "loopback" || this.#addresses.has(caller.address) ? zone : undefined;
  }
}
