import type { Client, KvRecord } from "@dister/client";
import { isRolloutKey, parseTrial, type Trial } from "@dister/model";
import { isInUse } from "@dister/types";
import {
  CANARY_SERVICES,
  type InstanceEvent,
  NEVER_MS,
  type SeenTrial,
  type Setting,
  type StoredValue,
} from "./evidence.ts";
import { type Fleet, SERVICE_KEYS } from "./fleet.ts";
import type { Traffic } from "./traffic.ts";

/** Longer than any fault of the nodes. */
const HISTORY_MS = 60_000;

/** Records every value and trial of the keys, and each time that an instance comes into use or is drained. */
export class Observer {
  readonly stored: StoredValue[] = [];
  readonly instances: InstanceEvent[] = [];
  readonly trials: SeenTrial[] = [];
  readonly #trialsByKey = new Map<string, SeenTrial>();
  readonly #recordedIndexes = new Map<string, number>();
  readonly #client: Client;
  readonly #traffic: Traffic;

  /** @param traffic - is told the addresses of the proxies. */
  constructor(client: Client, traffic: Traffic) {
    this.#client = client;
    this.#traffic = traffic;
  }

  async run(signal: AbortSignal): Promise<void> {
    const services = Object.keys(SERVICE_KEYS).map((service) => this.#watchService(service, signal));
    await Promise.all([this.#watchKeys(signal), ...services]);
  }

  /** Returns how the programs and the cluster differ from a state in which all use the stored values. */
  async differences(fleet: Fleet): Promise<string[]> {
    const found: string[] = [];
    const names = new Map<string, string>();
    for await (const { key, value } of this.#client.kv.list()) {
      if (key.endsWith("@trial")) found.push(`${key} exists`);
      if (!isRolloutKey(key)) names.set(key, (JSON.parse(value as string) as Setting).NAME);
    }
    for (const [key, name] of names) {
      if (this.stored.findLast((value) => value.key === key)?.name !== name) found.push(`the watch lacks ${name}`);
    }
    for (const { name, toMs } of this.trials) if (toMs === NEVER_MS) found.push(`the watch lacks the end of ${name}`);
    const events = fleet.events();
    for (const [service, key] of Object.entries(SERVICE_KEYS)) {
      const ids = fleet.running(events.filter((event) => event.service === service));
      const count = fleet.machines.reduce((sum, machine) => sum + (machine.service === service ? machine.count : 0), 0);
      if (ids.length !== count) found.push(`${service} has ${ids.length} processes, expected ${count}`);
      const { instances = [] } = (await this.#client.services.get(service)) ?? {};
      const listed = instances.map((instance) =>
        isInUse(instance) ? instance.id : `${instance.id} ${instance.state}`,
      );
      const running = new Set(events.filter(({ id }) => ids.includes(id)).map(({ instance }) => instance));
      const [got, expected] = [listed.sort().join(), [...running].sort().join()];
      if (got !== expected) found.push(`${service} has the instances ${got}, expected ${expected}`);
      for (const id of ids) {
        const used = events.findLast((event) => event.id === id && event.key === key)?.setting?.NAME;
        if (used !== names.get(key)) found.push(`${id} of ${service} uses ${used}, expected ${names.get(key)}`);
      }
    }
    return found;
  }

  /** The end of a trial erases its changes, so a watch that is behind at that moment continues with a new state. */
  async #watchKeys(signal: AbortSignal): Promise<void> {
    for await (const { entries, changes } of this.#client.watchState({ prefix: "" }, { signal })) {
      const ended = changes === undefined ? [...this.#trialsByKey.keys()].filter((key) => !entries.has(key)) : [];
      for (const key of ended) this.#recordTrial(key, undefined);
      for (const event of changes ?? entries.values()) {
        if (event.type !== "put") this.#recordTrial(event.key, undefined);
        else if (event.key.endsWith("@trial")) this.#recordTrial(event.key, parseTrial(event.value));
        else if (!isRolloutKey(event.key)) await this.#recordStored(event, signal);
      }
    }
  }

  /** Records a stored value, and the values before it that the watch has missed. */
  async #recordStored(record: KvRecord, signal: AbortSignal): Promise<void> {
    const { key } = record;
    const history = await this.#client.kv.history(key, { signal, timeoutMs: HISTORY_MS }).catch(() => undefined);
    const earlier = history?.versions.filter(({ modifyIndex }) => modifyIndex < record.modifyIndex).reverse() ?? [];
    for (const { value, modifyIndex } of [...earlier, record]) {
      if (modifyIndex <= (this.#recordedIndexes.get(key) ?? 0)) continue;
      this.#recordedIndexes.set(key, modifyIndex);
      const { NAME: name } = JSON.parse(value as string) as Setting;
      // The time of the write, because this watch can be behind those of the instances.
      const until = earlier.find(({ untilIndex }) => untilIndex === modifyIndex)?.until;
      this.stored.push({ atMs: until === undefined ? Date.now() : Date.parse(until), key, name });
    }
  }

  #recordTrial(key: string, trial: Trial | undefined): void {
    // The value of a restart is a number, and has no name.
    const name = trial && (JSON.parse(trial.value) as Partial<Setting>).NAME;
    let seen = this.#trialsByKey.get(key);
    if (seen?.toMs === NEVER_MS && seen.name !== name) seen.toMs = Date.now();
    if (name === undefined) return;
    if (seen?.toMs !== NEVER_MS) {
      seen = { name, fromMs: Date.now(), toMs: NEVER_MS, hasSwitched: false };
      this.#trialsByKey.set(key, seen);
      this.trials.push(seen);
    }
    seen.hasSwitched ||= trial!.startIds.length > 0;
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
      else if (isInUse(event.instance)) this.instances.push({ atMs, member, type: "serving" });
      else if (state === "critical") this.instances.push({ atMs, member, type: "failed" });
    }
  }
}
