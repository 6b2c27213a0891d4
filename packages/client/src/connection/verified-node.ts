// Connections to a node that has to prove who it is, also on loopback: while a node is stopped, any user can listen on its port.
// A "trust file" contains either the certificates of a CA, or the public key of one node.

import { createPublicKey, verify } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { Agent, type RequestOptions } from "node:https";
import type { Duplex } from "node:stream";
import { connect, type TLSSocket } from "node:tls";
import { localNodeKeyPath } from "@dister/model/access";
import { decodeText } from "@dister/model/text";
import { DisterError } from "@dister/types";
import { memberProblem } from "@dister/types/internal";
import { isLoopback } from "@dister/types/internal/addresses";
import { isUnconnected } from "./http-transport.ts";
import { KEEP_ALIVE } from "./kept-agents.ts";
import { lightFetch } from "./light-fetch.ts";
import { invalid } from "./settings.ts";

/**
 * Time limit of a TLS handshake. Calls have their own limits, so this only cleans up a handshake that no call waits for any
 * longer.
 */
const HANDSHAKE_MS = 30_000;
/** The oldest versions that are known to verify a node. Bun 1.2 ignores the connection of an agent, and trusts the public CAs. */
const VERIFYING_RUNTIMES = { bun: "1.5", deno: "2.9" };

/** The servers that a node has published in its `Tls.fallbackFile`. */
interface Fallback {
  readonly path: string;
  readonly urls: readonly string[];
  readonly ca: string;
}

/**
 * What the client verifies a node's certificate against: either the path of a PEM file with a CA or a public key, or the contents
 * of the local node's `Tls.fallbackFile`. The CA in a fallback file is trusted only for certificates of cluster members.
 */
export type Trust = string | Fallback;

/**
 * Reads the list of servers that a client can use while the local node is down. The path of that list is in `keyFile`, the file
 * with the local node's public key. Returns undefined unless the list exists and the local node has signed it.
 */
export function readFallback(keyFile: string): Fallback | undefined {
  try {
    const pem = readFileSync(keyFile, "utf8");
    const path = /^Fallback: (.+)$/m.exec(pem)?.[1] ?? "";
    const [line = "", signature = ""] = readFileSync(path, "utf8").split("\n");
    const isSigned = verify("sha256", Buffer.from(line), pem, Buffer.from(signature, "base64"));
    return isSigned ? { ...JSON.parse(line), path } : undefined;
  } catch {
    return undefined;
  }
}

/**
 * For a loopback URL, returns the path of the file with the public key of the node at that port, which `dister init` or
 * `dister join` has written. Returns undefined for other URLs, or if there is no such file.
 */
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
  readonly #trust: Trust;

  constructor(trust: Trust) {
    super(KEEP_ALIVE);
    for (const [runtime, oldest] of Object.entries(VERIFYING_RUNTIMES)) {
      const version = process.versions[runtime];
      if (version !== undefined && version.localeCompare(oldest, "en", { numeric: true }) < 0)
        throw invalid(
          `version of ${runtime}`,
          version,
          `${oldest} or newer, which can verify a secured node`,
          `${runtime} ${version} cannot verify a secured node. Use version ${oldest} or newer`,
        );
    }
    this.#trust = trust;
  }

  override createConnection(options: RequestOptions, done: (error: Error | null, socket: Duplex) => void): undefined {
    verifiedSocket(options, this.#trust).then((socket) => done(null, socket), done as (error: Error) => void);
  }
}

/** Returns a function for the HTTP transport that sends requests only to a verified node. */
export function verifiedFetch(trust: Trust): typeof fetch {
  const agent = new VerifyingAgent(trust);
  return lightFetch(() => agent);
}

/**
 * Opens a TLS connection and verifies the node. The trust file is read each time, because it changes when the CA is replaced or
 * the machine joins again.
 */
async function verifiedSocket({ host, port, servername }: RequestOptions, trust: Trust): Promise<TLSSocket> {
  const isFile = typeof trust === "string";
  const trustFile = isFile ? trust : trust.path;
  let socket: TLSSocket | undefined;
  try {
    const pem = isFile ? decodeText(readFileSync(trust), trust) : trust.ca;
    // This also refuses an empty file, with which Node.js would trust the public CAs.
    const key = createPublicKey(pem);
    // With a known public key, skip the checks of names and dates: the handshake proves that the other side holds the private
    // key.
    const isKey = pem.includes("BEGIN PUBLIC KEY");
    const chain = isKey ? { rejectUnauthorized: false } : { rejectUnauthorized: true, ca: pem };
    const identity = isFile ? {} : { checkServerIdentity: memberProblem };
    socket = connect({ host: host!, port: Number(port), servername, ...chain, ...identity }).unref();
    await once(socket, "secureConnect", { signal: AbortSignal.timeout(HANDSHAKE_MS) });
    if (isKey && !socket.getPeerX509Certificate()?.publicKey.equals(key)) throw new Error("it has a different key");
    return socket.setNoDelay().ref();
  } catch (cause) {
    socket?.destroy();
    const { code, message } = cause as NodeJS.ErrnoException;
    if (isUnconnected(cause)) throw cause;
    const reason =
      socket === undefined
        ? `cannot read a certificate or a public key from ${trustFile} (${code})`
        : `the program on this port could not be verified with ${trustFile} (${code ?? message}), so nothing was sent to it. ` +
          "Check that the node is running, and that this file belongs to it";
    const details = { peer: `${host}:${port}`, reason, sent: false, trustFile };
    throw new DisterError("DISTER_ERR_PEER_UNREACHABLE", details, { cause });
  }
}
