// `dister console`: shows the web console in the browser of this machine.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import type { Client } from "@dister/client";
import { LIMITS } from "@dister/types/internal";
import { authorOf } from "../deploy/change.ts";
import type { Connection } from "../session/connection.ts";
import type { Tunnel } from "../ssh/tunnel.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { refused } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";

export interface ConsoleFlags {
  readonly port?: number;
  readonly open: boolean;
}

/** The token for the browser expires after this time, in case this command cannot revoke it. */
const TOKEN_MS = 43_200_000;
const PATH = "/ui/";
const OPENERS: Readonly<Record<string, string>> = { darwin: "open", win32: "explorer" };

export async function showConsole({ client, urls, tunnel }: Connection, flags: ConsoleFlags, io: Io): Promise<number> {
  if (tunnel === undefined) {
    await client.health();
    const { href } = new URL(PATH, urls[0]);
    io.stdout.write(`The console is at ${href}\n`);
    if (flags.open) openInBrowser(href, io);
    return EXIT.done;
  }
  await using token = await browserToken(client, tunnel, io);
  using port = await forwardPort(tunnel, flags.port ?? 0);
  const url = `http://127.0.0.1:${port.number}${PATH}${token.secret && `#token=${token.secret}`}`;
  using page = redirectPage(url);
  io.stdout.write(
    `The console is at ${url}\nThe link contains a token, so keep it to yourself. Close the tab, and then press Ctrl-C.\n`,
  );
  if (flags.open) openInBrowser(page.path, io);
  let endListening = (): void => {};
  await new Promise((resolve) => (endListening = io.onSignal(resolve)));
  endListening();
  return EXIT.done;
}

/** An administrator's token can last for years, so the browser gets one that ends with this command. */
async function browserToken(client: Client, { token }: Tunnel, io: Io): Promise<AsyncDisposable & { secret: string }> {
  const { rules } = await client.tokens.self();
  if (token === "" || !rules.includes("admin")) return { secret: token, [Symbol.asyncDispose]: async () => {} };
  const name = `console:${authorOf(io)}`.replace(/[^\w.:@-]/g, "_").slice(0, LIMITS.nameCharsMax);
  const { id, secret } = await client.tokens.create({ name, rules, ttlMs: TOKEN_MS });
  return { secret, [Symbol.asyncDispose]: async () => void (await client.tokens.revoke([id])) };
}

/** The port adds no token to what passes through it, so it gives other users of this machine no rights. */
async function forwardPort(tunnel: Tunnel, port: number): Promise<Disposable & { number: number }> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => {}).on("close", () => sockets.delete(socket));
    tunnel.dial().then(
      (node) => pipeline(socket, node, socket, () => node.destroy()),
      () => socket.destroy(),
    );
  });
  await once(server.listen(port, "127.0.0.1"), "listening").catch(({ code }: NodeJS.ErrnoException) => {
    throw refused(`cannot listen at port ${port} (${code}). Choose another one with --port`);
  });
  return {
    number: (server.address() as AddressInfo).port,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** Other users can see the arguments of the browser, so the browser gets the link in a private file. */
function redirectPage(url: string): Disposable & { path: string } {
  const folder = mkdtempSync(join(tmpdir(), "dister-console-"));
  const path = join(folder, "console.html");
  writeFileSync(path, `<meta http-equiv="refresh" content="0; url=${encodeURI(url)}">`, { mode: 0o600 });
  return { path, [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }) };
}

/** A failure is ignored, because the link was printed too. */
function openInBrowser(target: string, { env }: Io): void {
  const opener = env["BROWSER"] || (OPENERS[process.platform] ?? "xdg-open");
  spawn(opener, [target], { env, stdio: "ignore", detached: true })
    .on("error", () => {})
    .unref();
}
