import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeFileSystem, openLog } from "@dister/log";
import { IdentityFile } from "@dister/server";
import { encodeCommand, openStore, takeFileLock } from "@dister/store";
import { backupStream, STATE_VERSION } from "@dister/store/internal";
import { reservePorts } from "@dister/testing/internal";
import { type Command, type Config, ENTRY_KIND, NO_LOGGER, ROLE } from "@dister/types";
import { encodeMembership, type InstanceConfig, membershipOf } from "@dister/types/internal";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createNode } from "../src/index.ts";
import { assertFinished, dataDirectories, hasData } from "../src/offline/data-directories.ts";
import { type OfflineParts, offlineParts } from "../src/offline/offline-parts.ts";
import { type RecoverFound, recover } from "../src/offline/recover.ts";
import { reset } from "../src/offline/reset.ts";
import { restore } from "../src/offline/restore.ts";
import { api as callApi, itemsOf } from "./daemons.ts";
import { DyingFileSystem, Killed } from "./dying-file-system.ts";

const CLUSTER = "00000000000000CC";
const NODE: InstanceConfig = {
  id: "i",
  host: "127.0.0.1",
  port: 1,
  weight: 100,
  checks: [{ type: "tcp" }],
};

let directory: string;
let config: Config;
const disk = new NodeFileSystem({ lock: takeFileLock });
/** Small files make the tests faster. */
const TUNING = { preallocateBytes: 64 * 1024 };
const intact = (): OfflineParts => offlineParts(disk, TUNING);

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "dister-offline-"));
  const [raft, repl, api] = (await reservePorts(3)) as [number, number, number];
  const address = { Ip: "127.0.0.1", Listen: "127.0.0.1", Ports: { raft, repl, api } };
  config = { ...CONFIG_DEFAULTS, ...address, Group: "g", MinNode: 1, SavePath: join(directory, "data") };
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const place = () => dataDirectories(config.SavePath);

function dying(at: number, how: "killed" | "full" = "killed"): { parts: OfflineParts; fileSystem: DyingFileSystem } {
  const fileSystem = new DyingFileSystem(at, how);
  const parts = offlineParts(fileSystem, TUNING);
  const removeTree = (path: string): void => {
    fileSystem.change();
    parts.removeTree(path);
  };
  return { fileSystem, parts: { ...parts, removeTree } };
}

/** A backup with one key and one service with a passing instance. */
async function backup(): Promise<string> {
  const store = await openStore({ path: ":memory:", logger: NO_LOGGER });
  const entry = (index: number, command: Parameters<typeof encodeCommand>[0]["command"]) => ({
    index,
    term: 3,
    r: 7,
    kind: ENTRY_KIND.command,
    payload: encodeCommand({ requestId: `r${index}`, timeMs: 1_790_000_000_000, wallMs: 0, command }),
  });
  await store.apply([
    entry(1, { type: "kvSet", pairs: [["a", "1"]] }),
    entry(2, { type: "serviceSet", services: [{ name: "s", instances: [NODE] }] }),
    entry(3, {
      type: "serviceStatus",
      changes: [{ service: "s", id: NODE.id, check: "1", definedIndex: 2, status: "passing" }],
    }),
    {
      index: 4,
      term: 3,
      r: 7,
      kind: ENTRY_KIND.membership,
      payload: encodeMembership(membershipOf([], STATE_VERSION)),
    },
  ]);
  expect(store.service("s")?.instances[0]?.health).toBe("passing");
  const source = await store.snapshot();
  const facts = {
    group: "g",
    cluster: CLUSTER,
    node: "00000000000000A1",
    version: "0",
    timeMs: 1_790_000_000_000,
    logId: store.appliedLogId(),
    keys: 1,
    services: 1,
    secrets: "none" as const,
  };
  const path = join(directory, "backup");
  const parts: Uint8Array[] = [];
  for await (const part of backupStream(source, facts)) parts.push(part);
  writeFileSync(path, Buffer.concat(parts));
  await store.close();
  return path;
}

/** Starts the node, reads its data, and stops it. */
async function started(): Promise<{ cluster: string; key: unknown; inUse: unknown; node: string }> {
  const node = await createNode(config);
  const get = (path: string) => callApi(node.url, "GET", path);
  try {
    const { cluster } = (await get("/api/v1/cluster/status")).data as { cluster: string };
    const key = (await get("/api/v1/values/a")).data;
    const service = (await get("/api/v1/services/s")).data as { instances: { inUse: boolean }[] } | null;
    return { cluster, key, inUse: service?.instances[0]?.inUse, node: node.id };
  } finally {
    await node.stop();
  }
}

