import type { IncomingMessage } from "node:http";
import type { Caller } from "@dister/types/internal";
import { isLoopback } from "@dister/types/internal/addresses";

const BEARER = /^bearer +/i;
const PROXY_HEADERS = ["forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"];

/** Returns what a request claims about its caller, and how it has arrived. */
export function identifyCaller({ socket, headers }: Pick<IncomingMessage, "socket" | "headers">): Caller {
  const address = socket.remoteAddress ?? "";
  const { authorization = "" } = headers;
  // Only the Bearer scheme carries a token. Other schemes are ignored, because they are meant for a proxy.
  const scheme = BEARER.exec(authorization)?.[0];
  const secret = scheme === undefined ? undefined : authorization.slice(scheme.length);
  if (!isLoopback(address)) return { secret, address, channel: "encrypted" in socket ? "tls" : "plain" };
  return { secret, address, channel: PROXY_HEADERS.some((name) => name in headers) ? "proxy" : "loopback" };
}
