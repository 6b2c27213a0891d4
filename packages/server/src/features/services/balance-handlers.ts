import type { Explanation } from "@dister/balance";
import type { Choice, ServiceBalancer } from "@dister/balance/internal";
import { isLastResort, viewInstance } from "@dister/model/services";
import type { Clock, Rng, Service, ServiceInstance } from "@dister/types";
import type { BalanceExplanation, Caller, OperationInput } from "@dister/types/internal";
import type { HostNetwork } from "../../cluster/discovery/host-network.ts";
import type { Call, Handlers } from "../../dispatch/call.ts";
import type { CallerZones } from "../../dispatch/caller-zones.ts";
import { serviceEvents } from "../watches/watch-events.ts";
import { ServiceBalancers } from "./service-balancers.ts";
import { foundService, type ServiceReads } from "./service-reads.ts";

export interface BalanceParts {
  readonly reads: ServiceReads;
  /** Corrects a service in an outage. The instances keep their order, and the unchanged ones their identity. */
  readonly corrections: {
    readonly isCorrecting: boolean;
    corrected(stored: Service): Service;
    untilCorrected(stored: Service): Promise<void> | undefined;
    untilInformed(): Promise<void> | undefined;
  };
  readonly network: Pick<HostNetwork, "interfaces">;
  readonly zones: CallerZones;
  readonly rng: Rng;
  readonly clock: Clock;
}

type BalanceQuery = OperationInput<"balance.pick">["query"];

/** Selects healthy instances of a service from the local state, which can be slightly stale. */
export function balanceHandlers(parts: BalanceParts): Handlers<"balance"> {
  const { reads, corrections, network, zones, rng, clock } = parts;
  const balancers = new ServiceBalancers(rng, clock);
  reads.onServiceChanged((name, service, change) => balancers.changed(name, service, change));

  /** Reads a service again after the wait for its first corrections, because a drain can have come meanwhile. */
  const read = async (name: string, call: Call) => {
    const answer = await reads.service(name, "local", call);
    const corrected = answer.value && corrections.untilCorrected(answer.value);
    return corrected === undefined ? answer : corrected.then(() => reads.service(name, "local", call));
  };

  const choose = async <T>(
    { name, policy, tags, meta, prefer, zone }: BalanceQuery,
    call: Call,
    use: (balancer: ServiceBalancer<ServiceInstance>) => T,
  ): Promise<T> => {
    const answer = await read(name, call);
    call.accept(answer);
    const service = corrections.corrected(foundService(name, answer));
    const selection = { policy, tags, meta, prefer, zone: zones.of(call, zone) };
    // All callers with one selection share a balancer, except those whose machine has a local instance.
    const shared = balancers.of(service, selection);
    if (shared.localMachines.size === 0) return use(shared);
    const machine = machineAddresses(call.auth.caller, network).find((address) => shared.localMachines.has(address));
    return use(machine === undefined ? shared : balancers.of(service, selection, machine));
  };

  return {
    "balance.pick": ({ query }, call) => choose(query, call, (balancer) => viewInstance(balancer.pick(query.key))),
    "balance.pickMany": ({ query }, call) =>
      choose(query, call, (balancer) => ({ items: balancer.pickMany(query.count, query.key).map(viewInstance) })),
    "balance.explain": ({ query }, call) =>
      choose(query, call, (balancer) => shown(balancer.explain(query.count, query.key))),
    "balance.corrections": async ({ query: { name, events } }, call) => {
      const answer = await read(name, call);
      call.accept(answer);
      const stored = foundService(name, answer);
      const changed = corrections.corrected(stored).instances.filter((one, at) => one !== stored.instances[at]);
      const items = changed.map(({ id, definedIndex, health }) => ({ id, definedIndex, health }));
      const reply = { items, ...(await correctingField(corrections)) };
      if (!events || !answer.metadata?.stale) return reply;
      const watch = { target: { type: "service", name }, previous: false } as const;
      return { ...reply, events: serviceEvents(stored, answer.logId, watch) };
    },
  };
}

/** Returns the field of a reply that makes the library follow the corrections of this node. */
export async function correctingField(corrections: BalanceParts["corrections"]): Promise<{ isCorrecting?: true }> {
  await corrections.untilInformed();
  return corrections.isCorrecting ? { isCorrecting: true } : {};
}

/** Returns the known addresses of a caller's machine. A proxy, or a client node that forwards the request, hides them. */
function machineAddresses({ channel, address }: Caller, network: BalanceParts["network"]): string[] {
  if (channel === "proxy" || channel === "peer") return [];
  return channel === "loopback" ? network.interfaces().map((one) => one.address) : [address.replace(/^::ffff:/, "")];
}

/** Converts an explanation into the reply of `balance.explain`, without the credentials of the candidates. */
function shown({
  policy,
  chosen,
  candidates,
  totalWeight,
  draws,
  zone,
}: Explanation<Choice<ServiceInstance>>): BalanceExplanation {
  return {
    policy,
    chosen: chosen.map(({ instance }) => viewInstance(instance)),
    candidates: candidates.map(({ candidate, weight, effectiveWeight, excluded, chosen, summary }) => {
      const { id } = candidate.instance;
      const { host = null, port = null } = candidate.instance;
      return {
        id,
        host,
        port,
        weight,
        effectiveWeight,
        chosen,
        excluded,
        summary: isLastResort(candidate.instance) && excluded === null ? `${summary}; a last resort` : summary,
      };
    }),
    totalWeight,
    draws,
    ...(zone && { zone }),
  };
}
