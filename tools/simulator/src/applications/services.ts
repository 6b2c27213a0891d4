import type { Balancer } from "@dister/client";
import { isDisterError } from "@dister/types";
import type { ServiceChange } from "@dister/types/internal";
import { type Application, TIMEOUT_MS } from "./application.ts";
import type { History } from "./history.ts";
import { type Requests, SERVICE } from "./requests.ts";
import type { Rule } from "./rules.ts";
import type { Workload } from "./workload.ts";
import { textOf, type World } from "./world.ts";

const INSTANCES_MAX = 4;
/** Longest wait for missed changes. */
const CATCH_UP_MS = 2_000;
/** Expired instances stay in use for this time. */
const KEPT_MS = 120_000;

/** What the cluster has done with an instance. Each has an id of its own, and never returns. */
interface InstanceTimes {
  readonly registeredMs: number;
  expiredMs?: number;
}

/** Registers, drains, and removes the instances of one service, and chooses among them with balancers. */
export class Services implements Workload {
  readonly #world: World;
  readonly #requests: Requests;
  /** Share of the instances without a lease. */
  readonly #permanentShare: number;
  readonly #instances = new Map<string, InstanceTimes>();
  readonly #balancers = new Map<Balancer, Application>();
  /** The last times at which the service had no eligible instance, and at which one was drained or removed. */
  #emptyMs = 0;
  #removedMs = 0;
  #history: History;
  #count = 0;

  constructor(world: World, requests: Requests) {
    this.#world = world;
    this.#requests = requests;
    this.#permanentShare = world.simulation.random("services").pick([0, 0.3, 1]);
    this.#history = world.cluster.history;
    world.cluster.listeners.add((event) => {
      if (event.type === "service" && event.name === SERVICE) this.#changed(event);
    });
  }

