import { createHash } from "node:crypto";
import { instanceKey, isAbsent } from "@dister/model";
import { hexIdOf, type InstanceName, type ServiceChange, type ServiceInstance, type StateReader } from "@dister/types";
import type { AgentCredentials, AssignedCheck } from "../../peers/agent-messages.ts";
import { type KnownCheck, knownChecks } from "../health/instances.ts";

export type AgentState = Pick<
  StateReader,
  "service" | "instance" | "instancesOfAgent" | "machine" | "lease" | "onChange" | "onReset"
>;

interface AgentsChecks {
  readonly version: string;
  readonly checks: readonly KnownCheck[];
}

/** The id of an agent. It includes the name, because machines that are made from one image have the same key. */
export function agentIdOf({ key, name }: Pick<AgentCredentials, "key" | "name">): string {
  return hexIdOf(
    createHash("sha256")
      .update(JSON.stringify([key, name.toLowerCase()]))
      .digest()
      .subarray(0, 8),
  );
}

/** The instances and the checks of each agent, from the state of a member. */
export class AgentRegistry {
  readonly #state: AgentState;
  readonly #checks = new Map<string, AgentsChecks>();
  readonly #stopListening: readonly (() => void)[];

  constructor(state: AgentState) {
    this.#state = state;
    this.#stopListening = [
      state.onChange((event) => {
        if (event.type === "service") for (const agent of agentsIn(event)) this.#checks.delete(agent);
      }),
      state.onReset(() => this.#checks.clear()),
    ];
  }

  /** Omits absent instances, which an agent neither checks nor removes. */
  instancesOf(agent: string): (InstanceName & { readonly instance: ServiceInstance })[] {
    const all = this.#state.instancesOfAgent(agent).map((name) => ({ ...name, instance: this.#state.instance(name)! }));
    return all.filter(({ instance }) => !isAbsent(instance));
  }

  /** The checks that an agent runs, and their version: the same on every member, and independent of their results. */
  checksOf(agent: string): AgentsChecks {
    const known = this.#checks.get(agent);
    if (known !== undefined) return known;
    const checks = this.instancesOf(agent)
      .sort((a, b) => a.instance.definedIndex - b.instance.definedIndex || (a.id < b.id ? -1 : 1))
      .flatMap(({ service, id, instance }) =>
        knownChecks(instanceKey({ service, id }), this.#state.service(service)!, instance),
      )
      .filter(({ type }) => type !== "ttl");
    const hash = createHash("sha256");
    for (const { key, instance, definition } of checks)
      hash.update(JSON.stringify([key, instance.definedIndex, definition]));
    const all = { version: hash.digest("hex"), checks };
    if (checks.length > 0) this.#checks.set(agent, all);
    return all;
  }

  /** One of {@link checksOf} with its current status, from which an agent continues after its restart. */
  assigned({ key, type, definition, service, instance: { id, definedIndex } }: KnownCheck): AssignedCheck {
    const { status } = this.#state.instance({ service, id })!.checkStates.find((one) => one.id === definition.id)!;
    return { key, type, definition, instance: { definedIndex }, published: { status } };
  }

  stop(): void {
    for (const stop of this.#stopListening) stop();
  }
}

/** The agents that had or have one of the instances that were registered or removed. */
export function agentsIn({ service, previous: before, instances }: ServiceChange): string[] {
  if (service?.definedIndex === before?.definedIndex) return [];
  return instances.flatMap(({ instance, previous }) => [instance?.agent ?? [], previous?.agent ?? []].flat());
}
