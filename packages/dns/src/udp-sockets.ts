import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { once } from "node:events";
import { isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import type { Clock } from "@dister/types";

/** Milliseconds between two looks at the addresses of the machine. */
const SCAN_MS = 1_000;

interface UdpComponents {
  readonly clock: Clock;
  /** Returns the reply to a datagram through `send`, which calls `onSent` when the reply has left or was dropped. */
  readonly onMessage: (bytes: Buffer, from: RemoteInfo, send: SendReply) => void;
  readonly onError: (error: Error) => void;
}

export type SendReply = (reply: Buffer, onSent: () => void) => void;

/**
 * Listens on a UDP port, and sends each reply from the address that was asked, because resolvers drop any other reply.
 *
 * For a socket on `0.0.0.0` or `::`, the route chooses the source address, and Node.js has no `IP_PKTINFO`. So on Linux, each address
 * of the machine gets a further socket, which the kernel prefers. The sockets share the port with `SO_REUSEPORT`, which admits only
 * the same user. `SO_REUSEADDR` would let any user of the machine take the questions.
 */
export class UdpSockets {
  readonly #components: UdpComponents;
  readonly #host: string;
  readonly #port: number;
  readonly #bindsEachAddress: boolean;
  /** The open sockets, by their address. */
  readonly #sockets = new Map<string, Socket>();
  #timer: ReturnType<Clock["setTimer"]> | undefined;

  constructor(components: UdpComponents, host: string, port: number) {
    this.#components = components;
    this.#host = host;
    this.#port = port;
    this.#bindsEachAddress = process.platform === "linux" && (host === "0.0.0.0" || host === "::");
  }

  /** @throws Error of Node.js, such as `EADDRINUSE`. */
  async listen(): Promise<void> {
    await this.#open(this.#host);
    if (this.#bindsEachAddress) this.#scan();
  }

  close(): void {
    this.#timer?.cancel();
    for (const address of this.#sockets.keys()) this.#close(address);
  }

  #scan(): void {
    this.#timer = this.#components.clock.setTimer(SCAN_MS, () => this.#scan());
    const addresses = ownAddresses()?.filter((address) => this.#host === "::" || !isIPv6(address));
    if (addresses === undefined) return;
    const wanted = new Set([this.#host, ...addresses]);
    for (const address of this.#sockets.keys()) if (!wanted.has(address)) this.#close(address);
    for (const address of wanted) {
      // A new IPv6 address cannot be bound during duplicate address detection. The next scan tries it again.
      if (!this.#sockets.has(address)) this.#open(address).catch(() => this.#close(address));
    }
  }

  async #open(address: string): Promise<void> {
    const { onMessage, onError } = this.#components;
    const socket = createSocket({ type: isIPv6(address) ? "udp6" : "udp4", reusePort: this.#bindsEachAddress });
    this.#sockets.set(address, socket);
    socket.on("message", (bytes, from) =>
      onMessage(bytes, from, (reply, onSent) => {
        if (this.#sockets.get(address) === socket) socket.send(reply, from.port, from.address, onSent);
        else onSent();
      }),
    );
    await once(socket.bind(this.#port, address), "listening");
    socket.on("error", onError);
  }

  #close(address: string): void {
    this.#sockets.get(address)?.close();
    this.#sockets.delete(address);
  }
}

/**
 * Returns the addresses of this machine, without link-local IPv6 addresses, which have only one route. Returns undefined if the
 * system cannot list them, for example without a free file descriptor.
 */
export function ownAddresses(): string[] | undefined {
  try {
    const all = Object.values(networkInterfaces()).flatMap((ofInterface) => ofInterface ?? []);
    return all.filter(({ scopeid }) => !scopeid).map(({ address }) => address);
  } catch {
    return undefined;
  }
}
