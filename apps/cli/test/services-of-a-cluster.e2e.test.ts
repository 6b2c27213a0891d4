import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestCluster, type TestCluster } from "@dister/daemon/testing";
import { eventually } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

const directory = mkdtempSync(join(tmpdir(), "dister-cluster-"));
let cluster: TestCluster;
let urls: readonly string[];
/** The servers of the instances a, b, and c. */
let servers: Server[];
let file: string;

beforeAll(async () => {
  cluster = await startTestCluster(3);
  ({ urls } = cluster);
  servers = await Promise.all(["a", "b", "c"].map(() => listening()));
  file = join(directory, "web.json");
  const instances = servers.map((server, i) => ({ ...instanceAt(server, "abc"[i]!), tags: i === 1 ? ["blue"] : [] }));
  writeFileSync(file, JSON.stringify({ name: "web", instances }));
  return cluster.stop;
});
afterAll(() => {
  for (const server of servers) server.close();
  rmSync(directory, { recursive: true, force: true });
});

async function listening(): Promise<Server> {
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return server;
}

function instanceAt(server: Server, id: string) {
  const { port } = server.address() as { port: number };
  return { id, host: "127.0.0.1", port, checks: [{ type: "tcp", intervalMs: 200, timeoutMs: 1_000 }] };
}

/** Runs a command against a node. */
async function dister(argv: readonly string[], node = 0): Promise<{ code: number; out: string; err: string }> {
  const io = new Capture({ DISTER_URL: urls[node] });
  const code = await run(argv, io);
  return { code, out: io.out, err: io.err };
}

/** A follower: its process, name, and position in `urls`. */
async function follower(): Promise<{ pid: number; name: string; node: number }> {
  const node = ((await cluster.leader()) + 1) % urls.length;
  return { pid: cluster.pid(node)!, name: `node${node + 1}`, node };
}

const counts = async (): Promise<string> => (await dister(["service", "ls"])).out.split("\n")[1]!.replace(/ +/g, " ");

