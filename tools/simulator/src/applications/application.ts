import { type Client, connect } from "@dister/client";
import type { Lease, LogId } from "@dister/types";
import { DEFAULT_PORTS } from "@dister/types/internal";
import type { Random } from "../simulation/random.ts";
import { hostAt } from "./cluster.ts";
import type { Connection, Route } from "./connection.ts";
import { Host } from "./host.ts";
import { SimulatedPlatform, UNUSED_TOKEN } from "./platform.ts";
import type { Rule } from "./rules.ts";
import { textOf, type World } from "./world.ts";

export const TIMEOUT_MS = 10_000;
/** The promised times after which a silent socket is closed: while a reply is due, and otherwise. */
const DUE_MS = 3_500;
const SILENT_MS = 5_500;
/** The same for the handshake with the only node, at the next tick of the client. */
const OPENING_MS = TIMEOUT_MS + 500;

/** The first election is over before this time. */
const BOOTSTRAPPED_MS = 2_500;

/** A promise of the client that the application awaits. */
interface Awaited {
  readonly what: string;
  /** The rule that it violates if it never ends. */
  readonly rule: Rule;
}

/** A process with one client, and the rules for the client as a whole. */
export class Application {
  readonly name: string;
  readonly host: Host;
  readonly client: Client;
  readonly random: Random;
  /** Those to the URLs of the client. */
  readonly routes: readonly Route[];
  readonly awaited = new Set<Awaited>();
  /** The leases that it has got and not released, by id. */
  readonly leases = new Map<LogId, AbortSignal>();
  /** Ends each activity that would last for ever. */
  readonly endings = new Set<() => void>();
  /** The IP addresses of its machine. */
  readonly addresses = new Set(["127.0.0.1"]);
  isClosing = false;
  readonly #world: World;
  readonly #platform: SimulatedPlatform;
  /** Longest time for which a watch can remain on a dead connection. */
  readonly silentMs: number;
  #checkedMs: number;

