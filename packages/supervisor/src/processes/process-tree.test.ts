import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually } from "@dister/testing/system";
import { describe, expect, onTestFinished, test } from "vitest";
import { startTree } from "./process-tree.ts";

/** Ways to start a job, after which the first process does not wait for it or dies before it. */
const LAUNCHERS = [
  'sh -c "$JOB"; echo done',
  'sh -c "$JOB" &',
  'setsid sh -c "$JOB" &',
  'env -u DISTER_TREE sh -c "$JOB" &',
  'env -u DISTER_TREE setsid sh -c "$JOB"; echo done',
];

/** Starts a job that handles SIGTERM with `onTerm`, and waits until it runs. */
async function startJob(launcher: string, onTerm: string, graceMs = 60_000) {
  const folder = mkdtempSync(join(tmpdir(), "dister-tree-"));
  const JOB = `exec 2>/dev/null; cd ${folder}; trap '${onTerm}' TERM; : > started; while [ -d ${folder} ]; do sleep 0.05; done`;
  const tree = await startTree(["sh", "-c", launcher], { env: { ...process.env, JOB }, stdin: "ignore", graceMs });
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await eventually(() => expect(existsSync(join(folder, "started"))).toBe(true));
  return { tree, log: () => readFileSync(join(folder, "log"), "utf8") };
}

describe.runIf(process.platform === "linux")("a tree of processes", () => {
  test.each(LAUNCHERS)("%s ends after its job, which gets one SIGTERM", async (launcher) => {
    const { tree, log } = await startJob(launcher, "echo term >> log; sleep 0.2; echo clean >> log; exit");
    void tree.stop();
    await tree.stop();
    expect(log()).toBe("term\nclean\n");
  });

  test.each(LAUNCHERS)("%s is killed after the grace if its job ignores SIGTERM", async (launcher) => {
    const { tree } = await startJob(launcher, "", 10);
    expect(await tree.stop()).toBe(await tree.exited);
  });

  test("is killed after the last time of killAfter", async () => {
    const { tree } = await startJob('setsid sh -c "$JOB"; echo done', "");
    tree.killAfter(600_000);
    tree.killAfter(10);
    expect(await tree.ended).toBe(128 + 9);
  });

  test("does not include another tree of this process", async () => {
    const first = await startJob('setsid sh -c "$JOB" &', "exit");
    const second = await startJob('setsid sh -c "$JOB" &', "echo term >> log; exit");
    await first.tree.stop();
    expect(second.log).toThrow("ENOENT");
    await second.tree.stop();
    expect(second.log()).toBe("term\n");
  });
});
