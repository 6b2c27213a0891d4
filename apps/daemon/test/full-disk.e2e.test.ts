import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { api, type Daemon, startDaemon } from "./daemons.ts";

const directory = mkdtempSync(join(tmpdir(), "dister-full-"));

/** Mounts a small disk, which requires root. A stop has 8 s to write all that fitted on it, also on a slow machine. */
function mountSmallDisk(): boolean {
  try {
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=8m", "tmpfs", directory], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}
const mounted = process.platform === "linux" && mountSmallDisk();

let ports: number[];
beforeAll(async () => {
  ports = await reservePorts(3);
});
afterAll(() => {
  if (mounted) execFileSync("umount", ["-l", directory]);
  rmSync(directory, { recursive: true, force: true });
});

function start(): Daemon {
  const [raft, repl, apiPort] = ports;
  const own = [`--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${apiPort}`, `--SavePath=${directory}`];
  return startDaemon(["--MinNode=1", "--Ip=127.0.0.1", ...own], tmpdir());
}

async function started(): Promise<Daemon> {
  const daemon = start();
  await until(
    async () => (await api(`http://127.0.0.1:${ports[2]}`, "GET", "/health/ready")).status === 200,
    () => daemon.output,
  );
  return daemon;
}

describe("a full disk", () => {
  it.skipIf(!mounted)("stops the node with an error, and no acknowledged write is lost", async () => {
    const daemon = await started();
    const url = `http://127.0.0.1:${ports[2]}`;
    const acknowledged: string[] = [];
    const value = "v".repeat(200_000);
    for (let i = 0; i < 400; i++) {
      const answer = await api(url, "POST", "/api/v1/batch/set-keys", { [`key${i}`]: value });
      if (answer.status !== 200) break;
      acknowledged.push(`key${i}`);
    }
    const ended = await daemon.ended;
    expect(ended.code).toBe(1);
    expect(ended.stderr).toMatch(/no space left|disk is full/i);
    expect(acknowledged.length).toBeGreaterThan(10);
    // A restart by a supervisor: code 78 would prevent further ones.
    expect((await start().ended).code).toBe(1);
    execFileSync("mount", ["-o", "remount,size=200m", directory]);
    const again = await started();
    for (const key of acknowledged) {
      expect(await api(url, "GET", `/api/v1/values/${key}`)).toMatchObject({ status: 200, data: value });
    }
    expect((await again.signal("SIGTERM")).code, again.output).toBe(0);
  });

  it.skipIf(!mounted)("does not fail a checkpoint for the new database that a purge asks for", async () => {
    rmSync(join(directory, "dister.db"), { recursive: true, force: true });
    execFileSync("mount", ["-o", "remount,size=300m", directory]);
    const url = `http://127.0.0.1:${ports[2]}`;
    const first = await started();
    for (let i = 0; i < 40; i++) await api(url, "POST", "/api/v1/batch/set-keys", { [`key${i}`]: "v".repeat(500_000) });
    // Small changes displace the large ones, which each checkpoint would write again.
    const small = Object.fromEntries(Array.from({ length: 1_000 }, (_, at) => [`small${at}`, ""]));
    for (let i = 0; i < 10; i++) await api(url, "POST", "/api/v1/batch/set-keys", small);
    await first.signal("SIGTERM");
    const daemon = await started();
    expect(await api(url, "POST", "/api/v1/batch/purge-keys", ["key0"])).toMatchObject({ status: 200 });
    const { bavail, bsize } = statfsSync(directory);
    execFileSync("fallocate", ["-l", String(bavail * bsize - 10_000_000), join(directory, "filler")]);
    expect(await daemon.signal("SIGTERM")).toMatchObject({ code: 0 });
    expect(daemon.output).toContain("no disk space to erase purged values");
  });
});
