import { ManualClock } from "@dister/testing";
import { expect, it } from "vitest";
import { ServerConnections } from "./server-connections.ts";

const ADDRESS = { host: "127.0.0.2", ports: { raft: 1, repl: 2, api: 3 } };

/** A client node that takes half of the longest rest, and whose connections to some servers have just opened. */
function machine(heartbeat: { isFresh: boolean; machineCount: number | undefined }, up = new Set(["A"])) {
  const clock = new ManualClock();
  const dialed = new Set<string>();
  const transport = {
    isUp: (id: string) => up.has(id),
    setPeer: (id: string) => void dialed.add(id),
    removePeer: (id: string) => void dialed.delete(id),
  };
  const connections = new ServerConnections({ transport, heartbeat: () => heartbeat, clock, rng: { next: () => 0.5 } });
  /** Does what the directory does, and returns whether the server C is being dialed. */
  const dials = (afterMs: number): boolean => {
    clock.advance(afterMs);
    for (const id of ["A", "B", "C"].filter((one) => !connections.isUp(one))) connections.setPeer(id, ADDRESS);
    return dialed.has("C");
  };
  dials(0);
  return dials;
}

it("a machine that knows nothing of its fleet dials every server at once", () => {
  expect(machine({ isFresh: false, machineCount: undefined })(0)).toBe(true);
});

it.each([5, 50, 51, 5_000])(
  "one of %i machines rests before its second server, and longer before its third",
  (count) => {
    const second = machine({ isFresh: true, machineCount: count });
    expect([second(10 * count - 1), second(1)]).toEqual([false, true]);
    const third = machine({ isFresh: true, machineCount: count }, new Set("AB"));
    expect([third(30 * count - 1), third(1)]).toEqual([false, true]);
  },
);

it("a machine rests after the loss of a server, unless that was its last one", () => {
  const up = new Set("ABC");
  const dials = machine({ isFresh: true, machineCount: 1_000 }, up);
  dials(3_600_000);
  up.delete("C");
  expect(dials(0)).toBe(false);
  up.clear();
  expect(dials(0)).toBe(true);
});

it("a machine without a server gives a new connection at most three seconds before it dials another server", () => {
  const dials = machine({ isFresh: false, machineCount: 5_000 });
  expect([dials(2_999), dials(1)]).toEqual([false, true]);
});
