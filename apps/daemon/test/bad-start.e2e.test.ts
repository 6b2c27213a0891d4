import { spawnSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePorts, until, withFlags } from "@dister/testing/internal";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { api, type Daemon, type Ended, startDaemon } from "./daemons.ts";

let directory: string;
let ports: [number, number, number];
const running = new Set<Daemon>();

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "dister-start-"));
  ports = (await reservePorts(3)) as [number, number, number];
});
afterEach(async () => {
  await Promise.all([...running].map((daemon) => daemon.signal("SIGKILL")));
  running.clear();
  rmSync(directory, { recursive: true, force: true });
});

function start(...args: string[]): Daemon {
  return startWithin([], ...args);
}

/** Starts a node through another program. */
function startWithin(program: readonly string[], ...args: string[]): Daemon {
  const [raft, repl, apiPort] = ports;
  const own = [`--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${apiPort}`, `--SavePath=${directory}/data`];
  const daemon = startDaemon(withFlags(["--MinNode=1", "--Ip=127.0.0.1", ...own], args), directory, {}, program);
  running.add(daemon);
  void daemon.ended.then(() => running.delete(daemon));
  return daemon;
}

async function started(...args: string[]): Promise<Daemon> {
  const daemon = start(...args);
  const url = `http://127.0.0.1:${ports[2]}`;
  await until(
    async () => (await api(url, "GET", "/health/ready")).status === 200,
    () => daemon.output,
  );
  return daemon;
}

/** Waits for the end of a failed start, which prints one line. */
async function refused(daemon: Daemon): Promise<Ended> {
  const ended = await daemon.ended;
  expect(ended.stderr.trimEnd().split("\n")).toHaveLength(1);
  return ended;
}

describe("a start with an invalid configuration exits with 78 and a one-line error", () => {
  it("for an unknown key, with a suggestion", async () => {
    writeFileSync(join(directory, "dister.json"), '{ "Gruop": "x" }');
    const ended = await refused(start());
    expect(ended).toMatchObject({
      code: 78,
      stderr: "disterd: unknown configuration key Gruop. Did you mean Group?\n",
    });
  });

  it("for a name in Listen that resolves to loopback", async () => {
    // To Node.js, 127.1 is a name. The system resolves it without a hosts file.
    const ended = await refused(start("--Listen=127.1", "--Insecure=true"));
    expect(ended).toMatchObject({ code: 78, stderr: expect.stringMatching(/resolves to 127\.0\.0\.1.*Listen/) });
  });

  it("for a SavePath that is a file", async () => {
    writeFileSync(join(directory, "data"), "");
    const ended = await refused(start());
    expect(ended).toMatchObject({ code: 78 });
    expect(ended.stderr).toContain(join(directory, "data"));
  });

  it("for peer ports open to the network, with the available protections", async () => {
    // The start fails before it opens a port.
    const ended = await refused(start("--Listen=0.0.0.0"));
    expect(ended.code).toBe(78);
    for (const key of ["Listen", "Secret", "Tls", "Insecure: true"]) expect(ended.stderr).toContain(key);
  });

  it("for a missing SecretFile", async () => {
    const ended = await refused(start(`--SecretFile=${directory}/none`));
    expect(ended).toMatchObject({
      code: 78,
      stderr: expect.stringContaining(`invalid SecretFile: got ${directory}/none`),
    });
  });
});

describe("a start with a temporary problem exits with 1 and a one-line error", () => {
  it("for each of the three ports if it is in use", async () => {
    for (const [position, name] of ["raft", "repl", "api"].entries()) {
      const taken = createServer();
      await new Promise<void>((resolve) => taken.listen(ports[position], "127.0.0.1", resolve));
      const ended = await refused(start());
      await new Promise((resolve) => taken.close(resolve));
      expect(ended.code).toBe(1);
      expect(ended.stderr).toContain(`Ports.${name}`);
      expect(ended.stderr).toContain(String(ports[position]));
    }
  });

  it("for a data directory in use by another process, which continues", async () => {
    const first = await started();
    ports = [...((await reservePorts(2)) as [number, number]), ports[2]].reverse() as [number, number, number];
    const second = await refused(start());
    expect(second.code).toBe(1);
    expect(second.stderr).toContain(String(first.pid));
    expect(first.process.exitCode).toBeNull();
  });

  it("for a data directory in use from another PID namespace, until that process ends", async ({ skip }) => {
    const unshare = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"];
    skip(spawnSync(unshare[0]!, [...unshare.slice(1), "true"]).status !== 0, "cannot create namespaces");
    const first = await started();
    const used = ports;
    ports = (await reservePorts(3)) as [number, number, number];
    const second = await refused(startWithin(unshare));
    expect(second.code).toBe(1);
    expect(second.stderr).toContain("in use by a process that is not visible");
    await first.signal("SIGKILL");
    ports = used;
    await started();
  });
});

