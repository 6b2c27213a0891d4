import { checkNoSurplus } from "@dister/types/internal/arguments";
import type { Client } from "pg";
import { type DatabaseProbeOptions, databaseProbe, finishWithResult } from "./database-probe.ts";
import { certificateName, type DriverSocket, driver, guardEvents, usesTls } from "./driver-socket.ts";
import { type Finish, failureOf, type ProbeResult, reasonOf } from "./probe.ts";
import { contextOf } from "./trusted-certificates.ts";

const INVALID_REPLY = "login refused or invalid reply";

/** Logs in to PostgreSQL and runs `select 1`. Needs the driver `pg`. */
export async function pgsqlProbe(options: DatabaseProbeOptions, ...surplus: undefined[]): Promise<ProbeResult> {
  checkNoSurplus(surplus);
  return databaseProbe(start, options);
}

async function start(options: DatabaseProbeOptions, socket: DriverSocket, finish: Finish): Promise<() => boolean> {
  const { port, user, pass } = options;
  // The socket already has its target. The driver needs this name to verify the certificate.
  const host = certificateName(options);
  const { default: pg } = await driver("pg", () => import("pg"));
  if (socket.destroyed) return () => false;
  // Every setting is explicit. Otherwise the driver takes missing ones from the environment or files of this machine,
  // including passwords, and sends them to any registered target.
  const client = new pg.Client({
    host,
    port,
    user,
    password: () => pass ?? "",
    database: options.database ?? user,
    ssl: usesTls(options) && {
      host,
      rejectUnauthorized: options.verify !== false,
      secureContext: contextOf(options),
    },
    sslnegotiation: "postgres",
    client_encoding: "utf8",
    application_name: "dister-health",
    connectionTimeoutMillis: 0,
    keepAlive: false,
    stream: () => socket,
  });
  forgetEnvironment(client);
  hashOnce(client);
  // After this event, the driver reads from another socket.
  client.connection.on("sslconnect", () => guardEvents(client.connection.stream, finish));
  const fail = (error: unknown): void => {
    if (error instanceof pg.DatabaseError) finish("rejected", sqlStateOf(error.code));
    else finish(failureOf(error, socket), codeOf(error, socket));
  };
  client.on("error", fail);
  let answered = false;
  const query = async (): Promise<void> => {
    await client.connect();
    const { rows } = await client.query<{ one: unknown }>("select 1 as one");
    answered = true;
    finishWithResult(rows[0]?.one, finish);
  };
  query().catch(fail);
  return () => {
    if (answered) client.end().catch(() => undefined);
    return answered;
  };
}

/**
 * Removes the settings that the driver takes from the environment and that no option can disable. Setting them to any other value
 * would send them, and a connection pool in front of a server refuses unknown start-up settings.
 */
function forgetEnvironment(client: Client): void {
  type Parameters = { replication?: unknown; options?: unknown };
  const { connectionParameters } = client as Client & { readonly connectionParameters: Parameters };
  connectionParameters.replication = undefined;
  connectionParameters.options = undefined;
}

/**
 * Ends the probe if the server asks for a second password hash; a real server asks once. The server chooses the number of
 * iterations, and the driver hashes in the thread pool that this process needs for its files.
 */
function hashOnce({ connection }: Client): void {
  let hashed = false;
  connection.on("authenticationSASLContinue", () => {
    if (hashed) throw new Error("second SASL challenge");
    hashed = true;
  });
}

/** Formats an SQLSTATE, which consists of five characters. A server could send any other text instead, which is not passed on. */
function sqlStateOf(code: string | undefined): string {
  return code !== undefined && /^[0-9A-Z]{5}$/.test(code) && /\d/.test(code) ? `SQLSTATE ${code}` : INVALID_REPLY;
}

/** Code of a connection error; errors that the driver raises for invalid replies have no code. */
function codeOf(error: unknown, { hasConnected }: DriverSocket): string {
  const { code, syscall, message } = error as { code?: unknown; syscall?: unknown; message?: unknown };
  // The driver reports this error without a code.
  if (message === "The server does not support SSL connections") return "the server does not support TLS";
  const isConnectionError = !hasConnected || typeof syscall === "string" || /^E[A-Z]+|CERT/.test(String(code));
  return isConnectionError ? reasonOf(error) : INVALID_REPLY;
}
