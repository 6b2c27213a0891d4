import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as delay } from "node:timers/promises";
import { type Holding, holdingsOf, registerInstances, renewUntilLost } from "./holdings.ts";
import { type Change, type LocalNode, succeeded } from "./local-node.ts";
import { COMMON_SERVICE, INTERVAL_MS, LOCK_PREFIXES, MARKER, type MachinePlan } from "./plan.ts";
import { type Answer, askByApi, askByDns } from "./question.ts";
import { type Stand, Writer } from "./writer.ts";

/** The machine whose code is running. Timers and sockets inherit it. */
export const currentMachine = new AsyncLocalStorage<Machine>();

/** How often a machine repeats a step that has failed. */
const RETRY_MS = 500;
/** How often a machine asks for a change that it lacks. */
const POLL_MS = 10;
/** A machine asks for each name once in `INTERVAL_MS`, unless its questions would follow each other sooner than this. */
const QUESTION_PAUSE_MS_MIN = 1_000;
/** The programs of a booting machine ask for this many names at once. */
const FIRST_QUESTIONS_AT_ONCE = 10;
/** A machine counts as served by this many of its names. Asking for all would take longer than what is measured. */
const SERVED_NAMES = 10;
/** Four blocking queries wait for services, and a fifth for the key of the machine's lock. */
const WATCHED_SERVICES = 4;

/** Something that has gone wrong for the programs of a machine. */
export interface Failure {
  /** A `question` has got no address, a blocking `query` an error, or a `lock` no renewal within its TTL. */
  readonly kind: "question" | "query" | "lock";
  /** The reason, or the name of the lock. */
  readonly text: string;
}

/**
 * The programs of one machine. A machine first joins, and then boots: it starts its node, registers its instances, and from then
 * on does its work. All times are those of `Date.now`, which all processes share.
 */
export class Machine {
  readonly plan: MachinePlan;
  readonly failures: Failure[] = [];
  /** Why a step that the machine is repeating last failed. */
  lastFailure = "";
  /** The services of the fleet that have not answered yet. At the first boot, their instances may still wait for a check. */
  readonly #unanswered: Set<string>;
  #node!: LocalNode;
  #arrival: Promise<number> = Promise.resolve(0);
  #writer: Writer | undefined;

  constructor(plan: MachinePlan) {
    this.plan = plan;
    this.#unanswered = new Set([COMMON_SERVICE, ...plan.services]);
  }

  get pid(): number | undefined {
    return this.#node.pid;
  }

