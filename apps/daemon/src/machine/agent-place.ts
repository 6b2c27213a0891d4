import { statSync } from "node:fs";
import type { AgentPlace } from "@dister/types/internal";
import { bootId } from "@dister/types/internal/system";

/** Identifies a data folder and the running system, so that the cluster can tell a restart of an agent from a copy of its folder. */
export function agentPlace(folder: string): AgentPlace {
  const { dev, ino } = statSync(folder, { bigint: true });
  // The device number belongs to `boot`, not to `folder`, because it can change at a reboot.
  return { folder: String(ino), boot: `${bootId() ?? ""} ${dev}` };
}
