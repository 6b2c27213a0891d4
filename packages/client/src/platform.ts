import type { Clock, Rng } from "@dister/types";

/** Everything that differs between Node.js, browsers, and the simulator. The rest of the client uses nothing else. */
export interface Platform {
  /** Its timers do not keep the process alive. */
  readonly clock: Pick<Clock, "nowMs" | "wallMs" | "setTimer">;
  readonly rng: Pick<Rng, "next">;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly fetch: typeof globalThis.fetch;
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
  openSocket(url: string, protocol: string, listener: SocketListener): Socket;
  /** @throws an error with the `code` of the system. */
  readFile(path: string): string;
  warn(message: string): void;
}

export interface Socket {
  /** Only after `opened`. */
  send(frame: string): void;
  /** Ends the connection without waiting for its peer. */
  close(): void;
}

export interface SocketListener {
  opened(): void;
  received(frame: string): void;
  /** A part of a frame has arrived; optional for a platform. */
  progressed(): void;
  /**
   * Can be called more than once.
   * @param isRefused - the address can have an HTTP server that takes no WebSockets.
   */
  closed(reason: string, isRefused: boolean): void;
}