  /** @param isFirst - false after a reboot, when the cluster still has the instances. */
  async boot(node: LocalNode, isFirst: boolean): Promise<void> {
    const { plan } = this;
    this.#node = node;
    await this.#repeat(() => this.#assertReady());
    if (isFirst && plan.services.length > 0) await this.#repeat(() => registerInstances(plan, node));
    await Promise.all(holdingsOf(plan, node).map((holding) => this.#hold(holding)));
    if (plan.hasSession && plan.work === "light")
      await this.#repeat(async () => succeeded("a session", await node.consul("PUT /v1/session/create", {})));
    node.save?.();
    if (plan.work === "real") await this.#startRealQuestions();
    if (plan.asked.length > 0) void this.#askForEver();
  }

  /** Resolves with the time at which the machine has a server, knows the change, and has current answers. */
  async served({ address }: Change): Promise<number> {
    await this.#repeat(async () => {
      await this.#assertReady();
      if ((await this.#ask(COMMON_SERVICE, MARKER)).address !== address) throw new Error("a change is missing");
      const answers = await Promise.all(this.plan.asked.slice(0, SERVED_NAMES).map((service) => this.#ask(service)));
      if (answers.some(({ isStale }) => isStale)) throw new Error("an answer is stale");
    });
    return Date.now();
  }

  /** Starts to wait for a change that is yet to be made. */
  async expect(change: Change): Promise<void> {
    if (this.#node.expect === undefined) return;
    const { promise, resolve } = Promise.withResolvers<number>();
    this.#arrival = promise;
    await this.#node.expect(change, () => resolve(Date.now()));
  }

  /** Resolves with the time at which the expected change has arrived, or with 0 if the node cannot tell. */
  arrival(): Promise<number> {
    return this.#arrival;
  }

  /** Resolves with the time at which the machine answers with a change, or with 0 if it already does. */
  async answered({ service, address }: Change): Promise<number> {
    for (let isLate = false; ; isLate = true) {
      const answer = await this.#ask(service, MARKER).catch(() => undefined);
      if (answer?.address === address) return isLate ? Date.now() : 0;
      await delay(POLL_MS);
    }
  }

  startWrites(pauseMs: number): void {
    if (this.plan.hasSession) this.#writer = new Writer(this.#node, this.plan.name, pauseMs);
  }

  async stopWrites(): Promise<Stand[]> {
    const writer = this.#writer;
    this.#writer = undefined;
    return (await writer?.stop()) ?? [];
  }

  /** Resolves when the holding is acquired. After a loss, it is acquired again, so that each bad day begins with all of them. */
  async #hold(holding: Holding): Promise<void> {
    const renew = await this.#repeat(() => holding.acquire());
    const lapsed = (): void => {
      if (holding.lock !== undefined) this.failures.push({ kind: "lock", text: holding.lock });
    };
    void renewUntilLost(holding, renew, lapsed).then(() => this.#hold(holding));
  }

  /** Opens the blocking queries, and asks for every name once, as programs do when they start. */
  async #startRealQuestions(): Promise<void> {
    const { name, asked, hasSession } = this.plan;
    if (hasSession) {
      const services = asked.slice(0, WATCHED_SERVICES).map((service) => `health/service/${service}`);
      for (const path of [...services, `kv/${LOCK_PREFIXES.consul}${name}`]) void this.#queryForEver(path);
    }
    for (let first = 0; first < asked.length; first += FIRST_QUESTIONS_AT_ONCE)
      await Promise.all(asked.slice(first, first + FIRST_QUESTIONS_AT_ONCE).map((service) => this.#question(service)));
  }

  /** As consul-template does, this pauses after each reply, so that a burst of changes costs one more query. */
  async #queryForEver(path: string): Promise<void> {
    for (let index = 0; ; await delay(RETRY_MS)) {
      try {
        ({ index } = succeeded("a blocking query", await this.#node.consul(`GET /v1/${path}?index=${index}`)));
      } catch (error) {
        this.failures.push({ kind: "query", text: (error as Error).message });
      }
    }
  }

  async #askForEver(): Promise<void> {
    const { asked } = this.plan;
    const pauseMs = Math.max(QUESTION_PAUSE_MS_MIN, INTERVAL_MS / asked.length);
    await delay(Math.random() * pauseMs);
    let turn = this.plan.number;
    setInterval(() => void this.#question(asked[turn++ % asked.length]!), pauseMs);
  }

  async #question(service: string): Promise<void> {
    await this.#ask(service).catch(({ message }: Error) => {
      if (!this.#unanswered.has(service)) this.failures.push({ kind: "question", text: message });
    });
  }

  async #ask(service: string, tag?: string): Promise<Answer> {
    const answer = await (this.plan.usesDns ? askByDns : askByApi)(this.#node, service, tag);
    this.#unanswered.delete(service);
    return answer;
  }

  async #assertReady(): Promise<void> {
    if (!(await this.#node.isReady())) throw new Error("the node is not ready");
  }

  /** Repeats a step until it succeeds. The parent process sets the time limit. */
  async #repeat<T>(step: () => Promise<T>): Promise<T> {
    for (; ; await delay(RETRY_MS)) {
      try {
        const result = await step();
        this.lastFailure = "";
        return result;
      } catch (error) {
        this.lastFailure = (error as Error).message;
      }
    }
  }
}
