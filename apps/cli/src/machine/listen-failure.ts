import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, isIPv6 } from "node:net";

/** Tries to listen on an address for a moment. Returns the code of the error, such as `EADDRINUSE`, or undefined if it works. */
export async function listenFailure(host: string, port: number): Promise<string | undefined> {
  const server = createServer().listen(port, host);
  try {
    await once(server, "listening");
  } catch (error) {
    return (error as NodeJS.ErrnoException).code;
  }
  await once(server.close(), "close");
  return undefined;
}

/** As {@link listenFailure}, for UDP. */
export async function bindFailure(host: string, port: number): Promise<string | undefined> {
  const socket = createSocket(isIPv6(host) ? "udp6" : "udp4");
  try {
    await once(socket.bind(port, host), "listening");
    return undefined;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code;
  } finally {
    await once(socket.close(), "close");
  }
}
