import { ManualClock } from "@dister/testing";
import { LIMITS, NO_LOGGER } from "@dister/types";
import { expect, test } from "vitest";
import type { Connection } from "../connection/connection.ts";
import { ClientConnections } from "./client-connections.ts";

const NAT = "192.0.2.1";

/** Connects client nodes from one address until one is refused. */
function filled(max: number, subjectOf: (number: number) => string): ClientConnections {
  const clients = new ClientConnections({ logger: NO_LOGGER, clock: new ManualClock() }, max);
  const ignore = (): void => {};
  while (clients.refusalOf(NAT, subjectOf(clients.count)) === undefined) {
    const certificateSubject = subjectOf(clients.count);
    const connection = { remoteAddress: NAT, certificateSubject, onClose: ignore, onGrowth: ignore, listen: ignore };
    clients.listen(connection as unknown as Connection, () => undefined);
  }
  return clients;
}

test("a whole fleet can share one address if each machine has its own certificate", () => {
  const clients = filled(LIMITS.clientNodesMax, (number) => `CN=vm${number}`);
  expect([clients.count, clients.fullestAddress?.count]).toEqual([LIMITS.clientNodesMax, 1]);
});

test.each([
  [1_000, "", 256],
  [10_000, "", 2_000],
  [10_000, "CN=all", 2_000],
])("of %i places, one address with the subject %j gets %i, and leaves the rest to others", (max, subject, share) => {
  const clients = filled(max, () => subject);
  expect(clients.fullestAddress).toEqual({ address: NAT, count: share, max: share });
  expect(clients.refusalOf(NAT, subject)).toContain(`limit of ${share} client nodes at one address`);
  expect(clients.refusalOf("192.0.2.2", subject)).toBeUndefined();
});
