import type { RunInstance } from "@dister/model/deploys";
import type { Clock, Rng } from "@dister/types";

/** Everything that differs between Node.js, browsers, and the simulator. The rest of the client uses nothing else. */
export interface Platform {
  /** Its timers do not keep the process alive. */
  readonly clock: Pick<Clock, "nowMs" | "wallMs" | "setTimer">;
  readonly rng: Pick<Rng, "next">;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Sends HTTP requests. */
  readonly fetch: typeof globalThis.fetch;
  /** Takes the place of `fetch` for the requests to nodes, unless `fetch` has been replaced. Not available in browsers. */
  readonly apiFetch?: typeof globalThis.fetch;
  /** Whether `fetch` returns the location of a redirect that it does not follow. Browsers hide it. */
  readonly showsRedirects: boolean;
  /** Returns the default name of a client. */
  programName(): string;
  /** Returns visible ASCII characters with at least 122 random bits. */
  uniqueId(): string;
  /** Runs a function after the work of this turn of the event loop. */
  afterTurn(run: () => void): void;
  /** Keeps the process alive until the returned function is called. */
  keepAlive(): () => void;
  /** Opens a WebSocket, which does not keep the process alive. No method of the listener is called before it returns. */
  openSocket(url: string, protocol: string, listener: SocketListener, trustFile?: string): Socket;
  /** An `http.Agent` that makes the connection of a WebSocket without a trust file, as through a tunnel. Not available in browsers. */
  readonly socketAgent?: object;
  /** Returns the file with the public key of the node at a URL, if that is the node of this machine. */
  localTrustFile?(url: string): string | undefined;
  /** Returns a `fetch` that trusts only the CA or the public key in a file. Not available in browsers. */
  verifiedFetch?(trustFile: string): typeof globalThis.fetch;
  /**
   * Reads a text file.
   * @param options.isPrivate - throws `DISTER_ERR_CONFIG` if another user could have written the file.
   * @throws an error with the `code` of the system.
   */
  readFile(path: string, options?: { readonly isPrivate: boolean }): string;
  /** Returns a file name for any text, on a system where the result of `encodeURIComponent` is not always one. */
  readonly fileNameOf?: (text: string) => string;
  /** Replaces a file atomically, and creates its directory. Only this user can read them. */
  writeFile(path: string, text: string): Promise<void>;
  /** Returns the address of this machine on the route to a host, without sending to it; undefined without a route. */
  localAddress(host: string, isIpv4Only: boolean): Promise<string | undefined>;
  /** Returns the present IP addresses of this machine, including loopback; none if the platform hides them. */
  ownAddresses(): readonly string[];
  /** Runs the given steps when the process gets SIGTERM or SIGINT, until the returned function is called. */
  onStopSignal(steps: StopSteps): () => void;
  /** Returns the number of this process if it is a worker of `node:cluster`, as in PM2's cluster mode. Workers share their ports. */
  clusterWorker?(): number | undefined;
  /** Calls a listener when the body of a response has been read to its end, was canceled, or has failed. Browsers cannot do that. */
  onBodyEnd?(body: object, listener: () => void): void;
  /** Prints a warning for the user. */
  warn(message: string): void;
  /** Returns the instance of the `dister run` that has started this process, if there is one. */
  supervision?(): RunInstance | undefined;
  /** Passes the locks of a function on to all code that the function starts, as `AsyncLocalStorage` does. Not available in browsers. */
  readonly enclosingLocks?: {
    getStore(): readonly EnclosingLock[] | undefined;
    run<T>(locks: readonly EnclosingLock[] | undefined, work: () => T): T;
  };
}

/** A lock under which the running code was started. */
export interface EnclosingLock {
  /** Identifies the client. Another client may use another cluster, where the same name is another lock. */
  readonly client: object;
  readonly name: string;
  /** False once the lock is lost, or its release has begun. */
  isHeld(): boolean;
}

/**
 * What one part of a process, such as a registered instance, does when the process gets SIGTERM or SIGINT. The steps run in the
 * order listed, and all parts finish one step before any part starts the next. No step may reject.
 */
export interface StopSteps {
  drain(): Promise<unknown>;
  stop(): Promise<unknown>;
  /** Runs only if the application has no listener of its own for the signal. */
  beforeExit(): Promise<unknown>;
}

/** A WebSocket of a platform. */
export interface Socket {
  /** Sends a frame. Call it only after `opened`. */
  send(frame: string): void;
  /** Ends the connection without waiting for its peer. */
  close(): void;
}

/** Receives the events of a {@link Socket}. */
export interface SocketListener {
  /** The socket can send. */
  opened(): void;
  /** A whole frame has arrived. */
  received(frame: string): void;
  /** A part of a frame has arrived. A platform need not call this. */
  progressed(): void;
  /**
   * The socket has closed or failed. May be called more than once.
   * @param isRefused - true if there may be an HTTP server at the address that does not accept WebSockets.
   */
  closed(reason: string, isRefused: boolean, cause?: Error): void;
}
