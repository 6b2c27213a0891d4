import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { DisterError } from "@dister/types";

/**
 * The ports for processes. They lie below the range that the system assigns, so that no other socket gets one by chance while a
 * program starts.
 */
const PROCESS_PORTS = { first: 21_000, count: 3_000 };
/**
 * The ports for proxies. They are separate from the ports of processes, so that no process takes a proxy's port while
 * `dister run` restarts.
 */
export const PROXY_PORTS = { first: 27_000, count: 1_000 };

/** A port that no other supervisor of this machine chooses until it is released. */
export interface ClaimedPort {
  readonly port: number;
  readonly release: () => void;
}

/**
 * Finds a free TCP port, which no `dister run` of this machine chooses again until it is released or this process ends.
 * @throws DisterError `DISTER_ERR_INVALID` if all ports are taken.
 */
export async function claimPort({ first, count } = PROCESS_PORTS): Promise<ClaimedPort> {
  const offset = randomInt(count);
  for (let tried = 0; tried < count; tried++) {
    const port = first + ((offset + tried) % count);
    // Claim the port by binding a UDP socket at an offset. The port itself must stay free, so that the program can bind it in any
    // way.
    const claim = createSocket("udp4").unref();
    try {
      await once(claim.bind(port + count, "127.0.0.1"), "listening");
      const server = createServer();
      await once(server.listen(port), "listening");
      await once(server.close(), "close");
      return { port, release: () => void claim.close() };
    } catch (error) {
      claim.close();
      // EACCES also means that the port is unavailable: Windows has ranges that no program may bind.
      if (!["EADDRINUSE", "EACCES"].includes((error as NodeJS.ErrnoException).code!)) throw error;
    }
  }
  throw new DisterError("DISTER_ERR_INVALID", {}, { message: `no port from ${first} to ${first + count - 1} is free` });
}
