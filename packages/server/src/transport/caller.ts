import type { IncomingMessage } from "node:http";
import { isLoopback } from "@dister/model";
import type { Caller } from "@dister/types";

const BEARER = /^bearer +/i;

/** Returns what a request claims about its caller, and how it has arrived. */
export function identifyCaller({ socket, headers }: Pick<IncomingMessage, "socket" | "headers">): Caller {
  const address = socket.remoteAddress ?? "";
  const { authorization = "" } = headers;
  // Other schemes belong to a proxy.
  const scheme = BEARER.exec(authorization)?.[0];
  const secret = scheme === undefined ? undefined : authorization.slice(scheme.length);
  return { secret, address, channel: isLoopback(address) ? "loopback" : "encrypted" in socket ? "tls" : "plain" };
}
