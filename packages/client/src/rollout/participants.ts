// Reads who takes part in a rollout: the instances of its service, and those of other services that follow the same key.

import { parseReport, reportKey, reportsPrefix, servicesFollowing, type TrialReport, trialKey } from "@dister/model";
import { DisterError, isDisterError } from "@dister/types";
import type { Caller, CallOptions } from "../connection/caller.ts";
import { Kv } from "../kv/kv.ts";
import type { Service } from "../services/instances.ts";
import { servicesClient } from "../services/services.ts";
import { type PlannedChange, type RolloutInstance, rolloutInstances } from "./rollout-stages.ts";

/** The services of one rollout, as they were found at its start. */
export class Participants {
  readonly #caller: Caller;
  readonly #key: string;
  /**
   * The names of the services that take part: first the service for which the rollout was started, and then the other services
   * whose instances use the key that is rolled out.
   */
  readonly #names: readonly string[];
  /** All services that the token can read, as they were at the start of the rollout. */
  readonly #atStart: readonly Service[];

  /**
   * Finds the services that take part in a rollout: the given service, and all others whose instances use the key that is rolled
   * out.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`; `DISTER_ERR_DENIED` if the token cannot read one of these services.
   */
  static async find(
    caller: Caller,
    { service, key }: Pick<PlannedChange, "service" | "key">,
    call: CallOptions,
  ): Promise<Participants> {
    const services = servicesClient(caller);
    await services.checks(service, call);
    const all = await services.listReadable({ ...call, consistency: "linearizable" });
    // Detect services that follow the key but are hidden from this token: `dister run` subscribes with the name
    // `run:SERVICE@HOST`.
    const { followers } = await caller.call("follower.list", { query: { k: trialKey(key) } }, call);
    const named = new Map(followers.map((follower) => [/^run:(.+)@[^@]*$/.exec(follower.name)?.[1], follower]));
    for (const [name, { address, token }] of named) {
      if (name === undefined) continue;
      await services.get(name, call).catch((error: unknown) => {
        if (!isDisterError(error, "DISTER_ERR_DENIED")) return;
        const source = `A subscriber at ${address}, with the token ${token}, claims to belong to ${name}`;
        const message = `${name} also follows ${key} and must take part in its rollout. Give this token the rule "service:read ${name}". ${source}`;
        throw new DisterError(error.code, error.details, { message });
      });
    }
    return new Participants(caller, key, [...new Set([service, ...servicesFollowing(key, all)])], all);
  }

  private constructor(caller: Caller, key: string, names: readonly string[], atStart: readonly Service[]) {
    this.#caller = caller;
    this.#key = key;
    this.#names = names;
    this.#atStart = atStart;
  }

  /** Returns the present state of all instances. Those of another service have ids of the form `SERVICE/ID`. */
  async read(call: CallOptions): Promise<RolloutInstance[]> {
    const [own, ...others] = await Promise.all(this.#names.map((name) => this.#readService(name, call)));
    const following = others.flat().filter(({ report }) => report !== undefined);
    return [...own!, ...following.map((instance) => ({ ...instance, id: `${instance.service}/${instance.id}` }))];
  }

  /**
   * Returns the instances of uninvolved services that have become critical since the start, as `SERVICE/ID`. They may call the
   * changed service, and so be harmed by the change.
   */
  async harmedBystanders(call: CallOptions): Promise<string[]> {
    const idsIn = (services: readonly Service[], wanted: string): string[] =>
      services
        .filter(({ name }) => !this.#names.includes(name))
        .flatMap(({ name, instances }) =>
          instances.flatMap(({ id, state }) => (state === wanted ? `${name}/${id}` : [])),
        );
    const passed = new Set(idsIn(this.#atStart, "passing"));
    return idsIn(await servicesClient(this.#caller).listReadable(call), "critical").filter((id) => passed.has(id));
  }

  /**
   * Reads the instances of one service, then their check results, and last the keys in which `dister run` reports on each
   * instance's processes. `dister run` writes in the opposite order, so a failure seen in the first two reads always comes with
   * the process output that explains it.
   */
  async #readService(name: string, call: CallOptions): Promise<RolloutInstance[]> {
    const services = servicesClient(this.#caller);
    const found = await services.get(name, { ...call, consistency: "linearizable" });
    const results = await services.checks(name, call).catch((error: unknown) => {
      if (!isDisterError(error, "DISTER_ERR_SERVICE_NOT_FOUND")) throw error;
    });
    const instances = rolloutInstances(
      { service: name, key: this.#key },
      found?.instances ?? [],
      results?.instances ?? [],
    );
    if (!instances.some(({ report }) => report !== undefined)) return instances;
    const seen = new Map<string, TrialReport | undefined>();
    try {
      for await (const { key, value } of new Kv(this.#caller, "").list(reportsPrefix(name), call)) {
        seen.set(key, parseReport(value)?.trial);
      }
    } catch (error) {
      // Ignore a denied read if no instance can run a canary. The reports would then only add the last output of a failed
      // process.
      if (!isDisterError(error, "DISTER_ERR_DENIED") || instances.some(({ report }) => report?.canCompare)) throw error;
    }
    return instances.map((instance) => ({ ...instance, seen: seen.get(reportKey(name, instance.id)) }));
  }
}
