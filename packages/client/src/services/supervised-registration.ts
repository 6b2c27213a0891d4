import type { RunInstance } from "@dister/model/deploys";
import { DisterError, type LogId } from "@dister/types";
import type { Propagation } from "@dister/types/internal";
import type { CallOptions } from "../connection/caller.ts";
import { type Core, closeCore } from "../connection/core.ts";
import { watch } from "../watches/watch.ts";
import { closeServer } from "./close-server.ts";
import { checkedLimits, NO_PROPAGATION } from "./leased-registration.ts";
import { type BoundAddress, isServer, type ListeningServer } from "./own-address.ts";
import type { OwnInstance, RegisterOptions, Registration } from "./registration.ts";

/** What decides which requests an instance gets, and what to do instead of setting it under `dister run`. */
const ROUTING_ADVICE = {
  tags: "Use --tag of dister run",
  weight: "Use --weight of dister run",
  meta: "Use --tag of dister run, and let callers filter by that tag",
} as const;

/**
 * The result of `register` in a process that `dister run` has started. It represents the instance that `dister run` has already
 * registered. That instance outlasts the process, so the process cannot drain, change, or remove it.
 *
 * `dister run` drains a process before it sends the stop signal. The state is therefore `registered` until that signal, and then
 * `draining`.
 */
export class SupervisedRegistration implements Registration {
  readonly instance: OwnInstance;
  readonly isRegistered = true;
  readonly #core: Core;
  readonly #service: string;
  #state: "registered" | "draining" = "registered";

  /** @throws DisterError `DISTER_ERR_INVALID` for an option that callers would rely on, and that could have no effect. */
  constructor(core: Core, run: RunInstance, server: ListeningServer | BoundAddress, options: RegisterOptions) {
    const { service, id, host, port } = run;
    const { drainOnSignal } = options;
    const { waitMs } = checkedLimits(typeof drainOnSignal === "object" ? drainOnSignal : {});
    for (const field of ["tags", "weight", "meta"] as const) if (options[field] !== undefined) throw cannotSet(field);
    this.#core = core;
    this.#service = service;
    this.instance = { id, host, ...(port !== null && { port }) };
    core.platform.onStopSignal({
      drain: async () => {
        this.#state = "draining";
      },
      stop: async () => drainOnSignal && isServer(server) && closeServer(core, server, waitMs),
      beforeExit: () => closeCore(core),
    });
  }

  get state(): Registration["state"] {
    return this.#state;
  }

  async written(options: Pick<CallOptions, "signal"> = {}): Promise<LogId> {
    return await this.#core.tasks.runFor(options.signal, async (signal) => {
      for await (const event of watch(this.#core, { service: this.#service }, { signal })) {
        const instance = event.type === "instance" ? event.instance : null;
        if (instance?.id === this.instance.id && instance.lease !== undefined) return instance.lease;
      }
      throw signal.reason;
    });
  }

  async drain(): Promise<Propagation> {
    if (this.#state === "registered") throw cannotEnd("drain");
    return NO_PROPAGATION;
  }

  async leave(): Promise<void> {
    if (this.#state === "registered") this.#core.tasks.report(cannotEnd("leave"));
  }

  setMeta(): void {
    throw cannotSet("meta");
  }

  setWeight(): void {
    throw cannotSet("weight");
  }

  async ready(): Promise<void> {}
  async [Symbol.asyncDispose](): Promise<void> {}
}

function cannotSet(field: keyof typeof ROUTING_ADVICE): DisterError {
  const message = `a process under dister run cannot set the ${field} of its instance. ${ROUTING_ADVICE[field]}, and leave ${field} out while the variable DISTER_RUN is set`;
  return new DisterError("DISTER_ERR_INVALID", { field }, { message });
}

function cannotEnd(method: "drain" | "leave"): DisterError {
  const message = `${method}() cannot stop the requests to a process under dister run, which drains the process before it sends the stop signal. Call ${method}() after SIGTERM or SIGINT, or run "dister service drain"`;
  return new DisterError("DISTER_ERR_INVALID", { field: method }, { message });
}
