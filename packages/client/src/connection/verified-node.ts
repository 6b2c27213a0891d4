// Connections to a node that has to prove who it is, also on loopback: while a node is stopped, any user can listen on its port.
// A "trust file" contains either the certificates of a CA, or the public key of one node.

import { createPublicKey } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, type RequestOptions, request } from "node:https";
import type { Duplex } from "node:stream";
import { connect, type TLSSocket } from "node:tls";
import { isLoopback, localNodeKeyPath } from "@dister/model";
import { DisterError } from "@dister/types";
import { isConnectFailure } from "./http-transport.ts";
import { UNVERIFIED } from "./transport.ts";

/** Calls have their own time limits. This one only ends a handshake for which no call waits any longer. */
const HANDSHAKE_MS = 30_000;
/** An unused connection is closed after this time, as `fetch` does it. */
const IDLE_MS = 4_000;

/** Returns the trust file that `dister init` or `dister join` has written for the port of a loopback URL. */
export function localTrustFile(url: string): string | undefined {
  const { hostname, port, protocol } = new URL(url);
  const path = localNodeKeyPath(Number(port) || (protocol === "https:" ? 443 : 80));
  try {
    return isLoopback(hostname) && existsSync(path) ? path : undefined;
  } catch {
    // With `node --permission`, `existsSync` throws if /etc is not readable.
    return undefined;
  }
}

/** Hands a connection to a request only after the other side is verified, so a stranger receives no byte of that request. */
export class VerifyingAgent extends Agent {
  readonly #trustFile: string;

  constructor(trustFile: string) {
    super({ keepAlive: true, timeout: IDLE_MS });
    this.#trustFile = trustFile;
  }

  override createConnection(options: RequestOptions, done: (error: Error | null, socket: Duplex) => void): undefined {
    verifiedSocket(options, this.#trustFile).then((socket) => done(null, socket), done as (error: Error) => void);
  }
}

/** Returns as much of `fetch` as the HTTP transport uses. The `fetch` of Node.js has no option for a CA. */
export function verifiedFetch(trustFile: string): typeof fetch {
  const agent = new VerifyingAgent(trustFile);
  return async (url, { method, headers, body = "", signal } = {}) => {
    // Without the length, Node.js would send the body of a DELETE in a form that no server reads.
    const allHeaders = { ...(headers as Record<string, string>), "content-length": Buffer.byteLength(body as string) };
    const reply = await new Promise<IncomingMessage>((resolve, reject) => {
      const options = { agent, method, headers: allHeaders, signal: signal ?? undefined };
      request(url as string, options, resolve)
        .on("error", reject)
        .end(body);
    });
    const chunks = reply[Symbol.asyncIterator]();
    const stream = new ReadableStream({
      pull: (queue) => chunks.next().then(({ done, value }) => (done ? queue.close() : queue.enqueue(value))),
      cancel: () => void reply.destroy(),
    });
    return new Response(stream, { status: reply.statusCode!, headers: reply.headers as Record<string, string> });
  };
}

/** Reads the trust file for each connection, because the CA can be replaced and a machine can join again. */
async function verifiedSocket({ host, port, servername }: RequestOptions, trustFile: string): Promise<TLSSocket> {
  let socket: TLSSocket | undefined;
  try {
    const pem = readFileSync(trustFile, "utf8");
    // This also refuses an empty file, with which Node.js would trust the public CAs.
    const key = createPublicKey(pem);
    // The handshake proves that the other side has the private key. With a known key, its names and dates add nothing.
    const isKey = pem.includes("BEGIN PUBLIC KEY");
    const trust = isKey ? { rejectUnauthorized: false } : { rejectUnauthorized: true, ca: pem };
    socket = connect({ host: host!, port: Number(port), servername, ...trust }).unref();
    await once(socket, "secureConnect", { signal: AbortSignal.timeout(HANDSHAKE_MS) });
    if (isKey && !socket.getPeerX509Certificate()?.publicKey.equals(key)) throw new Error("it has another key");
    return socket.setNoDelay().ref();
  } catch (cause) {
    socket?.destroy();
    const { code, message, errors } = cause as NodeJS.ErrnoException & Partial<AggregateError>;
    if (isConnectFailure(errors?.[0] ?? cause)) throw cause;
    const reason =
      socket === undefined
        ? `cannot read a certificate or a public key from ${trustFile} (${code})`
        : `${UNVERIFIED} with ${trustFile} (${code ?? message}), so nothing was sent to it. ` +
          "Check that the node is running, and that this file belongs to it";
    const details = { peer: `${host}:${port}`, reason, sent: false, trustFile };
    throw new DisterError("DISTER_ERR_PEER_UNREACHABLE", details, { cause });
  }
}
