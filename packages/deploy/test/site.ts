// The application `shop` on a few machines: the real code of this package and of the supervisor, with scripted processes.

import type { Variables } from "@dister/model/environment";
import type { ProcessSpec, Task } from "@dister/supervisor";
import { type RoutedRequest, Router, type Visit } from "@dister/supervisor/internal";
import { invariantChecker, ScriptedLauncher } from "@dister/supervisor/internal/testing";
import { ManualClock, SeededRng } from "@dister/testing";
import type { Clock, Rng } from "@dister/types";
import type { Destination } from "../src/browser.ts";
import * as api from "../src/index.ts";
import {
  type InstanceOptions,
  type Order,
  parseRunState,
  planLocalRollback,
  StateKeeper,
  SupervisedInstance,
} from "../src/instance.ts";
import { type Link, MemoryCluster } from "./memory-cluster.ts";

export const SETTINGS: api.Settings = {
  cwd: "/srv/$RELEASE",
  soak: 6_000,
  processes: { web: { command: "server", count: 2 } },
};

/** What a machine uses of its site. A benchmark passes a real clock and a real cluster. */
interface Surroundings {
  readonly clock: Clock;
  readonly rng: Rng;
  readonly cluster: Pick<MemoryCluster, "connect">;
}

/** One `dister run`, with a disk and a launcher that outlast its restarts. */
export class Machine {
  readonly link: Link = { isCut: false };
  readonly log: string[] = [];
  /** The tasks that were started before the last boot. */
  readonly #earlierTasks: Task[] = [];
  readonly disk = { text: "{}", order: undefined as Order | undefined, isFull: false };
  /** The releases that were last pinned, kept, and linked. */
  readonly held: Partial<Record<"pinned" | "kept" | "linked", string | undefined>> = {};
  launcher: ScriptedLauncher;
  instance!: SupervisedInstance;
  router!: Router;
  readonly #site: Surroundings;
  readonly #options: Partial<InstanceOptions> & { readonly id: string };
  #link: Link = this.link;
  #isOn = { value: false };

  constructor(site: Surroundings, options: Partial<InstanceOptions> & { readonly id: string }) {
    this.#site = site;
    this.#options = options;
    this.launcher = new ScriptedLauncher(site.clock);
    this.boot();
  }

  /** The releases of its processes, such as `v1 v1`. */
  get runs(): string {
    return this.launcher.releases;
  }

  /** The variables of each run of the command `notify`. */
  get notified(): Variables[] {
    return this.#tasksNamed("notify").map(({ variables }) => variables!);
  }

  /** The release of each run of the release command. */
  get released(): string[] {
    return this.#tasksNamed("release").map(({ spec }) => spec.variables["RELEASE"]!);
  }

  #tasksNamed(name: string): Task[] {
    return [...this.#earlierTasks, ...this.launcher.tasks].filter((task) => task.name === name);
  }

  boot(): void {
    const { clock, cluster, rng } = this.#site;
    const { link, disk, held } = this;
    const isOn = { value: true };
    const { scripts, tasks, directory } = this.launcher;
    this.#earlierTasks.push(...tasks);
    this.launcher = new ScriptedLauncher(clock);
    Object.assign(this.launcher.scripts, scripts);
    this.launcher.directory = directory;
    this.#isOn = isOn;
    this.#link = {
      get isCut() {
        return link.isCut || !isOn.value;
      },
      get losesReply() {
        return link.losesReply === true;
      },
      set losesReply(loses) {
        link.losesReply = loses;
      },
    };
    const log = (line: string) => this.log.push(line);
    const files = {
      async write(text: string) {
        if (disk.isFull) throw new Error("no space left");
        if (isOn.value) disk.text = text;
      },
      readOrder: async () => (isOn.value ? disk.order : undefined),
      async removeOrder() {
        disk.order = undefined;
      },
    };
    const releases = {
      async pinRelease({ variables }: ProcessSpec) {
        held.pinned = variables["RELEASE"];
      },
      async linkRelease({ variables }: ProcessSpec) {
        held.linked = variables["RELEASE"];
      },
      async keepRelease({ variables }: ProcessSpec) {
        held.kept = variables["RELEASE"];
      },
    };
    const keeper = new StateKeeper({ disk: files, clock, log }, parseRunState(disk.text)!);
    const { id, protocol = "http" } = this.#options;
    this.router = new Router(clock, { holdMs: 60_000, atDrainLimit: "cut", rng, table: keeper.state.table });
    // A real proxy opens this port when a verification needs it.
    const observed = this.router.observed.bind(this.router);
    this.router.observed = () => ({ ...observed(), previewPort: 3_000 });
    const parts = {
      client: cluster.connect(this.#link),
      clock,
      rng,
      log,
      keeper,
      releases,
      launcher: this.launcher,
      onPass: invariantChecker(),
    };
    this.instance = new SupervisedInstance(protocol === "none" ? parts : { ...parts, traffic: this.router }, {
      service: "shop",
      type: "web",
      overrides: {},
      startId: `${id} ${rng.next()}`,
      protocol,
      host: `${id}.invalid`,
      port: protocol === "none" ? null : 3_000,
      weight: 100,
      ttlMs: 15_000,
      minWaitMs: 0,
      ...this.#options,
    });
  }

  /** The machine loses power: it no longer reaches the cluster or its disk. */
  crash(): void {
    this.#isOn.value = false;
  }

  reboot(): void {
    this.crash();
    this.boot();
  }

