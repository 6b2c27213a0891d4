import {
  closeSync,
  cpSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import { until } from "@dister/testing/internal";
import type { NodeView } from "@dister/types/internal";
import { afterEach, describe, expect, it } from "vitest";
import { api, DaemonCluster, itemsOf } from "./daemons.ts";

let cluster: DaemonCluster | null = null;

afterEach(async () => {
  await cluster?.close();
  cluster = null;
});

/** Flips one bit of a value in the log file of a stopped node. */
function damageValue({ slots }: DaemonCluster, i: number, value: string): void {
  const directory = join(slots[i]!.directory, "dister.db", "log");
  const name = readdirSync(directory).find((each) => each.endsWith(".dlog"))!;
  const path = join(directory, name);
  const at = readFileSync(path).indexOf(value);
  if (at < 0) throw new Error(`${value} is not in ${path}`);
  const file = openSync(path, "r+");
  writeSync(file, Buffer.from([value.charCodeAt(0) ^ 1]), 0, 1, at);
  closeSync(file);
}

async function metric(url: string, name: string): Promise<number> {
  const reply = await fetch(`${url}/metrics`);
  return Number(new RegExp(`^${name} (.*)$`, "m").exec(await reply.text())?.[1]);
}

describe("a log file that is damaged while its node is stopped", () => {
  it("is repaired by the leader without loss, and a copy of the damaged file remains", async () => {
    const three = await DaemonCluster.start(3);
    cluster = three;
    for (let key = 0; key < 20; key++)
      await api(three.url(0), "POST", "/api/v1/batch/set-keys", { [`k${key}`]: `value-${key}!` });
    const leader = await three.leader();
    const down = (leader + 1) % 3;
    await three.kill(down);
    damageValue(three, down, "value-7!");
    // With its database, the node would miss nothing, as in the next test.
    for (const suffix of ["", "-wal", "-shm"]) {
      rmSync(join(three.slots[down]!.directory, "dister.db", `state.db${suffix}`), { force: true });
    }
    for (let key = 20; key < 30; key++)
      await api(three.url(leader), "POST", "/api/v1/batch/set-keys", { [`k${key}`]: `value-${key}!` });

    three.run(down);
    await three.ready([down]);
    await until(async () => (await metric(three.url(down), "dister_raft_log_damaged")) === 0);
    expect(three.slots[down]!.daemon!.output).toContain("log repaired: this node votes again");
    const directory = join(three.slots[down]!.directory, "dister.db", "log");
    expect(readdirSync(directory).some((name) => name.endsWith(".damaged"))).toBe(true);

    // The repaired node is one of the remaining two, so the majority requires its vote and its log.
    await three.kill((leader + 2) % 3);
    for (const key of [7, 29]) {
      const reply = await api(three.url(down), "GET", `/api/v1/values/k${key}`);
      expect(reply).toMatchObject({ status: 200, data: `value-${key}!` });
    }
    expect(await api(three.url(down), "POST", "/api/v1/batch/set-keys", { after: "x" })).toMatchObject({ status: 200 });
  });

  it("does not stop a single node if the lost entries are applied", async () => {
    const alone = await DaemonCluster.start(1);
    cluster = alone;
    for (const key of ["a", "b", "c"])
      await api(alone.url(0), "POST", "/api/v1/batch/set-keys", { [key]: `precious-${key}` });
    // A graceful stop saves the state.
    await alone.kill(0, "SIGTERM");
    damageValue(alone, 0, "precious-b");
    alone.run(0);
    await alone.ready();
    for (const key of ["a", "b", "c"]) {
      expect(await api(alone.url(0), "GET", `/api/v1/values/${key}`)).toMatchObject({
        status: 200,
        data: `precious-${key}`,
      });
    }
    expect(await api(alone.url(0), "POST", "/api/v1/batch/set-keys", { d: "x" })).toMatchObject({ status: 200 });
  });
});

describe("an old copy of a data directory", () => {
  it("is moved aside, and its node joins again as a new member with a vote", async () => {
    const three = await DaemonCluster.start(3);
    cluster = three;
    const leader = await three.leader();
    const old = (leader + 1) % 3;
    const directory = join(three.slots[old]!.directory, "dister.db");
    await three.kill(old, "SIGTERM");
    cpSync(directory, `${directory}.copy`, { recursive: true });
    three.run(old);
    await three.ready([old]);
    // At this node, so that it has acknowledged entries that its copy lacks.
    for (let key = 0; key < 10; key++)
      await api(three.url(old), "POST", "/api/v1/batch/set-keys", { [`k${key}`]: `${key}` });
    const members = async () => itemsOf<NodeView>(await api(three.url(leader), "GET", "/api/v1/members"));
    const formerIds = (await members()).map(({ id }) => id);
    await three.kill(old, "SIGTERM");
    rmSync(directory, { recursive: true });
    renameSync(`${directory}.copy`, directory);

    three.run(old);
    const isReset = (): boolean => readdirSync(three.slots[old]!.directory).some((name) => /\.reset-/.test(name));
    await until(async () => {
      const all = await members();
      const isReplaced = isReset() && all.length === 3 && all.some(({ id }) => !formerIds.includes(id));
      return isReplaced && all.every(({ voter, status, lag }) => voter && status === "alive" && lag === 0);
    });
    // The new member is one of the remaining two, so the majority requires its vote and its log.
    await three.kill((leader + 2) % 3);
    expect(await api(three.url(old), "GET", "/api/v1/values/k9")).toMatchObject({ status: 200, data: "9" });
  });
});

describe("a state that differs from that of the other members", () => {
  it("is detected although its checksums are right, and the node joins again as a new member", async () => {
    const three = await DaemonCluster.start(3);
    cluster = three;
    const leader = await three.leader();
    const different = (leader + 1) % 3;
    // At this node, so that it has applied the write and does not repeat it after the restart.
    await api(three.url(different), "POST", "/api/v1/batch/set-keys", { key: "right" });
    await three.kill(different, "SIGTERM");
    const db = new DatabaseSync(join(three.slots[different]!.directory, "dister.db", "state.db"));
    const { key, cell } = db.prepare("SELECT key, cell FROM key_block").get() as { key: string; cell: Uint8Array };
    const changed = Buffer.from(Buffer.from(cell).toString("latin1").replace("right", "wrong"), "latin1");
    const checksum = crc32(changed, crc32(`${key}\0`));
    db.prepare("UPDATE key_block SET cell = ?, checksum = ?").run(changed, checksum);
    // As after a flipped bit in memory, from which the checkpoint was written.
    const sums = JSON.parse(String(db.prepare("SELECT cell FROM digest").get()!["cell"]));
    const digest = JSON.stringify({ ...sums, key_block: checksum });
    db.prepare("UPDATE digest SET cell = ?, checksum = ?").run(digest, crc32(digest, crc32("0\0")));
    db.close();
    three.run(different);
    await three.ready([different]);
    expect(await api(three.url(different), "GET", "/api/v1/values/key")).toMatchObject({ data: "wrong" });

    // The cluster is idle.
    await until(async () => {
      const { data } = await api(three.url(different), "GET", "/api/v1/values/key?consistency=local");
      return data === "right";
    });
  });
});

describe("a damaged database", () => {
  function flipBit(path: string): void {
    const bytes = readFileSync(path);
    bytes.write("q", bytes.indexOf("precious"));
    writeFileSync(path, bytes);
  }

  it("of a single node is rebuilt from a complete log at the start, and from memory at the stop", async () => {
    const alone = await DaemonCluster.start(1);
    cluster = alone;
    const path = join(alone.dataDirectory(0), "state.db");
    const restart = async (whileStopped = (): void => {}): Promise<string> => {
      const { stdout } = await alone.kill(0, "SIGTERM");
      whileStopped();
      alone.run(0);
      await alone.ready();
      expect(await api(alone.url(0), "GET", "/api/v1/values/key")).toMatchObject({ data: "precious" });
      return stdout;
    };
    await api(alone.url(0), "POST", "/api/v1/batch/set-keys", { key: "precious" });
    await restart(() => flipBit(path));
    rmSync(`${path}.damaged`);
    await restart();
    flipBit(path);
    expect(await restart()).toContain("database written again from memory");
    expect(existsSync(`${path}.damaged`)).toBe(false);
  });
});

describe("a member whose data is too damaged to start", () => {
  it("joins again by itself while the others have a leader, and otherwise names the way out", async () => {
    const three = await DaemonCluster.start(3);
    cluster = three;
    await api(three.url(0), "POST", "/api/v1/batch/set-keys", { key: "precious" });
    for (const i of [0, 1]) await three.kill(i, "SIGTERM");
    rmSync(join(three.dataDirectory(0), "log"), { recursive: true });
    const { code, stderr } = await three.run(0).ended;
    expect([code, stderr]).toEqual([65, expect.stringMatching(/dister\.db is damaged.*dister node reset/)]);

    three.run(1);
    await three.ready([1, 2]);
    three.run(0);
    await until(async () => (await api(three.url(0), "GET", "/api/v1/values/key")).data === "precious");
    expect(readdirSync(three.slots[0]!.directory).filter((name) => name.includes(".reset-"))).toHaveLength(1);
  });
});