/** The data directory after a crash: missing, rejected at the start, or usable. */
function state(): "nothing" | "refused" | "node" {
  if (hasData(disk, place().directory)) return "node";
  try {
    assertFinished(disk, place());
    return "nothing";
  } catch (error) {
    expect(error).toMatchObject({ code: "DISTER_ERR_IDENTITY" });
    return "refused";
  }
}

/** Releases the locks of a simulated crash. */
function releaseLocks(): void {
  if (!existsSync(config.SavePath)) return;
  for (const name of readdirSync(config.SavePath)) {
    for (const lock of ["lock", "log/lock"]) rmSync(join(config.SavePath, name, lock), { force: true });
  }
}

/** Runs a command repeatedly, with a crash at each of its changes in turn, until it completes. */
async function atEachChange(
  run: (parts: OfflineParts) => Promise<unknown>,
  after: (at: number, died: boolean) => Promise<void>,
): Promise<number> {
  for (let at = 1; ; at++) {
    const { parts } = dying(at);
    const died = await run(parts).then(
      () => false,
      (error: unknown) => {
        expect(error).toBeInstanceOf(Killed);
        releaseLocks();
        return true;
      },
    );
    await after(at, died);
    if (!died) return at;
  }
}

// One test repeats a restore for each of its steps, which takes more than a minute.
describe("a restore", () => {
  it("that crashes at any step leaves no node or a complete one, and can be repeated", async () => {
    const from = await backup();
    const run = (parts: OfflineParts) => restore(parts, { from, config, otherGroup: false });
    const seen = new Set<string>();
    const count = await atEachChange(run, async (_at, died) => {
      const found = state();
      seen.add(found);
      if (!died) expect(found).toBe("node");
      if (found === "node") {
        const { cluster, key, inUse } = await started();
        expect({ key, inUse }).toEqual({ key: "1", inUse: false });
        expect(cluster).not.toBe(CLUSTER);
      } else {
        await run(intact());
        expect(state()).toBe("node");
      }
      rmSync(config.SavePath, { recursive: true, force: true });
    });
    expect(count).toBeGreaterThan(20);
    expect(seen).toEqual(new Set(["nothing", "refused", "node"]));
  });

  it("renames only durable files", async () => {
    const { parts, fileSystem } = dying(Number.POSITIVE_INFINITY);
    await restore(parts, { from: await backup(), config, otherGroup: false });
    const final = fileSystem.renamed.filter(({ to }) => to === place().directory);
    expect(final).toEqual([{ from: place().restoring, to: place().directory, unsynced: [] }]);
  });

  it("that runs out of disk space at any step fails with an error and leaves no files", async () => {
    const from = await backup();
    for (let at = 1; ; at++) {
      const { parts, fileSystem } = dying(at, "full");
      const failed = await restore(parts, { from, config, otherGroup: false }).then(
        () => undefined,
        (error: unknown) => error,
      );
      if (fileSystem.changes < at) break;
      // After the rename, the restore is complete even if releasing the lock fails.
      if (state() !== "node") {
        expect(existsSync(config.SavePath) ? readdirSync(config.SavePath) : []).toEqual([]);
        expect(failed).toMatchObject({ code: expect.stringMatching(/^DISTER_ERR_DISK/) });
      }
      releaseLocks();
      rmSync(config.SavePath, { recursive: true, force: true });
    }
  });

  it("of a damaged backup changes nothing", async () => {
    const from = await backup();
    const bytes = readFileSync(from);
    bytes[bytes.length >> 1]! ^= 1;
    writeFileSync(from, bytes);
    const { parts, fileSystem } = dying(Number.POSITIVE_INFINITY);
    await expect(restore(parts, { from, config, otherGroup: false })).rejects.toMatchObject({
      code: "DISTER_ERR_SNAPSHOT",
    });
    expect(fileSystem.changes).toBe(0);
  });
});