  /** Does what `dister rollback --local` does before it waits. */
  rollBackLocally(destination: Destination = {}): api.RollbackPlan {
    const stamp = { id: `local ${this.#site.rng.next()}`, author: "alice", at: new Date(0).toISOString() };
    const { plan, order } = planLocalRollback("shop", parseRunState(this.disk.text)!.localState!, destination, stamp);
    this.disk.order = order;
    return plan;
  }

  /** Sends calls of an API through the router. Those that reach a process of the harmful release fail. */
  serve(count: number, harmful?: string): void {
    for (let sent = 0; sent < count; sent++) this.request({ route: "POST /orders" }, (release) => release === harmful);
  }

  /**
   * Sends one request through the router, and answers it at once.
   * @returns the release that has answered, and the cookie that the caller has afterwards.
   */
  request(given: Partial<Visit>, isFailing = (_release?: string) => false) {
    const visit: Visit = {
      route: "GET /",
      isPageLoad: false,
      isFromPage: false,
      address: 1,
      browser: 0,
      cookie: undefined,
      ...given,
    };
    const result = { release: undefined as string | undefined, cookie: visit.cookie };
    const request: RoutedRequest = {
      kind: visit.isPageLoad ? "repeatable" : "single",
      visit,
      reject() {},
      cut() {},
      start: (port) => {
        const { release } = this.launcher.started[port - 1]!;
        const answer = { status: isFailing(release) ? 500 : 200, isPage: visit.isPageLoad };
        if (!this.router.answered(request, answer)) return;
        const [visitor, round, signature] = this.router.cookieFor(request, answer)?.split(/[.;]/) ?? [];
        if (signature !== undefined) result.cookie = { visitor: Number(visitor), round: Number(round), signature };
        result.release = release;
        this.router.finish(request);
      },
    };
    this.router.submit(request);
    return result;
  }
}

export class Site {
  readonly clock = new ManualClock();
  readonly rng = new SeededRng(1);
  readonly cluster = new MemoryCluster(this.clock);
  readonly machines: Machine[] = [];
  /** The connection of the operator. */
  readonly link: Link = { isCut: false };
  readonly client = this.cluster.connect(this.link);
  readonly parts = { clock: this.clock, rng: this.rng, author: "alice" };
  /** Called ten times a second. */
  onTick: () => void = () => {};

  /** Returns a site on which `v1` is stored as #1, and serves on each machine. */
  static async running(machineCount = 2, settings = SETTINGS): Promise<Site> {
    const site = new Site();
    await site.deploy({ release: "v1", settings, variables: { A: "1" } });
    for (let count = 1; count <= machineCount; count++) site.add({ id: `vm${count}` });
    await site.pass(3);
    return site;
  }

  /** What each machine runs, such as `v1 v1 | v2 v2`. */
  get runs(): string {
    return this.machines.map(({ runs }) => runs).join(" | ");
  }

  add(options: Partial<InstanceOptions> & { readonly id: string }): Machine {
    this.machines.push(new Machine(this, options));
    return this.machines.at(-1)!;
  }

  /** Gives a release the same script on all machines. */
  script(release: string, script: ScriptedLauncher["scripts"][string]): void {
    for (const { launcher } of this.machines) launcher.scripts[release] = script;
  }

  async pass(seconds: number): Promise<void> {
    for (let tick = 0; tick < seconds * 10; tick++) {
      this.onTick();
      await this.clock.pass(100, 100);
    }
  }

  async until(isTrue: () => unknown): Promise<void> {
    for (const endMs = this.clock.nowMs() + 900_000; !isTrue(); await this.pass(0.1)) {
      if (this.clock.nowMs() > endMs) throw new Error(`this did not happen within 15 minutes: ${String(isTrue)}`);
    }
  }

  /** Lets the time pass until an operation has ended. */
  async finish<T>(operation: Promise<T>): Promise<T> {
    let hasEnded = false;
    const end = () => (hasEnded = true);
    operation.then(end, end);
    await this.until(() => hasEnded);
    return await operation;
  }

  deploy(change: Omit<api.Change, "service">, options: api.DeployOptions = {}) {
    return this.finish(api.deploy(this.client, { service: "shop", ...change }, { ...this.parts, ...options }));
  }

  /** Starts a deploy, and returns once it soaks the first stage with a step. `ended` then resolves with its status. */
  async deployUntil(step: api.TrialStep, change: Omit<api.Change, "service">, options: api.DeployOptions = {}) {
    const link: Link = { isCut: false };
    let isThere = false;
    const onProgress = ({ rollout }: api.RolloutProgress): void => {
      isThere ||= rollout.phase === "soaking" && rollout.stages[api.currentStage(rollout)]!.step === step;
    };
    const running = api.deploy(
      this.cluster.connect(link),
      { service: "shop", ...change },
      { ...this.parts, ...options, onProgress },
    );
    const result = running.catch((error: api.RolloutError) => error);
    await this.until(() => isThere);
    return { link, result: () => this.finish(result), status: async () => (await this.finish(result)).rollout?.status };
  }

  rollback(options: api.RollbackOptions = {}) {
    return this.finish(api.rollback(this.client, "shop", { ...this.parts, ...options }));
  }

  reconcile(decision: api.Decision) {
    return this.finish(api.reconcile(this.client, "shop", decision, this.parts));
  }

  read() {
    return api.readWithLists(this.client, "shop");
  }

  async problems(): Promise<string[]> {
    return api.problemsOf(await this.read()).map(({ title }) => title);
  }

  /** Returns the history as lines such as `v2 #2 deploy current`. */
  async history(): Promise<string[]> {
    const entries = api.historyOf(await this.read());
    return entries.map(
      ({ release, number, kind, status }) => `${release} ${number ? `#${number}` : "-"} ${kind} ${status}`,
    );
  }
}
