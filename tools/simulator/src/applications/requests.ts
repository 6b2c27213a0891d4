import { LIMITS } from "@dister/types";
import type { Application } from "./application.ts";
import type { History } from "./history.ts";
import type { World } from "./world.ts";

export const SERVICE = "web";
/** Less than the limit by the precision of the observation. */
const ABSENCE_MS = LIMITS.subscriberAbsenceMsMax - 300;

/** One call of `fetch`. */
interface ServiceRequest {
  readonly application: Application;
  readonly isRepeatable: boolean;
  readonly hasStream: boolean;
  readonly tried: Set<string>;
  isSent: boolean;
  /** The instance whose response it awaits. */
  at?: string | undefined;
}

/** A drain that has ended with nothing pending. */
interface Drain {
  readonly history: History;
  readonly startMs: number;
  /** The applications that it had to wait for. */
  readonly connected: readonly Application[];
}

/** Requests to the instances of a service with `fetch`, and the drains that must wait for them. */
export class Requests {
  readonly #world: World;
  readonly #open = new Set<ServiceRequest>();
  /** When each application has last had an acknowledgment open at a node, and since when it has never lacked one for long. */
  readonly #presence = new Map<Application, { lastMs: number; sinceMs: number }>();
  /** Calls and pools that use an instance through a balancer. */
  readonly #uses = new Set<Pick<ServiceRequest, "application" | "at">>();
  readonly #drained = new Map<string, Drain>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Called at short intervals. */
  check(applications: readonly Application[]): void {
    const { nowMs, cluster } = this.#world;
    for (const application of applications) {
      if (!cluster.servers.some(({ transport }) => transport?.hasAcknowledgment(application.name))) continue;
      const { lastMs = Number.NEGATIVE_INFINITY, sinceMs = nowMs } = this.#presence.get(application) ?? {};
      this.#presence.set(application, { lastMs: nowMs, sinceMs: nowMs - lastMs > ABSENCE_MS ? nowMs : sinceMs });
    }
  }

  /** Returns a running application with a `fetch` that has not ended. Such a call can keep its process alive. */
  findUnfinished(): Application | undefined {
    return [...this.#open].find(({ application }) => application.host.isAlive)?.application;
  }

  start(application: Application): void {
    const { client, random } = application;
    const method = random.pick(["GET", "PUT", "POST"]);
    const hasStream = method !== "GET" && random.chance(0.2);
    const request: ServiceRequest = {
      application,
      hasStream,
      isRepeatable: method !== "POST",
      tried: new Set(),
      isSent: false,
    };
    const fetch = client.createFetch({ fetch: (url, init) => this.#send(request, new URL(url as URL), init) });
    const init = hasStream ? { method, body: new ReadableStream(), duplex: "half" as const } : { method };
    this.#open.add(request);
    // Not as a call of the client: the `fetch` of the platform keeps the process alive, and `close` does not wait for it.
    const end = (): void => void this.#open.delete(request);
    fetch(`http://${SERVICE}/`, init).then(end, end);
  }

  /** Uses an instance for some time, as a call of gRPC does, or a pool that is closing. */
  async occupy(application: Application, id: string): Promise<void> {
    const use = { application, at: id };
    this.#uses.add(use);
    await application.host.sleep(application.random.next() * 3_000);
    this.#uses.delete(use);
  }

  async drain(application: Application, id: string): Promise<void> {
    const world = this.#world;
    const startMs = world.nowMs;
    const { history } = world.cluster;
    const options = { waitMs: application.random.pick([3_000, 15_000, 15_000]), minWaitMs: 0 };
    this.#stallCaller(application);
    const call = application.client.services.setMode({ name: SERVICE, id, mode: "draining" }, options);
    const result = await application.await(`the drain of ${id}`, "time-limits", call);
    if ("error" in result || result.value.propagation?.pending.length !== 0 || history !== world.cluster.history)
      return;
    const connected = [...this.#presence]
      .filter(
        ([{ isClosing }, { sinceMs, lastMs }]) => !isClosing && sinceMs < startMs && world.nowMs - lastMs < ABSENCE_MS,
      )
      .map(([one]) => one);
    const busy = [...this.#open, ...this.#uses].find(
      (one) => one.at === id && one.application.host.isAlive && connected.includes(one.application),
    );
    world.log(`${id} is drained`);
    world.count("complete drains");
    if (busy !== undefined)
      world.fail("drains", `the drain of ${id} has ended during a request of ${busy.application.name}`);
    this.#drained.set(id, { history, startMs, connected });
  }

  /** By chance, a pause would rarely be long enough for a drain to end without its process. */
  #stallCaller(draining: Application): void {
    const { random } = draining;
    const caller = random.pick([...this.#open])?.application;
    if (caller === undefined || caller === draining || !caller.isRunning || random.chance(0.4)) return;
    this.#world.log(`${caller.name} stalls`);
    caller.host.pause(random.between(4_000, 9_000), "timers");
    // As the pings of a node do in a longer pause.
    if (random.chance(0.7)) for (const connection of caller.connections) connection.node.close();
    for (let count = 0; count < 3; count++) caller.host.clock.setTimer(0, () => this.start(caller));
  }

  async #send(request: ServiceRequest, url: URL, init: RequestInit | undefined): Promise<Response> {
    const { host, random, name } = request.application;
    const id = `i${url.port}`;
    this.#world.count("requests to instances");
    this.#world.log(`${name} sends a request to ${id}`);
    if (url.hostname === SERVICE || new Headers(init?.headers).has("authorization"))
      this.#world.fail("fetch-secrets", `${name} sends its token or the name of the service to ${url.href}`);
    this.#checkRetry(request, id);
    this.#checkDrain(request.application, id);
    const outcome = random.pick(["ok", "ok", "ok", "ok", "503", "reset", "refused"]);
    request.tried.add(id);
    request.isSent ||= outcome !== "refused";
    request.at = id;
    await host.sleep(random.next() * random.pick([5, 200, 3_000]));
    request.at = undefined;
    if (outcome === "ok" || outcome === "503") return new Response(null, { status: outcome === "ok" ? 200 : 503 });
    throw new TypeError("fetch failed", { cause: { syscall: outcome === "refused" ? "connect" : "read" } });
  }

  #checkRetry({ application, tried, hasStream, isSent, isRepeatable }: ServiceRequest, id: string): void {
    if (tried.has(id) || (hasStream && tried.size > 0) || (isSent && !isRepeatable))
      this.#world.fail(
        "fetch-retries",
        `${application.name} repeats a request at ${id} after ${[...tried].join(", ")}`,
      );
  }

  #checkDrain(application: Application, id: string): void {
    const drain = this.#drained.get(id);
    if (drain?.history !== this.#world.cluster.history || application.isClosing) return;
    const message = `${application.name} sends a request to ${id} after its drain`;
    if (drain.connected.includes(application)) this.#world.fail("drains", message);
    else if (application.hasNodesSince(drain.startMs)) this.#world.fail("stalls", message);
  }
}
