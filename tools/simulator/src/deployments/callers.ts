import type { Routing } from "@dister/supervisor";
import { type RoutedRequest, Router } from "@dister/supervisor/internal";
import type { Timer } from "@dister/types";
import type { Application } from "../applications/application.ts";
import type { World } from "../applications/world.ts";
import type { Ledger } from "./ledger.ts";
import { type SimulatedProcess, TIMING } from "./process.ts";
import { type Caller, CHECKOUT, cookieOf, type Page, type Visitors } from "./visitors.ts";

export interface CallerParts {
  readonly world: World;
  readonly ledger: Ledger;
  readonly visitors: Visitors;
}

/** The processes of an instance. */
interface CalledInstance {
  readonly processes: readonly SimulatedProcess[];
  /** Otherwise a request is a connection, of which the proxy knows nothing. */
  readonly isHttp: boolean;
  readonly onRequest: (process: SimulatedProcess) => void;
}

/** The callers of one instance. Their requests go through the real router, in place of the proxy and its sockets. */
export class Callers {
  readonly router: Router;
  isClosed = false;
  /** True once the instance has been told to run no process, after it had one. */
  wasEmptied = false;
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #visitors: Visitors | undefined;
  readonly #application: Application;
  readonly #processes: readonly SimulatedProcess[];
  /** The requests that a process is answering, and that are short enough for a drain. */
  readonly #short = new Map<RoutedRequest, SimulatedProcess>();

  /** The present attempt of each request. */
  readonly #attempts = new WeakMap<RoutedRequest, Timer>();
  readonly #onRequest: (process: SimulatedProcess) => void;
  /** The version that the proxy is told to judge. */
  #judgedId: string | undefined;

  constructor(
    { world, ledger, visitors }: CallerParts,
    application: Application,
    { processes, isHttp, onRequest }: CalledInstance,
  ) {
    this.#ledger = ledger;
    this.#visitors = isHttp ? visitors : undefined;
    this.#onRequest = onRequest;
    const { host, random } = application;
    this.#world = world;
    this.#application = application;
    this.#processes = processes;
    this.router = new Router(host.clock, { holdMs: TIMING.startTimeoutMs, atDrainLimit: "cut", rng: random });
    application.spawn(async () => {
      while (!this.isClosed) {
        this.#submit(
          random.chance(visitors.longShare) ? 5 * TIMING.drainTimeoutMs : (random.next() * TIMING.drainTimeoutMs) / 2,
        );
        await host.sleep(random.next() * visitors.pauseMs);
      }
    });
  }

  route(routing: Routing): void {
    this.#judgedId = routing.pair?.id;
    this.router.route(routing);
  }

  /** Called when a process is told to stop. */
  checkIdle(process: SimulatedProcess): void {
    if (!process.isAtFault && [...this.#short.values()].includes(process))
      this.#world.fail("no-request-lost", `${process.name} is told to stop during a request`);
  }

  #submit(durationMs: number): void {
    const startMs = this.#world.nowMs;
    const { caller, visit } = this.#visitors?.next() ?? {};
    let page = visit?.isPageLoad ? undefined : caller?.page;
    const request: RoutedRequest = {
      kind: visit && (visit.route.startsWith("GET") ? "repeatable" : "single"),
      visit,
      cancel: () => {
        this.#attempts.get(request)?.cancel();
        this.#short.delete(request);
      },
      start: (port) => {
        const process = this.#processes.find((one) => one.port === port)!;
        if (page !== undefined) this.#checkPage(page, process);
        this.#attempt(request, process, { caller, durationMs });
        // A request that has failed may go to the other version.
        page = undefined;
      },
      reject: () => this.#rejected(this.#world.nowMs - startMs),
      cut: () => {
        request.cancel!();
        this.#world.count("requests that were cut");
      },
    };
    this.router.submit(request);
    page = undefined;
  }

  /** Called for the first attempt of a request that a page has caused. */
  #checkPage({ runId, markedFor }: Page, process: SimulatedProcess): void {
    if (markedFor === undefined || markedFor !== this.#judgedId) return;
    const own = this.#processes.filter((one) => one.runId === runId && !one.isRetired);
    if (!own.some((one) => one.isPassing) || own.some((one) => one.isAtFault)) return;
    const isOld = runId !== markedFor;
    if (isOld && this.#ledger.storedAtMs(markedFor) !== undefined)
      this.#world.count("requests of old pages after the commit");
    if (isOld === (process.runId === markedFor))
      this.#world.fail(
        "page-versions",
        `${process.name} runs ${process.runId}, and gets a request from a page of ${runId}`,
      );
  }

  /** An instance that has served, and whose processes have had no defect, must hold a request for its whole time limit. */
  #rejected(waitedMs: number): void {
    const [world, processes] = [this.#world, this.#processes];
    const isSound = processes.some(({ hasPassed }) => hasPassed) && processes.every((one) => one.defectEndMs === 0);
    if (isSound && !this.isClosed && !this.wasEmptied && waitedMs < TIMING.startTimeoutMs - 1)
      world.fail("no-request-lost", `${this.#application.name} rejects a request after ${waitedMs.toFixed(0)} ms`);
    world.count("rejected requests");
  }

  #attempt(
    request: RoutedRequest,
    process: SimulatedProcess,
    { caller, durationMs }: { caller: Caller | undefined; durationMs: number },
  ): void {
    const [world, { host }] = [this.#world, this.#application];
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
      const status = this.#fails(process, request) ? 500 : 200;
      const answer = { status, isPage: request.visit?.isPageLoad };
      const isRepeated =
        process.state === "exited" ? this.router.failed(request) : !this.router.answered(request, answer);
      if (isRepeated) return world.count("repeated requests");
      if (status === 500 && isAtCanary && request.kind === "repeatable")
        world.fail("no-request-lost", `a GET has failed at the canary ${process.name}, and is not repeated`);
      world.count(process.state === "exited" ? "broken requests" : "answered requests");
      if (answer.isPage && process.state !== "exited")
        this.#showPage(caller!, process, this.router.cookieFor(request, answer));
      this.router.finish(request);
    });
    this.#attempts.set(request, timer);
  }

  #fails({ behavior: { harm }, runId }: SimulatedProcess, { visit }: RoutedRequest): boolean {
    if (harm !== "checkout") return harm === "requests";
    return visit?.route === CHECKOUT && this.#ledger.storedAtMs(runId) !== undefined;
  }

  #showPage(browser: Caller, { runId }: SimulatedProcess, cookie: string | undefined): void {
    if (cookie !== undefined) browser.cookie = cookieOf(cookie);
    browser.page = { runId, markedFor: cookie === undefined ? undefined : this.#judgedId };
  }
}
