import type { Membership } from "@dister/types";
import { stateVersionOf } from "@dister/types/internal";
import type { Reads } from "./reads.ts";

/** Whether the cluster has reached a state version. It never says no after a raise has been acknowledged. */
export type HasStateVersion = (version: number) => Promise<boolean>;

export function stateVersionCheck(
  membership: () => Membership | undefined,
  reads: Pick<Reads, "ready">,
): HasStateVersion {
  return async (version) => {
    // This member may not have heard of the raise yet.
    if (stateVersionOf(membership()) < version) await reads.ready("linearizable");
    return stateVersionOf(membership()) >= version;
  };
}
