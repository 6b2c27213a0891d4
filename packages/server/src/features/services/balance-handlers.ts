import type { Balancer, Explanation } from "@dister/balance";
import { stateOf, viewInstance } from "@dister/model";
import {
  type BalanceCandidate,
  type BalanceExplanation,
  type Clock,
  DisterError,
  type OperationInput,
  type Rng,
  type Service,
  type ServiceInstance,
} from "@dister/types";
import type { Call, Handlers } from "../../dispatch/call.ts";
import type { Answer } from "../../gateway/reads.ts";
import type { Choice } from "./choice.ts";
import type { LatenciesMs } from "./latency-cache.ts";
import { ServiceBalancers } from "./service-balancers.ts";
import { foundService, markProtection, type ServiceReads } from "./service-reads.ts";

export interface BalanceParts {
  readonly reads: ServiceReads;
  /** Returns the latencies of the instances of a service; unknown ones if the leader does not respond within a short time. */
  readonly latencies: { of(service: Service): Promise<LatenciesMs> };
  readonly rng: Rng;
  readonly clock: Clock;
}

type BalanceQuery = OperationInput<"balance.pick">["query"];

/** Selects healthy instances of a service from the local state, which can be slightly stale. */
export function balanceHandlers({ reads, rng, clock, latencies }: BalanceParts): Handlers<"balance"> {
  const balancers = new ServiceBalancers(rng, clock);
  reads.onServiceChanged((name, service, change) => balancers.changed(name, service, change));

  const read = async (name: string): Promise<Measured> => ({ answer: await reads.service(name, "local") });
  const measured = async (name: string): Promise<Measured> => {
    const { value: before } = await reads.service(name, "local");
    const latenciesMs = before === undefined ? undefined : await latencies.of(before);
    // Read again: the call to the leader can take a while, and instances removed in the meantime must not be selected.
    return { answer: await reads.service(name, "local"), latenciesMs };
  };
  const choose = async <T>(
    { name, policy, tags }: BalanceQuery,
    call: Call,
    use: (balancer: Balancer<Choice>) => T,
  ): Promise<T> => {
    const { answer, latenciesMs } = await (policy === "latency" ? measured(name) : read(name));
    call.accept(answer);
    const service = foundService(name, answer);
    markProtection(call, [service]);
    return use(balancers.of(service, { policy, tagOrder: tags, latenciesMs }));
  };

  return {
    "balance.pick": ({ query }, call) =>
      choose(query, call, (balancer) => viewInstance((balancer.pick(query.key) ?? noHealthyInstance()).instance)),
    "balance.pickMany": ({ query }, call) =>
      choose(query, call, (balancer) => {
        const chosen = balancer.pickMany(query.count ?? 1, query.key);
        return chosen.length === 0 ? noHealthyInstance() : chosen.map(({ instance }) => viewInstance(instance));
      }),
    "balance.explain": ({ query }, call) =>
      choose(query, call, (balancer) => shown(balancer.explain(query.count, query.key))),
  };
}

/** The current service, with the check latencies if the policy needs them. */
interface Measured {
  readonly answer: Answer<Service | undefined>;
  readonly latenciesMs?: LatenciesMs | undefined;
}

function noHealthyInstance(): never {
  throw new DisterError("DISTER_ERR_NO_HEALTHY_NODE");
}

/** Excludes the credentials of candidates. */
function shown({ policy, chosen, candidates, totalWeight, draws }: Explanation<Choice>): BalanceExplanation {
  return {
    policy,
    chosen: chosen.map(({ instance }) => viewInstance(instance)),
    candidates: candidates.map(({ candidate, weight, effectiveWeight, excluded, chosen, summary }) => {
      const { id, host, port, instance } = candidate;
      return {
        id,
        host,
        port: port === null ? null : Number(port),
        weight,
        effectiveWeight,
        chosen,
        ...withState({ excluded, summary }, instance),
      };
    }),
    totalWeight,
    draws,
  };
}

/** Replaces `dead` with the state of the instance, and marks critical instances that a protection keeps in use. */
function withState(
  report: Pick<BalanceCandidate, "excluded" | "summary">,
  instance: ServiceInstance,
): Pick<BalanceCandidate, "excluded" | "summary"> {
  const state = stateOf(instance);
  if (report.excluded === "dead") return { excluded: state, summary: `excluded: ${state}` };
  if (!instance.retained || report.excluded !== null) return report;
  return { ...report, summary: `${report.summary}; critical, but its service is protected` };
}
