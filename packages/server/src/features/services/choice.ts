import type { Candidate } from "@dister/balance";
import { isAvailable, redactField, SortedList } from "@dister/model";
import {
  type InstanceChange,
  instanceAddress,
  type Service,
  type ServiceInstance,
  STATUS,
  writtenAddress,
} from "@dister/types";
import type { LatenciesMs } from "./latency-cache.ts";
import type { BackSinceMs } from "./recovery-times.ts";

/** An instance as a balancing candidate. */
export interface Choice extends Candidate {
  readonly id: string;
  readonly host: string | null;
  readonly port: string | null;
  readonly instance: ServiceInstance;
}

/** Measurements for balancing. */
interface Measures {
  readonly latenciesMs?: LatenciesMs | undefined;
  /** For slow start. */
  readonly backSinceMs?: BackSinceMs | undefined;
}

/** Converts the instances of a service to candidates. Of those at one address, only the last registered one is eligible. */
export class Choices {
  /** Number of candidates, eligible or not. */
  count = 0;
  /** The instances that can be chosen, the newest first. */
  readonly #byAddress = new Map<string, SortedList<ServiceInstance>>();

  /** Starts again, and returns all candidates in the order of the instances. */
  all({ node }: Service, measures: Measures = {}): Choice[] {
    this.#byAddress.clear();
    this.count = node.length;
    for (const instance of node) this.#add(instance);
    return node.map((instance) => this.#choiceOf(instance, measures));
  }

  /** Returns the candidates that a change affects, except a removed one. */
  change({ id, instance, previous }: InstanceChange, measures: Measures): Choice[] {
    const newest = () => [previous, instance].flatMap((one) => (one && this.#atAddress(one)?.first) ?? []);
    const before = newest();
    this.count += Number(instance !== null) - Number(previous !== null);
    if (previous !== null) this.#remove(previous);
    if (instance !== null) this.#add(instance);
    const others = [...new Set([...before, ...newest()])].filter((one) => one.id !== id);
    return (instance === null ? others : [instance, ...others]).map((one) => this.#choiceOf(one, measures));
  }

  #choiceOf(instance: ServiceInstance, { latenciesMs, backSinceMs }: Measures): Choice {
    const { id, priority, status, retained, mode, tags } = instance;
    const isDuplicate = canBeChosen(instance) && (this.#atAddress(instance)?.first ?? instance) !== instance;
    return {
      id,
      ...instanceAddress(instance),
      weight: Number(priority),
      // A protection keeps critical instances in use, see docs/guides/health-checks.md.
      alive: status === STATUS.alive || retained,
      excluded: isDuplicate ? "duplicate" : mode === "active" ? undefined : mode,
      healthySinceMs: backSinceMs?.get(id),
      latencyMs: latenciesMs?.get(id),
      tags,
      instance,
    };
  }

  #atAddress(instance: ServiceInstance): SortedList<ServiceInstance> | undefined {
    return this.#byAddress.get(addressKey(instance));
  }

  #add(instance: ServiceInstance): void {
    const key = addressKey(instance);
    if (key === "" || !canBeChosen(instance)) return;
    const instances = this.#byAddress.get(key) ?? new SortedList(newestFirst);
    instances.set(instance);
    this.#byAddress.set(key, instances);
  }

  #remove(instance: ServiceInstance): void {
    const instances = this.#atAddress(instance);
    instances?.delete(instance);
    if (instances?.first === undefined) this.#byAddress.delete(addressKey(instance));
  }
}

function newestFirst(a: ServiceInstance, b: ServiceInstance): number {
  return b.definedIndex - a.definedIndex || a.position - b.position;
}

function canBeChosen(instance: ServiceInstance): boolean {
  return isAvailable(instance) && Number(instance.priority) > 0;
}

/** Host and port, or the URL as client nodes have it, because one server can have several; empty for an instance without an address. */
function addressKey({ host, port, url }: ServiceInstance): string {
  return host !== undefined && port !== undefined ? writtenAddress(host, port) : redactField("url", url ?? "");
}