describe("a reset", () => {
  it("that crashes at any step leaves the old node or none, and can be repeated", async () => {
    const from = await backup();
    await restore(intact(), { from, config, otherGroup: false });
    cpSync(config.SavePath, join(directory, "kept"), { recursive: true });
    const confirm = async (): Promise<void> => {};
    for (const remove of [false, true]) {
      const run = (parts: OfflineParts) => reset(parts, { savePath: config.SavePath, remove, confirm });
      await atEachChange(run, async () => {
        if (state() === "node") expect((await started()).key).toBe("1");
        if (state() === "node") await run(intact());
        expect(state()).toBe("nothing");
        rmSync(config.SavePath, { recursive: true, force: true });
        cpSync(join(directory, "kept"), config.SavePath, { recursive: true });
      });
    }
  });

  it("works without a readable identity, and retains all files", async () => {
    await restore(intact(), { from: await backup(), config, otherGroup: false });
    writeFileSync(join(place().directory, "identity.json"), "{");
    let shown: unknown;
    const confirm = async (found: unknown): Promise<void> => {
      shown = found;
    };
    const { aside } = await reset(intact(), { savePath: config.SavePath, remove: false, confirm });
    expect(shown).toMatchObject({ identity: null, problem: expect.stringContaining("identity.json") });
    expect(readdirSync(aside!).sort()).toEqual(["identity.json", "lock", "log", "state.db", "state.db.lock"]);
  });

  it("changes nothing without a confirmation", async () => {
    await restore(intact(), { from: await backup(), config, otherGroup: false });
    const confirm = (): Promise<void> => Promise.reject(new Error("no"));
    await expect(reset(intact(), { savePath: config.SavePath, remove: true, confirm })).rejects.toThrow("no");
    expect(state()).toBe("node");
    expect(readdirSync(place().directory).sort()).toEqual([
      "identity.json",
      "lock",
      "log",
      "state.db",
      "state.db.lock",
    ]);
  });
});

/**
 * Creates a member of a cluster of three, with one applied key and two more entries in its log.
 * @param poison - add a committed entry that no member can apply, and another one after it.
 */
async function survivor(poison = false): Promise<{ id: string; cluster: string; last: number }> {
  await restore(intact(), { from: await backup(), config, otherGroup: false });
  const identity = IdentityFile.read(disk, place().directory);
  const { nodeId, clusterId } = identity;
  const log = await openLog({
    ...TUNING,
    directory: join(place().directory, "log"),
    identity: { group: "g", nodeId, clusterId },
    fileSystem: disk,
    logger: NO_LOGGER,
  });
  const last = log.lastIndex();
  const others = ["00000000000000B1", "00000000000000B2"].map((id) => ({
    id,
    name: id,
    role: ROLE.server,
    voter: true,
    address: { host: "127.0.0.1", ports: { raft: 1, repl: 2, api: 3 } },
  }));
  const self = identity.accepted!.membership.members[0]!;
  const tail = (index: number, command: Command) => ({
    index,
    term: 9,
    r: 7,
    kind: ENTRY_KIND.command,
    payload: encodeCommand({ requestId: `t${index}`, timeMs: 1_790_000_000_000, wallMs: 0, command }),
  });
  await log.append({
    entries: [
      {
        index: last + 1,
        term: 9,
        r: 1,
        kind: ENTRY_KIND.membership,
        payload: encodeMembership(membershipOf([self, ...others], STATE_VERSION)),
      },
      tail(last + 2, { type: "kvSet", pairs: [["tail", "1"]] }),
      tail(last + 3, { type: "kvSet", pairs: [["tail", "2"]] }),
      ...(poison
        ? [
            { ...tail(last + 4, { type: "kvDelete", keys: ["a"] }), payload: Buffer.from("poison") },
            tail(last + 5, { type: "kvSet", pairs: [["tail", "3"]] }),
          ]
        : []),
    ],
    hardState: { term: 11, vote: others[0]!.id, commit: last + (poison ? 4 : 1) },
  });
  await log.close();
  return { id: nodeId, cluster: clusterId, last: last + 3 };
}

const yes = { acceptDamage: false, confirm: async (): Promise<void> => {} };

