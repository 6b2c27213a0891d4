import { ManualClock } from "@dister/testing";
import { DisterError, NO_LOGGER } from "@dister/types";
import type { AdapterReply, RelayedRequest } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import { onTestFinished } from "vitest";
import { errorReply, nameTaken } from "../src/base/errors.ts";
import type { OwnResult } from "../src/calls/own-results.ts";
import { KeepingRelay } from "../src/index.ts";
import type { Agent } from "./agent.ts";

/**
 * `failing`: the server answers with an internal error. `dropping`: requests get no reply for eight seconds. `deaf`: the same, but the
 * server has executed them.
 */
export type Link = "up" | "name taken" | "failing" | "refusing" | "dropping" | "deaf" | "leaderless";

/** The agent of a client node, with a file in memory and a link to one server that the test controls. */
export class CutAgent {
  readonly clock = new ManualClock();
  readonly warnings: unknown[] = [];
  /** The writes that have reached the server. */
  readonly delivered: string[] = [];
  text: string | undefined;
  isDiskFull = false;
  rules = 1;
  cluster = "first";
  /** What the heartbeats say about the instances of the agent. */
  instancesVersion = "";
  latencyMs = 0;
  /** What every probe of the agent has found. */
  probeResult: OwnResult | undefined;
  #server: Agent;
  readonly #token: string | undefined;
  #link: Link = "up";
  #relay!: KeepingRelay;
  #startCount = 0;

  static async start(server: Agent, token?: string): Promise<CutAgent> {
    const agent = await CutAgent.justConnected(server, token);
    await agent.pass(2_000);
    return agent;
  }

  /** An agent that has found its server a moment ago, after its first round of background work. */
  static async justConnected(server: Agent, token?: string): Promise<CutAgent> {
    const agent = new CutAgent(server, token);
    agent.link = "refusing";
    await agent.restart();
    await agent.pass(100);
    agent.link = "up";
    onTestFinished(() => agent.#relay.stop());
    return agent;
  }

  private constructor(server: Agent, token: string | undefined) {
    this.#server = server;
    this.#token = token;
  }

  set link(link: Link) {
    this.#link = link;
  }

  /** Follows a server that was restored from a backup. */
  follow(server: Agent): void {
    this.#server = server;
    this.cluster += ", restored";
  }

  /** As after a crash: the old process writes nothing more. */
  async restart(): Promise<void> {
    const start = ++this.#startCount;
    if (start > 1) await this.#relay.stop();
    const write = async (text: string): Promise<void> => {
      if (this.isDiskFull) throw new DisterError("DISTER_ERR_DISK_FULL", { path: "agent.json" });
      if (start === this.#startCount) this.text = text;
    };
    this.#relay = new KeepingRelay(
      {
        clock: this.clock,
        logger: { ...NO_LOGGER, warn: (_message, fields) => this.warnings.push(fields) },
        file: { read: async () => this.text, write },
        rules: () => (["up", "name taken", "failing"].includes(this.#link) ? this.rules : undefined),
        cluster: () => this.cluster,
        instancesVersion: () => this.instancesVersion,
        resultOf: () => this.probeResult,
        relay: { identify: ({ secret }) => ({ account: undefined, secret }), send: (request) => this.#send(request) },
      },
      this.#token,
    );
    await this.#relay.start();
  }

  delivery(): Promise<void> {
    return this.#relay.delivery();
  }

  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 100) {
      this.clock.advance(100);
      await new Promise(setImmediate);
    }
  }

  /** Resolves when everything is delivered. */
  async heal(): Promise<void> {
    this.#link = "up";
    do await this.pass(1_000);
    while (JSON.parse(this.text!).kept.length > 0);
  }

  /** Lets time pass until the reply. @param line - such as `GET agent/self`. */
  async call(line: string, given: unknown = {}, secret?: string) {
    const [method, path] = line.split(" ") as [string, string];
    const body = Buffer.from(JSON.stringify(given));
    const { signal } = new AbortController();
    const startMs = this.clock.nowMs();
    const replies: AdapterReply[] = [];
    void this.#relay
      .send({ method, url: `/v1/${path}`, secret, body, signal, waitMs: 0, changes: [] })
      .catch(errorReply)
      .then((reply) => replies.push(reply));
    await new Promise(setImmediate);
    while (replies.length === 0) await this.pass(100);
    return { status: replies[0]!.status, text: [...replies[0]!.body].join(""), ms: this.clock.nowMs() - startMs };
  }

  async #send({ method, url, secret = "", body, signal }: RelayedRequest): Promise<AdapterReply> {
    if (this.latencyMs > 0) await sleep(this.clock, this.latencyMs);
    const link = this.#link;
    signal.throwIfAborted();
    if (link === "refusing") throw new DisterError("DISTER_ERR_NO_SERVER", { reason: "refused" });
    if (link === "leaderless") return errorReply(new DisterError("DISTER_ERR_NO_LEADER"));
    if (link === "failing") return errorReply(new Error("a bug"));
    if (link === "name taken") return errorReply(nameTaken("its old lease has not ended"));
    if (link !== "dropping") {
      const line = `${method} ${url.slice("/v1/".length)}${url.includes("?") ? "&" : "?"}token=${secret}`;
      if (method === "PUT") this.delivered.push(`${url} ${Buffer.from(body).toString()}`);
      const { status, headers, text } = await this.#server.call(line, Buffer.from(body));
      if (link === "up") return { status, headers, body: [text], logId: this.#server.store.appliedLogId() };
    }
    await new Promise<void>((resolve) => this.clock.setTimer(8_000, resolve));
    throw new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", { requestId: "" });
  }
}