describe("a start on an unusable data directory exits with 65 and a one-line error", () => {
  it("for a data directory of another group", async () => {
    await (await started()).signal("SIGTERM");
    const ended = await refused(start("--Group=other"));
    expect(ended.code).toBe(65);
    expect(ended.stderr).toContain("default.group.dister");
    expect(ended.stderr).toContain("other");
  });

  it("for a deleted log directory, because the votes of the node are lost", async () => {
    await (await started()).signal("SIGKILL");
    rmSync(join(directory, "data/dister.db/log"), { recursive: true });
    const ended = await refused(start());
    expect(ended.code).toBe(65);
    expect(ended.stderr).toContain("dister.db/log");
  });

  it("for an emptied log directory, before a new log is created", async () => {
    const daemon = await started();
    await api(`http://127.0.0.1:${ports[2]}`, "POST", "/api/v1/batch/set-keys", { some: "thing" });
    await daemon.signal("SIGTERM");
    const log = join(directory, "data/dister.db/log");
    for (const name of readdirSync(log)) if (name !== "lock") rmSync(join(log, name));
    const ended = await refused(start());
    expect(ended.code).toBe(65);
    expect(ended.stderr).toMatch(/log is missing, including the votes.*dister node reset.*dister\.db/);
    expect(ended.stdout).not.toContain("node started");
  });

  it("for a damaged log if neither the database nor another voter has the entries, and deletes nothing", async () => {
    const daemon = await started();
    const url = `http://127.0.0.1:${ports[2]}`;
    for (let i = 0; i < 5; i++) await api(url, "POST", "/api/v1/batch/set-keys", { [`key${i}`]: "x".repeat(2_000) });
    await daemon.signal("SIGKILL");
    const log = join(directory, "data/dister.db/log");
    const file = join(log, readdirSync(log).find((name) => name.endsWith(".dlog"))!);
    const { openSync, readFileSync, writeSync, closeSync } = await import("node:fs");
    const at = readFileSync(file).indexOf("xxxxxxxxxxxxxxxx");
    const descriptor = openSync(file, "r+");
    writeSync(descriptor, "?", at + 700);
    closeSync(descriptor);
    for (const suffix of ["", "-wal", "-shm"])
      rmSync(join(directory, `data/dister.db/state.db${suffix}`), { force: true });
    const before = readFileSync(file);
    const ended = await refused(start());
    expect(ended.code).toBe(65);
    expect(ended.stderr).toContain(file);
    // The log is truncated before the damage, and a copy keeps every byte.
    expect(readFileSync(`${file}.damaged`).equals(before)).toBe(true);
    expect((await refused(start())).code).toBe(65);
    expect(readFileSync(`${file}.damaged`).equals(before)).toBe(true);
  });
});

describe("a running node", () => {
  it.each<[what: string, change: (data: string) => void]>([
    ["the data directory is removed", (data) => rmSync(data, { recursive: true, force: true })],
    ["the log is removed", (data) => rmSync(join(data, "log"), { recursive: true, force: true })],
    [
      "the database is replaced",
      (data) => {
        copyFileSync(join(data, "state.db"), join(data, "copy"));
        renameSync(join(data, "copy"), join(data, "state.db"));
      },
    ],
  ])("stops with an error that names the file if %s", async (_what, change) => {
    const daemon = await started();
    change(join(directory, "data/dister.db"));
    const ended = await daemon.ended;
    expect(ended.code).toBe(1);
    expect(ended.stderr).toMatch(/stopped after a fatal error: .*dister\.db.* was removed or replaced/);
  });

  it("closes a peer connection with invalid data, and continues", async () => {
    const daemon = await started();
    const { connect } = await import("node:net");
    const closed = (port: number, bytes: Buffer | string): Promise<void> =>
      new Promise((resolve) => {
        const socket = connect(port, "127.0.0.1", () => socket.write(bytes));
        socket.on("error", () => {});
        socket.on("close", () => resolve());
        socket.resume();
      });
    const noise = Buffer.from(Array.from({ length: 4_096 }, (_, i) => (i * 167 + 13) % 256));
    const hugeLength = Buffer.alloc(64, 0xff);
    for (const port of ports.slice(0, 2)) {
      await closed(port, "GET / HTTP/1.1\r\nHost: x\r\n\r\n");
      await closed(port, noise);
      await closed(port, hugeLength);
    }
    const url = `http://127.0.0.1:${ports[2]}`;
    expect(await api(url, "POST", "/api/v1/batch/set-keys", { still: "here" })).toMatchObject({ status: 200 });
    expect(daemon.process.exitCode).toBeNull();
  });

  it("stops gracefully despite idle API connections and incomplete requests", async () => {
    const daemon = await started();
    const { connect } = await import("node:net");
    const open = (bytes: string): Promise<void> =>
      new Promise((resolve) => {
        const socket = connect(ports[2], "127.0.0.1", () => socket.write(bytes, () => resolve()));
        socket.on("error", () => {});
      });
    await open("");
    await open("POST /api/v1/batch/set-keys HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n");
    await open(
      "POST /api/v1/batch/set-keys HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 9\r\n\r\n{",
    );
    expect(await daemon.signal("SIGTERM")).toMatchObject({ code: 0, signal: null });
  });

  it.each([
    ["hangs", false, "the stop did not finish within 8 s"],
    ["is interrupted", true, "SIGTERM during the stop"],
  ])("says why it exits if its stop %s, and keeps the acknowledged writes", async (_case, isRepeated, reason) => {
    const hang =
      "import { Server } from 'node:net'; process.on('SIGTERM', () => { Server.prototype.close = () => {} })";
    const preload = `NODE_OPTIONS=--import=data:text/javascript,${encodeURIComponent(hang)}`;
    const daemon = startWithin(["env", preload]);
    const url = `http://127.0.0.1:${ports[2]}`;
    await until(async () => (await api(url, "POST", "/api/v1/batch/set-keys", { color: "blue" })).status === 200);
    daemon.process.kill("SIGTERM");
    await until(() => daemon.output.includes('"stopping"'));
    if (isRepeated) daemon.process.kill("SIGTERM");
    expect(await daemon.ended).toMatchObject({ code: 1, stderr: expect.stringContaining(reason) });
    await started();
    expect(await api(url, "GET", "/api/v1/values/color")).toMatchObject({ data: "blue" });
  });

  it("prints its version and its help", async () => {
    const version = startDaemon(["--version"], directory);
    const help = startDaemon(["--help"], directory);
    expect((await version.ended).stdout).toMatch(/^disterd \d+\.\d+\.\d+/);
    expect((await help.ended).stdout).toContain("MinNode");
  });
});
