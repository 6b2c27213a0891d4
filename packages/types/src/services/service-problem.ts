import type { z } from "zod";
import { writtenAddress } from "../addresses/host-and-port.ts";
import { FIELD_CHARS_MAX, parseOrThrow, shortened, shown, valueAt } from "../schema/problem.ts";

/**
 * Like {@link parseOrThrow}, for a body with services: errors also name the service and the instance, for example
 * `0.instances.2.port (service web, instance 10.0.0.7:80)`.
 * @param added - matches the start of a path that the caller has not sent, because its body was put into a list.
 */
export function parseServices<S extends z.ZodType>(schema: S, body: unknown, added?: RegExp): z.output<S> {
  return parseOrThrow(schema, body, "body", (field, path) => {
    const [service = -1, , instance = -1] = path.map((step) => Number(step));
    const name = valueAt(body, [service, "name"]);
    const given = valueAt(body, [service, "instances", instance]);
    const owners = [typeof name === "string" ? `service ${shown(name)}` : "", instanceName(given)].filter(
      (one) => one !== "",
    );
    const sent = added === undefined ? field : field.replace(added, "") || "body";
    return shortened(owners.length === 0 ? sent : `${sent} (${owners.join(", ")})`, 2 * FIELD_CHARS_MAX);
  });
}

/** Identifies an instance by its id, or by the address from which its id is derived. */
function instanceName(given: unknown): string {
  if (typeof given !== "object" || given === null) return "";
  const { id, host, port } = given as Record<string, unknown>;
  if (typeof id === "string") return `instance ${shown(id)}`;
  if (typeof host !== "string" || host === "") return "";
  return `instance ${shown(writtenAddress(host, typeof port === "number" ? port : undefined))}`;
}
