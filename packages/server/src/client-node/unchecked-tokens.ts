// What a client node does with tokens while no server can check them.

import { DisterError, isDisterError } from "@dister/types";
import { isSameSecret } from "../dispatch/token-secret.ts";
import type { Heartbeat } from "./heartbeat.ts";

const ADVICE =
  'Without a server, this client node cannot check a token, and shows its status only to its own token: run dister status as root on its machine, without a token. The log line "corrected answers" also lists what the node has corrected';

/** Returns a function that recognizes the token of this node's agent, but only while the node has no server. */
export function ownTokenWithoutServer(
  heartbeat: Pick<Heartbeat, "following" | "hasTokens">,
  ownSecret: string | undefined,
): (secret: string | undefined) => boolean {
  return (secret) => heartbeat.following === null && heartbeat.hasTokens && isSameSecret(secret, ownSecret);
}

/** Rethrows the error of a question to a server about a token. If there was no server, it adds what still works. */
export function explainUncheckedToken(error: unknown): never {
  if (!isDisterError(error, "DISTER_ERR_NO_SERVER")) throw error;
  throw new DisterError(error.code, error.details, { message: `${error.message}. ${ADVICE}`, cause: error });
}
