import { setImmediate as nextTurn } from "node:timers/promises";
import { sampleOf } from "@dister/testing/internal";
import type { Membership } from "@dister/types";
import { type InstanceConfig, membershipOf } from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import { type Store, stateHash } from "../src/index.ts";
import { backupStream, inspectBackup, restoreBackup, STATE_VERSION } from "../src/internal.ts";
import { commandEntry, membershipEntry, open, setEntry, TIME_MS, textOf } from "./harness.ts";

const MEMBERS: Membership = membershipOf(
  [
    {
      id: "00000000000000A1",
      name: "one",
      role: 0,
      voter: true,
      address: { host: "10.0.0.1", ports: { raft: 1, repl: 2, api: 3 } },
    },
  ],
  STATE_VERSION,
);

const NODE: InstanceConfig = {
  id: "i",
  host: "h",
  port: 1,
  weight: 100,
  checks: [{ type: "tcp" }],
};

/** A store with keys, two services, a membership, and retained requests. */
async function filled(keys = 20, valueBytes = 100): Promise<Store> {
  const filledStore = await open();
  await filledStore.apply([
    membershipEntry(1, MEMBERS),
    commandEntry(2, {
      type: "serviceSet",
      services: ["a", "b"].map((name) => ({ name, instances: [NODE] })),
    }),
  ]);
  for (let i = 0; i < keys; i++) await filledStore.apply([setEntry(3 + i, [`key${i}`, textOf(i, valueBytes)])]);
  return filledStore;
}

function factsOf(of: Store) {
  return {
    group: "g",
    cluster: "00000000000000CC",
    node: "00000000000000A1",
    version: "1.2.3",
    timeMs: TIME_MS,
    logId: of.appliedLogId(),
    keys: of.kvCount(),
    services: of.services().length,
    secrets: "none" as const,
  };
}

async function backupOf(of: Store): Promise<Buffer> {
  const source = await of.snapshot();
  const parts: Uint8Array[] = [];
  for await (const part of backupStream(source, factsOf(of))) parts.push(part);
  return Buffer.concat(parts);
}

async function* chunks(bytes: Uint8Array, size = bytes.length): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

const reasonOf = async (bytes: Uint8Array, size?: number): Promise<string> => {
  try {
    await inspectBackup(chunks(bytes, size));
    return "sound";
  } catch (error) {
    expect(error).toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    return (error as Error).message;
  }
};

describe("a backup", () => {
  test("a backup restores keys with history, services, and request ids, and reports its content", async () => {
    const from = await filled();
    const bytes = await backupOf(from);
    const to = await open();
    const sound = await restoreBackup(chunks(bytes), to);
    expect(await stateHash(to)).toBe(await stateHash(from));
    expect(to.restoredFrom()).toEqual(from.applied());
    expect(to.outcome("r5")).toEqual(from.outcome("r5"));
    expect(sound).toMatchObject({ bytes: bytes.length, head: { ...factsOf(from), index: 22, term: 1 } });
    expect(sound.sha256).toBe(bytes.subarray(-32).toString("hex"));
    expect(await inspectBackup(chunks(bytes))).toEqual(sound);
  });

  test("a backup is read correctly in any division of its bytes", async () => {
    const bytes = await backupOf(await filled(3));
    for (const size of [1, 2, 3, 7, 64, 1_000]) expect(await reasonOf(bytes, size)).toBe("sound");
  });

  test("backups of the same state and facts are equal byte by byte", async () => {
    const from = await filled();
    expect((await backupOf(from)).equals(await backupOf(from))).toBe(true);
  });

  test("a backup of an empty state is valid", async () => {
    const from = await open();
    await from.apply([membershipEntry(1, MEMBERS)]);
    const bytes = await backupOf(from);
    const to = await open();
    await restoreBackup(chunks(bytes), to);
    expect(to.kvCount()).toBe(0);
  });

  test("a backup is created on demand and has the state of its start while the store continues", async () => {
    const from = await filled(40, 60_000);
    const source = await from.snapshot();
    let made = 0;
    const counted = {
      ...source,
      close: () => source.close(),
      chunks: (async function* () {
        for await (const chunk of source.chunks) {
          made++;
          yield chunk;
        }
      })(),
    };
    const stream = backupStream(counted, factsOf(from));
    const parts: Uint8Array[] = [];
    for (let i = 0; i < 3; i++) parts.push((await stream.next()).value!);
    for (let i = 0; i < 50; i++) await nextTurn();
    expect(made).toBe(1);
    await from.apply([setEntry(43, ["late", "comer"])]);
    for await (const part of stream) parts.push(part);
    const to = await open();
    await restoreBackup(chunks(Buffer.concat(parts)), to);
    expect(to.applied().index).toBe(42);
    expect(to.kv("late")).toBeUndefined();
  });

  test("a backup releases its snapshot when the reader stops", async () => {
    const store = await filled(40, 60_000);
    const source = await store.snapshot();
    let closed = 0;
    const watched = {
      ...source,
      close: () => {
        closed++;
        source.close();
      },
    };
    for await (const _ of backupStream(watched, factsOf(store))) break;
    expect(closed).toBe(1);
  });
});

