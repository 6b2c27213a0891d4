// Tests what docs/state-machine.md says about when the functions and events of a replica run, and about the snapshot of `close`.
import { NO_LOGGER } from "@dister/types";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { startReplica } from "../src/index.ts";
import { watch } from "./memory-node.ts";
import { type Host, Lab } from "./replica-lab.ts";

const AT_CLOSE = "/data/snapshot-at-close";

let lab: Lab;
beforeEach(() => {
  lab = new Lab();
});

const hasSavedAtClose = ({ disk }: Host) => disk.fileSystem.exists(AT_CLOSE);

/** Starts a replica on the disk of one whose `close` hangs. */
function startOnDiskOf({ disk, address }: Host): Promise<Host> {
  return Object.assign(lab.host(), { disk }).start({ address });
}

describe("the snapshot of close", () => {
  test("shows a wrong snapshot function at the first restart", async () => {
    const [host] = await lab.cluster(1, { stateMachine: { snapshot: () => "[]" } });
    await lab.write(host, 2);
    expect((await host.start()).commands).toEqual([]);
  });

  test.each([
    ["snapshot", { snapshot: () => "[]" }],
    ["restore", { restore: () => {} }],
  ])("can be deleted to undo a wrong %s, although the log was compacted earlier", async (_name, stateMachine) => {
    const [host] = await lab.cluster(1);
    await lab.write(host, 9);
    expect(host.disk.log.firstIndex()).toBeGreaterThan(1);
    const expected = [...host.commands, "c0"];
    await lab.write(await host.start({ stateMachine }), 1);
    expect((await host.start()).commands).not.toEqual(expected);
    await host.stop();
    host.disk.fileSystem.remove(AT_CLOSE);
    expect((await host.start()).commands).toEqual(expected);
  });

  test.each([
    ["entries", { checkpointEntries: 6 }, 1],
    ["bytes", { checkpointBytes: 2 * 2 ** 20 }, 2 ** 20],
  ])("neither hastens nor delays the compaction by %s", async (_unit, limit, bytes) => {
    const options = { compaction: { ...limit, keepEntries: 0 }, stateMachine: { apply: () => 0 } };
    const [host] = await lab.cluster(1, options);
    const firstIndexes = [];
    // Each round appends the empty entry of a new leader, and one command.
    while (firstIndexes.length < 4) {
      await lab.run(host.replica.propose(new Uint8Array(bytes)));
      await host.start(options);
      firstIndexes.push(host.disk.log.firstIndex());
    }
    expect(firstIndexes).toEqual([1, 1, 7, 7]);
  });

  test("is ignored if the regular snapshot is newer", async () => {
    const [host] = await lab.cluster(1);
    await lab.write(host, 1);
    const { background } = host.disk.fileSystem;
    await host.start();
    await background.rename(AT_CLOSE, "/data/kept");
    await lab.write(host, 5);
    await host.stop();
    expect(hasSavedAtClose(host)).toBe(false);
    await background.rename("/data/kept", AT_CLOSE);
    expect((await host.start()).commands).toHaveLength(6);
  });

  test.each([1, 5])("makes room before the next snapshot is written, after %i commands", async (count) => {
    const [host] = await lab.cluster(1);
    await lab.write(host, 1);
    await host.start();
    const { background } = host.disk.fileSystem;
    const open = background.open.bind(background);
    const existed: boolean[] = [];
    vi.spyOn(background, "open").mockImplementation((...args) => {
      existed.push(hasSavedAtClose(host));
      return open(...args);
    });
    await lab.write(host, count);
    await host.stop();
    expect(existed).toEqual([false]);
  });

  test("can be deleted if it is damaged, and the error says so", async () => {
    const [host] = await lab.cluster(1);
    await lab.write(host, 1);
    await host.stop();
    const { fileSystem } = host.disk;
    fileSystem.remove(AT_CLOSE);
    fileSystem.open(AT_CLOSE, "create").close();
    await expect(host.start()).rejects.toThrow("Delete this file");
    fileSystem.remove(AT_CLOSE);
    expect((await host.start()).commands).toEqual(["c0"]);
  });

  test("is not taken without a new command", async () => {
    const snapshot = vi.fn(() => "[]");
    const [host] = await lab.cluster(1, { stateMachine: { snapshot } });
    await lab.write(await host.start(), 1);
    await host.start({ stateMachine: { snapshot } });
    await lab.run(host.replica.waitForLeader());
    await host.stop();
    expect(snapshot).not.toHaveBeenCalled();
  });

  test("is not taken of a state on disk, which is restored from a regular snapshot when it is lost", async () => {
    const [host] = await lab.cluster(1, { stateMachine: { appliedIndex: 0 } });
    await lab.write(host, 9);
    const restore = vi.fn();
    await host.start({ stateMachine: { appliedIndex: host.replica.status().appliedIndex, restore } });
    expect([hasSavedAtClose(host), restore.mock.calls]).toEqual([false, []]);
    await host.start({ stateMachine: { appliedIndex: 0, restore } });
    expect(restore).toHaveBeenCalledOnce();
  });

  test("is not taken after a failure, and the error comes when the directory is free", async () => {
    const [host] = await lab.cluster(1);
    await lab.write(host, 1);
    host.replica.on("error", () => host.disk.fileSystem.lock("/data/lock")());
    host.disk.log.append = () => Promise.reject(new Error("a broken disk"));
    watch(host.replica.propose("c"));
    await lab.until(() => host.errors.length > 0);
    await host.stop();
    expect(hasSavedAtClose(host)).toBe(false);
  });

  test.each(["resolve", "reject"] as const)("waits for an apply in a batch, which may %s", async (end) => {
    const running = Promise.withResolvers<number>();
    const apply = (command: Buffer) => (host.commands.push(command.toString()) === 2 ? running.promise : 0);
    const host: Host = (await lab.cluster(1, { stateMachine: { apply } }))[0];
    for (const command of "abcd") watch(host.replica.propose(command));
    await lab.until(() => host.commands.length === 2);
    const closed = host.replica.close();
    running[end](0);
    await lab.run(closed);
    expect([host.commands, hasSavedAtClose(host)]).toEqual([["a", "b"], end === "resolve"]);
    expect((await host.start()).commands).toEqual(["a", "b", "c", "d"]);
  });

  test("rejects close if the function throws, and loses nothing", async () => {
    const cause = new Error("a bug");
    const [host] = await lab.cluster(1, { stateMachine: { snapshot: () => Promise.reject(cause) } });
    await lab.write(host, 2);
    await expect(host.stop()).rejects.toMatchObject({ message: expect.stringContaining("snapshot failed"), cause });
    expect([(await host.start()).commands, host.errors]).toEqual([["c0", "c1"], []]);
  });

  test("rejects close on a full disk, leaves no file behind, and loses nothing", async () => {
    const [host] = await lab.cluster(1);
    await lab.write(host, 2);
    const { fileSystem } = host.disk;
    const files = fileSystem.list("/data");
    fileSystem.inject({ operation: "write", nth: 1, error: "ENOSPC", bytesWritten: 5 });
    await expect(host.stop()).rejects.toMatchObject({ code: "DISTER_ERR_DISK_FULL" });
    expect(fileSystem.list("/data")).toEqual(files);
    expect((await host.start()).commands).toEqual(["c0", "c1"]);
  });

  test("blocks only close if the function hangs, and the process can be killed", async () => {
    const snapshot = vi.fn(() => new Promise<string>(() => {}));
    const [leader, other] = await lab.cluster(3, { stateMachine: { snapshot }, compaction: {} });
    await lab.write(leader, 2);
    const closed = watch(leader.replica.close());
    await lab.until(() => ![null, leader.address].includes(other.replica.status().leader));
    await lab.write(other, 1);
    expect([snapshot.mock.calls.length, closed.settled]).toEqual([1, false]);
    leader.disk.fileSystem.crash();
    expect((await startOnDiskOf(leader)).commands).toEqual(["c0", "c1"]);
  });

  test("loses nothing in a power loss at any operation of the disk", async () => {
    let operations = 0;
    for (let isSaved = false; !isSaved; operations++) {
      lab = new Lab();
      const [host] = await lab.cluster(1);
      await lab.write(host, 1);
      await lab.write(await host.start(), 2);
      host.disk.fileSystem.haltAfter(operations);
      isSaved = (await Promise.allSettled([host.stop()]))[0].status === "fulfilled";
      host.disk.fileSystem.crash();
      expect((await host.start()).commands).toEqual(["c0", "c0", "c1"]);
    }
    expect(operations).toBeGreaterThan(4);
  });
});

