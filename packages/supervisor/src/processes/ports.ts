import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:net";
import { DisterError } from "@dister/types";

/** Below the ports that the system assigns, so that no other socket gets one by chance while a program starts. */
const PROCESS_PORTS = { first: 21_000, count: 3_000 };
/** The proxy has ports of its own, so that no process takes its port while `dister run` restarts. */
export const PROXY_PORTS = { first: 27_000, count: 1_000 };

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
  throw new DisterError("DISTER_ERR_INVALID", {}, { message: `no port from ${first} to ${first + count - 1} is free` });
}

/** Whether a program listens at this port on all addresses of the machine. False where `/proc` is missing. */
export async function isOpenToAll(port: number): Promise<boolean> {
  const tables = await Promise.all(
    ["tcp", "tcp6"].map((name) => readFile(`/proc/net/${name}`, "utf8").catch(() => "")),
  );
  // A local address of zeros, any remote address, and the state 0A, which is LISTEN.
  const listener = new RegExp(`: 0+:${port.toString(16).padStart(4, "0")} \\S+ 0A `, "i");
  return tables.some((table) => listener.test(table));
}