describe("service commands on a running cluster", () => {
  test("an added instance becomes passing after its checks succeed", async () => {
    expect(await dister(["service", "add", file], 1)).toMatchObject({ code: 0, out: "ok\n" });
    await eventually(async () => expect(await counts()).toBe("web tcp 3 3 0 0 0 0 0 0"));
    const { out } = await dister(["service", "checks", "web"], 2);
    expect(out).toMatch(/^a 1 \(tcp\) +passing +\S+Z +node\d +passing +\d+\.\d\d ms +\d+ +connected$/m);
  });

  test("no node chooses a drained instance, and every node shows its state", async () => {
    const drained = await dister(["service", "drain", "web", "b", "--wait", "20s"]);
    expect(drained).toMatchObject({
      code: 0,
      out: "b of web is draining (acknowledged by 3 of 3 nodes and callers)\n",
    });
    // All nodes have acknowledged, so each one has the new state immediately.
    for (const node of [0, 1, 2]) {
      const { out } = await dister(["service", "get", "web", "--table"], node);
      expect(out).toMatch(/^web: 2 of 3 eligible$/m);
      expect(out).toMatch(/^b +127\.0\.0\.1:\d+ +draining +100 +blue +\S+Z$/m);
      const { out: picked } = await dister(["balance", "web", "--explain", "--count", "3"], node);
      expect(picked).toMatch(/^b +127\.0\.0\.1:\d+ +100 +0 +excluded: draining$/m);
    }
    expect(await counts()).toBe("web tcp 3 2 0 0 0 1 0 0");
  });

  test("an instance keeps its mode when it is registered again, until drain --off", async () => {
    const shown = join(directory, "shown.json");
    writeFileSync(shown, (await dister(["service", "get", "web"])).out);
    expect(await dister(["service", "add", shown])).toMatchObject({ code: 0 });
    expect(await counts()).toBe("web tcp 3 2 0 0 0 1 0 0");
    expect(await dister(["service", "drain", "web", "b", "--maintenance", "--wait", "0"])).toMatchObject({ code: 0 });
    expect(await counts()).toBe("web tcp 3 2 0 0 0 0 1 0");
    const back = await dister(["service", "drain", "web", "b", "--off", "--wait", "20s"]);
    expect(back).toMatchObject({ code: 0, out: expect.stringContaining("b of web is back in service") });
    expect(await counts()).toBe("web tcp 3 3 0 0 0 0 0 0");
  });

  test("drain lists a suspended node as pending", async () => {
    const { pid, name, node } = await follower();
    const other = (node + 1) % 3;
    process.kill(pid, "SIGSTOP");
    try {
      const late = await dister(["service", "drain", "web", "c", "--wait", "300ms", "--timeout", "20s"], other);
      expect(late).toMatchObject({ code: 7, err: "" });
      expect(late.out).toBe(
        `c of web is draining (acknowledged by 2 of 3 nodes and callers; pending after 300ms: ${name})\n`,
      );
    } finally {
      process.kill(pid, "SIGCONT");
    }
  });

  test("add keeps instances of other files, --replace removes them, and rm removes a service with its last instance", async () => {
    const more = join(directory, "more.json");
    writeFileSync(more, JSON.stringify({ name: "web", instances: [instanceAt(servers[0]!, "d")] }));
    expect(await dister(["service", "add", more])).toMatchObject({ code: 0, out: "ok\n" });
    const { out } = await dister(["service", "get", "web", "--json"]);
    const ids = (JSON.parse(out) as { data: { instances: { id: string }[] } }).data.instances.map(({ id }) => id);
    expect(ids).toEqual(["a", "b", "c", "d"]);
    const rm = ["service", "rm", "web", "--instance"];
    expect(await dister([...rm, "c", "--instance", "x"])).toMatchObject({ code: 0, out: "ok, 1 of 2 existed\n" });
    expect(await dister(["service", "add", more, "--replace"])).toMatchObject({ code: 0, out: "ok\n" });
    expect((await dister(["service", "get", "web", "--table"])).out).toContain("of 1 eligible");
    expect(await dister([...rm, "d"])).toMatchObject({ code: 0, out: "ok\n" });
    expect(await dister(["service", "get", "web"])).toMatchObject({ code: 4, err: "ERROR: no service named 'web'\n" });
  });

  test("service checks has a row for each check of an instance", async () => {
    const listed = join(directory, "listed.json");
    const instances = [
      { ...instanceAt(servers[0]!, "a"), checks: [{ type: "tcp" }, { id: "app", type: "ttl", ttlMs: 600_000 }] },
      { id: "b", checks: [] },
    ];
    writeFileSync(listed, JSON.stringify({ name: "listed", instances }));
    await dister(["service", "add", listed]);
    const { out } = await dister(["service", "checks", "listed"]);
    expect(out).toMatch(/^listed\n\nId .*\na 1 \(tcp\) .*\na app \(ttl\) .*not checked yet\nb +passing .*no checks\n$/);
  });

  test("errors name the missing service or instance, or the invalid field", async () => {
    const wrong = join(directory, "wrong.json");
    writeFileSync(wrong, JSON.stringify({ name: "web", instances: [{ id: "a", host: "h", port: "http" }] }));
    expect(await dister(["service", "add", wrong])).toMatchObject({
      code: 1,
      err: expect.stringMatching(
        /^ERROR: invalid 0\.instances\.0\.port \(service "web", instance "a"\): got "http", expected a port/,
      ),
    });
    expect(await dister(["service", "drain", "web", "a"])).toMatchObject({
      code: 4,
      err: "ERROR: service 'web' has no instance 'a'\n",
    });
    expect(await dister(["service", "checks", "web"])).toMatchObject({
      code: 4,
      err: "ERROR: no service named 'web'\n",
    });
    expect(await dister(["balance", "web", "--explain"])).toMatchObject({ code: 4 });
  });
});

test("service import registers a file of Consul, and prints what it has not taken over but no secret", async () => {
  const path = join(directory, "consul.json");
  const check = { http: "http://localhost:1/", interval: "1h", header: { Authorization: ["s3cret"] } };
  writeFileSync(path, JSON.stringify({ service: { name: "imported", port: 1, token: "s3cret", check } }));
  for (const [flags, status] of [
    [["--dry-run"], 404],
    [[], 200],
  ] as const) {
    const io = new Capture({ DISTER_URL: urls[0] });
    expect(await run(["service", "import", path, "--address", "127.0.0.2", ...flags], io)).toBe(0);
    expect(JSON.parse(io.out)).toMatchObject([
      { instances: [{ id: "imported@127.0.0.2", checks: [{ headers: "******" }] }] },
    ]);
    expect(io.err).toBe("not imported: service.token\n");
    expect((await fetch(`${urls[0]}/api/v1/services/imported`)).status).toBe(status);
  }
});
