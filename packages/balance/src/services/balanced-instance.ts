import type { Weighted } from "@dister/model/services";
import type { BalancingState, InstanceView } from "@dister/types/internal";

type Defined = "host" | "port" | "local" | "checks" | "installed" | "lease" | "tags" | "meta" | "start";

/** The fields of an instance that balancing needs. A node reads them from its state, and a client from the events of a watch. */
export interface BalancedInstance extends BalancingState, Weighted, Pick<InstanceView, Defined> {
  readonly machineZone?: string;
}
