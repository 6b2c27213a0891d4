import type { Instance, Service } from "@dister/client";
import { withoutField } from "@dister/client/internal";
import { isSupervised } from "@dister/deploy/internal/browser";
import { hasConsulWeight } from "@dister/model/services";
import { commandLine, countText } from "@dister/model/text";
import { isDisterError } from "@dister/types";
import { client, denied } from "../live/session.ts";
import { isInUse } from "../model/services.ts";
import { type Action, numberOf } from "./action.ts";
import { registerCommand, registerDefinition } from "./registration.ts";

/** Returns the action that drains an instance, or resumes it if it is draining or in maintenance. */
export function toggleDrain({ name, instances }: Service, { id, state }: Instance): Action {
  const isOut = state === "draining" || state === "maintenance";
  const [verb, mode] = isOut ? (["Resume", "active"] as const) : (["Drain", "draining"] as const);
  const others = countText(instances.filter((one) => isInUse(one) && one.id !== id).length, "instance");
  return {
    verb,
    title: `${verb} ${id}?`,
    effect: isOut
      ? "Callers use it again as long as its checks pass."
      : `Callers stop using it, which leaves ${name} with ${others} in use. Its checks continue.`,
    disabledReason: denied("service:write", name),
    command: () => commandLine(isOut ? "service drain --off" : "service drain", name, id),
    async run() {
      const { propagation } = await client.services.setMode({ name, id, mode }, { waitMs: 5_000 });
      const { acknowledged, pending } = propagation!;
      return `${id} is ${mode} (acknowledged by ${acknowledged} of ${acknowledged + pending.length} nodes and callers)`;
    },
  };
}

/** Returns the reason why the weight of an instance cannot be changed here, or undefined if it can. */
export function weightDenial({ name }: Service, instance: Instance): string | undefined {
  return denied("service:write", name) ?? (isSupervised(instance) ? "Use dister run --weight." : undefined);
}

/**
 * Reads an instance, and returns the action that registers it again with another weight. The cluster keeps the secrets that a
 * reply shows as stars.
 */
export async function changeWeight(service: Service, id: string): Promise<Action> {
  const { name } = service;
  const shown = await readInstance(name, id);
  const isConsul = hasConsulWeight(shown);
  const definition = (old: Instance, typed?: string) => ({ name, instances: [{ ...old, weight: numberOf(typed) }] });
  const unit = isConsul ? " This instance has Consul's unit, in which 1 counts as 100." : "";
  return {
    verb: "Change weight",
    title: `Change the weight of ${id}?`,
    effect: `An instance with the weight 0 is never chosen. The weight lasts until the instance is registered again.${unit}`,
    disabledReason: weightDenial(service, shown),
    fields: [
      { label: isConsul ? "Weight in Consul's unit" : "Weight", names: ["weight"], initial: String(shown.weight) },
    ],
    command: ([weight]) => registerCommand(JSON.stringify(definition(shown, weight))),
    async run([weight]) {
      // The write has the revision of the read, so an attempt fails only because another writer has succeeded.
      for (;;) {
        const current = await readInstance(name, id);
        if (hasConsulWeight(current) !== isConsul) throw new Error(`The weight of ${id} now has another unit.`);
        try {
          await registerDefinition(definition(current, weight));
          return `${id} has the weight ${weight}`;
        } catch (error) {
          if (!isDisterError(error, "DISTER_ERR_CONFLICT") || error.details["condition"] !== "revision") throw error;
        }
      }
    },
  };
}

/** Reads an instance with its revision. */
async function readInstance(name: string, id: string): Promise<Instance> {
  const get = (more?: { revisions: true }) => client.services.get(name, { consistency: "linearizable", ...more });
  const service = await get({ revisions: true }).catch(withoutField("revisions", get));
  const instance = service?.instances.find((one) => one.id === id);
  if (!instance) throw new Error(`${id} is no longer registered.`);
  return instance;
}

export function removeInstance({ name }: Service, { id }: Instance): Action {
  return {
    verb: "Remove",
    title: `Remove ${id} from ${name}?`,
    effect: "Its definition and checks are deleted. To take it out of use for a while, drain it.",
    disabledReason: denied("service:write", name),
    isDestructive: true,
    command: () => commandLine("service rm", name, { instance: id }),
    run: () => client.services.removeInstances({ name, id }).then(() => `Removed ${id}`),
  };
}

export function removeService({ name, instances }: Service): Action {
  const isRunning = instances.some((one) => one.lease !== undefined && isSupervised(one));
  return {
    verb: "Remove service",
    title: `Remove ${name}?`,
    effect: `Deletes its settings and ${countText(instances.length, "instance")}. This cannot be undone.`,
    disabledReason: denied("service:write", name) ?? (isRunning ? "Stop its dister run first." : undefined),
    isDestructive: true,
    command: () => commandLine("service rm", name),
    run: () => client.services.remove(name).then(() => `Removed ${name}`),
  };
}