  start(application: Application): void {
    const { random } = application;
    const draw = random.next();
    const hasBalancer = [...this.#balancers.values()].includes(application);
    if (draw < 0.7) this.#requests.start(application);
    else if (draw < 0.8 && !hasBalancer) application.spawn(() => this.#balance(application));
    else if (draw < 0.9 && this.#eligible().length <= random.below(INSTANCES_MAX))
      application.spawn(() => this.#add(application));
    else if (draw > 0.93) application.spawn(() => this.#remove(application));
  }

  pending(): readonly [Rule, string] | undefined {
    const eligible = this.#eligible();
    const rounds = 10 * eligible.reduce((sum, { weight }) => sum + weight, 0);
    for (const [balancer, { name, host, isClosing }] of this.#balancers) {
      if (!host.isAlive || isClosing) continue;
      const listed = balancer.instances.filter(({ lastResort }) => !lastResort).map(({ id }) => id);
      if (listed.join() !== eligible.map(({ id }) => id).join())
        return ["balancer-shares", `${name} lists the instances ${listed.join()}`];
      const chosen = Array.from({ length: rounds }, () => tryPick(balancer)).map((one) => "id" in one && one.id);
      const wrong = eligible.find(
        ({ id, weight }) => Math.abs(chosen.filter((one) => one === id).length - 10 * weight) > 2,
      );
      if (wrong !== undefined) return ["balancer-shares", `${name} gives ${wrong.id} another share than its weight`];
    }
    return undefined;
  }

  #eligible(): { id: string; weight: number }[] {
    const instances = this.#world.cluster.history.state.service(SERVICE)?.instances ?? [];
    return instances
      .filter(({ mode, expired }) => mode === "active" && !expired)
      .map(({ id, weight }) => ({ id, weight: Number(weight) }));
  }

  #changed({ instances, isExpiry }: ServiceChange): void {
    const { nowMs } = this.#world;
    for (const { id, instance, previous } of instances) {
      if (!this.#instances.has(id)) this.#instances.set(id, { registeredMs: nowMs });
      if (isExpiry && previous?.mode === "active") this.#instances.get(id)!.expiredMs ??= nowMs;
      else if (instance?.mode !== "active") this.#removedMs = nowMs;
    }
    if (this.#eligible().length === 0) this.#emptyMs = nowMs;
  }

  async #add(application: Application): Promise<void> {
    const { client, random } = application;
    const port = ++this.#count;
    // No node runs on that machine, so nothing shows whether the program of an expired instance has ended.
    const instance = { id: `i${port}`, host: "192.0.2.1", port, weight: random.pick([1, 2, 5]), checks: [] };
    const add = async (): Promise<unknown> => {
      if (random.chance(this.#permanentShare))
        return client.services.register({ name: SERVICE, instances: [instance] });
      // This lease is not renewed.
      const { lease } = await client.txn({
        then: [{ op: "put", key: `lease/${port}`, value: "" }],
        ttlMs: random.pick([2_000, 8_000]),
      });
      return client.services.register({ name: SERVICE, instances: [{ ...instance, lease: lease! }] });
    };
    await application.await("a registration", "time-limits", add());
  }

  async #remove(application: Application): Promise<void> {
    const { client, random } = application;
    const id = random.pick(this.#eligible())?.id;
    if (id === undefined) return;
    if (random.chance(0.7)) await this.#requests.drain(application, id);
    await application.await("a removal", "time-limits", client.services.removeInstances({ name: SERVICE, id }));
  }

  async #balance(application: Application): Promise<void> {
    const world = this.#world;
    const { client, host, random, name } = application;
    const startMs = world.nowMs;
    const runningMs = host.runningMs;
    const result = await application.await(
      "balancer()",
      "last-instances",
      client.balancer(SERVICE, { policy: "round-robin" }),
    );
    const tookMs = host.runningMs - runningMs;
    // Each stall starts the second wait again.
    if (tookMs > TIMEOUT_MS + CATCH_UP_MS + 2 && tookMs > world.nowMs - startMs - 1)
      world.fail("last-instances", `${name} has waited ${tookMs.toFixed(0)} ms for a balancer`);
    if ("error" in result)
      return application.isClosing ? undefined : world.fail("last-instances", textOf(result.error));
    const balancer = result.value;
    const signal = application.signal();
    this.#balancers.set(balancer, application);
    let pooled = balancer.instances;
    balancer.onChange((instances) => {
      const gone = pooled.filter(({ id }) => !instances.some((one) => one.id === id));
      pooled = instances;
      return Promise.all(gone.map(({ id }) => this.#requests.occupy(application, id)));
    });
    for (let last: string | undefined; !signal.aborted && !application.isClosing;) {
      last = this.#pick(application, balancer, last);
      const use = () => balancer.use(({ id }) => this.#requests.occupy(application, id));
      if (random.chance(0.5)) void use().catch(() => undefined);
      await host.sleep(random.next() * 1_000);
    }
    this.#balancers.delete(balancer);
    balancer.close();
  }

  /** @param last - the last choice that was not expired, which shows how much the balancer has received at least. */
  #pick({ name }: Application, balancer: Balancer, last: string | undefined): string | undefined {
    const world = this.#world;
    if (this.#history !== world.cluster.history) this.#removedMs = this.#emptyMs = world.nowMs;
    this.#history = world.cluster.history;
    const chosen = tryPick(balancer);
    world.count("id" in chosen ? (chosen.lastResort ? "expired choices" : "choices") : "failed choices");
    if ("id" in chosen) {
      if (chosen.lastResort && this.#instances.get(chosen.id)!.expiredMs === undefined)
        world.fail("expired-instances", `${name} uses ${chosen.id}, which was drained or removed`);
      return chosen.lastResort ? last : chosen.id;
    }
    const { registeredMs, expiredMs } = this.#instances.get(last ?? "") ?? {};
    if (registeredMs === undefined) return undefined;
    const message = `${name} has no instance after ${last}: ${textOf(chosen.error)}`;
    if (this.#emptyMs < registeredMs) world.fail("last-instances", message);
    else if (this.#removedMs < registeredMs && world.nowMs < (expiredMs ?? 0) + KEPT_MS)
      world.fail("expired-instances", message);
    return last;
  }
}

function tryPick(balancer: Balancer): ReturnType<Balancer["pick"]> | { error: unknown } {
  try {
    return balancer.pick();
  } catch (error) {
    if (!isDisterError(error)) throw error;
    return { error };
  }
}
