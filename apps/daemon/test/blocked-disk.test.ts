import fs, { mkdtempSync, rmSync } from "node:fs";
import { createRequire, syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeFileSystem, openLog } from "@dister/log";
import { encodeCommand, openStore } from "@dister/store";
import { until } from "@dister/testing/internal";
import { ENTRY_KIND, type LogEntry, NO_LOGGER } from "@dister/types";
import { NO_MEMBERSHIP } from "@dister/types/internal";
import { ConfigSchema } from "@dister/types/internal/schemas";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { openLogger } from "../src/logging/logger.ts";
import { openNode } from "../src/node/node.ts";
import { api } from "./daemons.ts";

// A frozen disk blocks every call that changes it. After the start, none may run on the event loop.

const Sqlite = createRequire(new URL("../../../packages/store/package.json", import.meta.url))("better-sqlite3");
const CHANGES = /^(write|append|f?truncate|f(data)?sync|rename|rm|unlink|mkdir|f?chmod|link|copyFile|cp).*Sync$/;

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-blocked-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

/** Returns the blocking changes of files and the uses of SQLite by this thread during the work. */
async function blockingCalls(work: () => Promise<unknown>): Promise<string[]> {
  const names = Object.keys(fs).filter((name) => CHANGES.test(name));
  const spies = [
    ...names.map((name) => [name, vi.spyOn(fs, name as "writeSync")] as const),
    ...["pragma", "prepare", "exec"].map((name) => [name, vi.spyOn(Sqlite.prototype, name)] as const),
  ];
  const opened = vi.spyOn(fs, "openSync");
  syncBuiltinESMExports();
  await work();
  const created = opened.mock.calls
    .filter(([, flags]) => /[wa]/.test(String(flags)))
    .map(([path]) => `open ${String(path)}`);
  return [...created, ...spies.filter(([, spy]) => spy.mock.calls.length > 0).map(([name]) => name)];
}

function entries(from: number, to: number, term: number): LogEntry[] {
  return Array.from({ length: to - from + 1 }, (_, at) => {
    const command = { type: "kvSet", pairs: [[`k${from + at}`, "precious"]] } as const;
    const payload = encodeCommand({ requestId: `r${from + at}`, timeMs: 0, wallMs: 0, command });
    return { index: from + at, term, r: 0, kind: ENTRY_KIND.command, payload };
  });
}

const store = (name: string) => openStore({ path: join(directory, name), logger: NO_LOGGER });
const log = () =>
  openLog({
    directory,
    entriesPerFile: 10,
    preallocateBytes: 8_192,
    identity: { group: "g", nodeId: "0123456789ABCDEF", clusterId: "" },
    fileSystem: new NodeFileSystem({ lock: () => () => {} }),
    logger: NO_LOGGER,
  });

it("the blocking calls of a start are seen", async () => {
  const calls = await blockingCalls(async () =>
    Promise.all([(await log()).close(), (await store("state.db")).close()]),
  );
  expect(calls).toEqual(expect.arrayContaining(["writeSync", "fdatasyncSync", "pragma"]));
});

it("the log does not block when it appends, starts files, truncates, compacts, and resets", async () => {
  const opened = await log();
  const calls = await blockingCalls(async () => {
    await opened.append({ entries: entries(1, 35, 1), hardState: { term: 1, vote: null, commit: 12 } });
    await opened.append({ entries: entries(15, 25, 2), hardState: { term: 2, vote: null, commit: 25 } });
    await opened.compact(20);
    await opened.reset({ index: 23, term: 2 });
    await opened.close();
  });
  expect(calls).toEqual([]);
});

it("the store does not block when it checkpoints, sends and receives snapshots, and repairs its file", async () => {
  const sender = await store("sender.db");
  const receiver = await store("receiver.db");
  const calls = await blockingCalls(async () => {
    await sender.apply(entries(1, 20, 1));
    const outgoing = await sender.outgoing(0);
    (await receiver.restore({ index: 9, term: 1 }, NO_MEMBERSHIP)).abort();
    const sink = await receiver.restore(outgoing.position, outgoing.membership, outgoing.content);
    for await (const chunk of outgoing.chunksFrom(0)) await sink.write(chunk);
    await sink.commit();
    sender.discardOutgoing();
    await fs.promises.truncate(join(directory, "receiver.db"), 8_192);
    await receiver.scrub();
    await Promise.all([sender.close(), receiver.close()]);
  });
  expect([calls, receiver.fileNumber]).toEqual([[], 2]);
});

it("a node does not block when it bootstraps a cluster, serves, logs, and audits", async () => {
  const output = await openLogger({ directory: join(directory, "logs"), level: "debug", fields: {} });
  const node = await openNode(
    ConfigSchema.parse({ SavePath: directory, MinNode: 1, Ports: { raft: 0, repl: 0, api: 0 } }),
    output,
  );
  const { url } = node;
  const calls = await blockingCalls(async () => {
    await until(async () => (await api(url, "POST", "/api/v1/batch/set-keys", { key: "value" })).status === 200);
    for (const path of ["/metrics", "/api/v1/cluster/status", "/api/v1/cluster/snapshot"]) {
      const reply = await fetch(`${url}${String(path)}`);
      await reply.arrayBuffer();
      expect(reply.status, path).toBe(200);
    }
    await output.flush();
  }).catch((error: unknown) => [error]);
  await node.stop();
  await output.flush();
  expect(calls).toEqual([]);
});
