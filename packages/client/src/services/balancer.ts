import type { Selection } from "@dister/balance";
import { assertOptions, checkedName, invalid } from "../connection/settings.ts";
import { closedError } from "../connection/tasks.ts";
import type { Instance } from "./instances.ts";
import { BALANCE_POLICIES, type BalancePolicy } from "./instances.ts";
import type { ServiceTables } from "./service-table.ts";

/** Which instances of a service a caller uses. */
export interface InstanceFilters {
  /** Only instances with all of these tags. */
  readonly tags?: readonly string[] | undefined;
  /** Only instances with all of these values in their `meta`. */
  readonly meta?: Readonly<Record<string, string>> | undefined;
  /** For policy `first`, invalid for others: tags in order of preference. Instances without any of them come last. */
  readonly prefer?: readonly string[] | undefined;
}

/** Filters, and the policy of a choice in this process. */
export interface ChoiceOptions extends InstanceFilters {
  /** Default: `weighted`. */
  readonly policy?: BalancePolicy | undefined;
}

/** Options of `balancer`. */
export interface BalancerOptions extends ChoiceOptions {
  /** Ends the wait for the instances. */
  readonly signal?: AbortSignal | undefined;
}

/** Chooses instances of a service in this process, without a request. It does not keep the process alive. */
export interface Balancer extends Disposable {
  /**
   * Returns an eligible instance. It has `retained` if it is critical but its service is protected,
   * and `lastResort` if it has fallen silent and there is no other.
   * @param key - required for policy `hash`.
   * @throws DisterError `DISTER_ERR_NO_HEALTHY_NODE` with the cause; `DISTER_ERR_SERVICE_NOT_FOUND` without any instance.
   */
  pick(key?: string): Instance;
  /** Reports the result of a request to an instance, so that this process avoids it after failures, before its checks fail. */
  report(instance: Pick<Instance, "id">, isSuccess: boolean): void;
  /** Stops following the service. */
  close(): void;
}

export const CHOICE_OPTIONS = ["policy", "tags", "meta", "prefer"] as const;

export async function openBalancer(
  tables: ServiceTables,
  name: string,
  options: BalancerOptions = {},
): Promise<Balancer> {
  assertOptions(options, [...CHOICE_OPTIONS, "signal"]);
  const selection = selectionOf(options);
  const table = tables.acquire(name);
  let isOpen = true;
  const close = (): void => {
    if (isOpen) table.release();
    isOpen = false;
  };
  try {
    await table.started(options.signal);
  } catch (error) {
    close();
    throw error;
  }
  return {
    pick(key) {
      if (!isOpen) throw closedError();
      return table.pick(selection, key).shown;
    },
    report: ({ id }, isSuccess) => table.report(selection, id, isSuccess),
    close,
    [Symbol.dispose]: close,
  };
}

/** @throws DisterError `DISTER_ERR_INVALID` with the name of the option. */
export function selectionOf({ policy = "weighted", ...filters }: ChoiceOptions): Selection {
  if (!BALANCE_POLICIES.includes(policy)) throw invalid("policy", policy, `one of ${BALANCE_POLICIES.join(", ")}`);
  if (filters.prefer !== undefined && policy !== "first") {
    throw invalid("prefer", `policy ${policy}`, "policy first; tags filters for every policy");
  }
  return { policy: policy === "weighted" ? "priority" : policy, ...checkedFilters(filters) };
}

/** Returns copies, and undefined for what is empty. @throws DisterError `DISTER_ERR_INVALID` with the name of the option. */
export function checkedFilters({ tags = [], meta = {}, prefer = [] }: InstanceFilters): InstanceFilters {
  const isRecord = typeof meta === "object" && meta !== null && !Array.isArray(meta);
  if (!isRecord || Object.values(meta).some((value) => typeof value !== "string")) {
    throw invalid("meta", isRecord ? "another value than a string" : typeof meta, "an object of strings");
  }
  return {
    tags: checkedTags(tags, "tags"),
    meta: Object.keys(meta).length === 0 ? undefined : { ...meta },
    prefer: checkedTags(prefer, "prefer"),
  };
}

function checkedTags(tags: readonly string[], field: string): string[] | undefined {
  if (!Array.isArray(tags)) throw invalid(field, typeof tags, "an array of strings");
  return tags.length === 0 ? undefined : tags.map((tag: string) => checkedName(tag, field));
}
