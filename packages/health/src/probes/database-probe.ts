import { accepts } from "@dister/types/internal/arguments";
import { DriverSocket, HOST_CHECKS, type HostOptions } from "./driver-socket.ts";
import { ANY_TEXT, type Finish, failureOf, type ProbeResult, reasonOf, runProbe } from "./probe.ts";

/** The login of {@link mysqlProbe} and {@link pgsqlProbe}. Nothing is taken from the environment or from `~/.pgpass`. */
export interface DatabaseProbeOptions extends HostOptions {
  /** An account that can log in and run `select 1`. It needs no other rights. */
  readonly user: string;
  /** Default: no password. Without `tls`, any server at the address can learn it. */
  readonly pass?: string | undefined;
  /** Default: none (MySQL), or the one with the name of the user (PostgreSQL). */
  readonly database?: string | undefined;
}

/**
 * The part of a database health check that is specific to one driver, such as `pg`. The driver must use the socket that it is
 * given. It starts the check and returns a function that ends the session, because a server counts other disconnects as aborted.
 * That function returns false if there is no session to end.
 */
type StartCheck = (options: DatabaseProbeOptions, socket: DriverSocket, finish: Finish) => Promise<() => boolean>;

const checkOptions = accepts.fields<DatabaseProbeOptions>({
  user: ANY_TEXT,
  pass: accepts.optional(ANY_TEXT),
  database: accepts.optional(ANY_TEXT),
  ...HOST_CHECKS,
});

/** Logs in to a database and runs `select 1`. */
export async function databaseProbe(start: StartCheck, options: DatabaseProbeOptions): Promise<ProbeResult> {
  checkOptions("options", options);
  return runProbe(options, (finish) => {
    const socket = new DriverSocket(options, finish);
    let endSession = (): boolean => false;
    start(options, socket, finish).then(
      (end) => {
        endSession = end;
      },
      (error: unknown) => finish(failureOf(error, socket), reasonOf(error)),
    );
    return () => {
      if (endSession()) socket.destroySoon();
      else socket.destroy();
    };
  });
}

/**
 * Ends a database probe with the value that the query `select 1 as one` has returned. The probe succeeds only if that value is 1.
 */
export function finishWithResult(one: unknown, finish: Finish): void {
  if (one === 1) finish("passed", "select 1 succeeded");
  else finish("rejected", "invalid reply");
}