describe("invalid backups", () => {
  async function refused(bytes: Uint8Array, reason: RegExp): Promise<void> {
    expect(await reasonOf(bytes)).toMatch(reason);
    const target = await open();
    await target.apply([setEntry(1, ["mine", "1"])]);
    await expect(restoreBackup(chunks(bytes), target)).rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    expect(target.kv("mine")?.value).toBe("1");
    await target.apply([setEntry(2, ["mine", "2"])]);
  }

  test("a restore rejects an empty file, other files, text, and an incomplete magic", async () => {
    await refused(Buffer.alloc(0), /empty file/);
    await refused(Buffer.from("SQLite format 3\0"), /not a dister backup/);
    await refused(Buffer.from("DISTERB"), /incomplete: it ends at byte 7/);
    await refused(Buffer.alloc(100_000), /not a dister backup/);
  });

  test("a restore rejects a small backup truncated at any byte", async () => {
    const bytes = await backupOf(await filled(1, 10));
    for (let length = 1; length < bytes.length; length++) {
      expect(await reasonOf(bytes.subarray(0, length))).toContain(`incomplete: it ends at byte ${length}`);
    }
  });

  test("a restore rejects a backup with many chunks truncated at every 1,000th byte", async () => {
    const bytes = await backupOf(await filled(15, 60_000));
    expect(bytes.length).toBeGreaterThan(900_000);
    const lengths = Array.from({ length: Math.ceil(bytes.length / 1_000) - 1 }, (_, at) => 1_000 * (at + 1));
    for (const length of sampleOf(lengths)) {
      expect(await reasonOf(bytes.subarray(0, length))).toContain(`incomplete: it ends at byte ${length}`);
    }
  });

  test("a restore rejects a small backup with one flipped bit in any byte", async () => {
    const bytes = await backupOf(await filled(1, 10));
    for (let at = 0; at < bytes.length; at++) {
      const damaged = Buffer.from(bytes);
      damaged[at]! ^= 0x10;
      expect([at, await reasonOf(damaged)]).not.toEqual([at, "sound"]);
    }
  });

  test("one bit turned in a chunk, naming the chunk's place", async () => {
    const bytes = await backupOf(await filled(15, 60_000));
    const second = bytes.indexOf(Buffer.from("key14"));
    const damaged = Buffer.from(bytes);
    damaged[second]! ^= 1;
    await refused(damaged, /damaged at byte \d+: wrong checksum of a chunk/);
    const at = Number(/at byte (\d+)/.exec(await reasonOf(damaged))![1]);
    expect(second - at).toBeGreaterThan(0);
    expect(second - at).toBeLessThan(262_144);
  });

  test("a restore rejects a wrong file checksum, a missing chunk, and bytes after the end", async () => {
    const bytes = await backupOf(await filled(15, 60_000));
    const wrong = Buffer.from(bytes);
    wrong[wrong.length - 1]! ^= 1;
    await refused(wrong, /wrong checksum of the file/);
    const first = 20 + bytes.readUInt32BE(12);
    const behind = first + 4 + bytes.readUInt32BE(first);
    await refused(Buffer.concat([bytes.subarray(0, first), bytes.subarray(behind)]), /unexpected chunk 1, expected 0/);
    await refused(Buffer.concat([bytes, Buffer.of(0)]), /bytes after its end/);
    await refused(Buffer.concat([bytes, bytes]), /bytes after its end/);
  });

  test("a restore rejects a head with a different number of keys", async () => {
    const from = await filled(3);
    const source = await from.snapshot();
    const parts: Uint8Array[] = [];
    for await (const part of backupStream(source, { ...factsOf(from), keys: 4 })) parts.push(part);
    expect(await reasonOf(Buffer.concat(parts))).toMatch(/different number of keys/);
  });
});

test("the head and the end of a backup match the bytes in packages/store/docs/backup.md", async () => {
  const chunk = Buffer.from("chunk");
  const source = {
    position: { index: 1, term: 1 },
    membership: { members: [] },
    chunks: (async function* () {
      yield chunk;
    })(),
    close: () => {},
  };
  const facts = {
    group: "g",
    cluster: "00000000000000CC",
    node: "00000000000000A1",
    version: "0.1.0",
    timeMs: 1_790_000_000_000,
    logId: 10_005,
    keys: 1,
    services: 0,
    secrets: "none" as const,
  };
  const parts: Uint8Array[] = [];
  for await (const part of backupStream(source, facts)) parts.push(part);
  const text =
    '{"group":"g","cluster":"00000000000000CC","node":"00000000000000A1","version":"0.1.0","timeMs":1790000000000,' +
    '"logId":10005,"keys":1,"services":0,"secrets":"none","index":1,"term":1,"membership":{"members":[]}}';
  const expected = [
    "44495354 4552424b 00000007 000000d1",
    Buffer.from(text).toString("hex"),
    "5ce775f1",
    "00000005 6368756e6b",
    "00000000 00000001 000000000000011e",
    "d3305ddeb7e746dbbac98ad9f51cc94cb2c033bb868c5c60dcca4f96a00728eb",
  ];
  expect(Buffer.concat(parts).toString("hex")).toBe(expected.join("").replaceAll(" ", ""));
});
