// `dister console`: shows the web console in the browser of this machine.

import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { localTrustFile, VerifyingAgent } from "@dister/client/internal/node";
import { type Connection, ownToken } from "../session/connection.ts";
import { withoutCredentials } from "../terminal/credentials.ts";
import { EXIT } from "../terminal/exit-code.ts";
import type { Io } from "../terminal/io.ts";
import { startConsoleProxy, type Upstream } from "./console-proxy.ts";

export interface ConsoleFlags {
  readonly open: boolean;
}

const PATH = "/ui/";
const OPENERS: Readonly<Record<string, string>> = { darwin: "open", win32: "explorer" };

export async function showConsole(connection: Connection, flags: ConsoleFlags, io: Io): Promise<number> {
  const { client, urls } = connection;
  const upstream = upstreamOf(connection, io);
  if (upstream === undefined) {
    await client.health();
    const { href } = new URL(PATH, urls[0]);
    io.stdout.write(`The console is at ${href}\n`);
    if (flags.open) openInBrowser(href, io);
    return EXIT.done;
  }
  await client.tokens.self();
  using proxy = await startConsoleProxy(upstream);
  using page = redirectPage(proxy.link);
  io.stdout.write(
    `The console is at ${proxy.link}\nThe link gives your rights until you press Ctrl-C, so keep it to yourself.\n`,
  );
  if (flags.open) openInBrowser(page.path, io);
  let endListening = (): void => {};
  await new Promise((resolve) => (endListening = io.onSignal(resolve)));
  endListening();
  return EXIT.done;
}

/** Returns undefined if a browser can reach the node as safely as this command does. */
function upstreamOf({ urls, tunnel }: Connection, { env }: Io): Upstream | undefined {
  const url = urls[0]!;
  if (tunnel !== undefined) return { url, agent: tunnel, token: tunnel.token };
  const trustFile = localTrustFile(url) ?? env["DISTER_CA_FILE"];
  if (!trustFile) return undefined;
  return { url: url.replace(/^http:/, "https:"), agent: new VerifyingAgent(trustFile), token: ownToken(env, urls) };
}

/** Other users can see the arguments of the browser, so the browser gets the link in a private file. */
function redirectPage(url: string): Disposable & { path: string } {
  const directory = mkdtempSync(join(tmpdir(), "dister-console-"));
  const path = join(directory, "console.html");
  writeFileSync(path, `<meta http-equiv="refresh" content="0; url=${encodeURI(url)}">`, { mode: 0o600 });
  return { path, [Symbol.dispose]: () => rmSync(directory, { recursive: true, force: true }) };
}

/** A failure is ignored, because the link was printed too. */
function openInBrowser(target: string, { env }: Io): void {
  const opener = env["BROWSER"] || (OPENERS[process.platform] ?? "xdg-open");
  spawn(opener, [target], { env: withoutCredentials(env), stdio: "ignore", detached: true })
    .on("error", () => {})
    .unref();
}
