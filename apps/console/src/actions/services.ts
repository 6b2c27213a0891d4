import type { Instance, Service } from "@dister/client";
import { isSupervised } from "@dister/deploy/internal/browser";
import { commandLine, countText, shellQuoted } from "@dister/model/text";
import { client, denied, prefixes } from "../live/session.ts";
import { isInUse } from "../model/services.ts";
import type { Action } from "./action.ts";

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

export function register(service?: Service): Action {
  const name = service?.name ?? `${prefixes("service:write")[0] ?? ""}web`;
  const example = { name, instances: [{ host: "127.0.0.1", port: 8080, checks: [{ type: "tcp" }] }] };
  return {
    verb: "Register",
    title: "Register instances",
    effect: "Adds these instances, or replaces those with the same id. All others remain.",
    disabledReason: denied("service:write", service?.name),
    fields: [{ label: "Definition", initial: JSON.stringify(example, null, 2), isMultiline: true }],
    command: ([json = ""]) => `printf %s ${shellQuoted(json.replace(/\n\s*/g, ""))} | dister service add /dev/stdin`,
    async run([json = ""]) {
      const { changed } = await client.services.register(JSON.parse(json));
      return `Registered ${countText(changed, "instance")}`;
    },
  };
}

/** Registers an instance again with another weight. The cluster keeps the secrets that a reply shows as stars. */
export function changeWeight(service: Service, instance: Instance): Action {
  const { name } = service;
  const { id } = instance;
  const registration = register(service);
  // What is not a number is sent as it was typed, so that the node refuses it.
  const definition = (old: Instance, typed = "") =>
    JSON.stringify({ name, instances: [{ ...old, weight: /^\d+$/.test(typed.trim()) ? Number(typed) : typed }] });
  return {
    verb: "Change weight",
    title: `Change the weight of ${id}?`,
    effect: "An instance with the weight 0 is never chosen. The weight lasts until the instance is registered again.",
    disabledReason: registration.disabledReason ?? (isSupervised(instance) ? "Use dister run --weight." : undefined),
    fields: [{ label: "Weight", initial: String(instance.weight) }],
    command: ([weight]) => registration.command([definition(instance, weight)]),
    async run([weight]) {
      // The instance may have changed while the dialog was open.
      const now = await client.services.get(name, { consistency: "linearizable" });
      const current = now?.instances.find((one) => one.id === id);
      if (!current) throw new Error(`${id} is no longer registered.`);
      await registration.run([definition(current, weight)]);
      return `${id} has the weight ${weight}`;
    },
  };
}

export function removeInstance({ name }: Service, { id }: Instance): Action {
  return {
    verb: "Remove",
    title: `Remove ${id} from ${name}?`,
    effect: "Its definition and checks are deleted. To take it out of use for a while, drain it.",
    disabledReason: denied("service:write", name),
    isDestructive: true,
    command: () => commandLine(`service rm --instance=${shellQuoted(id)}`, name),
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
