import { createHash } from "node:crypto";
import { CATALOG_META, NODES_SERVICE, nodeInstanceId, ServiceIndex } from "@dister/model";
import {
  hexIdOf,
  type InstanceName,
  type Lease,
  type ServiceChange,
  type ServiceInstance,
  type StateReader,
} from "@dister/types";
import type { AssignedCheck } from "../../peers/agent-messages.ts";
import { instanceKey, knownChecks } from "../health/instances.ts";

export type AgentState = Pick<StateReader, "service" | "services" | "instance" | "lease" | "onChange" | "onReset">;

/** The id of the agent that has a key. */
export function agentIdOf(key: string): string {
  return hexIdOf(createHash("sha256").update(key).digest().subarray(0, 8));
}

/** The agents in the state of a member: each is an instance of `consul.nodes`, whose `meta` names its lease. */
export class AgentRegistry {
  readonly #state: AgentState;
  readonly #index: ServiceIndex;

  constructor(state: AgentState) {
    this.#state = state;
    this.#index = new ServiceIndex(state, (_service, { agent }) => (agent === undefined ? [] : [agent]));
  }

  /** The node with a name; it belongs to an agent if it has that field. */
  node(name: string): ServiceInstance | undefined {
    return this.#state.instance({ service: NODES_SERVICE, id: nodeInstanceId(name) });
  }

  /** All nodes of the catalog. */
  nodes(): readonly ServiceInstance[] {
    return this.#state.service(NODES_SERVICE)?.node ?? [];
  }

  /** Undefined if it has ended. */
  leaseOf(node: ServiceInstance | undefined): Lease | undefined {
    return node?.agent === undefined ? undefined : this.#state.lease(leaseIdOf(node));
  }

  /** Including its node. */
  instancesOf(agent: string): (InstanceName & { readonly instance: ServiceInstance })[] {
    return this.#index.instances(agent).map((name) => ({ ...name, instance: this.#state.instance(name)! }));
  }

  /** The checks that an agent runs, and their version: the same on every member, and independent of their results. */
  checksOf(agent: string): { version: string; checks: AssignedCheck[] } {
    const checks = this.instancesOf(agent)
      .sort((a, b) => a.instance.definedIndex - b.instance.definedIndex || (a.id < b.id ? -1 : 1))
      .flatMap(({ service, id, instance }) =>
        knownChecks(instanceKey(service, id), this.#state.service(service)!, instance),
      )
      .filter(({ type }) => type !== "ttl")
      .map(({ key, type, definition, instance: { definedIndex }, published: { status } }) => ({
        ...{ key, type, definition },
        instance: { definedIndex },
        published: { status },
      }));
    const hash = createHash("sha256");
    for (const { key, instance, definition } of checks) hash.update(JSON.stringify([key, instance, definition]));
    return { version: hash.digest("hex"), checks };
  }

  stop(): void {
    this.#index.stop();
  }
}

/** Not a number for a node without an agent. */
export function leaseIdOf(node: ServiceInstance): number {
  return Number(node.meta?.[CATALOG_META.lease]);
}

/** The agents that had or have one of the changed instances. */
export function agentsIn({ instances }: ServiceChange): string[] {
  return instances.flatMap(({ instance, previous }) => [instance?.agent ?? [], previous?.agent ?? []].flat());
}
