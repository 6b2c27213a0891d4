import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isLocalAddress, reservePorts, until } from "@dister/testing/internal";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { api, type Daemon, itemsOf, startDaemon } from "./daemons.ts";

const hasIpv6 = await isLocalAddress("::1");

let directory: string;
let running: Daemon[];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-finding-"));
  running = [];
});

afterEach(async () => {
  await Promise.all(running.map((daemon) => daemon.signal("SIGKILL")));
  rmSync(directory, { recursive: true, force: true });
});

/** Starts two nodes with the address of the other one in Peers, and without Ip. */
async function pair(host: string, listen: string): Promise<string[]> {
  const ports = await reservePorts(6);
  const urls: string[] = [];
  for (const one of [0, 1]) {
    const [raft, repl, apiPort] = ports.slice(3 * one, 3 * one + 3) as [number, number, number];
    const other = ports[3 - 3 * one]!;
    const args = [
      "--MinNode=2",
      `--Name=node${one}`,
      `--SavePath=${join(directory, String(one))}`,
      `--Listen=${listen}`,
    ];
    const where = [`--Peers=${host}:${other}`, `--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${apiPort}`];
    running.push(startDaemon([...args, ...where], directory));
    urls.push(`http://127.0.0.1:${apiPort}`);
  }
  return urls;
}

async function formed(urls: readonly string[]): Promise<void> {
  for (const url of urls) {
    const output = (): string => running.map((daemon) => daemon.output).join("\n");
    await until(async () => (await api(url, "GET", "/health/ready")).status === 200, output);
  }
  expect(await api(urls[0]!, "POST", "/api/v1/batch/set-keys", { found: "yes" })).toMatchObject({ status: 200 });
  expect(await api(urls[1]!, "GET", "/api/v1/values/found")).toMatchObject({ data: "yes" });
}

async function addresses(url: string): Promise<string[]> {
  return itemsOf<{ ip: string }>(await api(url, "GET", "/api/v1/members")).map(({ ip }) => ip);
}

describe("two nodes that have each other in Peers", () => {
  it("as DNS names form a cluster and learn their own addresses", async () => {
    const urls = await pair("localhost", "127.0.0.1");
    await formed(urls);
    expect(await addresses(urls[0]!)).toEqual(["127.0.0.1", "127.0.0.1"]);
  });

  it.runIf(hasIpv6)("as IPv6 addresses form a cluster and forward writes", async () => {
    const urls = await pair("[::1]", "::1");
    await formed(urls);
    expect(await addresses(urls[1]!)).toEqual(["::1", "::1"]);
  });
});
