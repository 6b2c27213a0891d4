// Reaches the node of a host through one `ssh`, at whose other end `dister relay` runs. No port stays open on either machine.

import { once } from "node:events";
import { Agent, type ClientRequestArgs } from "node:http";
import { type ClientHttp2Session, connect } from "node:http2";
import type { Duplex, Readable } from "node:stream";
import type { Io } from "../terminal/io.ts";
import { socketFor } from "./socket-for.ts";
import { documentOf, failureLine, type HostFailure, noHost, type Remote, startRemote } from "./ssh.ts";

/** The line with which a relay says that its node answers. */
export interface Greeting {
  readonly relay: 1;
  /** Present if the relay was asked for a token. It is empty if the host has none. */
  readonly token?: string | undefined;
}

interface Link {
  readonly host: string;
  readonly session: ClientHttp2Session;
}

/** The most output of a host's shell that may come before the greeting. */
const NOISE_BYTES_MAX = 65_536;

/** Makes connections through the first host whose node answers. If that host is lost, it tries the others first. */
export class Tunnel extends Agent {
  /** The user's own token, or else that of the first host. */
  token: string;
  readonly #io: Io;
  #hosts: readonly string[];
  #link: Promise<Link> | undefined;
  /** The `ssh` that was started last. */
  #remote: Remote | undefined;
  #isClosed = false;

  /**
   * @param token - the user's own token, or an empty text.
   * @throws CommandError if no host can be used.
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
  }

  override createConnection(_to: ClientRequestArgs, done: (error: Error | null, socket: Duplex) => void): undefined {
    this.dial().then((socket) => done(null, socket), done as (error: Error) => void);
  }

  /** Opens a connection to the node. Rejects with the `syscall` of a failed connection, by which a client knows that nothing was sent. */
  async dial(): Promise<Duplex> {
    try {
      const link = await this.#linked();
      const stream = link.session.request({ ":method": "CONNECT", ":authority": "node" });
      const closed = once(stream, "close").then(() => [{}]);
      const [{ ":status": status }] = await Promise.race([once(stream, "response"), closed]);
      // The HTTP client and `ws` expect these methods of a socket. The `ssh` keeps this process alive.
      if (status === 200) return Object.assign(stream, { ref() {}, unref() {}, setNoDelay() {}, setKeepAlive() {} });
      link.session.destroy();
      throw new Error(`the node of ${link.host} does not answer`);
    } catch (error) {
      throw Object.assign(new Error((error as Error).message), { syscall: "connect" });
    }
  }

  override destroy(): void {
    this.#isClosed = true;
    super.destroy();
    this.#remote?.stop();
  }

  #linked(): Promise<Link> {
    this.#link ??= this.#connect().catch((error: unknown) => {
      this.#link = undefined;
      throw error;
    });
    return this.#link;
  }

  async #connect(): Promise<Link> {
    const { stderr } = this.#io;
    const failures: HostFailure[] = [];
    for (const host of this.#hosts) {
      if (this.#isClosed) break;
      const remote = startRemote(host, ["relay", ...(this.token === "" ? ["--needs-token"] : [])], this.#io);
      this.#remote = remote;
      const greeting = await readGreeting(remote.stdout);
      if (greeting === undefined) {
        failures.push({ host, ...(await remote.ended) });
        continue;
      }
      remote.allowAnyTime();
      this.token ||= greeting.token ?? "";
      for (const failure of failures) stderr.write(`warning: ${failureLine(failure)}\n`);
      if (stderr.isTTY || failures.length > 0) stderr.write(`using ${host}\n`);
      return await this.#linkTo(host, remote);
    }
    throw noHost(failures);
  }

  async #linkTo(host: string, remote: Remote): Promise<Link> {
    const channel = await socketFor(remote.stdout, remote.stdin);
    const session = connect("http://node", { createConnection: () => channel });
    void remote.ended.then(() => session.destroy());
    session.on("error", () => {});
    session.once("close", () => {
      remote.stop();
      this.#link = undefined;
      this.#hosts = [...this.#hosts.filter((other) => other !== host), host];
    });
    return { host, session };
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
