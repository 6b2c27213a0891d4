import { type Candidate, createBalancer } from "@dister/balance";
import { DisterError, isInUse } from "@dister/types";
import type { Client } from "./client.ts";
import type { BalancePolicy, Instance, WatchEvent } from "./instances.ts";

export interface LocalBalancerOptions {
  /** Default: `weighted`. `latency` has no measurements here. */
  readonly policy?: Exclude<BalancePolicy, "latency">;
  /** Consecutive failures after which an instance is ejected, default 5. */
  readonly failures?: number;
  /** Milliseconds of the first ejection, default 10,000; each further one takes as much longer. */
  readonly ejectionMs?: number;
}

/** Chooses instances of a service in this process, without a request. */
export interface LocalBalancer extends Disposable {
  /**
   * Returns an instance that can be chosen. It has `retained` if it is critical but its service is protected.
   * @param key - for policy `hash`.
   * @throws DisterError `DISTER_ERR_NO_HEALTHY_NODE`.
   */
  pick(key?: string): Instance;
  /** Reports the result of a request to an instance, so that this process avoids it after failures, before its checks fail. */
  report(instance: Instance, isSuccess: boolean): void;
  close(): void;
}

interface Choice extends Candidate {
  readonly instance: Instance;
}

interface Outlier {
  failures: number;
  ejections: number;
  untilMs: number;
}

/** At most half of the instances are ejected, because more failures have another cause. */
const EJECTED_SHARE_MAX = 0.5;

/** Follows a service, and resolves when its instances are known. */
export async function balanceLocally(
  client: Pick<Client, "watch">,
  name: string,
  options: LocalBalancerOptions = {},
): Promise<LocalBalancer> {
  const balancer = new FollowedBalancer(options);
  await balancer.follow(client, name);
  return balancer;
}

class FollowedBalancer implements LocalBalancer {
  readonly #options: Required<LocalBalancerOptions>;
  readonly #closed = new AbortController();
  readonly #outliers = new Map<string, Outlier>();
  readonly #balancer;
  #instances = new Map<string, Instance>();
  /** The instances of a current state that is not complete yet. */
  #loading: Map<string, Instance> | null = new Map();
  /** When the next ejected instance returns. */
  #returnsMs = Number.POSITIVE_INFINITY;

  constructor({ policy = "weighted", failures = 5, ejectionMs = 10_000 }: LocalBalancerOptions) {
    this.#options = { policy, failures, ejectionMs };
    const rng = { next: () => Math.random() };
    this.#balancer = createBalancer<Choice>(
      { rng },
      { policy: policy === "weighted" ? "priority" : policy, idOf: ({ instance }) => instance.id },
    );
  }

  follow(client: Pick<Client, "watch">, name: string): Promise<void> {
    return new Promise((resolve, reject) => {
      let isStarted = false;
      // Later, the last instances remain in use until the token is valid again.
      const onRefused = (error: DisterError): void => {
        if (!isStarted) throw error;
      };
      const run = async (): Promise<void> => {
        // Only events of whole services have the order of the instances.
        const options = { signal: this.#closed.signal, onRefused, instances: this.#options.policy !== "first" };
        for await (const event of client.watch({ service: name }, options)) {
          this.#receive(event);
          if (this.#loading !== null) continue;
          isStarted = true;
          resolve();
        }
      };
      run().catch(reject);
    });
  }

  pick(key?: string): Instance {
    if (performance.now() >= this.#returnsMs) {
      this.#returnsMs = Number.POSITIVE_INFINITY;
      for (const id of this.#outliers.keys()) this.#update(id);
    }
    const choice = this.#balancer.pick(key);
    if (choice === undefined) throw new DisterError("DISTER_ERR_NO_HEALTHY_NODE");
    return choice.instance;
  }

  report({ id }: Instance, isSuccess: boolean): void {
    const outlier = this.#outliers.get(id) ?? { failures: 0, ejections: 0, untilMs: 0 };
    if (isSuccess) {
      this.#outliers.delete(id);
      if (outlier.untilMs > 0) this.#update(id);
      return;
    }
    this.#outliers.set(id, outlier);
    outlier.failures++;
    const ejected = [...this.#outliers.values()].filter(({ untilMs }) => untilMs > performance.now()).length;
    if (outlier.failures < this.#options.failures || ejected + 1 > this.#instances.size * EJECTED_SHARE_MAX) return;
    outlier.failures = 0;
    outlier.ejections++;
    outlier.untilMs = performance.now() + this.#options.ejectionMs * outlier.ejections;
    this.#update(id);
  }

  close(): void {
    this.#closed.abort();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #receive(event: WatchEvent): void {
    if (event.type === "compacted") this.#loading = new Map();
    else if (event.type === "service") this.#replace(new Map(event.service?.instances.map((one) => [one.id, one])));
    else if (event.type === "instance") {
      const instances = this.#loading ?? this.#instances;
      if (event.instance === null) instances.delete(event.id);
      else instances.set(event.id, event.instance);
      if (this.#loading === null) this.#update(event.id);
    } else if (this.#loading !== null) this.#replace(this.#loading);
  }

  #replace(instances: Map<string, Instance>): void {
    this.#instances = instances;
    this.#loading = null;
    this.#balancer.update(Array.from(instances.values(), (instance) => this.#choiceOf(instance)));
  }

  #update(id: string): void {
    const instance = this.#instances.get(id);
    if (instance === undefined) this.#balancer.delete(id);
    else this.#balancer.set(id, this.#choiceOf(instance));
  }

  #choiceOf(instance: Instance): Choice {
    const untilMs = this.#outliers.get(instance.id)?.untilMs ?? 0;
    const isEjected = untilMs > performance.now();
    if (isEjected) this.#returnsMs = Math.min(this.#returnsMs, untilMs);
    return { weight: instance.weight, alive: isInUse(instance) && !isEjected, tags: instance.tags, instance };
  }
}
