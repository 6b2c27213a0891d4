// The registration of instances: a form for one usual instance, and JSON for everything else.

import type { Service, ServiceDefinition } from "@dister/client";
import { parseJsonFile } from "@dister/model/json";
import { countText, printCommand } from "@dister/model/text";
import { client, denied, prefixes, wholeNames } from "../live/session.ts";
import { type Action, type Field, numberOf } from "./action.ts";

const CHECKS = { tcp: "Connect to the port", http: "Send an HTTP request", none: "None" };

export function register(service?: Service): Action {
  return {
    verb: "Register",
    title: "Register an instance",
    effect: "Adds the instance with its address as its id. It replaces only an instance with that id.",
    disabledReason: denied("service:write", service?.name),
    fields: instanceFields(service?.name ?? proposedName()),
    alternative: { label: "Edit as JSON", action: (values) => registerJson(definitionOf(values)) },
    command: (values) => registerCommand(JSON.stringify(definitionOf(values))),
    run: (values) => registerDefinition(definitionOf(values)),
  };
}

function registerJson(initial: object): Action {
  return {
    verb: "Register",
    title: "Register instances",
    effect: "Adds these instances, or replaces those with the same id. All others remain.",
    disabledReason: undefined,
    fields: [{ label: "Definition", names: [], initial: JSON.stringify(initial, null, 2), isMultiline: true }],
    command: ([json = ""]) => registerCommand(json.replace(/\n\s*/g, "")),
    run: async ([json = ""]) => registerDefinition(parseJsonFile(json, "the definition")),
  };
}

export function registerCommand(json: string): string {
  return `${printCommand(json)} | dister service add /dev/stdin`;
}

/** Sends what the user has entered, which the node validates. Resolves to a message for the user. */
export async function registerDefinition(definition: unknown): Promise<string> {
  const { changed } = await client.services.register(definition as ServiceDefinition);
  return `Registered ${countText(changed, "instance")}`;
}

function instanceFields(name: string): Field[] {
  return [
    { label: "Service", names: ["name"], initial: name },
    { label: "Host", names: ["host"], placeholder: "10.0.0.7", isHalf: true },
    { label: "Port", names: ["port"], placeholder: "8080", isHalf: true },
    { label: "Health check", names: ["checks"], initial: CHECKS.tcp, choices: Object.values(CHECKS), isHalf: true },
    { label: "Path", names: ["url"], initial: "/", isHalf: true, isHidden: (values) => values[3] !== CHECKS.http },
    { label: "Tags, separated by commas (optional)", names: ["tags"], isOptional: true },
  ];
}

/** Returns the service for the values of {@link instanceFields}. */
function definitionOf(values: readonly string[]): object {
  const [name, host, port, check, url, typedTags = ""] = values.map((value) => value.trim());
  const tags = typedTags
    .split(",")
    .map((tag) => tag.trim())
    .filter(Boolean);
  const checks = check === CHECKS.none ? [] : [check === CHECKS.http ? { type: "http", url } : { type: "tcp" }];
  const instance = { host, port: numberOf(port), ...(tags.length > 0 && { tags }), checks };
  return { name, instances: [instance] };
}

/** Returns the name of a service that the token can register. */
function proposedName(): string {
  const [prefix] = prefixes("service:write");
  return prefix === undefined ? (wholeNames("service:write")[0] ?? "web") : `${prefix}web`;
}
