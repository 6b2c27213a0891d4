import { DriverSocket, type HostOptions } from "./driver-socket.ts";
import { type Finish, type ProbeComponents, type ProbeResult, runProbe } from "./probe.ts";

export interface DatabaseProbeOptions extends HostOptions {
  readonly user: string;
  readonly pass?: string | undefined;
  /** Default: none (MySQL), or the one with the name of the user (PostgreSQL). */
  readonly database?: string | undefined;
}

/**
 * The part of a database health check that is specific to one driver, such as `pg`. The driver must use the socket that it is
 * given.
 */
export interface DatabaseCheck {
  /**
   * Starts the check and returns a function that ends the session, because a server counts other disconnects as
   * aborted. The function returns false if there is no session to end.
   */
  readonly start: (options: DatabaseProbeOptions, socket: DriverSocket, finish: Finish) => Promise<() => boolean>;
  /** Describes an error of `start`. */
  readonly reasonOf: (error: unknown) => string;
}

/** Logs in to a database and runs `select 1`. */
export function databaseProbe(
  check: DatabaseCheck,
  options: DatabaseProbeOptions,
  components: ProbeComponents,
): Promise<ProbeResult> {
  return runProbe(options, components, (finish) => {
    const socket = new DriverSocket(options, components, finish);
    let endSession = (): boolean => false;
    check.start(options, socket, finish).then(
      (end) => {
        endSession = end;
      },
      (error: unknown) => finish(false, check.reasonOf(error)),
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
  finish(one === 1, one === 1 ? "select 1 succeeded" : "invalid reply");
}
