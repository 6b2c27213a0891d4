import { on, once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { pipeline, type Readable, type Writable } from "node:stream";

const HOST = "127.0.0.1";

/**
 * Returns a real socket that reads and writes two streams, and closes with them. HTTP/2 needs that: on any other stream, Node.js
 * crashes if a session ends during a write. The socket is one end of a connection of this process to itself, and no other caller
 * is accepted.
 */
export async function socketFor(input: Readable, output: Writable): Promise<Socket> {
  const server = createServer({ noDelay: true }).listen(0, HOST);
  const arrivals = on(server, "connection") as AsyncIterable<[Socket]>;
  try {
    await once(server, "listening");
    const own = connect({ host: HOST, port: (server.address() as AddressInfo).port, noDelay: true });
    await once(own, "connect");
    for await (const [other] of arrivals) {
      if (other.remoteAddress !== own.localAddress || other.remotePort !== own.localPort) {
        other.destroy();
        continue;
      }
      pipeline(input, other, () => other.destroySoon());
      // `pipeline` would fail the output if the caller closes first.
      other.pipe(output.on("error", () => other.destroy()));
      break;
    }
    return own.on("error", () => {});
  } finally {
    server.close();
  }
}
