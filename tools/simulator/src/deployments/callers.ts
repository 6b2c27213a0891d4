import { type RoutedRequest, Router } from "@dister/supervisor";
import type { Timer } from "@dister/types";
import type { Application } from "../applications/application.ts";
import type { World } from "../applications/world.ts";
import { type SimulatedProcess, TIMING } from "./process.ts";

/** The callers of one instance. Their requests go through the real router, in place of the proxy and its sockets. */
export class Callers {
  readonly router: Router;
  isClosed = false;
  /** True once the instance has been told to run no process, after it had one. */
  wasEmptied = false;
  readonly #world: World;
  readonly #application: Application;
  readonly #processes: readonly SimulatedProcess[];
  /** The requests that a process is answering, and that are short enough for a drain. */
  readonly #short = new Map<RoutedRequest, SimulatedProcess>();

  /** The present attempt of each request. */
  readonly #attempts = new WeakMap<RoutedRequest, Timer>();
  readonly #onRequest: (process: SimulatedProcess) => void;

  constructor(
    world: World,
    application: Application,
    processes: readonly SimulatedProcess[],
    onRequest: (process: SimulatedProcess) => void,
  ) {
    this.#onRequest = onRequest;
    const { host, random } = application;
    this.#world = world;
    this.#application = application;
    this.#processes = processes;
    this.router = new Router(host.clock, { holdMs: TIMING.startTimeoutMs, atDrainLimit: "cut", rng: random });
    application.spawn(async () => {
      while (!this.isClosed) {
        this.#submit(random.chance(0.03) ? 5 * TIMING.drainTimeoutMs : (random.next() * TIMING.drainTimeoutMs) / 2);
        await host.sleep(random.next() * 600);
      }
    });
  }

  /** Called when a process is told to stop. */
  checkIdle(process: SimulatedProcess): void {
    if (!process.isAtFault && [...this.#short.values()].includes(process))
      this.#world.fail("no-request-lost", `${process.name} is told to stop during a request`);
  }

  #submit(durationMs: number): void {
    const startMs = this.#world.nowMs;
    const request: RoutedRequest = {
      kind: this.#application.random.pick(["repeatable", "single"] as const),
      cancel: () => {
        this.#attempts.get(request)?.cancel();
        this.#short.delete(request);
      },
      start: (port) => this.#attempt(request, port, durationMs),
      reject: () => this.#rejected(this.#world.nowMs - startMs),
      cut: () => {
        request.cancel!();
        this.#world.count("requests that were cut");
      },
    };
    this.router.submit(request);
  }

  /** An instance that has served, and whose processes have had no defect, must hold a request for its whole time limit. */
  #rejected(waitedMs: number): void {
    const [world, processes] = [this.#world, this.#processes];
    const isSound = processes.some(({ hasPassed }) => hasPassed) && processes.every((one) => one.defectEndMs === 0);
    if (isSound && !this.isClosed && !this.wasEmptied && waitedMs < TIMING.startTimeoutMs - 1)
      world.fail("no-request-lost", `${this.#application.name} rejects a request after ${waitedMs.toFixed(0)} ms`);
    world.count("rejected requests");
  }

  #attempt(request: RoutedRequest, port: number, durationMs: number): void {
    const [world, { host }] = [this.#world, this.#application];
    const process = this.#processes.find((one) => one.port === port)!;
    if (process.isToldToStop) world.fail("no-request-lost", `${process.name} gets a request after it was told to stop`);
    this.#onRequest(process);
    const isAtCanary = !process.isInUse;
    if (process.state === "starting" || process.state === "exited")
      return host.defer(() => this.router.retry(request, "refused"));
    if (durationMs < TIMING.drainTimeoutMs) this.#short.set(request, process);
    const timer = host.clock.setTimer(durationMs, () => {
      this.#short.delete(request);
      // A request at a hanging process stays open until a drain cuts it.
      if (process.state === "hanging") return;
      const status = process.behavior.harm === "requests" ? 500 : 200;
      const isRepeated =
        process.state === "exited" ? this.router.failed(request) : !this.router.answered(request, status);
      if (isRepeated) return world.count("repeated requests");
      if (status === 500 && isAtCanary && request.kind === "repeatable")
        world.fail("no-request-lost", `a GET has failed at the canary ${process.name}, and is not repeated`);
      world.count(process.state === "exited" ? "broken requests" : "answered requests");
      this.router.finish(request);
    });
    this.#attempts.set(request, timer);
  }
}
