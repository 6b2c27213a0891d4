import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { fill } from "./load.ts";
import { System } from "./systems.ts";

const { values } = parseArgs({
  options: {
    /** Keys for the restarts. */
    keys: { type: "string", default: "1000000" },
    rounds: { type: "string", default: "5" },
    "idle-seconds": { type: "string", default: "10" },
  },
});

const ROUNDS = Number(values.rounds);
const FAILOVER_MS = 1_000;

/** Prints the median of several rounds, in milliseconds. */
async function measure(what: string, round: () => Promise<number>): Promise<void> {
  const times: number[] = [];
  for (let count = 0; count < ROUNDS; count++) times.push(await round());
  times.sort((a, b) => a - b);
  const median = times[ROUNDS >> 1]!;
  const worst = times.at(-1)!;
  console.log(`${what}: ${median.toFixed(0)} ms, at most ${worst.toFixed(0)} ms`);
}

async function timed(run: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await run();
  return performance.now() - startMs;
}

async function single(): Promise<void> {
  const system = await System.dister("dister", { nodes: 1 });
  const restart =
    (signal: "SIGTERM" | "SIGKILL", isEmptied = false) =>
    async (): Promise<number> => {
      await system.end(0, signal, isEmptied);
      return timed(async () => {
        system.start(0);
        await system.ready(0);
      });
    };
  try {
    await measure("a new node accepts its first write", restart("SIGKILL", true));
    await fill(system, Number(values.keys));
    await measure(`a node with ${values.keys} keys accepts a write after a restart`, restart("SIGTERM"));
  } finally {
    await system.stop();
  }
}

async function cluster(): Promise<void> {
  const system = await System.dister("dister");
  const leader = async (): Promise<number> => {
    const reply = await fetch(`http://127.0.0.1:${system.ports[0]}/api/v1/cluster/status`);
    const { leadership } = (await reply.json()) as { leadership: { name: string } | null };
    return Number(leadership?.name.replace("node", ""));
  };
  try {
    const seconds = Number(values["idle-seconds"]);
    await delay(1_000);
    const usedUs = system.cpuUs();
    await delay(seconds * 1_000);
    const percent = (system.cpuUs() - usedUs) / seconds / 1e4 / system.ports.length;
    console.log(`an idle node of three uses ${percent.toFixed(1)} % of a core`);
    await measure("the longest of many writes while the leader is killed takes", async () => {
      const killed = await leader();
      const client = await system.connect(system.ports[(killed + 1) % 3]!);
      const ended = system.end(killed, "SIGKILL");
      let longestMs = 0;
      for (const endMs = performance.now() + FAILOVER_MS; performance.now() < endMs;) {
        longestMs = Math.max(longestMs, await timed(() => client.put("failover", "1")));
      }
      client.close();
      await ended;
      system.start(killed);
      await system.ready(killed);
      await delay(1_000);
      return longestMs;
    });
  } finally {
    await system.stop();
  }
}

await single();
await cluster();
