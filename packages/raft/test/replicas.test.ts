import { type EdgeCall, faultsOfEdge } from "@dister/testing/internal";
import { sleep } from "@dister/types/internal/timers";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { type Replica, startReplica } from "../src/index.ts";
import { settle, watch } from "./memory-node.ts";
import { addressOf, Disk, type Host, Lab } from "./replica-lab.ts";

const SOON = { timeoutMs: 1_500 };

let lab: Lab;
beforeEach(() => {
  lab = new Lab();
});

const failure = (code: string, text = "") => ({ code: `DISTER_ERR_${code}`, message: expect.stringContaining(text) });
const rejects = (call: Promise<unknown>, code: string, text?: string) =>
  expect(lab.run(call)).rejects.toMatchObject(failure(code, text));
const votersOf = ({ replica }: Host) =>
  replica.status().members.flatMap(({ address, voter }) => (voter ? [address] : []));

describe("a command", () => {
  test("is the same Buffer on every path, whatever the caller and apply do to its bytes", async () => {
    const seen: string[] = [];
    const apply = (command: Buffer): number => {
      seen.push(`${command.toString()} ${command.buffer.byteLength}`);
      return command.fill(0).length;
    };
    const hosts = await lab.cluster(3, { stateMachine: { apply } });
    for (const { replica } of hosts) {
      const bytes = new TextEncoder().encode("hi");
      const proposed = replica.propose(bytes);
      bytes.fill(1);
      await lab.run(proposed);
    }
    await lab.until(() => seen.length === 9);
    await hosts[0].stop();
    hosts[0].disk.fileSystem.remove("/data/snapshot-at-close");
    await hosts[0].start({ stateMachine: { apply } });
    expect(seen).toEqual(Array(12).fill("hi 2"));
  });

  test("that an isolated leader has appended is applied once when that leader returns", async () => {
    const [leader, other] = await lab.cluster(3);
    lab.isolate(leader);
    const proposed = leader.replica.propose("first");
    await lab.run(other.replica.propose("second"));
    lab.network.healAll();
    expect(await lab.run(proposed)).toMatchObject({ result: 2 });
    expect(leader.commands).toEqual(["second", "first"]);
  });

  test("that may be a part of a snapshot is not sent again", async () => {
    const [leader, sender, other] = await lab.cluster(3);
    for (const { peer } of [leader, other]) lab.network.cut(peer.id, sender.peer.id);
    const proposed = watch(sender.replica.propose("once"));
    await lab.write(leader, 20);
    await leader.start();
    await lab.write(other, 20);
    lab.network.healAll();
    await lab.run(sender.replica.waitForLeader());
    await lab.write(other, 1);
    await lab.until(() => proposed.settled);
    expect(proposed.error).toMatchObject(failure("UNKNOWN_OUTCOME"));
    expect(sender.commands.filter((command) => command === "once")).toHaveLength(1);
  });

  test("that arrives at its leader in a later term is refused, because its sender has repeated it", async () => {
    const [leader, sender] = await lab.cluster(2);
    const call = sender.peer.call.bind(sender.peer);
    const late = new Promise<Uint8Array>((resolve) => {
      sender.peer.call = (_to, _method, body) => new Promise(() => resolve(body));
    });
    const proposed = sender.replica.propose("once", { timeoutMs: 50_000 });
    const body = await late;
    sender.peer.call = call;
    do await leader.start();
    while ((await lab.run(leader.replica.waitForLeader())) !== leader.address);
    await lab.run(proposed);
    await rejects(call(leader.peer.id, "propose", body, SOON), "NO_LEADER", "has changed");
  });

  test("of a burst waits for its turn, and is certainly not applied if its time ends there", async () => {
    const [, sender] = await lab.cluster(2);
    const call = vi.spyOn(sender.peer, "call");
    const burst = Array.from({ length: 1_500 }, () => sender.replica.propose("c"));
    await rejects(sender.replica.propose("late", { timeoutMs: 0 }), "TIMEOUT", "earlier commands");
    await lab.run(Promise.all(burst));
    await lab.write(sender, 1);
    expect(call).toHaveBeenCalledTimes(1_501);
  });

  test("is not applied after close", async () => {
    const [host] = await lab.cluster(1);
    const apply = vi.fn(() => sleep(lab.clock, 100).then(() => 0));
    await host.start({ stateMachine: { apply } });
    for (let n = 0; n < 5; n++) watch(host.replica.propose("c"));
    await lab.until(() => apply.mock.calls.length > 0);
    await host.stop();
    expect([apply.mock.calls.length, host.errors, host.replica.status().waitingFor]).toEqual([
      1,
      [],
      "the replica has stopped",
    ]);
  });

  test("says whether it may still take effect when its wait ends", async () => {
    const [leader, other] = await lab.cluster(2);
    await rejects(leader.replica.propose("never", { signal: AbortSignal.abort() }), "CANCELED");
    await other.stop();
    const controller = new AbortController();
    const sent = leader.replica.propose("maybe", { signal: controller.signal });
    await settle();
    controller.abort("reason");
    await expect(sent).rejects.toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME", cause: "reason" });
    await lab.until(() => leader.replica.status().leader === null);
    await rejects(leader.replica.propose("never", SOON), "TIMEOUT", `no connection to ${other.address}`);
    await rejects(other.replica.propose("never"), "STOPPED");
    await other.start();
    await lab.write(leader, 2);
    expect(leader.commands).not.toContain("never");
  });
});

