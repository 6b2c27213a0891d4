// One `SupervisedInstance` in a site, whose calls to the cluster a test can watch or make fail.

import type { Registration } from "@dister/client";
import { Router } from "@dister/supervisor/internal";
import { invariantChecker, ScriptedLauncher } from "@dister/supervisor/internal/testing";
import { vi } from "vitest";
import type { OwnMachine } from "../src/instance/registrar.ts";
import { type RunState, StateKeeper } from "../src/instance/state-keeper.ts";
import { type InstanceOptions, SupervisedInstance } from "../src/instance/supervised-instance.ts";
import { Feed, MemoryDisk } from "./rollout-samples.ts";
import { Site } from "./site.ts";

const OPTIONS = { service: "shop", type: "web", id: "vm1", startId: "start", protocol: "http", overrides: {} } as const;

/** Prepares the instance `vm1` of a site, with spies on its calls to the cluster. */
export function rig(site: Site, state: RunState = {}) {
  const { clock, rng } = site;
  const link = { isCut: false };
  const client = site.cluster.connect(link);
  const lines: string[] = [];
  const log = (line: string) => void lines.push(line);
  const disk = new MemoryDisk();
  const keeper = new StateKeeper({ disk, clock, log }, state);
  const launcher = new ScriptedLauncher(clock);
  const drain = vi.fn<Registration["drain"]>().mockResolvedValue({ pending: [] } as never);
  const leave = vi.fn<(reason: unknown) => void>();
  const connection = site.cluster.connect(link);
  const register = vi.spyOn(client, "register").mockImplementation(async (...given) => {
    const registration = await connection.register(...given);
    return { ...registration, drain, leave: () => registration.leave().then(leave) };
  });
  const verdicts = new Feed<object>();
  const watch = vi.spyOn(client, "watchState");
  watch.mockImplementation((what, call) =>
    "service" in what ? (verdicts as never) : connection.watchState(what, call),
  );
  const spies = {
    register,
    drain,
    leave,
    watch,
    txn: vi.spyOn(client, "txn"),
    health: vi.spyOn(client.services, "report"),
  };
  const refused = vi.fn<(reason: unknown) => void>();
  const open = async (options: Partial<InstanceOptions> = {}, machine?: OwnMachine) => {
    const traffic = new Router(clock, { holdMs: 60_000, atDrainLimit: "cut", rng });
    const parts = {
      client,
      clock,
      rng,
      log,
      keeper,
      launcher,
      traffic,
      onPass: invariantChecker(),
      ...(machine && { machine }),
    };
    const limits = { host: "10.0.0.1", port: 3_000, weight: 100, ttlMs: 15_000, minWaitMs: 0 };
    const instance = new SupervisedInstance(parts, { ...OPTIONS, ...limits, ...options });
    void instance.refused.then(refused);
    await site.pass(3);
    return instance;
  };
  const logged = (text: string) => lines.filter((line) => line.includes(text)).length;
  const report = async () => (await site.read()).instances[0]?.report;
  return { ...spies, client, link, disk, keeper, launcher, verdicts, refused, open, logged, report };
}

/** Returns a site on which `v1` is stored, and a {@link rig} for its only instance. */
export async function ready(state?: RunState) {
  const site = await Site.running(0);
  return { site, ...rig(site, state) };
}
