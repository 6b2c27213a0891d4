import { once } from "node:events";
import { createServer } from "node:net";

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
