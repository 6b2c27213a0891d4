import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestDirectory } from "../src/testing/test-directory.ts";

/** A node never connects to loopback for this, so the instances need addresses in a network of their own. */
const UNSHARE = ["unshare", "--map-root-user", "--net"];
const NETWORK = "ip link set lo up; ip address add 192.0.2.1/24 dev lo";
const canRun = spawnSync(UNSHARE[0]!, [...UNSHARE.slice(1), "sh", "-ec", NETWORK]).status === 0;

async function findingsOf(program: string, ...args: string[]): Promise<unknown[]> {
  const directory = new TestDirectory();
  onTestFinished(() => directory.remove());
  const scenario = [process.execPath, join(import.meta.dirname, program), ...args];
  const child = directory.run([...UNSHARE, "sh", "-ec", `${NETWORK}; exec "$@"`, "sh", ...scenario], {});
  const { code, stdout, stderr } = await child.ended;
  expect(code, stderr).toBe(0);
  return stdout
    .trim()
    .split("\n")
    .map((line): unknown => JSON.parse(line));
}

test.runIf(canRun)(
  "without a majority, a server, a client node, and their libraries leave out a dead instance",
  async () => {
    const findings = await findingsOf("outage-scenario.ts");
    const both = ["192.0.2.1", "192.0.2.2"];
    const usual = {
      library: both,
      dns: both,
      balance: both,
      isStale: false,
      metric: "dister_corrected_instances 0",
      acceptedCount: 0,
    };
    const corrected = {
      library: ["192.0.2.1"],
      dns: ["192.0.2.1"],
      balance: ["192.0.2.1"],
      isStale: true,
      corrections: { count: 1, instances: [{ service: "web", id: "192.0.2.2", reason: "portClosed" }] },
      metric: "dister_corrected_instances 1",
      acceptedCount: 0,
    };
    const back = { ...corrected, isStale: false, corrections: { ...corrected.corrections, isUpToDate: true } };
    const started = { started: ["192.0.2.1"] };
    const refusal = expect.stringMatching(/only to its own token.*"corrected answers"/);
    const withoutServers = {
      library: ["192.0.2.1"],
      ...started,
      corrections: corrected.corrections,
      callers: [],
      refusals: [refusal, refusal],
    };
    expect(findings).toEqual([
      usual,
      usual,
      corrected,
      corrected,
      started,
      started,
      back,
      back,
      started,
      started,
      usual,
      usual,
      withoutServers,
    ]);
  },
);

test.runIf(canRun)("a recovered server leaves out the dead instance from its first answer", async () => {
  const both = { dns: ["192.0.2.1", "192.0.2.2"], acceptedCount: 0 };
  const living = { library: ["192.0.2.1"], dns: ["192.0.2.1"], balance: ["192.0.2.1"] };
  expect(await findingsOf("recovery-scenario.ts")).toMatchObject([
    both,
    { ...living, isStale: true },
    { ...living, isStale: false },
    both,
  ]);
});

test.runIf(canRun)("nodes that were all down leave out the dead instance from their first answers", async () => {
  const atAllNodes = (...hosts: string[]): string[][] => [hosts, hosts, hosts];
  expect(await findingsOf("restart-scenario.ts")).toEqual([
    { dns: atAllNodes("192.0.2.1") },
    { balance: atAllNodes("192.0.2.1") },
    { library: atAllNodes("192.0.2.1") },
    { beforeLeader: atAllNodes("192.0.2.1") },
    { alone: ["192.0.2.1"] },
    // A quick restart is no outage, and the cluster cannot know that an instance without a check is dead.
    { afterRestart: atAllNodes("192.0.2.1", "192.0.2.2") },
  ]);
});

test.runIf(canRun).each(["restart", "recover"])(
  "after a %s, the server finds the machine that has died meanwhile, long before its lease ends",
  async (way) => {
    expect(await findingsOf("blackout-scenario.ts", way)).toEqual(["passing", "critical"]);
  },
);
