import type { Registration } from "@dister/client";
import type { InstanceChange } from "@dister/types/internal";
import type { Application } from "./application.ts";
import type { Rule } from "./rules.ts";
import type { Workload } from "./workload.ts";
import { textOf, type World } from "./world.ts";

const SERVICE = "own";
/** The id that several processes use. */
const SHARED = "shared";
const START_MS = 2_000;

interface Registered {
  readonly application: Application;
  readonly id: string;
  /** Shows whose an instance is. */
  readonly port: number;
  registration?: Registration;
  mode: "active" | "draining" | "left";
  isDrained: boolean;
  hasLostAddress?: boolean;
}

/** Processes that register themselves, lose their address, drain, and leave; and an operator who removes their instances. */
export class Registrations implements Workload {
  readonly #world: World;
  readonly #registered: Registered[] = [];

  constructor(world: World) {
    this.#world = world;
    world.cluster.listeners.add((event) => {
      if (event.type === "service" && event.name === SERVICE)
        for (const change of event.instances) this.#changed(change);
    });
  }

  start(application: Application): void {
    const { client, random } = application;
    const own = this.#registered.filter((one) => one.application === application && one.mode !== "left");
    if (own.length < 2 && random.chance(0.3)) return application.spawn(() => this.#register(application));
    const id = random.pick(own)?.id ?? SHARED;
    if (id === SHARED || random.chance(0.9)) return;
    const remove = () => client.services.removeInstances({ name: SERVICE, id });
    application.spawn(async () => void (await application.await("a removal", "time-limits", remove())));
  }

  pending(): readonly [Rule, string] | undefined {
    for (const id of new Set(this.#registered.map((one) => one.id))) {
      const modes = this.#registered.filter((one) => one.id === id).map(modeOf);
      const expected = ["active", "draining"].find((mode) => modes.some((one) => one === mode)) ?? "left";
      const stored = this.#world.cluster.history.state.instance({ service: SERVICE, id });
      const got = stored === undefined || stored.expired ? "left" : stored.mode;
      if (got !== expected)
        return [
          id === SHARED && got !== "left" ? "shared-ids" : "registration",
          `${id} is ${got}, expected ${expected}`,
        ];
    }
    return undefined;
  }

  #changed({ id, instance, previous }: InstanceChange): void {
    const owner = this.#registered[Number((instance ?? previous)!.port) - 1]!;
    const { name, isRunning } = owner.application;
    // A restore can bring back an instance from before its drain, whose lease then expires.
    const hasOnlyExpired = instance?.expired && previous?.mode === "active";
    if (instance?.mode === "active" && owner.isDrained && !hasOnlyExpired)
      this.#world.fail("drained-instances", `${id} of ${name} is in use again after its drain`);
    if (id !== SHARED || modeOf(owner) !== "active") return;
    if (instance === null ? isRunning && owner.registration?.isRegistered : instance.mode === "draining")
      this.#world.fail("shared-ids", `another process has ${instance ? "drained" : "removed"} the instance of ${name}`);
  }

  async #register(application: Application): Promise<void> {
    const world = this.#world;
    const { client, host, random, name } = application;
    const port = this.#registered.length + 1;
    const startMs = host.runningMs;
    const id = random.chance(0.3) ? SHARED : `r${port}`;
    const registered: Registered = { application, id, port, mode: "active", isDrained: false };
    const address = `127.2.${port >> 8}.${port & 255}`;
    application.addresses.add(address);
    const options = { id, host: address, ttlMs: random.pick([1_000, 3_000, 15_000]) };
    this.#registered.push(registered);
    const result = await application.await("register()", "registration", client.register(SERVICE, { port }, options));
    if (host.runningMs - startMs > START_MS + 2) world.fail("registration", `register() of ${name} has taken too long`);
    if ("error" in result) return application.isClosing ? undefined : world.fail("registration", textOf(result.error));
    world.count("registrations");
    registered.registration = result.value;
    if (id !== SHARED) application.spawn(() => this.#loseAddress(registered, address));
    await this.#awkwardMoment(application, result.value);
    if (random.chance(0.6)) await this.#drain(registered, result.value);
    registered.mode = "left";
    await application.await("leave()", "registration", result.value.leave());
  }

  /** Sometimes takes an address from the machine of a process, for a while or for good. */
  async #loseAddress(registered: Registered, address: string): Promise<void> {
    const { addresses, host } = registered.application;
    const random = this.#world.simulation.random(`address ${address}`);
    for (const isLost of [true, false]) {
      if (random.chance(isLost ? 0.7 : 0.5)) return;
      await host.sleep(random.below(5_000));
      registered.hasLostAddress = isLost;
      if (isLost) addresses.delete(address);
      else addresses.add(address);
    }
  }

  /** Resolves at any time, or often soon after the registration has been lost. */
  async #awkwardMoment(application: Application, registration: Registration): Promise<void> {
    const { host, random } = application;
    const signal = application.signal();
    const chance = random.pick([0, 0.02, 0.2]);
    while (!signal.aborted && (registration.isRegistered || !random.chance(chance))) await host.sleep(100);
  }

  async #drain(registered: Registered, registration: Registration): Promise<void> {
    const world = this.#world;
    const { application, id, port } = registered;
    const { history } = world.cluster;
    registered.mode = "draining";
    world.log(`${application.name} drains ${id} with port ${port}`);
    for (let attempt = 0; attempt < 3 && !registered.isDrained; attempt++) {
      const result = await application.await("drain()", "registration", registration.drain({ waitMs: 1_000 }));
      registered.isDrained = "value" in result;
    }
    const instance = history.state.instance({ service: SERVICE, id });
    // A restore can bring back an instance, until its lease ends.
    const isInUse = instance?.mode === "active" && Number(instance.port) === port && history === world.cluster.history;
    if (registered.isDrained && isInUse && !application.isClosing)
      world.fail("drained-instances", `${id} of ${application.name} is still in use after its drain`);
    await application.sometime();
  }
}

function modeOf({ application, mode, hasLostAddress }: Registered): Registered["mode"] {
  return application.host.isAlive && !application.isClosing && !hasLostAddress ? mode : "left";
}
