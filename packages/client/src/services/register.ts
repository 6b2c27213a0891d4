import type { RunInstance } from "@dister/model/deploys";
import type { LogId } from "@dister/types";
import type { Propagation } from "@dister/types/internal";
import type { CallOptions } from "../connection/caller.ts";
import { type Core, closeCore } from "../connection/core.ts";
import { assertOptions, checkedInteger, checkedName, invalid } from "../connection/settings.ts";
import { watch } from "../watches/watch.ts";
import { closeServer } from "./close-server.ts";
import { checkedLimits, LeasedRegistration, NO_PROPAGATION } from "./leased-registration.ts";
import { type BoundAddress, isServer, isWildcard, type ListeningServer } from "./own-address.ts";
import type { OwnInstance, RegisterOptions, Registration } from "./registration.ts";

const DEFINITION_FIELDS = ["id", "host", "tags", "meta", "weight", "local", "installed"] as const;
const REGISTER_OPTIONS = ["check", ...DEFINITION_FIELDS, "ttlMs", "drainOnSignal"] as const;

export async function register(
  core: Core,
  name: string,
  server: ListeningServer | BoundAddress,
  options: RegisterOptions = {},
): Promise<Registration> {
  assertOptions(options, REGISTER_OPTIONS);
  const { host, weight = 0, drainOnSignal } = options;
  if (host !== undefined && isWildcard(host)) throw invalid("host", host, "an address that callers can reach");
  checkedInteger("weight", weight, 0, Number.MAX_SAFE_INTEGER);
  if (typeof drainOnSignal === "object") assertOptions(drainOnSignal, ["waitMs", "minWaitMs"]);
  const supervision = core.platform.supervision?.();
  if (supervision !== undefined && supervision.service === name) {
    const { waitMs } = checkedLimits(typeof drainOnSignal === "object" ? drainOnSignal : {});
    // There is nothing to drain here, because `dister run` drains the process before it sends the signal.
    const stop = async () => isServer(server) && closeServer(core, server, waitMs);
    if (drainOnSignal) core.platform.onStopSignal({ drain: async () => {}, stop, beforeExit: () => closeCore(core) });
    return new SupervisedRegistration(core, supervision);
  }
  const registration = new LeasedRegistration(core, checkedName(name), server, options);
  await core.tasks.runFor(undefined, (signal) => registration.start(signal));
  return registration;
}

/**
 * The result of `register` in a process that `dister run` has started. It represents the instance that `dister run` has already
 * registered. That instance outlasts the process, so the process cannot drain, change, or remove it.
 */
class SupervisedRegistration implements Registration {
  readonly instance: OwnInstance;
  readonly state = "registered";
  readonly isRegistered = true;
  readonly #core: Core;
  readonly #service: string;

  constructor(core: Core, { service, id, host, port }: RunInstance) {
    this.#core = core;
    this.#service = service;
    this.instance = { id, host, ...(port !== null && { port }) };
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
    return NO_PROPAGATION;
  }

  async ready(): Promise<void> {}
  setMeta(): void {}
  setWeight(): void {}
  async leave(): Promise<void> {}
  async [Symbol.asyncDispose](): Promise<void> {}
}
