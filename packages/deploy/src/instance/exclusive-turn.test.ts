import type { Client } from "@dister/client";
import { expect, test, vi } from "vitest";
import { surroundings } from "../../test/rollout-samples.ts";
import { holdTurn, type TurnOptions } from "./exclusive-turn.ts";

/** Prepares a turn of `vm1`, beside an instance with these fields. `events` lists what has happened, in order. */
function turn(other: object = {}, options: Partial<TurnOptions> = {}) {
  const parts = surroundings();
  const events: string[] = [];
  const over = new AbortController();
  const final = new AbortController();
  const instances = [
    { id: "vm2", state: "passing", lease: 2, ...other },
    { id: "vm1", state: "passing", lease: 1 },
  ];
  const get = vi.fn(async () => ({ instances }));
  const setMode = vi.fn(async ({ mode }: { mode: string }) => events.push(mode));
  const release = vi.fn(async () => events.push("release"));
  const lock = vi.fn(async () => {
    events.push("lock");
    return { release };
  });
  const client = { lock, services: { get, setMode } } as unknown as Client;
  const place = { service: "shop", type: "db", id: "vm1", port: 80, ttlMs: 15_000, startTimeoutMs: 7_000 };
  const signals = { over: over.signal, final: final.signal, begin: () => events.push("begin") };
  const drain = { waitMs: 9, timeoutMs: 3 };
  const hold = () => holdTurn({ ...parts, client }, { ...place, ...signals, drain, ...options });
  /** Lets the turn begin, and then ends the replacement. */
  const play = async (): Promise<string> => {
    void hold().then(() => events.push("end"));
    await parts.clock.pass(10);
    events.push("over");
    over.abort();
    await parts.clock.pass(300, 100);
    return events.join(" ");
  };
  return { ...parts, get, setMode, lock, release, over, final, play };
}

test("an instance is drained under the lock of its type, and is back in use before it gives the lock up", async () => {
  const { play, get, lock, release, setMode, over, final } = turn();
  expect(await play()).toBe("lock draining begin over active release end");
  const call = { signal: over.signal, timeoutMs: 3 };
  const own = { name: "shop:db", id: "vm1", lease: 1 };
  expect(get).toHaveBeenCalledWith("shop:db", { ...call, consistency: "linearizable" });
  expect(lock).toHaveBeenCalledWith("@deploy/shop/turns/db", { ...call, value: "vm1", ttlMs: 15_000, waitMs: 28_000 });
  expect(setMode).toHaveBeenCalledWith({ ...own, mode: "draining" }, { ...call, waitMs: 9 });
  expect(setMode).toHaveBeenCalledWith({ ...own, mode: "active" }, { signal: final.signal });
  expect(release).toHaveBeenCalledWith({ timeoutMs: 3 });
});

test.for<[string, object, Partial<TurnOptions>]>([
  ["the other instance is not in use", { state: "draining" }, {}],
  ["the other instance serves only its own machine", { local: "10.0.0.2" }, {}],
  ["it is a worker", {}, { port: null }],
])("an instance is not drained if %s", async ([, other, options]) => {
  expect(await turn(other, options).play()).toBe("lock begin over release end");
});

test("whether another instance can take the callers is decided once the turn has come", async () => {
  const { play, get } = turn();
  get.mockResolvedValueOnce(undefined as never);
  expect(await play()).toContain("draining");
});

test.for([false, true])(
  "without the lock the replacement goes ahead, and says so unless it is over: %s",
  async (isOver) => {
    const { play, lock, over, lines } = turn();
    lock.mockRejectedValue(new Error("no leader"));
    if (isOver) over.abort();
    expect(await play()).toBe(isOver ? "begin end over" : "begin over end");
    expect(lines).toEqual(isOver ? [] : [expect.stringContaining("no leader")]);
  },
);

test.for([
  ["is repeated", false, "lock begin over active release end"],
  ["is given up at a shutdown", true, "lock begin over release end"],
] as const)("after a drain with an unknown outcome, a failed return to use %s", async ([, isFinal, events]) => {
  const { play, setMode, final } = turn();
  setMode.mockRejectedValueOnce(new Error("timeout")).mockRejectedValueOnce(new Error("no leader"));
  if (isFinal) final.abort();
  expect(await play()).toBe(events);
});
