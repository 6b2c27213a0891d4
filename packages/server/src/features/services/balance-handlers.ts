import type { Choice, Explanation, ServiceBalancer } from "@dister/balance";
import { viewInstance } from "@dister/model";
import {
  type BalanceExplanation,
  type Clock,
  instanceAddress,
  type OperationInput,
  type Rng,
  type ServiceInstance,
} from "@dister/types";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { ServiceBalancers } from "./service-balancers.ts";
import { foundService, markProtection, type ServiceReads } from "./service-reads.ts";

export interface BalanceParts {
  readonly reads: ServiceReads;
  readonly rng: Rng;
  readonly clock: Clock;
}

type BalanceQuery = OperationInput<"balance.pick">["query"];

/** Selects healthy instances of a service from the local state, which can be slightly stale. */
export function balanceHandlers({ reads, rng, clock }: BalanceParts): Handlers<"balance"> {
  const balancers = new ServiceBalancers(rng, clock);
  reads.onServiceChanged((name, service, change) => balancers.changed(name, service, change));

  const choose = async <T>(
    { name, policy, tag: tags, meta, prefer }: BalanceQuery,
    call: Call,
    use: (balancer: ServiceBalancer<ServiceInstance>) => T,
  ): Promise<T> => {
    const answer = await reads.service(name, "local", call);
    call.accept(answer);
    const service = foundService(name, answer);
    markProtection(call, [service]);
    return use(balancers.of(service, { policy, tags, meta, prefer }));
  };

  return {
    "balance.pick": ({ query }, call) => choose(query, call, (balancer) => viewInstance(balancer.pick(query.key))),
    "balance.pickMany": ({ query }, call) =>
      choose(query, call, (balancer) => balancer.pickMany(query.count ?? 1, query.key).map(viewInstance)),
    "balance.explain": ({ query }, call) =>
      choose(query, call, (balancer) => shown(balancer.explain(query.count, query.key))),
  };
}

/** Excludes the credentials of candidates. */
function shown({
  policy,
  chosen,
  candidates,
  totalWeight,
  draws,
}: Explanation<Choice<ServiceInstance>>): BalanceExplanation {
  return {
    policy,
    chosen: chosen.map(({ instance }) => viewInstance(instance)),
    candidates: candidates.map(({ candidate, weight, effectiveWeight, excluded, chosen, summary }) => {
      const { id, retained } = candidate.instance;
      const { host, port } = instanceAddress(candidate.instance);
      return {
        id,
        host,
        port: port === null ? null : Number(port),
        weight,
        effectiveWeight,
        chosen,
        excluded,
        summary: retained && excluded === null ? `${summary}; critical, but its service is protected` : summary,
      };
    }),
    totalWeight,
    draws,
  };
}
