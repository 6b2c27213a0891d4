// `dister relay`, the end of a tunnel on a host. It prints one line, and then speaks HTTP/2 on its standard input and output. Each
// stream is one connection to the node of this machine, or to a server.

import { createPublicKey, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type ServerHttp2Stream } from "node:http2";
import net from "node:net";
import type { Duplex } from "node:stream";
import tls from "node:tls";
import { localTrustFile, readFallback } from "@dister/client/internal/node";
import { memberProblem } from "@dister/types/internal";
import { isLoopback } from "@dister/types/internal/addresses";
import { isRoot } from "../machine/system.ts";
import { apiUrls, ownToken } from "../session/connection.ts";
import type { Session } from "../session/session.ts";
import { socketFor } from "../ssh/socket-for.ts";
import { repeatWithSudo } from "../ssh/sudo.ts";
import type { Greeting, TunnelEnd } from "../ssh/tunnel.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";

const CONNECT_MS = 5_000;

/** @param needsToken - true if the caller has no token. It then gets the token of this user, or through sudo that of root. */
export async function relay(session: Session, needsToken: boolean): Promise<number> {
  const { io } = session;
  const urls = apiUrls({}, io);
  const url = new URL(urls[0]!);
  const key = localTrustFile(url.href);
  if (!isLoopback(url.hostname)) throw unreachable(`DISTER_URL names ${url.host}, and not a node of this machine`);
  const token = needsToken ? ownToken(io.env, urls) : undefined;
  if (token === "" && key !== undefined && !isRoot())
    return await repeatWithSudo(
      "root",
      session,
      "Set DISTER_TOKEN_FILE and DISTER_CA_FILE where you type the command.",
    );
  const probe = await connectToNode(url, key).catch(({ message }: Error) => {
    throw unreachable(`its node does not answer: ${message}`);
  });
  const isClientNode = probe instanceof tls.TLSSocket && memberProblem("", probe.getPeerCertificate()) !== undefined;
  probe.destroy();
  const cluster = key === undefined ? undefined : readFallback(key);
  let serverUrl: Promise<URL> | undefined;
  const connectTo = async (target: TunnelEnd): Promise<Duplex> => {
    if (target !== "server") return await connectToNode(url, key);
    serverUrl ??= isClientNode ? firstToAccept(cluster?.urls ?? []) : Promise.resolve(url);
    // The caller verifies the server itself.
    return await connectToNode(await serverUrl, undefined);
  };

  const greeting: Greeting = { relay: 2, token, ca: token ? cluster?.ca : undefined };
  io.stdout.write(`${JSON.stringify(greeting)}\n`);
  const server = createServer().on(
    "stream",
    (stream: ServerHttp2Stream, headers) => void forward(stream, connectTo(headers[":authority"] as TunnelEnd)),
  );
  const channel = await socketFor(process.stdin, process.stdout);
  server.emit("connection", channel);
  await once(channel, "close").catch(() => {});
  process.stdin.destroy();
  return EXIT.done;
}

function firstToAccept(urls: readonly string[]): Promise<URL> {
  const attempts = urls.map(async (text) => {
    const url = new URL(text);
    (await connectToNode(url, undefined)).destroy();
    return url;
  });
  return Promise.any(attempts);
}

async function forward(stream: ServerHttp2Stream, connecting: Promise<Duplex>): Promise<void> {
  stream.on("error", () => {});
  const socket = await connecting.catch(() => undefined);
  if (stream.destroyed) return void socket?.destroy();
  stream.respond({ ":status": socket === undefined ? 502 : 200 }, { endStream: socket === undefined });
  if (socket === undefined) return;
  // `pipeline` would drop the unsent rest of a reply when the node closes the connection.
  stream.once("close", () => socket.destroy()).pipe(socket);
  socket.on("error", () => stream.destroy()).pipe(stream);
}

/** A secured node must prove that it has its key, because any user can listen at its port while it is stopped. */
async function connectToNode(url: URL, keyPath: string | undefined): Promise<Duplex> {
  const defaultPort = url.protocol === "https:" ? 443 : 80;
  const address = { host: url.hostname.replace(/[[\]]/g, ""), port: Number(url.port || defaultPort) };
  const socket = keyPath === undefined ? net.connect(address) : tls.connect({ ...address, rejectUnauthorized: false });
  try {
    await once(socket, keyPath === undefined ? "connect" : "secureConnect", {
      signal: AbortSignal.timeout(CONNECT_MS),
    });
    // After `getPeerX509Certificate`, the caller could not read the certificate again.
    const shown =
      socket instanceof tls.TLSSocket ? new X509Certificate(socket.getPeerCertificate().raw).publicKey : undefined;
    if (keyPath !== undefined && !shown?.equals(createPublicKey(readFileSync(keyPath))))
      throw new Error(`the program at port ${url.port} does not have the key in ${keyPath}`);
    return socket.setNoDelay();
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

function unreachable(message: string): CommandError {
  return new CommandError("DISTER_ERR_PEER_UNREACHABLE", message, EXIT.unreachable);
}
