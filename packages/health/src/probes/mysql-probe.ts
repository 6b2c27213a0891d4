import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { checkNoSurplus } from "@dister/types/internal/arguments";
import type { Connection } from "mysql2";
import { type DatabaseProbeOptions, databaseProbe, finishWithResult } from "./database-probe.ts";
import { type DriverSocket, driver, startTls, usesTls } from "./driver-socket.ts";
import { type Finish, failureOf, type ProbeResult, reasonOf } from "./probe.ts";

/** Logs in to MySQL or MariaDB and runs `select 1`. Needs the driver `mysql2`. */
export async function mysqlProbe(options: DatabaseProbeOptions, ...surplus: undefined[]): Promise<ProbeResult> {
  checkNoSurplus(surplus);
  return databaseProbe(start, options);
}

async function start(options: DatabaseProbeOptions, socket: DriverSocket, finish: Finish): Promise<() => boolean> {
  const { default: mysql } = await driver("mysql2", () => import("mysql2"));
  if (socket.destroyed) return () => false;
  const connection = mysql.createConnection({
    user: options.user,
    password: options.pass ?? "",
    ...(options.database === undefined ? {} : { database: options.database }),
    stream: () => socket.connect(),
    // The probe has its own timeout, and a timer of the driver would outlive it.
    connectTimeout: 0,
    // Refuse to send the password in clear text, which a server could request. The driver's other login methods protect it.
    enableCleartextPlugin: false,
    ...(usesTls(options) ? { ssl: {} } : {}),
  });
  useOurTls(connection, () => startTls(socket, options, finish));
  const fail = (error: unknown): void => {
    const isReply = (error as { sqlState?: unknown }).sqlState !== undefined;
    finish(isReply ? "rejected" : failureOf(error, socket), codeOf(error));
  };
  connection.on("error", fail);
  limitWarnings(connection);
  let answered = false;
  connection.query("select 1 as one", (error, rows) => {
    if (error !== null) return fail(error);
    answered = true;
    const first: unknown = Array.isArray(rows) ? rows[0] : undefined;
    finishWithResult((first as { one?: unknown } | undefined)?.one, finish);
  });
  return () => {
    if (answered) connection.end(() => undefined);
    return answered;
  };
}

/**
 * Replaces the driver's TLS implementation, which the driver calls if `ssl` is set. The original does not verify the name of a
 * server that is registered by address, and lets invalid packets crash the process.
 */
function useOurTls(connection: Connection, start: () => TLSSocket): void {
  type Internals = {
    stream: Socket;
    startTLS: (done: () => void) => void;
    packetParser: { execute(chunk: Buffer): void };
  };
  const internals = connection as Connection & Internals;
  internals.startTLS = (done) => {
    internals.stream.removeAllListeners("data");
    const encrypted = start();
    encrypted.on("secureConnect", () => done());
    encrypted.on("data", (chunk: Buffer) => internals.packetParser.execute(chunk));
    internals.stream = encrypted;
  };
}

/**
 * The most warnings about out-of-order packets before the probe fails. The driver writes each to stderr, so a target that sends
 * thousands would fill the log. Some servers number packets wrongly, but a whole check takes fewer packets than this.
 */
const WARNINGS_MAX = 16;

function limitWarnings(connection: Connection): void {
  let warnings = 0;
  connection.on("warn", () => {
    if (++warnings > WARNINGS_MAX) throw new Error("packets out of order");
  });
}

/** Returns the driver's error code, which consists of plain words. Any other text comes from the server, and is not passed on. */
function codeOf(error: unknown): string {
  const code = reasonOf(error);
  return /^[A-Za-z_0-9 ]{1,68}$/.test(code) ? code : "failed";
}
