import type { LookupAddress } from "node:dns";
import { getDefaultAutoSelectFamilyAttemptTimeout, isIP, type Socket } from "node:net";
import type { Timer } from "@dister/types";
import { systemClock } from "@dister/types/system";
import { guardedLookup } from "./address-guard.ts";
import { assertNoControlCharacters, type HostOptions } from "./driver-socket.ts";
import { type Finish, failureOf, reasonOf } from "./probe.ts";
import { silentSocket } from "./silent-socket.ts";

/**
 * Finds out whether a port accepts connections, with a {@link silentSocket}. It tries the addresses of a name one at a time, as
 * Node.js does, and reports the first error if all of them fail.
 * @returns a function that ends the attempt.
 */
export function tryPort(options: HostOptions, finish: Finish): () => void {
  const { host, port, clock = systemClock } = options;
  assertNoControlCharacters(options);
  const lookup = guardedLookup(host, options.allow, options.lookup);
  let socket: Socket | undefined;
  let timer: Timer | undefined;
  let firstError: unknown;
  let isEnded = false;

  const close = (): void => {
    timer?.cancel();
    socket?.destroy();
  };
  const attempt = ([address, ...others]: readonly string[]): void => {
    close();
    if (isEnded) return;
    if (address === undefined) return finish(failureOf(firstError, { hasConnected: false }), reasonOf(firstError));
    const failed = (error: unknown): void => {
      firstError ??= error;
      attempt(others);
    };
    try {
      const opened = silentSocket(address);
      socket = opened;
      opened.on("error", failed).connect({ host: address, port }, () => {
        opened.resetAndDestroy();
        finish("passed", "connected");
      });
    } catch (error) {
      // An invalid port is a fault of the check. An error of the system, such as a lack of IPv6, concerns only this address.
      return error instanceof RangeError ? finish("notRun", reasonOf(error)) : failed(error);
    }
    if (others.length > 0) timer = clock.setTimer(getDefaultAutoSelectFamilyAttemptTimeout(), () => failed(TIMED_OUT));
  };

  if (isIP(host) !== 0) attempt([host]);
  else {
    lookup(host, { all: true }, (error, found) => {
      firstError = error;
      attempt(alternating(found as LookupAddress[]));
    });
  }
  return () => {
    isEnded = true;
    close();
  };
}

/** The error of an address that has not answered before the next one gets its turn. */
const TIMED_OUT = Object.freeze({ code: "ETIMEDOUT", syscall: "connect" });

/** Lets IPv4 and IPv6 take turns, so that a family without a route does not use up the time of the probe. */
function alternating(found: readonly LookupAddress[]): string[] {
  const families = [...Map.groupBy(found, ({ family }) => family).values()];
  return found.flatMap((_, turn) => families.flatMap((addresses) => addresses[turn]?.address ?? []));
}
