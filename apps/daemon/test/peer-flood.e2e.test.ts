import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hasProc, reservePorts, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { api, startDaemon } from "./daemons.ts";

const OPEN_FILES = 256;

test.runIf(hasProc())("a flood of the peer ports leaves a server with few open files enough for its work", async () => {
  const directory = mkdtempSync(join(tmpdir(), "dister-flood-"));
  const [raft, repl, port] = (await reservePorts(3)) as [number, number, number];
  const args = [`--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${port}`, "--SavePath=data", "--MinNode=1"];
  const limited = ["sh", "-c", `ulimit -n ${OPEN_FILES}; exec "$0" "$@"`];
  const node = startDaemon([...args, "--Ip=127.0.0.1", "--Listen=127.0.0.1"], directory, {}, limited);
  onTestFinished(async () => {
    await node.signal("SIGKILL");
    rmSync(directory, { recursive: true });
  });
  const url = `http://127.0.0.1:${port}`;
  await until(async () => (await api(url, "GET", "/health/ready")).status === 200);

  let openCount = 2 * OPEN_FILES;
  let filesMax = 0;
  const flood = Array.from({ length: openCount }, async (_, at) => {
    const socket = connect({ host: "127.0.0.1", port: at % 2 ? raft : repl, localAddress: `127.0.1.${1 + (at % 8)}` });
    await once(socket.resume(), "close").catch(() => undefined);
    openCount--;
    filesMax = Math.max(filesMax, readdirSync(`/proc/${node.process.pid}/fd`).length);
  });
  await until(() => openCount < OPEN_FILES / 2, "the server has closed most connections");
  expect((await api(url, "PUT", "/api/v1/keys/a", { value: "1" })).status).toBe(200);
  await Promise.all(flood);
  expect(filesMax).toBeLessThan(0.75 * OPEN_FILES);
});
