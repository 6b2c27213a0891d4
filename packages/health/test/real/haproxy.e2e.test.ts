import { once } from "node:events";
import { createServer, type Server, type ServerResponse } from "node:http";
import { until } from "@dister/testing/internal";
import { NO_LOGGER, STATUS, type Status } from "@dister/types";
import type { Check } from "@dister/types/internal";
import { systemClock, systemRng } from "@dister/types/system";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { CheckScheduler, type CheckTarget, type StatusDecision } from "../../src/index.ts";
import { type ProbedType, probeFor } from "../../src/internal.ts";
import { definedCheck } from "../defined-check.ts";
import { deadPort } from "../servers.ts";
import { installed, type RealServer, startServer } from "./process.ts";
import { haproxy } from "./recipes.ts";

const { alive, dead } = STATUS;
const TIMEOUT_MS = 1_500;

/** A small application behind the proxy. `/ready` always succeeds; `serves` controls all other requests. */
class Application {
  serves: "at once" | "slowly" | "never" = "at once";
  #server: Server | undefined;
  #port = 0;

  get port(): number {
    return this.#port;
  }

  async start(): Promise<void> {
    // Nothing else may get it while the application is stopped.
    this.#port ||= await deadPort();
    this.#server = createServer((request, response) => this.#answer(request.url!, response));
    this.#server.listen(this.#port, "127.0.0.1");
    await once(this.#server, "listening");
  }

  async stop(): Promise<void> {
    const closed = once(this.#server!, "close");
    this.#server!.close();
    this.#server!.closeAllConnections();
    await closed;
  }

  #answer(path: string, response: ServerResponse): void {
    if (path === "/ready" || this.serves === "at once") response.end("well\n");
    else if (this.serves === "slowly") setTimeout(() => response.end("well\n"), TIMEOUT_MS / 10);
  }
}

interface Target extends CheckTarget {
  readonly type: ProbedType;
  readonly node: Check;
}

/** Checks of the proxy by a scheduler. Its decisions immediately become the current status. */
class Watch {
  readonly decisions: StatusDecision[] = [];
  readonly #targets: Target[];
  readonly #scheduler: CheckScheduler<Target>;

  constructor(port: number) {
    const target = (type: ProbedType, fields: object): Target => {
      const node = definedCheck(type, { timeoutMs: TIMEOUT_MS, ...fields });
      const pace = { intervalMs: 100, timeoutMs: TIMEOUT_MS, rise: 1, fall: 2 };
      return { key: type, definedIndex: 1, ...pace, status: dead, type, node };
    };
    this.#targets = [
      target("http", { url: `http://127.0.0.1:${port}/`, contains: "well" }),
      target("tcp", { host: "127.0.0.1", port }),
    ];
    this.#scheduler = new CheckScheduler<Target>({
      clock: systemClock,
      rng: systemRng,
      logger: NO_LOGGER,
      prober: ({ type, node }, signal) => probeFor(type, node)(signal),
      onChange: (decision) => this.#decided(decision),
    });
    this.#scheduler.update(this.#targets);
  }

  /** The current statuses and their reasons. */
  get statuses(): Record<string, [Status | null, string | undefined]> {
    const last = (key: string) => this.decisions.findLast((decision) => decision.key === key)?.output;
    return Object.fromEntries(this.#targets.map(({ key, status }) => [key, [status, last(key)]]));
  }

  async becomes(type: ProbedType, status: Status): Promise<void> {
    await until(() => this.statuses[type]![0] === status);
  }

  /** Waits until this number of further checks of each type have ended. */
  async checks(count: number): Promise<void> {
    const wanted = this.#targets.map(({ key }) => [key, this.#count(key) + count] as const);
    await until(() => wanted.every(([key, least]) => this.#count(key) >= least));
  }

  stop(): void {
    this.#scheduler.stop();
  }

  #count(key: string): number {
    return this.#scheduler.report(key)!.checks;
  }

  #decided(decision: StatusDecision): void {
    this.decisions.push(decision);
    const at = this.#targets.findIndex(({ key }) => key === decision.key);
    this.#targets[at] = { ...this.#targets[at]!, status: decision.status };
    this.#scheduler.update(this.#targets);
  }
}

const isMissing = installed(haproxy([])) === undefined;

describe.skipIf(isMissing)("web and tcp checks of a real HAProxy in front of two applications", () => {
  const applications = [new Application(), new Application()];
  const [one, two] = applications as [Application, Application];
  let proxy: RealServer;
  let watch: Watch;
  beforeAll(async () => {
    for (const application of applications) await application.start();
    proxy = await startServer(haproxy(applications.map(({ port }) => port)));
    watch = new Watch(proxy.port);
  });
  afterAll(async () => {
    watch?.stop();
    await proxy?.end();
    for (const application of applications) await application.stop();
  });

  test("web and tcp are up", async () => {
    await watch.becomes("http", alive);
    await watch.becomes("tcp", alive);
    expect(watch.statuses).toEqual({ http: [alive, "status 200"], tcp: [alive, "connected"] });
  });

  test("nothing changes if one application stops, because the proxy uses the other one", async () => {
    const before = watch.decisions.length;
    await one.stop();
    await watch.checks(10);
    expect(watch.decisions.slice(before)).toEqual([]);
  });

  test("without applications, web is down with the 503 of the proxy, and tcp is up", async () => {
    await two.stop();
    await watch.becomes("http", dead);
    await watch.checks(5);
    expect(watch.statuses).toEqual({ http: [dead, "status 503"], tcp: [alive, "connected"] });
    await one.start();
    await watch.becomes("http", alive);
    await two.start();
  });

  test("slow applications that respond in time are up", async () => {
    for (const application of applications) application.serves = "slowly";
    const before = watch.decisions.length;
    await watch.checks(10);
    expect(watch.decisions.slice(before)).toEqual([]);
  });

  test("if the applications hang, web times out and is down, and tcp is up", async () => {
    for (const application of applications) application.serves = "never";
    await watch.becomes("http", dead);
    expect(watch.statuses).toEqual({ http: [dead, `timed out after ${TIMEOUT_MS} ms`], tcp: [alive, "connected"] });
    for (const application of applications) application.serves = "at once";
    await watch.becomes("http", alive);
  });

  test("web and tcp are down while the proxy is killed, and up after its restart", async () => {
    await proxy.kill();
    await watch.becomes("http", dead);
    await watch.becomes("tcp", dead);
    expect(watch.statuses).toEqual({ http: [dead, "connect ECONNREFUSED"], tcp: [dead, "connect ECONNREFUSED"] });
    await proxy.restart();
    await watch.becomes("http", alive);
    await watch.becomes("tcp", alive);
  });
});
