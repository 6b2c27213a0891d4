import { isIP, Socket } from "node:net";
import type { Duplex } from "node:stream";
import { connect, type TLSSocket } from "node:tls";
import { accepts, checkBoolean } from "@dister/types/internal/arguments";
import { guardedLookup } from "./address-guard.ts";
import { CannotRun } from "./cannot-run.ts";
import { ANY_NUMBER, ANY_TEXT, type Finish, failureOf, PROBE_CHECKS, type ProbeOptions, reasonOf } from "./probe.ts";
import { contextOf } from "./trusted-certificates.ts";

/** Limit of the bytes that a target sends in one check; a login and the reply to `select 1` take less than 4 KiB. */
export const TARGET_BYTES_MAX = 256 * 1024;

/** Target of a probe. */
export interface HostOptions extends ProbeOptions {
  /** Name or address; IPv6 without brackets. */
  readonly host: string;
  /** The TCP port, 1 to 65535. No protocol has a default. */
  readonly port: number;
  /** Uses TLS. The certificate must be valid for `host`, or for the name given here. */
  readonly tls?: boolean | string | undefined;
}

export function usesTls({ tls }: Pick<HostOptions, "tls">): boolean {
  return tls !== undefined && tls !== false;
}

/** Name or address that the certificate of a target must be valid for. */
export function certificateName({ host, tls }: Pick<HostOptions, "host" | "tls">): string {
  return typeof tls === "string" ? tls : host;
}

/** The checks of {@link HostOptions}. */
export const HOST_CHECKS = {
  host: ANY_TEXT,
  port: ANY_NUMBER,
  tls: accepts.optional((field, value) => (typeof value === "string" ? undefined : checkBoolean(field, value))),
  ...PROBE_CHECKS,
};

/**
 * A socket that connects only to the probe's target, and limits the bytes that it receives. A driver can be given it before it is
 * connected.
 */
export class DriverSocket extends Socket {
  readonly #dial: () => void;
  /** True once the target has accepted the connection. */
  hasConnected = false;

  /** @throws Error that names an option which contains control characters. They are never sent in any protocol, not even quoted. */
  constructor(options: HostOptions, finish: Finish) {
    super();
    assertNoControlCharacters(options);
    guardEvents(this, finish);
    this.once("connect", () => (this.hasConnected = true));
    const { host, port, allow } = options;
    const lookup = guardedLookup(host, allow, options.lookup);
    this.#dial = () => super.connect({ host, port, lookup });
  }

  /** Connects to the target of the probe, whatever address the database driver passes to this method. */
  override connect(): this {
    this.#dial();
    return this;
  }
}

/** @throws Error that names an option which contains control characters. */
export function assertNoControlCharacters(options: HostOptions): void {
  for (const [field, value] of Object.entries(options)) {
    if (typeof value === "string" && /\p{Cc}/u.test(value)) throw new ControlCharacters(field);
  }
}

/**
 * The error for an option with a control character, which could end a line of the protocol and turn the text after it into a
 * command.
 */
class ControlCharacters extends Error {
  readonly code: string;

  constructor(field: string) {
    super(`control characters in ${field}`);
    this.code = this.message;
  }
}

/**
 * Ends the probe if a target sends too much, or data that makes a listener throw.
 *
 * A driver parses data in the events of its socket and throws if the data is invalid. An error in an event would end
 * the process.
 */
export function guardEvents(socket: Duplex, finish: Finish): void {
  const emit = socket.emit.bind(socket) as (event: string | symbol, ...values: unknown[]) => boolean;
  let bytes = 0;
  socket.emit = (event: string | symbol, ...values: unknown[]): boolean => {
    if (event === "data" && values[0] instanceof Uint8Array) {
      bytes += values[0].length;
      if (bytes > TARGET_BYTES_MAX) {
        finish("broken", `more than ${TARGET_BYTES_MAX} bytes`);
        return true;
      }
    }
    try {
      return emit(event, ...values);
    } catch {
      finish("broken", "invalid reply");
      return true;
    }
  };
}

/**
 * Starts TLS on a connection. Only the option `verify` can turn off the verification of the certificate; environment variables
 * cannot.
 * @param alpn - protocol to request in the handshake; none unless set.
 */
export function startTls(socket: Socket, options: HostOptions, finish: Finish, alpn?: string): TLSSocket {
  const host = certificateName(options);
  const encrypted = connect({
    socket,
    host,
    ...(isIP(host) === 0 ? { servername: host } : {}),
    secureContext: contextOf(options),
    ...(alpn === undefined ? {} : { ALPNProtocols: [alpn] }),
    rejectUnauthorized: options.verify !== false,
  });
  encrypted.on("error", (error) => finish(failureOf(error, { hasConnected: true }), reasonOf(error)));
  guardEvents(encrypted, finish);
  return encrypted;
}

/** Loads a driver that is an optional peer dependency. @throws Error whose code names the package to install. */
export async function driver<T>(name: string, load: () => Promise<T>): Promise<T> {
  try {
    return await load();
  } catch (cause) {
    const { code } = cause as { code?: unknown };
    if (code !== "ERR_MODULE_NOT_FOUND" && code !== "MODULE_NOT_FOUND") throw cause;
    throw new CannotRun(`the driver is not installed on the checking node: npm install ${name}`);
  }
}