describe("a bootstrap", () => {
  test("does not draw a replica with a history into another cluster", async () => {
    const [first] = await lab.cluster(1);
    await lab.write(first, 1);
    await first.stop();
    const bootstrap = [1, 2, 3].map(addressOf);
    const second = await lab.host().start({ bootstrap });
    await lab.host().start({ bootstrap });
    await rejects(second.replica.propose("other", SOON), "TIMEOUT", first.address);
    await first.start({ bootstrap });
    await rejects(second.replica.propose("other", SOON), "TIMEOUT", `addMember("${second.address}")`);
    await lab.run(first.replica.addMember(second.address));
    expect(await lab.run(second.replica.propose("next"))).toMatchObject({ result: 2 });
  });

  test("waits until the lists agree", async () => {
    const bootstrap = [1, 2].map(addressOf);
    const one = await lab.host().start({ bootstrap });
    const two = await lab.host().start({ bootstrap: [1, 2, 3].map(addressOf) });
    await rejects(one.replica.waitForLeader(SOON), "TIMEOUT", "another bootstrap list");
    await two.start({ bootstrap: bootstrap.toReversed() });
    await lab.write(one, 1);
  });

  test("continues after a power loss at any operation of the disk", async () => {
    for (let operations = 0, hasFailed = true; hasFailed; operations++) {
      lab = new Lab();
      const bootstrap = [1, 2].map(addressOf);
      await lab.host().start({ bootstrap });
      const host = lab.host();
      host.disk.fileSystem.haltAfter(operations);
      hasFailed = await host
        .start({ bootstrap })
        .then(() => lab.write(host, 1))
        .then(
          () => false,
          () => true,
        );
      await host.stop().catch(() => undefined);
      host.disk.fileSystem.crash();
      await lab.write(await host.start({ bootstrap }), 1);
    }
  });
});

