import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as delay } from "node:timers/promises";
import type { LocalNode } from "./local-node.ts";
import { COMMON_SERVICE, INTERVAL_MS, MARKER, type MachinePlan, PORTS } from "./plan.ts";
import { type Answer, askByApi, askByDns } from "./question.ts";

/** The machine whose code is running. Timers and sockets inherit it. */
export const currentMachine = new AsyncLocalStorage<Machine>();

/** How often a machine repeats a step that has failed. */
const RETRY_MS = 500;
/** How often a machine with `disterd` asks for a change, because the benchmark cannot see the cache of another process. */
const POLL_MS = 10;

/** A new address of the marker instance of a service. */
export interface Change {
  readonly service: string;
  readonly address: string;
}

/**
 * The programs of one machine. A machine first joins, and then boots: it starts its node, registers its instances, and from then
 * on asks for its services in turn. All times are those of `Date.now`, which all processes share.
 */
export class Machine {
  readonly plan: MachinePlan;
  /** For each regular question that got no address, the reason. */
  readonly failedQuestions: string[] = [];
  /** Why the step that the machine is repeating last failed. */
  lastFailure = "";
  #node!: LocalNode;
  #awaited: (Change & { readonly arrived: (atMs: number) => void }) | undefined;

  constructor(plan: MachinePlan) {
    this.plan = plan;
  }

  get pid(): number | undefined {
    return this.#node.pid;
  }

  /** @param isFirst - false after a reboot, when the cluster still has the instances. */
  async boot(node: LocalNode, isFirst: boolean): Promise<void> {
    const { name: id, address: host, services, asked, hasSession } = this.plan;
    this.#node = node;
    await this.#repeat(() => node.isReady(), "the node is not ready");
    const checks = [{ type: "tcp", port: PORTS.program, intervalMs: INTERVAL_MS }];
    const body = services.map((name, at) => ({ name, instances: [{ id, host, port: 8_000 + at, checks }] }));
    if (isFirst && services.length > 0) {
      await this.#repeat(async () => {
        const { status, data } = await node.call("service.setMany", {}, body);
        if (status >= 300) throw new Error(`the registration fails: ${JSON.stringify(data)}`);
        return true;
      });
    }
    if (hasSession) await this.#repeat(async () => (await node.createSession()) === 200, "no session was created");
    node.save?.();
    if (asked.length > 0) void this.#askForEver();
  }

  /** Resolves with the time at which the machine has a server, knows the change, and has current answers for all its services. */
  async served({ address }: Change): Promise<number> {
    await this.#repeat(async () => {
      if (!(await this.#node.isReady())) throw new Error("the node is not ready");
      if ((await this.#ask(COMMON_SERVICE, MARKER)).address !== address) throw new Error("a change is missing");
      const answers = await Promise.all(this.plan.asked.map((service) => this.#ask(service)));
      return answers.every(({ isStale }) => !isStale);
    }, "an answer is stale");
    return Date.now();
  }

  /** Resolves with the time at which a change, which is yet to be made, is in the cache of the node. */
  async arrival(change: Change): Promise<number> {
    if (this.pid === undefined) return new Promise((arrived) => (this.#awaited = { ...change, arrived }));
    while (!(await this.answersWith(change))) await delay(POLL_MS);
    return Date.now();
  }

  /** Called when the cache of the node has received the marker instance of a service. */
  received({ service, address }: Change): void {
    if (this.#awaited?.service === service && this.#awaited.address === address) this.#awaited.arrived(Date.now());
  }

  async answersWith({ service, address }: Change): Promise<boolean> {
    return (await this.#ask(service, MARKER).catch(() => undefined))?.address === address;
  }

  async #askForEver(): Promise<void> {
    const { asked } = this.plan;
    const pauseMs = INTERVAL_MS / asked.length;
    await delay(Math.random() * pauseMs);
    let turn = this.plan.number;
    setInterval(() => {
      this.#ask(asked[turn++ % asked.length]!).catch(({ message }: Error) => this.failedQuestions.push(message));
    }, pauseMs);
  }

  #ask(service: string, tag?: string): Promise<Answer> {
    return (this.plan.usesDns ? askByDns : askByApi)(this.#node, service, tag);
  }

  /** Repeats a step until it returns true. The parent process sets the time limit. */
  async #repeat(step: () => Promise<boolean>, failure = ""): Promise<void> {
    for (; ; await delay(RETRY_MS)) {
      try {
        const isDone = await step();
        this.lastFailure = isDone ? "" : failure;
        if (isDone) return;
      } catch (error) {
        this.lastFailure = (error as Error).message;
      }
    }
  }
}
