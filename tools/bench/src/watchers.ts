import { on, once } from "node:events";
import { parseArgs } from "node:util";
import { SOCKET_PROTOCOL } from "@dister/types";
import { load } from "./load.ts";
import { System } from "./systems.ts";

/** Measures what watchers of other keys cost: the memory of their node, and the rate of writes. */
const { values } = parseArgs({
  options: {
    watchers: { type: "string", default: "10000" },
    rounds: { type: "string", default: "9" },
    seconds: { type: "string", default: "3" },
  },
});
const PER_SOCKET = 100;
const WRITERS = 64;

/** Opens a WebSocket with pushed watches, and resolves when each has its first events. */
async function watchKeys(port: number, keys: readonly string[]): Promise<WebSocket> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/ws`, SOCKET_PROTOCOL);
  await once(socket, "open");
  socket.send(keys.map((k, id) => JSON.stringify({ id, op: "watch.follow", query: { k } })).join("\n"));
  const starting = new Set(keys.keys());
  for await (const [{ data }] of on(socket, "message")) {
    for (const line of String(data).split("\n")) {
      const { id, events } = JSON.parse(line) as { id: number; events?: unknown };
      if (events === undefined) throw new Error(line);
      starting.delete(id);
    }
    if (starting.size === 0) break;
  }
  return socket;
}

const system = await System.dister("dister");
try {
  /** All at one node, which is the worst case. */
  const open = async (): Promise<WebSocket[]> => {
    const keys = Array.from({ length: Number(values.watchers) }, (_, at) => `watched/${at}`);
    const sockets: WebSocket[] = [];
    while (keys.length > 0) sockets.push(await watchKeys(system.ports[0]!, keys.splice(0, PER_SOCKET)));
    return sockets;
  };
  const put = async (): Promise<number> => (await load(system, "put", WRITERS, Number(values.seconds))).perSecond;
  const putWithWatchers = async (): Promise<number> => {
    const beforeMib = system.rssMib(0);
    const sockets = await open();
    memoriesMib.push(system.rssMib(0) - beforeMib);
    const rate = await put();
    for (const socket of sockets) socket.close();
    return rate;
  };
  const memoriesMib: number[] = [];
  const ratios: number[] = [];
  // The first writes are slower, until the code is compiled.
  for (let round = 0; round < 4; round++) await put();
  for (let round = 0; round < Number(values.rounds); round++) {
    // In alternating order, because the machine's speed changes.
    const first = round % 2 === 0 ? undefined : await putWithWatchers();
    const without = await put();
    const rate = first ?? (await putWithWatchers());
    ratios.push(rate / without);
    console.log(`${without.toFixed(0)} puts/s without, ${rate.toFixed(0)} with ${values.watchers} watchers`);
  }
  const ratio = ratios.sort((a, b) => a - b)[ratios.length >> 1]!.toFixed(2);
  console.log(`median ratio ${ratio}, memory of the watchers at most ${Math.max(...memoriesMib).toFixed(0)} MiB`);
} finally {
  await system.stop();
}
