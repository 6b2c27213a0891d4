import { join } from "node:path";
import type { HostCommands, NodeKind } from "./host-program.ts";
import type { MachinePlan } from "./plan.ts";
import type { Process, Processes } from "./processes.ts";

/** A large young generation spares the collector most of its work. */
const FLAGS = ["--conditions=@dister/source", "--min-semi-space-size=64", "--max-semi-space-size=64"];
const PROGRAM = join(import.meta.dirname, "host-program.ts");
const NODE_CODE = new URL("node-code.mjs", import.meta.url).href;

interface HostOptions {
  readonly name: string;
  /** The checkout whose client nodes run. */
  readonly root: string;
  readonly kind: NodeKind;
  readonly fate: MachinePlan["fate"];
  /** Machines with locks have their own hosts, of normal priority. Otherwise their renewals would wait for the CPU time of others. */
  readonly hasLocks: boolean;
  readonly isProfiled: boolean;
}

/** A process that runs machines (`host-program.ts`), as its parent sees it. It can be killed and started again. */
export class Host {
  readonly options: HostOptions;
  readonly plans: MachinePlan[] = [];
  process!: Process;
  readonly #starter: Processes;
  /** The calls that wait for a reply, by their ids. A new process sends the reply with the id 0 when it has loaded its code. */
  readonly #calls = new Map<number, PromiseWithResolvers<unknown>>();
  #lastId = 0;

  constructor(starter: Processes, options: HostOptions) {
    this.#starter = starter;
    this.options = options;
  }

  async start(): Promise<void> {
    const { name, root, kind, hasLocks, isProfiled } = this.options;
    const preload = `--import=${NODE_CODE}?${encodeURIComponent(root)}`;
    const urgency = hasLocks ? "urgent" : "patient";
    this.process = this.#starter.start(name, [...FLAGS, preload, PROGRAM, root, kind, urgency], isProfiled);
    this.process.child.on("message", ({ id, result, failure }: { id: number; result: unknown; failure?: string }) => {
      if (failure === undefined) this.#calls.get(id)?.resolve(result);
      else this.#calls.get(id)?.reject(new Error(failure));
      this.#calls.delete(id);
    });
    this.process.child.on("exit", () => {
      for (const { reject } of this.#calls.values()) reject(new Error(`${name} has ended: see its log (--logs)`));
      this.#calls.clear();
    });
    await this.#reply(0);
  }

  call<Name extends keyof HostCommands>(command: Name, ...args: Parameters<HostCommands[Name]>) {
    if (!this.process.isRunning) throw new Error(`${this.options.name} has ended: see its log (--logs)`);
    const id = ++this.#lastId;
    this.process.child.send({ id, command, args });
    return this.#reply(id) as Promise<Awaited<ReturnType<HostCommands[Name]>>>;
  }

  #reply(id: number): Promise<unknown> {
    const reply = Promise.withResolvers();
    this.#calls.set(id, reply);
    return reply.promise;
  }
}
