// `dister relay`, the end of a tunnel on a host. It prints one line, and then speaks HTTP/2 on its standard input and output. Each
// stream is one connection to the node of this machine.

import { createPublicKey } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer, type ServerHttp2Stream } from "node:http2";
import net from "node:net";
import { type Duplex, pipeline } from "node:stream";
import tls from "node:tls";
import { isLoopback, localNodeKeyPath } from "@dister/model";
import { apiUrls, ownToken } from "../session/connection.ts";
import type { Session } from "../session/session.ts";
import { socketFor } from "../ssh/socket-for.ts";
import { repeatWithSudo } from "../ssh/sudo.ts";
import type { Greeting } from "../ssh/tunnel.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";
import { isRoot } from "../units/installed-units.ts";

const CONNECT_MS = 5_000;

/** @param needsToken - true if the caller has no token. It then gets the token of this user, or through sudo that of root. */
export async function relay(session: Session, needsToken: boolean): Promise<number> {
  const { io } = session;
  const urls = apiUrls({}, io);
  const url = new URL(urls[0]!);
  const keyPath = localNodeKeyPath(Number(url.port));
  const key = existsSync(keyPath) ? keyPath : undefined;
  if (!isLoopback(url.hostname)) throw unreachable(`DISTER_URL names ${url.host}, and not a node of this machine`);
  const token = needsToken ? ownToken(io.env, urls) : undefined;
  if (token === "" && key !== undefined && !isRoot())
    return await repeatWithSudo("root", session, "Set DISTER_TOKEN or DISTER_TOKEN_FILE where you type the command.");
  const probe = await connectToNode(url, key).catch(({ message }: Error) => {
    throw unreachable(`its node does not answer: ${message}`);
  });
  probe.destroy();

  const greeting: Greeting = { relay: 1, token };
  io.stdout.write(`${JSON.stringify(greeting)}\n`);
  const server = createServer().on(
    "stream",
    (stream: ServerHttp2Stream) => void forward(stream, connectToNode(url, key)),
  );
  const channel = await socketFor(process.stdin, process.stdout);
  server.emit("connection", channel);
  await once(channel, "close").catch(() => {});
  process.stdin.destroy();
  return EXIT.done;
}

async function forward(stream: ServerHttp2Stream, connecting: Promise<Duplex>): Promise<void> {
  stream.on("error", () => {});
  const socket = await connecting.catch(() => undefined);
  if (stream.destroyed) return void socket?.destroy();
  stream.respond({ ":status": socket === undefined ? 502 : 200 }, { endStream: socket === undefined });
  if (socket !== undefined) pipeline(stream, socket, stream, () => socket.destroy());
}

/** A secured node must prove that it has its key, because any user can listen at its port while it is stopped. */
async function connectToNode(url: URL, keyPath: string | undefined): Promise<Duplex> {
  const address = { host: url.hostname.replace(/[[\]]/g, ""), port: Number(url.port) };
  const socket = keyPath === undefined ? net.connect(address) : tls.connect({ ...address, rejectUnauthorized: false });
  try {
    await once(socket, keyPath === undefined ? "connect" : "secureConnect", {
      signal: AbortSignal.timeout(CONNECT_MS),
    });
    const shown = socket instanceof tls.TLSSocket ? socket.getPeerX509Certificate()?.publicKey : undefined;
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
