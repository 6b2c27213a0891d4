// Reaches a cluster through one `ssh`, at whose other end `dister relay` runs. No port stays open on either machine.

import { once } from "node:events";
import { Agent, type ClientRequestArgs } from "node:http";
import { type ClientHttp2Session, connect } from "node:http2";
import type { Duplex, Readable } from "node:stream";
import { EXIT } from "../terminal/exit-code.ts";
import type { Io } from "../terminal/io.ts";
import { authorityFor, verifiedServer } from "./server-tls.ts";
import { socketFor } from "./socket-for.ts";
import { documentOf, failureLine, type HostFailure, noHost, type Remote, startRemote } from "./ssh.ts";

/** The line with which a relay says that its node answers. */
export interface Greeting {
  /** The version of the protocol. */
  readonly relay: 2;
  /** Present if the relay was asked for a token. It is empty if the host has none. */
  readonly token?: string | undefined;
  /** The CA of the servers that may receive that token. */
  readonly ca?: string | undefined;
}

/** Where a stream leads: in plain text to the node of the host, or unchanged to a server, with which the caller speaks TLS. */
export type TunnelEnd = "node" | "server";

/** The most output of a host's shell that may come before the greeting. */
const NOISE_BYTES_MAX = 65_536;

/** Makes connections through the first host whose node answers. If that host is lost, it tries the others first. */
export class Tunnel extends Agent {
  /** The user's own token, or else that of the first host. */
  token: string;
  readonly #io: Io;
  #hosts: readonly string[];
  /** If present, each connection has TLS up to a server of this CA. */
  #ca: string | undefined;
  #link: Promise<ClientHttp2Session> | undefined;
  /** The `ssh` that was started last. */
  #remote: Remote | undefined;
  #isClosed = false;
  /** Only the first host can lend a token. What an earlier host has said must not act with the token of a later one. */
  #needsToken: boolean;

  /**
   * @param token - the user's own token, or an empty text.
   * @throws CommandError if no host can be used, or if the SSH user could read the token.
   */
  static async open(hosts: readonly string[], token: string, io: Io): Promise<Tunnel> {
    const tunnel = new Tunnel(hosts, token, io);
    await tunnel.#linked();
    return tunnel;
  }

  private constructor(hosts: readonly string[], token: string, io: Io) {
    super();
    this.#hosts = hosts;
    this.#io = io;
    this.token = token;
    this.#needsToken = token === "";
    this.#ca = authorityFor(token, io.env);
  }

  override createConnection(_to: ClientRequestArgs, done: (error: Error | null, socket: Duplex) => void): undefined {
    this.#dial().then((socket) => done(null, socket), done as (error: Error) => void);
  }

  /** Opens a connection to the node. Rejects with the `syscall` of a failed connection, by which a client knows that nothing was sent. */
  async #dial(): Promise<Duplex> {
    try {
      return await connectThrough(await this.#linked(), this.#ca);
    } catch (error) {
      throw Object.assign(new Error((error as Error).message), { syscall: "connect" });
    }
  }

  override destroy(): void {
    this.#isClosed = true;
    super.destroy();
    this.#remote?.stop();
  }

  #linked(): Promise<ClientHttp2Session> {
    this.#link ??= this.#connect().catch((error: unknown) => {
      this.#link = undefined;
      throw error;
    });
    return this.#link;
  }

  async #connect(): Promise<ClientHttp2Session> {
    const { stderr } = this.#io;
    const failures: HostFailure[] = [];
    for (const host of this.#hosts) {
      if (this.#isClosed) break;
      const remote = startRemote(host, ["relay", ...(this.#needsToken ? ["--needs-token"] : [])], this.#io);
      this.#remote = remote;
      const greeting = await readGreeting(remote.stdout);
      if (greeting === undefined) {
        failures.push({ host, ...(await remote.ended) });
        continue;
      }
      remote.allowAnyTime();
      const session = await this.#linkTo(host, remote, greeting).catch(({ message }: Error) => {
        remote.stop();
        failures.push({ host, exitCode: EXIT.unreachable, error: message });
      });
      if (session === undefined) continue;
      for (const failure of failures) stderr.write(`warning: ${failureLine(failure)}\n`);
      if (stderr.isTTY || failures.length > 0) stderr.write(`using ${host}\n`);
      return session;
    }
    throw noHost(failures);
  }

  async #linkTo(host: string, remote: Remote, greeting: Greeting): Promise<ClientHttp2Session> {
    // A host can name the CA only for its own token.
    const lent = this.#needsToken ? greeting.token : undefined;
    const ca = this.#ca ?? (lent ? greeting.ca : undefined);
    const channel = await socketFor(remote.stdout, remote.stdin);
    const session = connect("http://node", { createConnection: () => channel });
    void remote.ended.then(() => session.destroy());
    session.on("error", () => {});
    if (ca !== undefined) (await connectThrough(session, ca)).destroy();
    this.#ca = ca;
    this.#needsToken = false;
    if (lent) this.token = lent;
    // Without TLS, the SSH user of the next host could read the token of this one.
    if (lent && ca === undefined) this.#hosts = [host];
    session.once("close", () => {
      remote.stop();
      this.#link = undefined;
      this.#hosts = [...this.#hosts.filter((other) => other !== host), host];
    });
    return session;
  }
}

/** Opens one connection. A failure ends the session, so that the next attempt takes another host. */
async function connectThrough(session: ClientHttp2Session, ca: string | undefined): Promise<Duplex> {
  const target: TunnelEnd = ca === undefined ? "node" : "server";
  try {
    const stream = session.request({ ":method": "CONNECT", ":authority": target });
    const closed = once(stream, "close").then(() => [{}]);
    const [{ ":status": status }] = await Promise.race([once(stream, "response"), closed]);
    if (status !== 200) throw new Error(`the ${target} behind the SSH host does not answer`);
    if (ca !== undefined) return await verifiedServer(stream, ca);
    // The HTTP client and `ws` expect these methods of a socket. The `ssh` keeps this process alive.
    return Object.assign(stream, { ref() {}, unref() {}, setNoDelay() {}, setKeepAlive() {} });
  } catch (error) {
    session.destroy();
    throw error;
  }
}

/** Reads up to the end of the greeting, and no further. Returns undefined, and closes the output, if there is none. */
function readGreeting(output: Readable): Promise<Greeting | undefined> {
  return new Promise((resolve) => {
    let read = Buffer.alloc(0);
    const onData = (bytes: Buffer): void => {
      read = Buffer.concat([read, bytes]);
      const start = read.indexOf('{"relay":');
      const end = start < 0 ? -1 : read.indexOf("\n", start);
      if (end < 0 && read.length > NOISE_BYTES_MAX) output.destroy();
      if (end < 0) return;
      const greeting = documentOf(read.toString("utf8", start, end)) as Greeting | undefined;
      if (greeting === undefined) return void output.destroy();
      output
        .off("data", onData)
        .pause()
        .unshift(read.subarray(end + 1));
      resolve(greeting);
    };
    output.on("data", onData).once("close", () => resolve(undefined));
  });
}
