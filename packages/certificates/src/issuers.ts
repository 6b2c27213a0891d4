import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { createRequire } from "node:module";
import { json } from "node:stream/consumers";
import { connect } from "node:tls";
import { DisterError, ERRORS, isDisterError } from "@dister/types";
import { type ApiError, memberProblem, type OperationBody, type OperationReply, ROUTES } from "@dister/types/internal";
import { fingerprintOf, publicKeyOf } from "./certificate.ts";

/** The time limit for one server. It must exceed the four seconds for which a server holds a request while it has no leader. */
const ANSWER_MS = 6_000;

/** The servers that a node can ask for a certificate, and the CA by which it verifies them. */
export interface Issuers {
  /** The API addresses of the servers, as `host:port`, in the order in which they are tried. */
  readonly servers: readonly string[];
  /** The certificate of the servers' CA, or a cross-signed certificate (bridge) of that CA. */
  readonly ca: string;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Returns the CA certificate that the first reachable server presents, without sending any request. The certificate is unverified
 * unless `fingerprint` is given; servers with a different CA are then skipped.
 * @throws DisterError `DISTER_ERR_PEER_UNREACHABLE` with the reason of each server.
 */
export function fetchAuthority({ servers, signal }: Omit<Issuers, "ca">, fingerprint?: string): Promise<string> {
  return firstAnswer(servers, async (server) => {
    const socket = connect({ ...endpointOf(server), rejectUnauthorized: false });
    try {
      await once(socket, "secureConnect", { signal: withTimeLimit(signal) });
      const { issuerCertificate } = socket.getPeerCertificate(true);
      const ca = issuerCertificate?.raw && new X509Certificate(issuerCertificate.raw).toString();
      if (ca && (fingerprint === undefined || fingerprintOf(ca) === fingerprint)) return ca;
      throw new Error("its CA is not the one that the join token names");
    } finally {
      socket.destroy();
    }
  });
}

/**
 * Exchanges an invitation for a node's token. The node creates that token itself, so it has the token even if the reply is lost.
 * @throws DisterError as {@link requestCertificate}.
 */
export async function useInvitation(
  issuers: Issuers,
  invitation: string,
  body: OperationBody<"invitation.use">,
): Promise<void> {
  await call(issuers, invitation, { route: ROUTES["invitation.use"].route, body });
}

/**
 * Requests a certificate with the token of a node. Needs no certificate, so it also works after an expiry.
 * @param node.key - its private key, of which only the public part is sent.
 * @throws DisterError of the first server that refuses, see {@link isRefusal}; else `DISTER_ERR_PEER_UNREACHABLE`.
 */
export async function requestCertificate(
  issuers: Issuers,
  { token, key }: { readonly token: string; readonly key: string },
): Promise<OperationReply<"certificate.issue">> {
  const route = `${ROUTES["certificate.issue"].route}?key=${publicKeyOf(key)}`;
  return (await call(issuers, token, { route })) as OperationReply<"certificate.issue">;
}

/** True if a server has refused a request for a reason that every other server would give too. */
export function isRefusal(error: unknown): error is DisterError {
  return isDisterError(error) && !error.retryable && error.httpStatus < 500;
}

function call(issuers: Issuers, token: string, { route, body }: { route: string; body?: unknown }): Promise<unknown> {
  const [method, path] = route.split(" ");
  // Use `require`, because an ES import of this module would also load the WebSocket client of Node.js, which costs an agent
  // memory.
  const { request } = createRequire(import.meta.url)("node:https") as typeof import("node:https");
  return firstAnswer(issuers.servers, async (server) => {
    const sent = request({
      ...endpointOf(server),
      method,
      path,
      agent: false,
      signal: withTimeLimit(issuers.signal),
      ca: issuers.ca,
      allowPartialTrustChain: true,
      checkServerIdentity: memberProblem,
      // Send `localhost` as the host, because the server's address may be a name that is not in its `Api.hosts`.
      headers: { host: "localhost", authorization: `Bearer ${token}`, "content-type": "application/json" },
    });
    const [response] = await once(sent.end(JSON.stringify(body)), "response");
    if (response.statusCode === 204) return void response.resume();
    const reply = await json(response);
    if (response.statusCode === 200) return reply;
    const { code, details, detail: message } = reply as ApiError;
    throw new DisterError(code in ERRORS ? code : "DISTER_ERR_INTERNAL", details, { message });
  });
}

async function firstAnswer<T>(servers: readonly string[], ask: (server: string) => Promise<T>): Promise<T> {
  const reasons: string[] = [];
  for (const server of servers) {
    try {
      return await ask(server);
    } catch (error) {
      if (isRefusal(error)) throw error;
      const { name, message } = error as Error;
      reasons.push(`${server}: ${name === "AbortError" ? "no answer in time" : message.trim()}`);
    }
  }
  const reason = reasons.join("; ");
  const message = `no server of the cluster has answered: ${reason}`;
  throw new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer: servers.join(", "), reason }, { message });
}

function endpointOf(server: string): { host: string; port: number } {
  const colon = server.lastIndexOf(":");
  return { host: server.slice(0, colon).replace(/^\[(.*)\]$/, "$1"), port: Number(server.slice(colon + 1)) };
}

function withTimeLimit(signal: AbortSignal | undefined): AbortSignal {
  return AbortSignal.any([AbortSignal.timeout(ANSWER_MS), ...(signal ? [signal] : [])]);
}
