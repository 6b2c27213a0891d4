import { createHash } from "node:crypto";
import { instanceKey, isAbsent } from "@dister/model/services";
import type { ServiceInstance, StateReader } from "@dister/types";
import { hexIdOf, type InstanceName, type ServiceChange } from "@dister/types/internal";
import type { AgentCredentials, AssignedCheck } from "../../peers/agent-messages.ts";
import { type KnownCheck, knownChecks } from "../health/instances.ts";

export type AgentState = Pick<
  StateReader,
  "service" | "instance" | "instancesOfAgent" | "machine" | "machines" | "lease" | "onChange" | "onReset"
>;

interface AgentsChecks {
  readonly version: string;
  readonly checks: readonly KnownCheck[];
}

/**
 * Derives the id of an agent from its key and name. The name is included because machines made from one image have the same key.
 */
export function agentIdOf({ key, name }: Pick<AgentCredentials, "key" | "name">): string {
  return hexIdOf(
    createHash("sha256")
      .update(JSON.stringify([key, name.toLowerCase()]))
      .digest()
      .subarray(0, 8),
  );
}

/**
 * Looks up the instances and the checks of each agent in the state of a member. The checks are cached until an instance changes.
 */
export class AgentRegistry {
  readonly #state: AgentState;
  readonly #checks = new Map<string, AgentsChecks>();
  readonly #versions = new Map<string, string>();
  readonly #stopListening: readonly (() => void)[];

  constructor(state: AgentState) {
    this.#state = state;
    this.#stopListening = [
      state.onChange((event) => {
        if (event.type !== "service") return;
        for (const agent of agentsIn(event)) this.#checks.delete(agent);
        for (const { instance, previous } of event.instances) {
          this.#versions.delete(instance?.agent ?? "");
          this.#versions.delete(previous?.agent ?? "");
        }
      }),
      state.onReset(() => {
        this.#checks.clear();
        this.#versions.clear();
      }),
    ];
  }

  /**
   * Returns the instances that an agent (the node on their machine) is responsible for. Instances that are installed but not
   * running are left out, because an agent neither checks nor removes them.
   */
  instancesOf(agent: string): (InstanceName & { readonly instance: ServiceInstance })[] {
    const all = this.#state.instancesOfAgent(agent).map((name) => ({ ...name, instance: this.#state.instance(name)! }));
    return all.filter(({ instance }) => !isAbsent(instance));
  }

  /** Returns a short hash of the definitions, modes, and health of an agent's instances. It is the same on every member. */
  versionOf(agent: string): string {
    const known = this.#versions.get(agent);
    if (known !== undefined) return known;
    const lines = this.instancesOf(agent).map(({ service, instance: { id, definedIndex, tags, mode, health } }) =>
      JSON.stringify([service, id, definedIndex, tags, mode, health]),
    );
    if (lines.length === 0) return "";
    const version = createHash("sha256").update(lines.sort().join()).digest().toString("base64", 0, 6);
    this.#versions.set(agent, version);
    return version;
  }

  /**
   * Returns the checks that an agent runs, and a hash of them as their version. The version is the same on every member, and does
   * not depend on the results of the checks.
   */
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

  /**
   * Converts a check from {@link checksOf} into the form that is sent to the agent that runs it. This form includes the check's
   * current status, so that a restarted agent can continue from that status. After a failure of the port, that status is outdated.
   */
  assigned({ key, type, definition, service, instance: { id, definedIndex } }: KnownCheck): AssignedCheck {
    const { checkStates, portFailure } = this.#state.instance({ service, id })!;
    const status = portFailure ? "unknown" : checkStates.find((one) => one.id === definition.id)!.status;
    return { key, type, definition, instance: { definedIndex }, published: { status } };
  }

  stop(): void {
    for (const stop of this.#stopListening) stop();
  }
}

/**
 * Returns the old and new agents of the instances that a change has registered or removed, or whose checks it has started again. A
 * change of status returns none.
 */
export function agentsIn({ service, previous: before, instances }: ServiceChange): string[] {
  const isRegistration = service?.definedIndex !== before?.definedIndex;
  return instances
    .filter(({ instance, previous }) => isRegistration || instance?.definedIndex !== previous?.definedIndex)
    .flatMap(({ instance, previous }) => [instance?.agent ?? [], previous?.agent ?? []].flat());
}
