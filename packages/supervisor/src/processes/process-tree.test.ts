import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child, eventually, hasProc, until } from "@dister/testing/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import { temporaryDirectory } from "../../test/launching.ts";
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
  const directory = mkdtempSync(join(tmpdir(), "dister-tree-"));
  const JOB = `exec 2>/dev/null; cd ${directory}; trap '${onTerm}' TERM; : > started; while [ -d ${directory} ]; do sleep 0.05; done`;
  const tree = await startTree(["sh", "-c", launcher], { env: { ...process.env, JOB }, stdin: "ignore", graceMs });
  onTestFinished(() => rmSync(directory, { recursive: true }));
  await eventually(() => expect(existsSync(join(directory, "started"))).toBe(true));
  return { tree, log: () => readFileSync(join(directory, "log"), "utf8") };
}

describe.runIf(hasProc())("a tree of processes", () => {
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

test.for([
  { file: "no-such-program", exitCode: 127, message: /no such program \(ENOENT\)$/ },
  { file: "npm start", exitCode: 127, message: /put sh -c before it$/ },
  { file: "A=1", exitCode: 127, message: /put sh -c before it$/ },
  { file: "/dev/null", exitCode: 126, message: /not executable.*\(EACCES\)$/ },
  { file: "/dev/null/a b", exitCode: 126, message: /: ENOTDIR$/ },
])("the command $file cannot be run, and has the code $exitCode", async ({ file, exitCode, message }) => {
  const started = startTree([file], { env: process.env, stdin: "ignore", graceMs: 0 });
  await expect(started).rejects.toMatchObject({ exitCode, message: expect.stringMatching(message) });
});

describe.runIf(hasProc())("the signals of a tree", () => {
  /**
   * Starts a script, and waits for its jobs. The code in `$JOB` logs signals until SIGHUP, SIGTERM, or the end of the test.
   * `./program` is a shell that does not count as a launcher, and the other files are shells that pose as launchers.
   */
  async function startScript(shell: string, script: string, jobs: readonly string[]) {
    const path = temporaryDirectory();
    for (const name of ["program", "pnpm-9.1.cjs", "node", "bun"]) symlinkSync("/bin/sh", path(name));
    for (const name of ["npm-cli.js", "run"]) writeFileSync(path(name), 'eval "$2"');
    const JOB = `exec 2>/dev/null; trap 'echo "$0 USR1" >> log' USR1; trap 'echo "$0 TERM" >> log; exit' TERM
      trap 'sleep 0.1; echo "$0 HUP" >> log; exit' HUP; : > "$0.up"; while [ -e "$0.up" ]; do sleep 0.05; done`;
    const env = { ...process.env, JOB, DISTER_TREE: "/outer" };
    const tree = await startTree([...shell.split(" "), "-c", script], {
      env,
      cwd: path(),
      stdin: "ignore",
      graceMs: 600_000,
    });
    await until(() => jobs.every((name) => existsSync(path(`${name}.up`))));
    return { tree, log: () => readFileSync(path("log"), "utf8").trim().split("\n") };
  }
  const PROGRAM = `./program -c './program -c "$JOB" worker & eval "$JOB"' main`;

  test.for(["sh", "./pnpm-9.1.cjs", "./node npm-cli.js", "./bun run"])(
    "reach the program below %s first, and its worker after its end",
    async (shell) => {
      const { tree, log } = await startScript(shell, `${PROGRAM}; :`, ["main", "worker"]);
      await tree.stop("SIGHUP");
      expect(log()).toEqual(["main HUP", "worker TERM"]);
    },
  );

  test("can be sent to the program alone", async () => {
    const { tree, log } = await startScript("sh", `${PROGRAM}; :`, ["main", "worker"]);
    tree.signalProgram("SIGUSR1");
    await eventually(log);
    await tree.stop();
    expect(log().toSorted()).toEqual(["main TERM", "main USR1", "worker TERM"]);
  });

  test("reach a nested tree only as SIGKILL, because its own supervisor passes them on", async () => {
    const nested = 'DISTER_TREE=$DISTER_TREE/inner setsid sh -c "$JOB" nested';
    const { tree, log } = await startScript("sh", `${nested} & exec sh -c "$JOB" main`, ["main", "nested"]);
    tree.signal("SIGHUP");
    await tree.exited;
    tree.signal("SIGKILL");
    await tree.ended;
    expect(log()).toEqual(["main HUP"]);
  });

  test("reach a process outside of the group also if they could come from a keyboard", async () => {
    const { tree } = await startScript("sh", `setsid sh -c ': > job.up; exec sleep 600'; :`, ["job"]);
    expect([...(await tree.processes.users())]).toEqual([process.geteuid!()]);
    tree.signal("SIGINT");
    expect(await tree.ended).toBe(128 + 2);
  });

  test("can come from an outer tree, whose mark is kept", async () => {
    const { log } = await startScript("sh", 'echo "$DISTER_TREE" > log; : > job.up', ["job"]);
    expect(log()).toEqual([expect.stringMatching(/^\/outer\/[\w-]+$/)]);
  });
});

test.runIf(hasProc())(
  "when its owner is killed, a tree gets SIGTERM, can still print, and is killed after the grace",
  async () => {
    const path = temporaryDirectory();
    const job = (onTerm: string) => `trap '${onTerm}' TERM; echo $$ > "$0"; while [ -e "$0" ]; do sleep 0.05; done`;
    const env = { POLITE: job("echo goodbye; echo farewell >&2; exit"), STUBBORN: job("") };
    const script = `const { startTree } = await import(${JSON.stringify(import.meta.resolve("./process-tree.ts"))});
      const options = { env: process.env, stdin: "ignore", output: "capture" };
      await startTree(["sh", "-c", 'sh -c "$POLITE" polite; :'], { ...options, graceMs: 20_000 });
      await startTree(["sh", "-c", 'setsid sh -c "$STUBBORN" stubborn; :'], { ...options, graceMs: 10 });
      console.log("started");`;
    const node = [process.execPath, "--conditions=@dister/source", "--input-type=module"];
    const owner = new Child([...node, "-e", script], { cwd: path(), env });
    const pidOf = (name: string) => until(() => existsSync(path(name)) && Number(readFileSync(path(name), "utf8")));
    const [pid] = await Promise.all([
      pidOf("stubborn"),
      pidOf("polite"),
      until(() => owner.output.includes("started")),
    ]);
    owner.process.kill("SIGKILL");
    await until(() => owner.output.includes("goodbye") && owner.output.includes("farewell"));
    // A process that has ended has no working directory, even before its parent has collected it.
    await until(() => !existsSync(`/proc/${pid}/cwd`));
  },
);

test.runIf(hasProc())("a tree gets its stop signal if its owner is killed while it starts the tree", async () => {
  const path = temporaryDirectory();
  const JOB = `exec 2>/dev/null; trap 'echo goodbye; exit' USR1; : > "$0"; while [ -e "$0" ]; do sleep 0.05; done`;
  const script = `import children from "node:child_process";
    import { existsSync } from "node:fs";
    const { spawn } = children;
    children.spawn = (file, args, options) => {
      const child = spawn(file, args, options);
      if (!args.includes("job")) return child;
      while (!existsSync("job"));
      process.kill(process.pid, "SIGKILL");
    };
    (await import("node:module")).syncBuiltinESMExports();
    const { startTree } = await import(${JSON.stringify(import.meta.resolve("./process-tree.ts"))});
    const options = { env: process.env, stdin: "ignore", output: "capture", graceMs: 600_000, stopSignal: "SIGUSR1" };
    await startTree(["sh", "-c", process.env.JOB, "job"], options);`;
  const node = [process.execPath, "--conditions=@dister/source", "--input-type=module"];
  const owner = new Child([...node, "-e", script], { cwd: path(), env: { JOB } });
  await until(() => owner.output.includes("goodbye"));
});
