import { statSync } from "node:fs";
import type { AgentPlace } from "@dister/types/internal";
import { bootId } from "@dister/types/internal/platform";

/** Identifies a data directory and the running system, so that the cluster can tell a restart of an agent from a copy of its directory. */
export function agentPlace(directory: string): AgentPlace {
  const { dev, ino } = statSync(directory, { bigint: true });
  // The device number belongs to `boot`, not to `directory`, because it can change at a reboot.
  return { directory: String(ino), boot: `${bootId() ?? ""} ${dev}` };
}
