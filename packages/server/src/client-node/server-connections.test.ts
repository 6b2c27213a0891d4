import { ManualClock } from "@dister/testing";
import { expect, it } from "vitest";
import { ServerConnections } from "./server-connections.ts";

const ADDRESS = { host: "127.0.0.2", ports: { raft: 1, repl: 2, api: 3 } };

/** A client node whose connection to the server A is open, and which knows of a server B. */
function machine(heartbeat: { following: string | null; isLarge: boolean }) {
  const clock = new ManualClock();
  const dialed = new Set<string>();
  const transport = {
    isUp: (id: string) => id === "A",
    setPeer: (id: string) => void dialed.add(id),
    removePeer: (id: string) => void dialed.delete(id),
  };
  const connections = new ServerConnections({ transport, heartbeat: () => heartbeat, clock });
  connections.isUp("A");
  return (afterMs: number): boolean => {
    clock.advance(afterMs);
    connections.setPeer("B", ADDRESS);
    return dialed.has("B");
  };
}

it("a machine of a small cluster dials every server at once", () => {
  expect(machine({ following: "A", isLarge: false })(0)).toBe(true);
});

it("a machine of a large cluster dials another server only while it follows none", () => {
  const heartbeat = { following: "A" as string | null, isLarge: true };
  const dials = machine(heartbeat);
  expect(dials(3_600_000)).toBe(false);
  heartbeat.following = null;
  expect(dials(0)).toBe(true);
  heartbeat.following = "A";
  expect(dials(0)).toBe(false);
});

it("a machine of a large cluster gives a new connection three seconds before it dials another server", () => {
  const dials = machine({ following: null, isLarge: true });
  expect([dials(2_999), dials(1)]).toEqual([false, true]);
});