describe("a recovery", () => {
  it("retains state and log, reports the removed members, and leads a new cluster", async () => {
    const { id, cluster } = await survivor();
    let found: RecoverFound | undefined;
    const confirm = async (shown: RecoverFound): Promise<void> => {
      found = shown;
    };
    const done = await recover(intact(), { config, acceptDamage: false, confirm });
    expect(found!.plan).toMatchObject({ last: { term: 9 }, unsureCount: 2, term: 10, lostUpTo: 0 });
    expect(found!.plan.removedMembers.map((member) => member.id)).toEqual(["00000000000000B1", "00000000000000B2"]);
    expect(done).toMatchObject({ node: id, directory: place().directory });
    const node = await createNode(config);
    const keys = itemsOf(await callApi(node.url, "GET", "/api/v1/keys"));
    const status = (await (await fetch(`${node.url}/api/v1/cluster/status`)).json()) as { cluster: string };
    expect(status).toMatchObject({ raft: { role: "leader", term: 11, membership: { members: [{ id }] } } });
    expect(keys).toMatchObject([
      { key: "a", value: "1" },
      { key: "tail", value: "2" },
    ]);
    await node.stop();
    expect(status.cluster).toBe(done.cluster);
    expect(status.cluster).not.toBe(cluster);
    expect(IdentityFile.read(disk, done.before!).clusterId).toBe(cluster);
  });

  it("A2: retains all entries before a committed one that no member can apply", async () => {
    const { last } = await survivor(true);
    const stopped = await createNode(config);
    await expect(stopped.failed).rejects.toMatchObject({
      code: "DISTER_ERR_ENTRY",
      message: expect.stringMatching(new RegExp(`^log entry ${last + 1} is committed .*dister recover`)),
    });
    await stopped.stop();
    let found: RecoverFound | undefined;
    const confirm = async (shown: RecoverFound): Promise<void> => {
      found = shown;
    };
    await recover(intact(), { config, acceptDamage: false, confirm });
    expect(found!.plan).toMatchObject({ last: { index: last }, droppedEntry: { index: last + 1 } });
    const node = await createNode(config);
    const keys = itemsOf(await callApi(node.url, "GET", "/api/v1/keys"));
    expect(keys).toMatchObject([
      { key: "a", value: "1" },
      { key: "tail", value: "2" },
    ]);
    await node.stop();
  });

  it("that crashes at any step leaves the old node, the new one, or a recovery that can be completed", async () => {
    const { cluster } = await survivor();
    cpSync(config.SavePath, join(directory, "kept"), { recursive: true });
    const seen = new Set<string>();
    const count = await atEachChange(
      (parts) => recover(parts, { config, ...yes }),
      async (_at, died) => {
        const found = state();
        const before = found === "node" ? IdentityFile.read(disk, place().directory).clusterId : found;
        seen.add(before === cluster ? "old" : found);
        if (!died) expect(before).not.toBe(cluster);
        if (before === cluster || found === "refused") await recover(intact(), { config, ...yes });
        expect(IdentityFile.read(disk, place().directory).clusterId).not.toBe(cluster);
        if (found === "refused" || !died) expect((await started()).key).toBe("1");
        rmSync(config.SavePath, { recursive: true, force: true });
        cpSync(join(directory, "kept"), config.SavePath, { recursive: true });
      },
    );
    expect(count).toBeGreaterThan(20);
    expect(seen).toEqual(new Set(["old", "refused", "node"]));
  });

  it("renames only durable files", async () => {
    await survivor();
    const { parts, fileSystem } = dying(Number.POSITIVE_INFINITY);
    await recover(parts, { config, ...yes });
    expect(fileSystem.renamed.flatMap(({ unsynced }) => unsynced)).toEqual([]);
    expect(fileSystem.renamed.map(({ to }) => to)).toContain(place().directory);
  });

  it("that runs out of disk space at any step leaves the old node, or a recovery that can be completed", async () => {
    const { cluster } = await survivor();
    cpSync(config.SavePath, join(directory, "kept"), { recursive: true });
    const seen = new Set<string>();
    for (let at = 1; ; at++) {
      const { parts, fileSystem } = dying(at, "full");
      const failed = await recover(parts, { config, ...yes }).then(
        () => undefined,
        (error: unknown) => error,
      );
      releaseLocks();
      if (fileSystem.changes < at) break;
      const found = state();
      const isOld = found === "node" && IdentityFile.read(disk, place().directory).clusterId === cluster;
      seen.add(isOld ? "old" : found);
      if (isOld) {
        expect(failed).toMatchObject({ code: expect.stringMatching(/^DISTER_ERR_DISK/) });
        expect(existsSync(place().recoveringDraft)).toBe(false);
      }
      if (found === "refused") await recover(intact(), { config, ...yes });
      rmSync(config.SavePath, { recursive: true, force: true });
      cpSync(join(directory, "kept"), config.SavePath, { recursive: true });
    }
    expect(seen).toEqual(new Set(["old", "refused", "node"]));
  });

  it("is rejected for another group, for the only voter, and without data", async () => {
    await survivor();
    const other = { ...config, Group: "other" };
    await expect(recover(intact(), { config: other, ...yes })).rejects.toThrow(
      "belongs to the group g, but the configured Group is other",
    );
    await recover(intact(), { config, ...yes });
    await expect(recover(intact(), { config, ...yes })).rejects.toThrow("the only voter");
    rmSync(config.SavePath, { recursive: true });
    await expect(recover(intact(), { config, ...yes })).rejects.toThrow("nothing to recover");
  });
});
