import type { IncomingMessage } from "node:http";
import { Socket } from "node:net";
import { isLoopback } from "@dister/model";
import type { Caller } from "@dister/types";
import { FORWARDED_HEADER } from "../client-node/forwarded.ts";

const BEARER = /^bearer +/i;

export function callerOf({ socket, headers }: Pick<IncomingMessage, "socket" | "headers">): Caller {
  const address = socket.remoteAddress ?? "";
  const { authorization = "" } = headers;
  // Other schemes belong to a proxy.
  const scheme = BEARER.exec(authorization)?.[0];
  const secret = scheme === undefined ? undefined : authorization.slice(scheme.length);
  // Only `Api.answer` makes requests without a real socket, so a client cannot forge this header.
  if (!(socket instanceof Socket)) return { secret, address, channel: headers[FORWARDED_HEADER] as Caller["channel"] };
  return { secret, address, channel: isLoopback(address) ? "loopback" : "encrypted" in socket ? "tls" : "plain" };
}

/** The header that passes on the token of a caller. */
export function tokenHeader({ secret }: Pick<Caller, "secret">): Record<string, string> {
  return secret === undefined ? {} : { authorization: `Bearer ${secret}` };
}
