import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { startTestNode, type TestNode } from "@dister/daemon/testing";
import { expect, onTestFinished, test } from "vitest";

const MAIN = fileURLToPath(new URL("../dist/dister.cjs", import.meta.url));

function dister(...argv: string[]): { status: number | null; stdout: string; stderr: string } {
  const env = { ...process.env, DISTER_URL: "http://127.0.0.1:1" };
  return spawnSync(process.execPath, ["--conditions=@dister/source", MAIN, ...argv], { env, encoding: "utf8" });
}

test("the program prints results to standard output and errors to standard error, and sets the exit code", () => {
  expect(dister("--version")).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^\d+\.\d+\.\d+\n$/),
    stderr: "",
  });
  expect(dister("kvs")).toMatchObject({
    status: 3,
    stdout: "",
    stderr: expect.stringMatching(/^ERROR: connect to local dister api failed\n/),
  });
});

/** Starts `dister watch` for a key; resolves after the program has printed the current value. */
async function watching(): Promise<{ client: TestNode["client"]; child: ChildProcess; shown: () => string }> {
  const { url, client, stop } = await startTestNode();
  onTestFinished(stop);
  await client.kv.set("color", "blue");
  const env = { ...process.env, DISTER_URL: url };
  const argv = ["--conditions=@dister/source", MAIN, "watch", "--key", "color"];
  const child = spawn(process.execPath, argv, { env, stdio: ["ignore", "pipe", "pipe"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  let shown = "";
  for (const stream of [child.stdout!, child.stderr!]) stream.on("data", (text) => (shown += String(text)));
  await once(child.stdout!, "data");
  return { client, child, shown: () => shown };
}

const CURRENT_VALUE = /^.*color : blue\n$/;

test.each(["SIGINT", "SIGTERM"] as const)("a watch exits with 0 on %s, without further output", async (signal) => {
  const { child, shown } = await watching();
  child.kill(signal);
  expect(await once(child, "exit")).toEqual([0, null]);
  expect(shown()).toMatch(CURRENT_VALUE);
});

test("a watch exits with 0 at the next change after its output pipe is closed", async () => {
  const { client, child, shown } = await watching();
  const exited = once(child, "exit");
  child.stdout!.destroy();
  await client.kv.set("color", "red");
  expect(await exited).toEqual([0, null]);
  expect(shown()).toMatch(CURRENT_VALUE);
});
