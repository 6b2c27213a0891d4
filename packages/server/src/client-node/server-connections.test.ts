import { ManualClock, SeededRng } from "@dister/testing";
import { expect, it } from "vitest";
import { ServerConnections } from "./server-connections.ts";

const ADDRESS = { host: "127.0.0.2", ports: { raft: 1, repl: 2, api: 3 } };

/** A client node whose connection to the server A has just opened, and which knows of a server B. */
function machine(heartbeat: { isFresh: boolean; machineCount: number | undefined }) {
  const clock = new ManualClock();
  const dialed = new Set<string>();
  const transport = {
    isUp: (id: string) => id === "A",
    setPeer: (id: string) => void dialed.add(id),
    removePeer: (id: string) => void dialed.delete(id),
  };
  const connections = new ServerConnections({ transport, heartbeat: () => heartbeat, clock, rng: new SeededRng(1) });
  connections.isUp("A");
  return (afterMs: number): boolean => {
    clock.advance(afterMs);
    connections.setPeer("B", ADDRESS);
    return dialed.has("B");
  };
}

it("a machine that knows nothing of its fleet dials every server at once", () => {
  expect(machine({ isFresh: false, machineCount: undefined })(0)).toBe(true);
});

it.each([5, 50, 51, 5_000])("one of %i machines dials a further server after 5 to 10 ms for each", (machineCount) => {
  const dials = machine({ isFresh: true, machineCount });
  expect([dials(5 * machineCount - 1), dials(5 * machineCount + 1)]).toEqual([false, true]);
});

it("a machine without a server gives a new connection at most three seconds before it dials another server", () => {
  const dials = machine({ isFresh: false, machineCount: 5_000 });
  expect([dials(2_999), dials(1)]).toEqual([false, true]);
});
