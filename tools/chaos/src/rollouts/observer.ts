import type { Client } from "@dister/client";
import { isRolloutKey } from "@dister/model";
import { isInUse } from "@dister/types";
import type { InstanceEvent, Setting, StoredValue } from "./evidence.ts";
import { type Fleet, SERVICE_KEYS } from "./fleet.ts";

/** Longer than any fault of the nodes. */
const HISTORY_MS = 60_000;

/** Records every value of the keys, and each time that an instance comes into use or is drained. */
export class Observer {
  readonly stored: StoredValue[] = [];
  readonly instances: InstanceEvent[] = [];
  readonly #client: Client;

  constructor(client: Client) {
    this.#client = client;
  }

  async run(signal: AbortSignal): Promise<void> {
    await Promise.all([
      this.#watchKeys(signal),
      this.#watchService("free", signal),
      this.#watchService("fixed", signal),
    ]);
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
    const events = fleet.events();
    for (const [service, keys] of Object.entries(SERVICE_KEYS)) {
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
      for (const [id, key] of ids.flatMap((one) => keys.map((name) => [one, name] as const))) {
        const used = events.findLast((event) => event.id === id && event.key === key)?.setting?.NAME;
        if (used !== names.get(key)) found.push(`${id} of ${service} uses ${used}, expected ${names.get(key)}`);
      }
    }
    return found;
  }

  async #watchKeys(signal: AbortSignal): Promise<void> {
    for await (const event of this.#client.watch({ prefix: "" }, { signal })) {
      if (event.type === "compacted") throw new Error("the watch of the keys has missed changes");
      if (event.type !== "put" || isRolloutKey(event.key)) continue;
      const { NAME: name } = JSON.parse(event.value as string) as Setting;
      // The time of the write, because this watch can be behind those of the instances.
      const history = await this.#client.kv
        .history(event.key, { signal, timeoutMs: HISTORY_MS })
        .catch(() => undefined);
      const until = history?.versions.find(({ untilIndex }) => untilIndex === event.modifyIndex)?.until;
      this.stored.push({ atMs: until === undefined ? Date.now() : Date.parse(until), key: event.key, name });
    }
  }

  /** A failed check and the end of a lease do not begin a gap: other faults, and a busy machine, cause them too. */
  async #watchService(service: string, signal: AbortSignal): Promise<void> {
    let atMs = 0;
    for await (const event of this.#client.watch({ service }, { signal })) {
      if (event.type !== "instance" || event.instance === null) continue;
      const { tags, state } = event.instance;
      const member = tags![0]!;
      // Increasing, because the order is exact.
      atMs = Math.max(Date.now(), atMs + 1);
      if (state === "draining") this.instances.push({ atMs, member, type: "ending" });
      else if (isInUse(event.instance)) this.instances.push({ atMs, member, type: "serving" });
      else if (state === "critical") this.instances.push({ atMs, member, type: "failed" });
    }
  }
}
