import { readFileSync } from "node:fs";
import type { Client } from "@dister/client";
import { problemsOf, readApplication, type Trial, type Version } from "@dister/deploy/internal/browser";
import { parseRunState, statePath } from "@dister/deploy/internal/instance";
import { deployKeys } from "@dister/model/deploys";
import { RESERVED_PREFIX } from "@dister/model/keys";
import { CANARY_SERVICES, type InstanceEvent, NEVER_MS, type SeenTrial, type StoredValue } from "./evidence.ts";
import { type Fleet, SERVICES, type Service } from "./fleet.ts";
import type { Traffic } from "./traffic.ts";

/** Records every version and trial, and each time that an instance comes into use or is drained. */
export class Observer {
  readonly stored: StoredValue[] = [];
  readonly instances: InstanceEvent[] = [];
  readonly trials: SeenTrial[] = [];
  readonly #trialsByService = new Map<Service, SeenTrial>();
  /** The keys of the versions in `stored`. */
  readonly #recorded = new Set<string>();
  readonly #client: Client;
  readonly #traffic: Traffic;

  /** @param traffic - is told the addresses of the proxies. */
  constructor(client: Client, traffic: Traffic) {
    this.#client = client;
    this.#traffic = traffic;
  }

  async run(signal: AbortSignal): Promise<void> {
    await Promise.all([this.#watchKeys(signal), ...SERVICES.map((service) => this.#watchService(service, signal))]);
  }

  /** Returns how the programs, their state files, and the cluster differ from a state in which all use the stored versions. */
  async differences(fleet: Fleet): Promise<string[]> {
    const found: string[] = [];
    const events = fleet.events();
    for (const service of SERVICES) {
      const application = await readApplication(this.#client, service);
      const { runId, variables } = application.head!.current;
      if (application.trialIndex !== 0) found.push(`${service} has a trial`);
      found.push(...problemsOf(application).map(({ title }) => title));
      const ids = fleet.running(events.filter((event) => event.service === service));
      const machines = fleet.machines.filter((machine) => machine.service === service);
      const count = machines.reduce((sum, machine) => sum + machine.count, 0);
      if (ids.length !== count) found.push(`${service} has ${ids.length} processes, expected ${count}`);
      const listed = application.instances.map(({ id, state }) => (state === "passing" ? id : `${id} ${state}`));
      const running = new Set(events.filter(({ id }) => ids.includes(id)).map(({ instance }) => instance));
      const got = listed.sort().join();
      const expected = [...running].sort().join();
      if (got !== expected) found.push(`${service} has the instances ${got}, expected ${expected}`);
      for (const id of ids) {
        const used = events.find((event) => event.id === id)?.setting?.NAME;
        if (used !== variables["NAME"]) found.push(`${id} of ${service} uses ${used}, expected ${variables["NAME"]}`);
      }
      for (const { name } of machines) {
        const state = parseRunState(
          readFileSync(statePath(fleet.stateDirectory, { service, type: "web", name }), "utf8"),
        );
        if (state?.localState?.head?.current.runId !== runId) found.push(`${name} has not saved the current version`);
      }
    }
    return found;
  }

  /** Returns what the cluster has, and the watch has not shown yet. */
  async backlog(): Promise<string[]> {
    const found = this.trials.filter(({ toMs }) => toMs === NEVER_MS).map(({ name }) => `the end of ${name}`);
    for (const service of SERVICES) {
      for await (const { key } of this.#client.kv.list(deployKeys(service).versions))
        if (!this.#recorded.has(key)) found.push(key);
    }
    return found.map((what) => `the watch lacks ${what}`);
  }

  /** The end of a trial erases its changes, so a watch that is behind at that moment continues with a new state. */
  async #watchKeys(signal: AbortSignal): Promise<void> {
    for await (const { entries, changes } of this.#client.watchState({ prefix: RESERVED_PREFIX }, { signal })) {
      for (const service of SERVICES) {
        const keys = deployKeys(service);
        if (changes === undefined && !entries.has(keys.trial)) this.#recordTrial(service, undefined);
        for (const event of changes ?? entries.values()) {
          const text = event.type === "put" ? (event.value as string) : undefined;
          if (event.key === keys.trial)
            this.#recordTrial(service, text === undefined ? undefined : (JSON.parse(text) as Trial));
          if (text === undefined || !event.key.startsWith(keys.versions) || this.#recorded.has(event.key)) continue;
          const { at, variables, kind } = JSON.parse(text) as Version;
          this.#recorded.add(event.key);
          this.stored.push({
            atMs: Date.parse(at),
            service,
            name: variables["NAME"]!,
            isRollback: kind === "rollback",
          });
        }
      }
    }
  }

  #recordTrial(service: Service, trial: Trial | undefined): void {
    // The message of a rollout is the name of its value. A restart has a name of its own there.
    const name = trial?.version.message;
    let seen = this.#trialsByService.get(service);
    if (seen?.toMs === NEVER_MS && seen.name !== name) seen.toMs = Date.now();
    if (name === undefined) return;
    if (seen?.toMs !== NEVER_MS) {
      seen = { service, name, fromMs: Date.now(), toMs: NEVER_MS, hasSwitched: false };
      this.#trialsByService.set(service, seen);
      this.trials.push(seen);
    }
    const steps = Object.values(trial!.steps);
    seen.hasCompared ||= steps.includes("compare");
    seen.hasSwitched ||= steps.includes("switch");
  }

  /** A failed check and the end of a lease do not begin a gap: other faults, and a busy machine, cause them too. */
  async #watchService(service: string, signal: AbortSignal): Promise<void> {
    let atMs = 0;
    for await (const event of this.#client.watch({ service }, { signal })) {
      if (event.type !== "instance" || event.instance === null) continue;
      const { id, host, port, tags, state } = event.instance;
      if (CANARY_SERVICES.includes(service)) this.#traffic.sendTo(id, `http://${host}:${port}/work`);
      const member = tags![0]!;
      // Increasing, because the order is exact.
      atMs = Math.max(Date.now(), atMs + 1);
      if (state === "draining") this.instances.push({ atMs, member, type: "ending" });
      else if (event.instance.inUse) this.instances.push({ atMs, member, type: "serving" });
      else if (state === "critical") this.instances.push({ atMs, member, type: "failed" });
    }
  }
}