describe("a member", () => {
  test("gets no vote until it has caught up, so a cluster of one goes on", async () => {
    const [first] = await lab.cluster(1);
    await rejects(first.replica.addMember(addressOf(9), SOON), "TIMEOUT", "not reachable");
    const slow = await lab.host().start();
    lab.network.cut(first.peer.id, slow.peer.id, ["repl"]);
    await rejects(first.replica.addMember(slow.address, SOON), "UNKNOWN_OUTCOME", "has not caught up");
    await lab.write(await first.start(), 1);
    expect(votersOf(first)).toEqual([first.address]);
    lab.network.healAll();
    await lab.run(first.replica.addMember(slow.address));
    expect(votersOf(first)).toEqual([first.address, slow.address]);
  });

  test("of another cluster cannot be added", async () => {
    const [one] = await lab.cluster(1);
    const [other] = await lab.cluster(1);
    await rejects(one.replica.addMember(other.address), "MEMBERSHIP", "another cluster");
  });

  test("joins only one of two clusters that add it at the same time", async () => {
    const rivals = [...(await lab.cluster(1)), ...(await lab.cluster(1))];
    const { address } = await lab.host().start();
    await lab.run(Promise.allSettled(rivals.map(({ replica }) => replica.addMember(address))));
    expect(rivals.map(({ replica }) => replica.status().members.length).sort((a, b) => a - b)).toEqual([1, 2]);
  });

  test("that has lost its directory returns as the errors advise", async () => {
    const [leader, lost] = await lab.cluster(3);
    await lab.write(leader, 20);
    lost.disk = new Disk();
    await lost.start({ bootstrap: [1, 2, 3].map(addressOf) });
    await rejects(lost.replica.readBarrier(SOON), "TIMEOUT", "addMember");
    await rejects(leader.replica.addMember(lost.address), "MEMBERSHIP", "removeMember");
    await lab.run(leader.replica.removeMember(lost.address));
    await lab.run(leader.replica.addMember(lost.address));
    await lab.run(lost.replica.readBarrier());
    expect(lost.commands).toEqual(leader.commands);
  });

  test("is not removed if the others would have no majority", async () => {
    const [leader, alive, dead] = await lab.cluster(3);
    await dead.stop();
    await lab.until(() => !leader.peer.isUp(dead.peer.id));
    await rejects(alive.replica.removeMember(alive.address), "MEMBERSHIP", "a majority needs 2");
    await rejects(alive.replica.removeMember(addressOf(9)), "INVALID", leader.address);
  });

  test("votes for a member that was added while it was down", async () => {
    const [one, two, sleeper] = await lab.cluster(3);
    await sleeper.stop();
    await lab.run(one.replica.addMember((await lab.host().start()).address));
    await lab.run(two.replica.removeMember(one.address));
    for (const host of [one, two]) await host.stop();
    await lab.until(() => lab.hosts[3]!.replica.status().leader === null);
    await lab.write(await sleeper.start(), 1);
  });

  test("gets no vote if it has the log, but has not applied it", async () => {
    const [first] = await lab.cluster(1);
    await lab.write(first, 2);
    const stuck = await lab.host().start({ stateMachine: { apply: () => new Promise(() => {}) } });
    await rejects(first.replica.addMember(stuck.address), "UNKNOWN_OUTCOME", "has not caught up");
    await rejects(stuck.replica.readBarrier(SOON), "TIMEOUT", "stateMachine");
    expect(votersOf(first)).toEqual([first.address]);
  });

  test("gets its vote although hundreds of commands are always on their way", async () => {
    const [first] = await lab.cluster(1, { compaction: {} });
    const added = await lab.host().start({ compaction: {} });
    lab.network.setLink(first.peer.id, added.peer.id, { delayMsMin: 40, delayMsMax: 40 });
    const adding = watch(first.replica.addMember(added.address, SOON));
    await lab.until(() => {
      for (let n = 0; n < 20; n++) watch(first.replica.propose("c"));
      return adding.settled;
    });
    expect(adding.error).toBeUndefined();
  });

  test("finds its cluster although all others were replaced while it was down", async () => {
    const [one, two, sleeper] = await lab.cluster(3);
    await sleeper.stop();
    for (const old of [one, two]) {
      await lab.run(old.replica.addMember((await lab.host().start()).address));
      await lab.run(old.replica.removeMember(old.address));
      await rejects(old.replica.propose("late", SOON), "TIMEOUT", "removed");
      await old.stop();
    }
    await lab.write(await sleeper.start(), 1);
    expect(votersOf(sleeper)).toEqual([sleeper.address, addressOf(4), addressOf(5)]);
  });
});

test("a replica without its identity file refuses to start, and writes no new one", async () => {
  const [host] = await lab.cluster(1);
  host.disk.fileSystem.remove("/data/identity.json");
  await expect(host.start()).rejects.toMatchObject(failure("DAMAGED", "identity.json"));
  expect(host.disk.fileSystem.exists("/data/identity.json")).toBe(false);
});

