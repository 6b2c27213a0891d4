import { createHash } from "node:crypto";
import type { StateMachine } from "@dister/types";
import { checkMethods } from "@dister/types/internal/arguments";

/** SHA-256 of the snapshot in hexadecimal. Nodes with the same position must have the same hash. */
export async function stateHash(machine: Pick<StateMachine, "snapshot">): Promise<string> {
  checkMethods("machine", machine, ["snapshot"]);
  const source = await machine.snapshot();
  try {
    const hash = createHash("sha256");
    for await (const chunk of source.chunks) hash.update(chunk);
    return hash.digest("hex");
  } finally {
    source.close();
  }
}
