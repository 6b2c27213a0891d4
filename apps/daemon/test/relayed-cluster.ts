// Servers that tell each other the address of a relay, which records their traffic.

import { once } from "node:events";
import { connect, createServer } from "node:net";
import type { ConfigInput } from "@dister/types";
import { onTestFinished } from "vitest";
import { DaemonCluster } from "./daemons.ts";

export const RELAY_HOST = "127.0.0.2";

/**
 * Starts servers whose peer ports are behind a relay.
 * @returns `takeTraffic` returns the bytes of both directions since its last call.
 */
export async function relayedCluster(count: number, config: ConfigInput, program?: string) {
  const cluster = new DaemonCluster();
  onTestFinished(() => cluster.close());
  cluster.program = program;
  for (let i = 0; i < count; i++) await cluster.addSlot({ ...config, MinNode: count, Ip: RELAY_HOST });
  const chunks: Buffer[] = [];
  for (const port of cluster.slots.flatMap(({ ports }) => [ports.raft, ports.repl])) {
    const relay = createServer((socket) => {
      const onward = connect(port, "127.0.0.1");
      for (const [from, to] of [
        [socket, onward],
        [onward, socket],
      ] as const) {
        from.setNoDelay().on("data", (chunk: Buffer) => chunks.push(chunk));
        from.on("error", () => to.destroy()).pipe(to);
      }
    });
    onTestFinished(() => void relay.close());
    await once(relay.listen(port, RELAY_HOST), "listening");
  }
  for (let i = 0; i < count; i++) cluster.run(i);
  await cluster.ready();
  return { cluster, takeTraffic: (): Buffer => Buffer.concat(chunks.splice(0)) };
}
