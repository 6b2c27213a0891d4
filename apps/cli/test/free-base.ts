import { createServer } from "node:net";

/**
 * `dister up` needs consecutive ports, which cannot be reserved. Each worker of Vitest has its own range. All ranges end below
 * 21,000, where the ports begin that `dister run` chooses at random for the processes of other tests.
 */
const firstPort = 11_000 + (Number(process.env["VITEST_POOL_ID"] ?? 0) % 10) * 1_000;
/** The ports of three nodes, relative to their base port. */
const OFFSETS = [0, 1, 2, 10, 11, 12, 20, 21, 22];
/** Sixty base ports, of which no two have a port in common. */
const BASES = Array.from({ length: 20 }, (_, block) => [0, 3, 6].map((at) => firstPort + 30 * block + at)).flat();
/** Starts anywhere, because another run of Vitest can use the same range. */
let turn = Math.floor(Math.random() * BASES.length);

/**
 * A base port for three nodes, below the range of ephemeral ports. Their ports are free on `host`, and on 127.0.0.1, where client
 * nodes listen. The bases take turns, because the ports of a node that is starting or stopped look free too.
 */
export async function freeBase(host = "127.0.0.1"): Promise<number> {
  const hosts = [...new Set([host, "127.0.0.1"])];
  for (;;) {
    const base = BASES[turn++ % BASES.length]!;
    const free = await Promise.all(hosts.flatMap((one) => OFFSETS.map((offset) => isFree(one, base + offset))));
    if (free.every(Boolean)) return base;
  }
}

export function isFree(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}