  /**
   * @param routes - from its machine to every address of the cluster.
   * @param secret - its token, if the cluster has tokens.
   */
  constructor(world: World, name: string, routes: readonly Route[], secret?: string) {
    const random = world.simulation.random(name);
    const first = random.below(routes.length);
    const count = random.chance(0.25) ? 1 : routes.length;
    const positions = Array.from({ length: count }, (_, at) => (first + at) % routes.length);
    this.name = name;
    this.random = random;
    this.routes = positions.map((position) => routes[position]!);
    this.host = new Host(world.simulation, name, (error) => {
      world.fail("background-errors", `${name} has thrown from a timer or a socket: ${textOf(error)}`);
    });
    this.#world = world;
    this.#checkedMs = this.host.runningMs;
    this.#platform = new SimulatedPlatform({ host: this.host, cluster: world.cluster, routes, random });
    const urls = positions.map((position) => `http://${hostAt(position)}:${DEFAULT_PORTS.api}`);
    const transport = random.chance(0.25) ? "http" : "websocket";
    this.silentMs = transport === "http" ? 2 * TIMEOUT_MS + 2_000 : SILENT_MS + 2_000;
    const token = secret ?? (transport === "http" ? UNUSED_TOKEN : "");
    const onError = (error: Error): void => {
      world.log(`${name} reports ${textOf(error)}`);
      if (random.chance(0.2)) throw new Error("a bug in onError");
    };
    world.log(`${name} connects to ${urls.join(", ")} by ${transport}`);
    const components = { ...this.#platform.components, ownAddresses: () => [...this.addresses] };
    this.client = connect({ urls, transport, token, timeoutMs: TIMEOUT_MS, onError, platform: components });
  }

  get connections(): Connection[] {
    const all = this.routes.flatMap(({ connections }) => [...connections]);
    return all.filter(({ name }) => name.startsWith(`${this.name}-`));
  }

  /** False while nothing can be expected of it. */
  get isRunning(): boolean {
    return this.host.isAlive && !this.host.isPaused;
  }

  /** Starts a function of the application, which handles the errors of the client itself. */
  spawn(activity: () => Promise<void>): void {
    this.host.defer(() => void activity().catch((error: unknown) => this.#world.simulation.fail(error as Error)));
  }

  /** Awaits a promise of the client, which must keep the process alive meanwhile. */
  async await<T>(what: string, rule: Rule, promise: Promise<T>): Promise<{ value: T } | { error: unknown }> {
    const awaited = { what, rule };
    this.awaited.add(awaited);
    const result = await promise.then(
      (value) => ({ value }),
      (error: unknown) => ({ error }),
    );
    this.awaited.delete(awaited);
    if ("error" in result) this.#world.log(`${this.name} ${what}: ${textOf(result.error)}`);
    else this.#world.count("results");
    return result;
  }

  /** Returns a signal that aborts at a random moment: often in the middle of a call, sometimes only when the run ends. */
  signal(): AbortSignal {
    const controller = new AbortController();
    const abort = (): void => {
      this.endings.delete(abort);
      controller.abort();
    };
    this.endings.add(abort);
    if (this.random.chance(0.8))
      this.host.clock.setTimer(this.random.next() * this.random.pick([10, 1_000, 30_000]), abort);
    return controller.signal;
  }

  /** Resolves when a {@link signal} would abort. */
  sometime(): Promise<void> {
    return new Promise((resolve) => this.signal().addEventListener("abort", () => resolve()));
  }

  /** True if its nodes have been usable since a time, and for so long before it that it has left every dead connection. */
  hasNodesSince(startMs: number): boolean {
    const sinceMs = Math.max(BOOTSTRAPPED_MS, startMs - this.silentMs);
    return startMs > BOOTSTRAPPED_MS && this.routes.every(({ disturbedMs }) => disturbedMs < sinceMs);
  }

  /** Returns a function that is true as long as this process has not been paused, and all its nodes have been usable. */
  undisturbed(): () => boolean {
    const startMs = this.#world.nowMs;
    const runningMs = this.host.runningMs;
    return () =>
      this.isRunning &&
      this.host.runningMs - runningMs > this.#world.nowMs - startMs - 1 &&
      this.routes.every(({ disturbedMs }) => disturbedMs < startMs - SILENT_MS);
  }

  /** Called at short intervals. */
  check(): void {
    if (!this.isRunning) return;
    const world = this.#world;
    const platform = this.#platform;
    const elapsedMs = this.host.runningMs - this.#checkedMs;
    this.#checkedMs = this.host.runningMs;
    for (const socket of platform.sockets) {
      const isOpeningOnlyNode = this.routes.length === 1 && socket.calls.has(0);
      const isLate = isOpeningOnlyNode
        ? socket.silentMs > OPENING_MS
        : socket.silentMs > SILENT_MS || socket.dueMs > DUE_MS;
      if (isLate)
        world.fail("silent-connections", `${this.name} has waited for ${socket.silentMs.toFixed(0)} ms on a socket`);
      if (socket.calls.size > 0) socket.silentMs += elapsedMs;
      if ([...socket.calls.values()].includes(false)) socket.dueMs += elapsedMs;
    }
    if (platform.keepAliveCount > 0) return;
    const [awaited] = this.awaited;
    if (awaited !== undefined) world.fail("keep-alive", `${this.name} would exit during ${awaited.what}`);
    if ([...this.leases.values()].some(({ aborted }) => !aborted))
      world.fail("keep-alive", `${this.name} would exit with a lease`);
  }

  checkIdle(): void {
    if (this.#platform.keepAliveCount > 0) this.#world.fail("keep-alive", `${this.name} is idle and would not exit`);
  }

  async close(): Promise<void> {
    if (this.isClosing) return;
    const world = this.#world;
    const platform = this.#platform;
    const isUndisturbed = this.undisturbed();
    const leases = [...this.leases].filter(([, { aborted }]) => !aborted);
    this.isClosing = true;
    world.log(`${this.name} closes`);
    if ("error" in (await this.await("close()", "close", this.client.close())))
      world.fail("close", "close() has rejected");
    const isReachable = isUndisturbed();
    await new Promise<void>(this.host.defer);
    const left = {
      timers: platform.timers.size,
      sockets: platform.sockets.size,
      requests: platform.requestCount,
      "reasons to stay alive": platform.keepAliveCount,
      [`calls (${[...this.awaited][0]?.what})`]: this.awaited.size,
      "signals of leases": [...this.leases.values()].filter(({ aborted }) => !aborted).length,
      leases: isReachable ? leases.filter(([id]) => isRenewable(world.cluster.history.state.lease(id))).length : 0,
    };
    for (const [what, count] of Object.entries(left)) {
      if (count > 0) world.fail("close", `${this.name} has ${count} ${what} after close()`);
    }
    world.count("closed clients");
  }

  crash(hasPower: boolean): void {
    this.host.isAlive = false;
    for (const connection of this.connections) {
      if (!hasPower) connection.lose("both");
      connection.client.close();
    }
  }
}

/** A lease from before a restore ends only with its TTL. */
function isRenewable(lease: Lease | undefined): boolean {
  return lease !== undefined && !lease.isInherited;
}
