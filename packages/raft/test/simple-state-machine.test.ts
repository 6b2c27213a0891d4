import { createHash } from "node:crypto";
import { MemoryFileSystem } from "@dister/testing";
import { ENTRY_KIND, LIMITS, type LogEntry, type StateMachine } from "@dister/types";
import { encodeMembership, LOG_START } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { openStateMachine } from "../src/internal.ts";
import type { StateFunctions } from "../src/simple-state-machine.ts";
import { membersAt, settle, watch } from "./memory-node.ts";
import { trial } from "./memory-trial.ts";

const FILE = "/data/state/snapshot";
const LONG = "x".repeat(2_000);

/** Opens a state machine whose state is the text of all its commands. */
async function open(fileSystem = new MemoryFileSystem(), overrides: Partial<StateFunctions<number>> = {}) {
  const state = { text: "" };
  const functions: StateFunctions<number> = {
    appliedIndex: "in-memory",
    apply: (command) => {
      state.text += Buffer.from(command).toString();
      if (state.text.endsWith("!")) throw new Error("a bug in apply");
      return state.text.length;
    },
    snapshot: () => Buffer.from(state.text),
    restore: (snapshot) => {
      state.text = Buffer.from(snapshot).toString();
    },
    ...overrides,
  };
  return { fileSystem, state, machine: await openStateMachine(functions, { fileSystem, directory: "/data/state" }) };
}

function command(index: number, text: string): LogEntry {
  return { index, term: 1, r: 0, kind: ENTRY_KIND.command, payload: Buffer.from(text) };
}

/** Returns a state machine that has applied these commands. */
async function leaderWith(...texts: string[]): Promise<StateMachine> {
  const { machine } = await open();
  await machine.apply(texts.map((text, at) => command(at + 1, text)));
  return machine;
}

async function transfer(from: StateMachine, to: StateMachine): Promise<void> {
  const offer = await from.outgoing(0);
  const sink = await to.restore(offer.position, offer.membership, offer.content);
  for await (const chunk of offer.chunksFrom(sink.chunkCount)) await sink.write(chunk);
  await sink.commit();
}

