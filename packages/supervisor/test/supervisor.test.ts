import { fileURLToPath } from "node:url";
import { eventually } from "@dister/testing/system";
import { systemClock } from "@dister/types/system";
import { expect, onTestFinished, test } from "vitest";
import { type Proposal, type SavedVersion, Supervisor, SystemLauncher, type Wanted } from "../src/index.ts";

const SERVER = `
  if (process.env.BROKEN) process.exit(3);
  require("node:http").createServer((_request, response) => response.end()).listen(process.env.PORT, process.env.HOST);`;

function proposal(label: string, variables = {}): Proposal {
  return { id: label, label, variables: { LABEL: label, ...variables } };
}

/** Supervises two real processes, and waits until they serve the version `v1`. */
async function supervise(first: Wanted = { stored: proposal("v1") }) {
  const log = (): void => {};
  const times = { checkIntervalMs: 200, checkTimeoutMs: 600_000, startTimeoutMs: 600_000, hangTimeoutMs: 600_000 };
  const launcher = new SystemLauncher(
    {
      ...{ command: [process.execPath, "-e", SERVER], cwd: fileURLToPath(new URL(".", import.meta.url)), env: {} },
      ...{ port: "free", extraPorts: [], check: { type: "http", path: "/", headers: [] } },
      ...{ checkTimeoutMs: times.checkTimeoutMs, stopSignal: "SIGTERM", stopTimeoutMs: 600_000 },
    },
    log,
  );
  const saved: SavedVersion[] = [];
  const supervisor = new Supervisor(
    { clock: systemClock, launcher, log, save: (version) => saved.push(version) },
    { ...times, drainTimeoutMs: 0, count: 2, isExclusive: false },
  );
  onTestFinished(() => supervisor.stop());
  const pids = () => supervisor.status.processes.map(({ pid }) => pid!);
  const serves = (version: string) =>
    eventually(() =>
      expect(supervisor.status.processes).toMatchObject([1, 2].map(() => ({ state: "serving", version }))),
    );
  supervisor.want(first);
  await serves("v1");
  return { supervisor, pids, serves, savedLabels: () => saved.map(({ label }) => label) };
}

test("a process that is killed is started again, and its sibling keeps running", async () => {
  const { supervisor, pids, serves } = await supervise();
  const [killed, sibling] = pids();
  process.kill(killed!, "SIGKILL");
  await eventually(() => expect(pids()).not.toContain(killed));
  await serves("v1");
  expect(supervisor.status.processes).toMatchObject([
    { restarts: 1, lastEnd: { reason: "was ended by SIGKILL" } },
    { restarts: 0, pid: sibling },
  ]);
});

test("a trial that does not start is refused, and the old processes keep running", async () => {
  const { supervisor, pids, serves } = await supervise();
  const before = pids();
  supervisor.want({ stored: proposal("v1"), trial: proposal("bad", { BROKEN: "1" }) });
  await eventually(() => expect(supervisor.status.refused).toMatchObject([{ reason: "a process exited with code 3" }]));
  await serves("v1");
  expect(pids()).toEqual(before);
});

test("a first trial that is undone stops, although no version can replace it", async () => {
  const stored = { ...proposal("v0"), problem: "RELEASE is not set" };
  const { supervisor } = await supervise({ stored, trial: proposal("v1") });
  supervisor.want({ stored });
  expect(supervisor.status.isHealthy).toBe(false);
});

test("a trial is saved only when it is committed, and the commit replaces no process", async () => {
  const { supervisor, pids, serves, savedLabels } = await supervise();
  const stored = proposal("v2");
  supervisor.want({ stored: proposal("v1"), trial: { ...stored, id: "trial", label: "trial" } });
  await serves("trial");
  expect(savedLabels()).toEqual(["v1"]);
  const before = pids();
  supervisor.want({ stored });
  await serves("v2");
  expect([pids(), savedLabels()]).toEqual([before, ["v1", "v2"]]);
});
