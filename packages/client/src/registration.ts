import { sleep } from "@dister/model";
import { DisterError, isDisterError } from "@dister/types";
import type { CallOptions } from "./caller.ts";
import type { Core } from "./core.ts";
import type { InstanceDefinition, ServiceDefinition } from "./instances.ts";
import { createLease, type HeldLease, type LeaseOptions } from "./lease.ts";
import type { ModeOptions, ServicesClient } from "./services.ts";
import { invalid } from "./settings.ts";

/** Delay after a failed registration, in milliseconds. */
const RETRY_MS = 1_000;

/** The service of this process, with its instance and the settings of the service. */
export interface OwnService extends Omit<ServiceDefinition, "instances"> {
  /** Requires an `id`. */
  readonly node: InstanceDefinition & { readonly id: string };
}

/** An instance that remains registered while this process runs. */
export interface Registration extends AsyncDisposable {
  /** Stops new requests: the instance is not chosen any more. With `waitMs`, resolves when all nodes have acknowledged it. */
  drain(options?: ModeOptions): Promise<void>;
  /** Removes the instance. */
  leave(): Promise<void>;
}

/** Registers an instance with a lease, and again if the lease was lost, for example after a long outage. */
export async function joinService(
  parts: Core & { readonly services: ServicesClient },
  service: OwnService,
  options: LeaseOptions = {},
): Promise<Registration> {
  if (!service.node.id) throw invalid("node.id", "nothing", "a unique id of this instance");
  const registration = new RenewedRegistration(parts, service, options);
  await registration.register();
  return registration;
}

class RenewedRegistration implements Registration {
  readonly #parts: Core & { readonly services: ServicesClient };
  readonly #service: OwnService;
  readonly #options: LeaseOptions;
  readonly #left = new AbortController();
  #lease: HeldLease | undefined;

  constructor(parts: Core & { readonly services: ServicesClient }, service: OwnService, options: LeaseOptions) {
    this.#parts = parts;
    this.#service = service;
    this.#options = options;
  }

  async register(): Promise<void> {
    const lease = await createLease(this.#parts, this.#options);
    this.#lease = lease;
    const { node, ...service } = this.#service;
    try {
      await this.#parts.services.registerInstances(
        { ...service, instances: [{ ...node, lease: lease.id }] },
        this.#options,
      );
    } catch (error) {
      await lease.release().catch(() => undefined);
      throw error;
    }
    lease.signal.addEventListener("abort", () => void this.#repeat(), { once: true });
  }

  async drain(options: ModeOptions = {}): Promise<void> {
    const { name, node } = this.#service;
    await this.#parts.services.setMode({ name, id: node.id, mode: "draining" }, options);
  }

  async leave(options: CallOptions = {}): Promise<void> {
    this.#left.abort(new DisterError("DISTER_ERR_STOPPED", { what: "the registration" }));
    await this.#lease?.release(options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }

  async #repeat(): Promise<void> {
    while (!this.#left.signal.aborted) {
      try {
        await this.register();
        // It has left in the meantime.
        if (this.#left.signal.aborted) await this.#lease?.release();
        return;
      } catch (error) {
        if (!isDisterError(error) || error.code === "DISTER_ERR_CLOSED") return;
        await sleep(this.#parts.platform.clock, RETRY_MS, this.#left.signal);
      }
    }
  }
}