describe("a state machine of three functions", () => {
  it("gets only commands, and has its last checkpoint and membership after a power loss", async () => {
    const { fileSystem, machine } = await open();
    const empty = { ...command(2, ""), kind: ENTRY_KIND.empty };
    const change = { ...command(3, ""), kind: ENTRY_KIND.membership, payload: encodeMembership(membersAt(1, 2)) };
    expect(await machine.apply([command(1, "a\nb"), empty, change])).toEqual([3, undefined, undefined]);
    expect(machine.durable()).toEqual(LOG_START);
    expect(await machine.checkpoint()).toEqual({ index: 3, term: 1 });
    await machine.apply([command(4, "c")]);
    fileSystem.crash();
    const after = await open(fileSystem);
    expect(after.state.text).toBe("a\nb");
    expect([after.machine.applied().index, after.machine.durable().index]).toEqual([3, 3]);
    expect(after.machine.membership()).toEqual(membersAt(1, 2));
  });

  const saves = {
    "a checkpoint": (machine: StateMachine) => machine.apply([command(2, LONG)]).then(() => machine.checkpoint()),
    "a received snapshot": async (machine: StateMachine) => transfer(await leaderWith("old", LONG), machine),
  };
  const losses = {
    "nothing unsynced": {},
    "only names": { keepName: () => true },
    "names and every other sector": { keepName: () => true, keepSector: (_: string, at: number) => at % 1024 === 0 },
  };
  describe.each(Object.entries(saves))("with a power loss at each step of %s", (name, save) => {
    it.each(Object.entries(losses))("has the old or the new state if the disk keeps %s", async (_, choice) => {
      let isSaved = false;
      for (let steps = 0; !isSaved; steps++) {
        const { fileSystem, machine } = await open();
        await machine.apply([command(1, "old")]);
        await machine.checkpoint();
        fileSystem.haltAfter(steps);
        const [outcome] = await Promise.allSettled([save(machine)]);
        isSaved = outcome.status === "fulfilled";
        expect(machine.durable().index).toBe(isSaved ? 2 : 1);
        fileSystem.crash(choice);
        const after = await open(fileSystem);
        const { index } = after.machine.applied();
        expect(isSaved ? [2] : [1, 2]).toContain(index);
        expect(after.state.text).toBe(index === 1 ? "old" : `old${LONG}`);
        expect(after.machine.restoredFrom().index).toBe(index === 2 && name !== "a checkpoint" ? 2 : 0);
        // A temporary file that was left behind does not prevent the next checkpoint.
        await after.machine.apply([command(index + 1, "next")]);
        expect((await after.machine.checkpoint()).index).toBe(index + 1);
      }
    });
  });

  it("makes a snapshot durable that a killed process had renamed but not synced", async () => {
    const { fileSystem, machine } = await open();
    await machine.apply([command(1, "a")]);
    fileSystem.inject({ operation: "syncDirectory", nth: 1, error: "EIO" });
    await expect(machine.checkpoint()).rejects.toMatchObject({ code: "DISTER_ERR_DISK" });
    expect((await open(fileSystem)).machine.durable().index).toBe(1);
    fileSystem.crash();
    expect((await open(fileSystem)).state.text).toBe("a");
  });

  it("refuses a snapshot file in which any byte is damaged, or that is cut short", async () => {
    const { fileSystem, machine } = await open();
    await machine.apply([command(1, "abc")]);
    await machine.checkpoint();
    const damaged = { code: "DISTER_ERR_DAMAGED", details: { path: FILE } };
    const bytes = fileSystem.contents(FILE);
    for (const [at, byte] of bytes.entries()) {
      fileSystem.damage(FILE, at, Uint8Array.of(byte ^ 1));
      await expect(open(fileSystem)).rejects.toMatchObject(damaged);
      fileSystem.damage(FILE, at, Uint8Array.of(byte));
    }
    for (const size of [bytes.length - 1, 32, 0]) {
      fileSystem.open(FILE, "write").truncate(size);
      await expect(open(fileSystem)).rejects.toMatchObject(damaged);
    }
  });

  it("refuses a snapshot file of a newer format", async () => {
    const { fileSystem } = await open();
    const body = Buffer.from('{"version":2}\n');
    fileSystem.open(FILE, "create").writeAt([createHash("sha256").update(body).digest(), body], 0);
    await expect(open(fileSystem)).rejects.toMatchObject({ code: "DISTER_ERR_NEWER" });
  });

  it("neither saves nor sends its half-changed state after apply has thrown", async () => {
    const { fileSystem, machine } = await open();
    await expect(machine.apply([command(1, "a"), command(2, "!")])).rejects.toThrow("a bug in apply");
    await expect(machine.checkpoint()).rejects.toThrow("a bug in apply");
    await expect(machine.outgoing(0)).rejects.toThrow("a bug in apply");
    await expect(machine.apply([command(2, "b")])).rejects.toThrow("a bug in apply");
    expect(fileSystem.exists(FILE)).toBe(false);
  });

  it("stops its node when apply throws", async () => {
    const t = await trial(1);
    const { leader } = t;
    const proposal = watch(leader.node.propose(Buffer.from("not JSON")));
    await t.until(() => proposal.settled);
    expect(proposal.error?.code).toBe("DISTER_ERR_UNKNOWN_OUTCOME");
    expect(leader.fatal).toEqual([expect.any(SyntaxError)]);
  });

  it("applies nothing more after restore has thrown", async () => {
    const { machine } = await open(undefined, { restore: () => Promise.reject(new Error("a bug in restore")) });
    await expect(transfer(await leaderWith("a"), machine)).rejects.toThrow("a bug in restore");
    await expect(machine.apply([command(1, "a")])).rejects.toThrow("a bug in restore");
  });

  it("lets commands wait for an asynchronous snapshot function, but not for the disk", async () => {
    const taken = Promise.withResolvers<void>();
    const snapshot = () => taken.promise.then(() => Buffer.from(state.text));
    const { fileSystem, state, machine } = await open(undefined, { snapshot });
    await machine.apply([command(1, "a")]);
    const releaseDisk = fileSystem.holdSyncs();
    const checkpoint = machine.checkpoint();
    await settle();
    const applying = machine.apply([command(2, "b")]);
    await settle();
    expect(state.text).toBe("a");
    taken.resolve();
    await applying;
    expect([state.text, machine.durable().index]).toEqual(["ab", 0]);
    releaseDisk();
    expect((await checkpoint).index).toBe(1);
    expect((await open(fileSystem)).state.text).toBe("a");
  });

  it("sends the state of one position, even if the application changes the bytes that it returned", async () => {
    const bytes = Buffer.from("a");
    const { machine } = await open(undefined, { snapshot: () => bytes });
    await machine.outgoing(0);
    bytes.write("b");
    const follower = await open();
    await transfer(machine, follower.machine);
    expect(follower.state.text).toBe("a");
  });

  it("keeps a received snapshot that arrives while an older checkpoint is written", async () => {
    const { fileSystem, machine } = await open();
    await machine.apply([command(1, "a")]);
    const releaseDisk = fileSystem.holdSyncs();
    const both = Promise.all([machine.checkpoint(), transfer(await leaderWith("a", "b"), machine)]);
    await settle();
    releaseDisk();
    await both;
    expect(machine.durable().index).toBe(2);
    expect((await open(fileSystem)).state.text).toBe("ab");
  });

  it.each([0, LIMITS.snapshotChunkBytes, LIMITS.snapshotChunkBytes + 1])("transfers %i bytes", async (size) => {
    const leader = await leaderWith("x".repeat(size));
    expect((await leader.outgoing(0)).content.chunkCount).toBe(size > LIMITS.snapshotChunkBytes ? 2 : 1);
    const { state, machine } = await open();
    await transfer(leader, machine);
    expect([state.text.length, machine.applied().index]).toEqual([size, 1]);
  });

  it("rejects a damaged transfer, keeps its state, and does not resume the damaged chunks", async () => {
    const leader = await leaderWith("a");
    const { state, machine } = await open();
    const { position, membership, content } = await leader.outgoing(0);
    const sink = await machine.restore(position, membership, content);
    await sink.write(Buffer.from("b"));
    await expect(sink.commit()).rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    sink.suspend();
    expect(state.text).toBe("");
    await transfer(leader, machine);
    expect(state.text).toBe("a");
  });
});

it.each(["apply", "snapshot", "restore"])("a state machine without %s is refused when it is opened", async (name) => {
  await expect(open(undefined, { [name]: undefined })).rejects.toThrow(`invalid functions.${name}: got undefined`);
});
