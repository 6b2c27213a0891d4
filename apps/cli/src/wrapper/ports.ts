import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";

/** Below the ports that the system assigns, so that no other socket gets one by chance while a program starts. */
const PORTS = { first: 21_000, count: 3_000 };

export interface ClaimedPort {
  readonly port: number;
  readonly release: () => void;
}

/**
 * Finds a free TCP port, which no `dister run` of this machine chooses again until it is released or this process ends.
 * @throws CommandError if all ports are taken.
 */
export async function claimPort({ first, count } = PORTS): Promise<ClaimedPort> {
  const offset = randomInt(count);
  for (let tried = 0; tried < count; tried++) {
    const port = first + ((offset + tried) % count);
    // The claim is a UDP socket with another number, because the program must be able to bind its port in any way.
    const claim = createSocket("udp4").unref();
    try {
      await once(claim.bind(port + count, "127.0.0.1"), "listening");
      const server = createServer();
      await once(server.listen(port), "listening");
      await once(server.close(), "close");
      return { port, release: () => void claim.close() };
    } catch (error) {
      claim.close();
      // Windows has ranges that no program may bind.
      if (!["EADDRINUSE", "EACCES"].includes((error as NodeJS.ErrnoException).code!)) throw error;
    }
  }
  throw new CommandError("DISTER_ERR_INVALID", `no port from ${first} to ${first + count - 1} is free`, EXIT.failed);
}