describe("the order of calls", () => {
  test("a wait for a leader after a restart without a majority logs once what is missing", async () => {
    const [host, ...others] = await lab.cluster(3);
    for (const other of others) await other.stop();
    const warn = vi.fn();
    await host.start({ logger: { ...NO_LOGGER, warn } });
    await expect(lab.run(host.replica.waitForLeader({ timeoutMs: 25_000 }))).rejects.toThrow("took longer");
    expect(warn.mock.calls.filter(([event]) => event === "a call is still waiting")).toEqual([
      [expect.anything(), { call: "waitForLeader", reason: expect.stringContaining("no connection to host") }],
    ]);
  });

  test("a start on too old a Node.js says which version it needs", async () => {
    const versions = vi.spyOn(process, "versions", "get").mockReturnValue({ ...process.versions, node: "24.21.0" });
    const starting = startReplica(lab.host().options());
    versions.mockRestore();
    await expect(starting).rejects.toThrow("@dister/raft needs Node.js 26");
  });

  test("a start restores and applies what the replica knows, and waitForLeader adds the rest", async () => {
    const [leader, host] = await lab.cluster(3);
    await lab.write(host, 9);
    await host.stop();
    host.disk.fileSystem.remove(AT_CLOSE);
    await lab.write(leader, 1);
    const calls: string[] = [];
    const note = (name: string) => (_bytes: Buffer, index: number) => calls.push(`${name} ${index}`);
    lab.isolate(host);
    await host.start({ stateMachine: { apply: note("apply"), restore: note("restore") } });
    expect(calls.splice(0)).toEqual(["restore 8", "apply 9", "apply 10"]);
    lab.network.healAll();
    await lab.run(host.replica.waitForLeader());
    expect(calls).toEqual(["apply 11"]);
  });

  test("a running member that is behind the log gets a new snapshot of the leader instead of commands", async () => {
    const restore = vi.fn();
    const [leader, host] = await lab.cluster(3, { stateMachine: { restore } });
    await lab.write(host, 1);
    lab.isolate(host);
    await lab.write(leader, 10);
    lab.network.healAll();
    await lab.run(host.replica.waitForLeader());
    const [snapshot, index] = restore.mock.lastCall!;
    expect(JSON.parse(snapshot)).toEqual(leader.commands.slice(0, index - 1));
    expect(host.commands).toEqual(["c0", ...leader.commands.slice(index - 1)]);
  });

  test("a replica can be announced as the leader before it has applied an acknowledged command", async () => {
    const [leader, ...others] = await lab.cluster(3);
    const slow = Promise.withResolvers<void>();
    let elected: Host | undefined;
    for (const host of others) {
      await host.start({ stateMachine: { apply: () => slow.promise.then(() => host.commands.push("c")) } });
      host.replica.on("leader", (address) => {
        if (address === host.address) elected = host;
      });
    }
    await lab.write(leader, 1);
    await leader.stop();
    await lab.until(() => elected !== undefined);
    const seen = elected!.replica.readBarrier().then(() => [...elected!.commands]);
    await lab.clock.pass(100, 5);
    expect(elected!.commands).toEqual([]);
    slow.resolve();
    expect(await lab.run(seen)).toEqual(["c"]);
  });
});

describe("a later apply", () => {
  /** Restarts each host with an `apply` that writes some commands in capitals. The first host replays its log, as after a crash. */
  async function upgrade(hosts: readonly Host[], changed: string): Promise<void> {
    for (const host of hosts) {
      await lab.run(host.replica.readBarrier());
      await host.stop();
      if (host === hosts[0]) host.disk.fileSystem.remove(AT_CLOSE);
      const apply = (command: Buffer) => host.commands.push(command.toString().replace(changed, changed.toUpperCase()));
      await host.start({ stateMachine: { apply } });
    }
  }

  test.each([
    ["makes the replicas differ if it changes an old command", "old", ["OLD,new", "old,new", "old,new"]],
    ["keeps the replicas equal if it only adds a command", "new", ["old,NEW", "old,NEW", "old,NEW"]],
  ])("%s", async (_name, changed, expected) => {
    const hosts = await lab.cluster(3);
    await lab.run(hosts[0].replica.propose("old"));
    await upgrade(hosts, changed);
    await lab.run(hosts[0].replica.propose("new"));
    for (const { replica } of hosts) await lab.run(replica.readBarrier());
    expect(hosts.map(({ commands }) => commands.join())).toEqual(expected);
  });
});
