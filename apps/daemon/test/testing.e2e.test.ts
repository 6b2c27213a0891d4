import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child, isRunning, until } from "@dister/testing/internal";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { reservePorts, startTestCluster, startTestNode, type TestNode } from "../src/testing/index.ts";
import { api } from "./daemons.ts";

describe("startTestNode", () => {
  it("starts a node that serves at once, and stops it at the end of its scope", async () => {
    let started: TestNode;
    {
      await using node = await startTestNode({ Name: "mine" });
      started = node;
      expect(await api(node.url, "GET", "/api/v1/members")).toMatchObject({ data: { items: [{ name: "mine" }] } });
      await node.client.kv.set("a", "1");
      expect(await node.client.kv.get("a")).toBe("1");
    }
    expect(await api(started.url, "GET", "/health/ready")).toMatchObject({ status: 0 });
    await expect(started.client.kv.get("a")).rejects.toMatchObject({ code: "DISTER_ERR_CLOSED" });
  });

  it("rejects with the message of a node that refuses its configuration", async () => {
    await expect(startTestNode({ Election: { heartbeatMs: 1 } })).rejects.toThrow(/node1 has ended:\n.*heartbeatMs/);
  });

  it("works while the timers are fake", async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    await using node = await startTestNode();
    expect(node.url).toMatch(/^http:\/\/127\.0\.0\.1:\d+$/);
  });
});

describe("startTestCluster", () => {
  it("kills the leader, and restarts nodes at their addresses with their data", async () => {
    await using cluster = await startTestCluster(3);
    const { urls } = cluster;
    await cluster.client.kv.set("a", "1");
    const first = await cluster.leader();
    expect(await api(urls[first]!, "GET", "/api/v1/cluster/status")).toMatchObject({
      data: { raft: { role: "leader" } },
    });
    await cluster.kill(first);
    expect(await cluster.leader()).not.toBe(first);
    await cluster.restart(0, 1, 2);
    for (const url of urls) expect(await api(url, "GET", "/api/v1/values/a")).toMatchObject({ data: "1" });
  });

  it("adds a client node", async () => {
    await using cluster = await startTestCluster(1);
    const added = await cluster.add({ Role: "client" });
    expect(cluster.log(added)).toContain("client node started");
    expect(await api(cluster.urls[added]!, "POST", "/api/v1/batch/set-keys", { a: "1" })).toMatchObject({
      status: 200,
    });
  });

  it.each([
    ["ends without a stop", ""],
    ["is killed", 'process.kill(process.pid, "SIGKILL")'],
    ["is killed with its process group", 'process.kill(-process.pid, "SIGKILL")'],
    ["is killed while a node is paused", 'process.kill(pid, "SIGSTOP"); process.kill(process.pid, "SIGKILL")'],
    ["is killed while no node runs", 'await cluster.kill(0); process.kill(process.pid, "SIGKILL")'],
  ])("leaves no process and no directory if the test %s", async (_, ending) => {
    const TMPDIR = mkdtempSync(join(tmpdir(), "dister-leftovers-"));
    onTestFinished(() => rmSync(TMPDIR, { recursive: true }));
    const script = `
      import { readdirSync } from "node:fs";
      import { startTestCluster } from "@dister/daemon/testing";
      const cluster = await startTestCluster(1);
      const pid = cluster.pid(0);
      console.log(JSON.stringify({ pid, directories: readdirSync(process.env.TMPDIR).length }));
      ${ending}`;
    const command = [process.execPath, "--conditions=@dister/source", "--input-type=module", "--eval", script];
    const { stdout } = await new Child(command, { cwd: import.meta.dirname, env: { TMPDIR }, detached: true }).ended;
    const { pid, directories } = JSON.parse(stdout);
    expect(directories).toBe(1);
    await until(async () => !isRunning(pid) && readdirSync(TMPDIR).length === 0);
  });
});

describe("reservePorts", () => {
  it("returns ports that refuse connections, and that a server can take repeatedly", async () => {
    const [port] = (await reservePorts(1)) as [number];
    for (let round = 0; round < 2; round++) {
      await expect(once(connect(port, "127.0.0.1"), "connect")).rejects.toMatchObject({ code: "ECONNREFUSED" });
      const server = createServer().listen(port, "127.0.0.1");
      await once(server, "listening");
      await once(server.close(), "close");
    }
  });

  it("returns ports that the system assigns to no other server", async () => {
    // Linux chooses among 7,000 ports, so 28 of these servers would get one that is not reserved properly.
    const reserved = new Set(await reservePorts(100));
    for (let i = 0; i < 2_000; i++) {
      const server = createServer().listen(0, "127.0.0.1");
      await once(server, "listening");
      const address = server.address();
      server.close();
      expect(typeof address === "object" && reserved.has(address!.port)).toBe(false);
    }
  });
});