describe("a state on disk", () => {
  test.each([5, 20])("gets each of %i commands once, although the replica restarts", async (count) => {
    const [host] = await lab.cluster(1);
    await lab.write(host, count - 1);
    const { index } = await lab.run(host.replica.propose("last"));
    const indexes: number[] = [];
    await host.start({ stateMachine: { appliedIndex: index, apply: (_command, at) => indexes.push(at) } });
    const next = await lab.run(host.replica.propose("next"));
    expect([indexes, host.commands.length]).toEqual([[next.index], count]);
  });

  // A missing or misspelled field is undefined, and so is the result of a query without rows. SQL's `max` of no rows is null.
  test.each([undefined, null, "7", "memory", -1, 0.5, Promise.resolve(7)])(
    "is refused with the appliedIndex %o, before it gets any command again",
    async (appliedIndex) => {
      const [host] = await lab.cluster(1, { stateMachine: { appliedIndex: 0 } });
      await lab.write(host, 3);
      const [apply, restore] = [vi.fn(), vi.fn()];
      const start = host.start({ stateMachine: { appliedIndex: appliedIndex as never, apply, restore } });
      await expect(start).rejects.toMatchObject(failure("INVALID", "options.stateMachine.appliedIndex"));
      await expect(start).rejects.toThrow('"in-memory" for a state that is empty at each start');
      expect([apply.mock.calls, restore.mock.calls]).toEqual([[], []]);
    },
  );

  test("is refused together with a new directory", async () => {
    await expect(lab.host().start({ stateMachine: { appliedIndex: 5 } })).rejects.toMatchObject(
      failure("IDENTITY", "appliedIndex"),
    );
  });
});

test.each(["apply", "snapshot", "restore"])(
  "an exception of %s closes the replica, and reaches the user",
  async (name) => {
    const [leader, host] = await lab.cluster(3);
    const cause = new Error("a bug");
    await host.stop();
    if (name === "restore") await lab.write(leader, 20);
    await host.start({ stateMachine: { [name]: () => Promise.reject(cause) } });
    if (name !== "restore") await lab.run(host.replica.waitForLeader());
    await lab.write(leader, 10);
    await lab.until(() => host.errors.length > 0);
    expect(host.errors).toMatchObject([{ ...failure("STOPPED", `stateMachine.${name} failed`), cause }]);
    await expect(host.replica.readBarrier()).rejects.toMatchObject({ cause: host.errors[0] });
    await lab.write(await host.start(), 1);
  },
);

test("a replica announces each leader, and leaves no timer after it is disposed of", async () => {
  const { replica, address } = await lab.host().start({ bootstrap: [addressOf(1)] });
  const leaders = [replica.status().leader];
  replica.on("leader", (leader) => leaders.push(leader));
  await lab.until(() => leaders.at(-1) === address);
  await replica[Symbol.asyncDispose]();
  await lab.until(() => leaders.at(-1) === null && lab.clock.pending === 0);
});

describe("wrong values", () => {
  test("are refused by startReplica", async () => {
    const args = [lab.host().options({ bootstrap: [addressOf(2)], stateMachine: { appliedIndex: 0 } })];
    const call: EdgeCall["call"] = async (options) => (await startReplica(options)).close();
    expect(await faultsOfEdge({ args, call })).toEqual([]);
  });

  test.each<[keyof Replica, ...unknown[]]>([
    ["propose", "a"],
    ["readBarrier"],
    ["waitForLeader"],
    ["addMember", addressOf(1)],
  ])("are refused by %s", async (name, ...first) => {
    const [{ replica }] = await lab.cluster(1);
    const args = [...first, { timeoutMs: 100, signal: new AbortController().signal }];
    const call = (...given: unknown[]) => lab.run(Reflect.apply(replica[name] as () => Promise<void>, replica, given));
    expect(await faultsOfEdge({ args, call, alsoRight: /^\[0\] = 0,0,0/ })).toEqual([]);
  });
});
