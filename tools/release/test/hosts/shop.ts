import { once } from "node:events";
import { createServer, request as httpRequest, type Server } from "node:http";
import { delimiter, join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { Child, reservePort, until } from "@dister/testing/internal";
import { expect, type TestContext } from "vitest";
import { startTestNode, type TestNode } from "../../../../apps/daemon/src/testing/index.ts";
import { writeRecipes } from "./project.ts";

/** Milliseconds that each answer takes, so that requests are running when a signal arrives. */
const WORK_MS = 50;
const CALLER_COUNT = 4;
/** Without these variables, Next.js, PM2, and Bun contact their makers. */
const OFFLINE = {
  NEXT_TELEMETRY_DISABLED: "1",
  PM2_DISCRETE_MODE: "true",
  PM2_DISABLE_VERSION_CHECK: "true",
  PM2_NO_INTERACTION: "true",
  DO_NOT_TRACK: "1",
};

/** An instance in the process of the test. It has no check, so the cluster lists it as passing whatever it does. */
interface Backend {
  readonly server: Server;
  requestCount: number;
  /** An answer is the method and the body of the request. With `closes`, the connection ends after each answer. */
  behavior: "answers" | "closes" | "hangs";
  remove(): Promise<unknown>;
}

/** The surroundings of one shop of the guide: its directory, its port, a node, and other instances. All of them end with the test. */
export class Shop {
  readonly directory: string;
  readonly node: TestNode;
  readonly #env: Readonly<Record<string, string>>;
  readonly #test: TestContext;

  static async create(test: TestContext, project: string, files?: Readonly<Record<string, string>>): Promise<Shop> {
    const node = await startTestNode();
    test.onTestFinished(() => node.stop());
    return new Shop(test, writeRecipes(project, files), node, (await reservePort()).port);
  }

  private constructor(test: TestContext, directory: string, node: TestNode, port: number) {
    this.directory = directory;
    this.node = node;
    this.#test = test;
    this.#env = {
      ...OFFLINE,
      PATH: [join(directory, "../node_modules/.bin"), process.env.PATH].join(delimiter),
      PM2_HOME: join(directory, ".pm2"),
      NODE_ENV: "production",
      DISTER_URL: node.url,
      HOST: "127.0.0.1",
      PORT: String(port),
    };
  }

  start(command: readonly string[], env: Readonly<Record<string, string>> = {}): Child {
    const child = new Child(command, { cwd: this.directory, env: { ...this.#env, ...env }, detached: true });
    this.#test.onTestFailed(() => console.error(`${command.join(" ")}:\n${child.output.slice(-3_000)}`));
    this.#test.onTestFinished(async () => {
      // The process group includes the workers of PM2 and of Next.js.
      if (child.process.exitCode === null && child.process.signalCode === null) process.kill(-child.pid, "SIGKILL");
      await child.ended;
    });
    return child;
  }

  /** Runs a command, and expects that it succeeds. */
  async execute(command: readonly string[]): Promise<void> {
    expect((await this.start(command).ended).code, command.join(" ")).toBe(0);
  }

  /** The ids of the instances that the shop has registered. */
  async ids(): Promise<string[]> {
    const instances = (await this.node.client.services.get("shop"))?.instances ?? [];
    return instances.filter(({ port }) => String(port) === this.#env.PORT).map(({ id }) => id);
  }

  /** Sends a request straight to the shop, on a new connection. Returns the answer, or the status of a failure. */
  async call(method: string, body: string | null = null): Promise<string | number> {
    // `fetch` would reuse a connection of the load, which stays open after the port has closed.
    const sent = httpRequest(`http://127.0.0.1:${this.#env.PORT}`, { method, agent: false });
    const [reply] = await once(sent.setHeader("content-type", "text/plain").end(body), "response");
    const answer = await text(reply);
    return reply.statusCode < 300 ? answer : reply.statusCode;
  }

  async addBackend(name: "orders" | "shop", behavior: Backend["behavior"] = "answers"): Promise<Backend> {
    const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
      backend.requestCount++;
      if (backend.behavior === "hangs") return;
      if (backend.behavior === "closes") response.setHeader("connection", "close");
      Promise.all([text(request), sleep(WORK_MS)]).then(
        ([body]) => response.end(request.method + body),
        () => response.destroy(),
      );
    });
    const { port } = await reservePort();
    await once(server.listen(port, "127.0.0.1"), "listening");
    this.#test.onTestFinished(() => server.close().closeAllConnections());
    const backend: Backend = { server, behavior, requestCount: 0, remove: () => registration.leave() };
    const registration = await this.node.client.register(name, { port }, { host: "127.0.0.1" });
    await registration.ready();
    return backend;
  }

  /** Sends POSTs to the service `shop` before, during, and after an action, and expects that none fails. No request is repeated. */
  async underLoad(action: () => Promise<unknown>): Promise<void> {
    const send = this.node.client.createFetch({ retries: 0 });
    const answers: string[] = [];
    const over = new AbortController();
    const callers = Array.from({ length: CALLER_COUNT }, async () => {
      while (!over.signal.aborted && !this.#test.signal.aborted) {
        const answer = send("http://shop/", { method: "POST", body: " order" }).then((reply) => reply.text());
        // Without a pause, requests that fail at once would keep this process from doing anything else.
        answers.push(await answer.catch((error: Error) => sleep(WORK_MS, `${error.message}: ${String(error.cause)}`)));
      }
    });
    const moreAnswers = (count = answers.length + 5 * CALLER_COUNT) => until(() => answers.length >= count);
    try {
      await moreAnswers();
      await action();
      await moreAnswers();
    } finally {
      over.abort();
    }
    await Promise.all(callers);
    expect(new Set(answers), "the answers under load").toEqual(new Set(["POST order"]));
  }
}
