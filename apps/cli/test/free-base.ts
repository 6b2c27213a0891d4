import { createServer } from "node:net";

/** `dister up` needs consecutive ports, which cannot be reserved. Each worker of Vitest has its own range. */
const firstPort = 11_400 + (Number(process.env["VITEST_POOL_ID"] ?? 0) % 10) * 2_000;

/** A base port for three nodes whose ports are free, below the range of ephemeral ports. */
export async function freeBase(host = "127.0.0.1"): Promise<number> {
  for (;;) {
    const base = firstPort + Math.floor(Math.random() * 570);
    const ports = [0, 10, 20].flatMap((first) => [base + first, base + first + 1, base + first + 2]);
    const free = await Promise.all(ports.map((port) => isFree(host, port)));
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
