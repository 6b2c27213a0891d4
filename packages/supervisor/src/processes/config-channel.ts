// The Unix socket at which the processes of a program report what their `config()` uses.

import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ConfigUse, parseConfigUse } from "@dister/model";

/** Receives each report of a connection, and undefined when the connection has closed. */
type UseListener = (connection: object, use: ConfigUse | undefined) => void;

const CONNECTIONS_MAX = 4_096;
const LINE_CHARS_MAX = 16_384;
/** The longest path of a Unix socket. A longer path may be truncated silently, and would then lie outside of the private folder. */
const PATH_BYTES_MAX = 103;

/**
 * Opens the Unix socket on which the `config()` calls of the program report which values they use. The socket is in a new folder
 * that only this user can enter. Disposing of the result removes the folder.
 */
export async function openConfigChannel(listener: UseListener): Promise<AsyncDisposable & { readonly path: string }> {
  const folder = await mkdtemp(join(tmpdir(), "dister-channel-"));
  const path = join(folder, "socket");
  const server = createServer((socket) => readUses(socket.unref(), listener)).unref();
  server.maxConnections = CONNECTIONS_MAX;
  const close = async (): Promise<void> => {
    server.close();
    await rm(folder, { recursive: true, force: true });
  };
  try {
    if (Buffer.byteLength(path) > PATH_BYTES_MAX) throw new Error("the path in TMPDIR is too long for a socket");
    await once(server.listen(path), "listening");
  } catch (error) {
    await close();
    throw error;
  }
  // Ignore errors: a connection that cannot be accepted must not crash `dister run`.
  server.on("error", () => {});
  return { path, [Symbol.asyncDispose]: close };
}

/** Reads reports from a connection, one per line. Closes the connection at the first line that is invalid or too long. */
function readUses(socket: Socket, listener: UseListener): void {
  let unfinished = "";
  socket.setEncoding("utf8").on("data", (text: string) => {
    const lines = (unfinished + text).split("\n");
    if (lines.some(({ length }) => length > LINE_CHARS_MAX)) return void socket.destroy();
    unfinished = lines.pop()!;
    for (const use of lines.map(parseConfigUse)) {
      if (use === undefined) return void socket.destroy();
      listener(socket, use);
    }
  });
  socket.on("error", () => {}).on("close", () => listener(socket, undefined));
}
