import { type Candidate, createBalancer, type Policy } from "@dister/balance";
import { DisterError, type InstanceView, isInUse } from "@dister/types";
import type { Client } from "./client.ts";

export interface LocalBalancerOptions {
  /** Default: `priority`. `latency` has no measurements here. */
  readonly policy?: Exclude<Policy, "latency">;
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
  pick(key?: string): InstanceView;
  /** Reports the result of a request to an instance, so that this process avoids it after failures, before its checks fail. */
  report(instance: InstanceView, isSuccess: boolean): void;
  close(): void;
}

interface Choice extends Candidate {
  readonly instance: InstanceView;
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
  #instances: readonly InstanceView[] = [];
  /** When the next ejected instance returns. */
  #returnsMs = Number.POSITIVE_INFINITY;

  constructor({ policy = "priority", failures = 5, ejectionMs = 10_000 }: LocalBalancerOptions) {
    this.#options = { policy, failures, ejectionMs };
    const rng = { next: () => Math.random() };
    this.#balancer = createBalancer<Choice>({ rng }, { policy, idOf: ({ instance }) => instance.id });
  }

  follow(client: Pick<Client, "watch">, name: string): Promise<void> {
    return new Promise((resolve, reject) => {
      let isStarted = false;
      // Later, the last instances remain in use until the token is valid again.
      const onRefused = (error: DisterError): void => {
        if (!isStarted) throw error;
      };
      const run = async (): Promise<void> => {
        let latest: readonly InstanceView[] = [];
        for await (const event of client.watch({ service: name }, { signal: this.#closed.signal, onRefused })) {
          if (event.type !== "progress") latest = (event.type === "service" && event.service?.node) || [];
          // The current state follows.
          if (event.type === "compacted") continue;
          this.#instances = latest;
          this.#update();
          isStarted = true;
          resolve();
        }
      };
      run().catch(reject);
    });
  }

  pick(key?: string): InstanceView {
    if (performance.now() >= this.#returnsMs) this.#update();
    const choice = this.#balancer.pick(key);
    if (choice === undefined) throw new DisterError("DISTER_ERR_NO_HEALTHY_NODE");
    return choice.instance;
  }

  report({ id }: InstanceView, isSuccess: boolean): void {
    const outlier = this.#outliers.get(id) ?? { failures: 0, ejections: 0, untilMs: 0 };
    if (isSuccess) {
      this.#outliers.delete(id);
      if (outlier.untilMs > 0) this.#update();
      return;
    }
    this.#outliers.set(id, outlier);
    outlier.failures++;
    const ejected = [...this.#outliers.values()].filter(({ untilMs }) => untilMs > performance.now()).length;
    if (outlier.failures < this.#options.failures || ejected + 1 > this.#instances.length * EJECTED_SHARE_MAX) return;
    outlier.failures = 0;
    outlier.ejections++;
    outlier.untilMs = performance.now() + this.#options.ejectionMs * outlier.ejections;
    this.#update();
  }

  close(): void {
    this.#closed.abort();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #update(): void {
    const nowMs = performance.now();
    this.#returnsMs = Number.POSITIVE_INFINITY;
    const choices = this.#instances.map((instance): Choice => {
      const untilMs = this.#outliers.get(instance.id)?.untilMs ?? 0;
      const isEjected = untilMs > nowMs;
      if (isEjected) this.#returnsMs = Math.min(this.#returnsMs, untilMs);
      return { weight: instance.priority, alive: isInUse(instance) && !isEjected, tags: instance.tags, instance };
    });
    this.#balancer.update(choices);
  }
}
