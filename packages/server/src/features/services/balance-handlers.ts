import type { Choice, Explanation, ServiceBalancer } from "@dister/balance";
import { viewInstance } from "@dister/model";
import {
  type BalanceExplanation,
  type Clock,
  instanceAddress,
  type OperationInput,
  type Rng,
  type Service,
  type ServiceInstance,
} from "@dister/types";
import type { Call, Handlers } from "../../dispatch/call.ts";
import type { Answer } from "../../gateway/reads.ts";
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

  const read = async (name: string, call: Call): Promise<Measured> => ({
    answer: await reads.service(name, "local", call),
  });
  const measured = async (name: string, call: Call): Promise<Measured> => {
    const { value: before } = await reads.service(name, "local", call);
    const latenciesMs = before === undefined ? undefined : await latencies.of(before);
    // Read again: the call to the leader can take a while, and instances removed in the meantime must not be selected.
    return { answer: await reads.service(name, "local", call), latenciesMs };
  };
  const choose = async <T>(
    { name, policy, tag: tags, meta, prefer }: BalanceQuery,
    call: Call,
    use: (balancer: ServiceBalancer<ServiceInstance>) => T,
  ): Promise<T> => {
    const { answer, latenciesMs } = await (policy === "latency" ? measured(name, call) : read(name, call));
    call.accept(answer);
    const service = foundService(name, answer);
    markProtection(call, [service]);
    return use(balancers.of(service, { policy, tags, meta, prefer, latenciesMs }));
  };

  return {
    "balance.pick": ({ query }, call) => choose(query, call, (balancer) => viewInstance(balancer.pick(query.key))),
    "balance.pickMany": ({ query }, call) =>
      choose(query, call, (balancer) => balancer.pickMany(query.count ?? 1, query.key).map(viewInstance)),
    "balance.explain": ({ query }, call) =>
      choose(query, call, (balancer) => shown(balancer.explain(query.count, query.key))),
  };
}

/** The current service, with the check latencies if the policy needs them. */
interface Measured {
  readonly answer: Answer<Service | undefined>;
  readonly latenciesMs?: LatenciesMs | undefined;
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
