// Windows moves no directory that contains an open file, such as a lock. This test imitates that rule.
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, sep } from "node:path";
import { NodeFileSystem } from "@dister/log";
import { takeFileLock } from "@dister/store";
import { reservePorts, until } from "@dister/testing/internal";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { createNode } from "../src/index.ts";
import { dataDirectories } from "../src/offline/data-directories.ts";
import { offlineParts } from "../src/offline/offline-parts.ts";
import { recover } from "../src/offline/recover.ts";
import { reset } from "../src/offline/reset.ts";
import { restore } from "../src/offline/restore.ts";

/** Records the renames that Windows would refuse. */
class RecordingFileSystem extends NodeFileSystem {
  readonly refused: string[] = [];
  readonly #locks = new Set<string>();

  override lock(path: string): () => void {
    const unlock = takeFileLock(path);
    this.#locks.add(path);
    return () => {
      this.#locks.delete(path);
      unlock();
    };
  }

  override rename(from: string, to: string): void {
    if ([...this.#locks].some((path) => path.startsWith(from + sep))) this.refused.push(`locked ${basename(from)}`);
    if (existsSync(to + sep)) this.refused.push(`existing ${basename(to)}`);
    super.rename(from, to);
  }
}

afterEach(() => void vi.restoreAllMocks());

async function refusedMoves(platform: NodeJS.Platform): Promise<string[]> {
  const root = mkdtempSync(join(tmpdir(), "dister-moves-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const ports = await reservePorts(9);
  const Peers = ports.slice(0, 3).map((port) => `127.0.0.1:${port}`);
  const configs = Peers.map((_, i) => ({
    ...CONFIG_DEFAULTS,
    Name: `node${i}`,
    Ip: "127.0.0.1",
    Listen: "127.0.0.1",
    MinNode: 3,
    Peers,
    Ports: { raft: ports[i]!, repl: ports[3 + i]!, api: ports[6 + i]! },
    SavePath: join(root, `node${i}`),
  }));
  const nodes = await Promise.all(configs.map((one) => createNode(one)));
  await until(async () => (await fetch(`${nodes[0]!.url}/health/ready`)).ok);
  const from = join(root, "backup");
  writeFileSync(from, await (await fetch(`${nodes[0]!.url}/api/v1/cluster/snapshot`)).bytes());
  await Promise.all(nodes.map((node) => node.stop()));
  const config = configs[0]!;
  const savePath = config.SavePath;

  vi.spyOn(process, "platform", "get").mockReturnValue(platform);
  const fileSystem = new RecordingFileSystem();
  const parts = offlineParts(fileSystem);
  const confirm = async (): Promise<void> => {};
  await recover(parts, { config, confirm, acceptDamage: false });
  await reset(parts, { savePath, confirm, remove: true });
  mkdirSync(dataDirectories(savePath).directory);
  await restore(parts, { config, from, otherGroup: false });
  return fileSystem.refused;
}

test("on Windows, recover, reset, and restore move no locked directory, and replace no directory", async () => {
  expect(await refusedMoves("win32")).toEqual([]);
});

test.skipIf(process.platform === "win32")(
  "on other systems, a data directory stays locked while it moves",
  async () => {
    expect(await refusedMoves(process.platform)).toEqual([
      "locked dister.db",
      "locked dister.db",
      "locked dister.db.restoring",
    ]);
  },
);
