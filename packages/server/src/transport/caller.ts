import type { IncomingMessage } from "node:http";
import { type Caller, CHECK_MARK_HEADER } from "@dister/types/internal";
import { isLoopback } from "@dister/types/internal/addresses";
import { isOwnOrigin } from "./origin.ts";

const BEARER = /^bearer +/i;
const PROXY_HEADERS = ["forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"];

type Arrival = Pick<IncomingMessage, "socket" | "headers">;

/** Returns the secret of a node's default token, or undefined while none applies. */
export type DefaultToken = () => string | undefined;

/** Returns what a request claims about its caller, and how it has arrived. A local program without a token gets the default token. */
export function identifyCaller(request: Arrival, defaultToken?: DefaultToken): Caller {
  const caller = claimedCaller(request);
  const secret = caller.secret === undefined ? defaultToken?.() : undefined;
  return secret !== undefined && isLocalProgram(request, caller) ? { ...caller, secret } : caller;
}

/**
 * Whether a program of this machine has sent a request on its own behalf. Proxies, health checks, and web pages of other origins
 * also arrive over loopback, but someone elsewhere decides what they send.
 */
export function isLocalProgram(request: Arrival, { channel }: Caller = claimedCaller(request)): boolean {
  const { socket, headers } = request;
  if (channel !== "loopback" || CHECK_MARK_HEADER in headers) return false;
  return headers.origin === undefined || isOwnOrigin(headers.origin, headers.host ?? "", socket);
}

function claimedCaller({ socket, headers }: Arrival): Caller {
  const address = socket.remoteAddress ?? "";
  const { authorization = "" } = headers;
  // Only the Bearer scheme carries a token. Other schemes are ignored, because they are meant for a proxy.
  const scheme = BEARER.exec(authorization)?.[0];
  const secret = scheme === undefined ? undefined : authorization.slice(scheme.length);
  if (!isLoopback(address)) return { secret, address, channel: "encrypted" in socket ? "tls" : "plain" };
  return { secret, address, channel: PROXY_HEADERS.some((name) => name in headers) ? "proxy" : "loopback" };
}
