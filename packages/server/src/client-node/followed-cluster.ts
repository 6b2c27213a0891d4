import type { IdentityFile } from "@dister/raft/internal/identity";
import type { ClusterId, NodeInfo } from "@dister/types";
import { addressKey, helloAddressOf } from "../cluster/discovery/peer-address.ts";

/** The number of addresses up to which those of former servers are kept. */
const ADDRESSES_KEPT = 10;

/**
 * Stores the cluster that a client node follows, and the addresses of its servers, for the next start. The servers in `Peers` may
 * all have been replaced by then. The loss of a server changes nothing, because a node that is cut off loses its servers one by one.
 * @throws the errors of the disk.
 */
export async function saveFollowedCluster(
  identity: Pick<IdentityFile, "current" | "setFollowed">,
  cluster: ClusterId,
  servers: readonly NodeInfo[],
): Promise<void> {
  const { followed } = identity.current;
  const earlier = followed?.addresses ?? [];
  const present = servers.map(helloAddressOf);
  const all = [...new Map([...present, ...earlier].map((address) => [addressKey(address), address])).values()];
  if (present.length === 0 || (cluster === followed?.cluster && all.length === earlier.length)) return;
  await identity.setFollowed({ cluster, addresses: all.slice(0, Math.max(ADDRESSES_KEPT, present.length)) });
}
