import type { Explanation } from "@dister/balance";
import { stateOf, viewInstance } from "@dister/model";
import {
  type BalanceCandidate,
  type BalanceExplanation,
  DisterError,
  type Service,
  type ServiceInstance,
} from "@dister/types";
import { BalanceQuerySchema, REPLIES } from "@dister/types/schemas";
import type { Answer, ApiNode, ServiceReads } from "../../api/api-node.ts";
import { foundService, ok, protectionMetadata, withLogId } from "../../api/reply.ts";
import type { Routes } from "../../api/routes.ts";
import type { LatenciesMs } from "./asked-latencies.ts";
import type { Choice } from "./choice.ts";
import { ServiceBalancers } from "./service-balancers.ts";

/** `/balance`: selects healthy instances of a service from the local state, which can be slightly stale. */
export function balanceRoutes(server: Routes, { reads, rng, clock, latencies }: BalanceNode): void {
  const balancers = new ServiceBalancers(rng, clock);
  reads.onServiceChanged((name, service) => balancers.changed(name, service));

  const read = async (name: string): Promise<Measured> => ({ answer: await reads.service(name, "local") });
  const measured = async (name: string): Promise<Measured> => {
    const { value: before } = await reads.service(name, "local");
    const latenciesMs = before === undefined ? undefined : await latencies.of(before);
    // Read again: the call to the leader can take a while, and instances removed in the meantime must not be selected.
    const answer = await reads.service(name, "local");
    // Latencies are listed by position, which changes with the definition.
    return answer.value?.definedIndex === before?.definedIndex ? { answer, latenciesMs } : { answer };
  };

  const schema = { summary: "Chooses an instance", querystring: BalanceQuerySchema, reply: REPLIES.balance };
  server.get("/balance", { schema }, async (request, reply) => {
    const { name, policy, key, count, tags, explain } = request.query;
    const { answer, latenciesMs } = await (policy === "latency" ? measured(name) : read(name));
    const service = foundService(name, withLogId(reply, answer));
    const balancer = balancers.of(service, { policy, tagOrder: tags, latenciesMs });
    const metadata = { ...answer.metadata, ...protectionMetadata([service]) };
    if (explain === "1") return ok(shown(balancer.explain(count, key)), metadata);
    const chosen = count === undefined ? oneOf(balancer.pick(key)) : balancer.pickMany(count, key);
    if (chosen.length === 0) throw new DisterError("DISTER_ERR_NO_HEALTHY_NODE");
    const nodes = chosen.map(({ instance }) => viewInstance(instance));
    return ok(count === undefined ? nodes[0] : nodes, metadata);
  });
}

/** The current service, with the check latencies if the policy needs them. */
interface Measured {
  readonly answer: Answer<Service | undefined>;
  readonly latenciesMs?: LatenciesMs | undefined;
}

interface BalanceNode extends Pick<ApiNode, "rng" | "clock" | "latencies"> {
  readonly reads: ServiceReads;
}

function oneOf(choice: Choice | undefined): readonly Choice[] {
  return choice === undefined ? [] : [choice];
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
