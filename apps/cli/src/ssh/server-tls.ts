// TLS from the command to a server, inside of SSH. SSH itself ends at the SSH user, whose start-up files can replace the relay.

import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { Duplex } from "node:stream";
import { connect } from "node:tls";
import { decodeText, fileProblem } from "@dister/model/text";
import { memberProblem } from "@dister/types/internal";
import { usageError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { socketFor } from "./socket-for.ts";

const HANDSHAKE_MS = 20_000;
const ADVICE =
  "Set DISTER_CA_FILE to a copy of the cluster's CA file, which root of a server finds in /var/lib/dister/certificates/ca.pem";

/**
 * Returns the certificates in `DISTER_CA_FILE`, or undefined if the variable is not set.
 * @throws CommandError if the user's own token would go to a host without them.
 */
export function authorityFor(token: string, env: Io["env"]): string | undefined {
  const path = env["DISTER_CA_FILE"];
  if (!path) {
    if (token === "" || env["DISTER_INSECURE"] === "true") return undefined;
    throw usageError(`your token was not sent, because the SSH user could read it. ${ADVICE}`);
  }
  try {
    const pem = decodeText(readFileSync(path), path);
    // This also refuses an empty file, with which Node.js would trust the public CAs.
    new X509Certificate(pem);
    return pem;
  } catch (error) {
    throw usageError(`cannot read a certificate from ${path} (${fileProblem(error)}). ${ADVICE}`);
  }
}

/** Resolves once the other end of a stream has proved that it is a member. A client node must not receive the tokens of others. */
export async function verifiedServer(stream: Duplex, ca: string): Promise<Duplex> {
  const socket = await socketFor(
    stream.on("error", () => {}),
    stream,
  );
  const secure = connect({ socket, ca, rejectUnauthorized: true, checkServerIdentity: memberProblem });
  secure.on("error", () => {}).once("close", () => stream.destroy());
  try {
    await once(secure, "secureConnect", { signal: AbortSignal.timeout(HANDSHAKE_MS) });
    return secure;
  } catch (error) {
    secure.destroy();
    const { code, message } = error as NodeJS.ErrnoException;
    throw new Error(
      `it does not lead to a server with a certificate of your CA (${code ?? message}), so nothing was sent`,
    );
  }
}
