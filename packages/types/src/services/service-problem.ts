import type { z } from "zod";
import { DisterError } from "../base/errors.ts";
import { FIELD_CHARS_MAX, firstProblem, shortened, shown, suggestField, valueAt } from "../schema/problem.ts";
import { writtenAddress } from "./instance-id.ts";

/** Stops validating at the first error. Only that error is reported, and collecting 100,000 errors would overflow the stack. */
const UNTIL_FIRST_ERROR: z.core.ParseContextInternal<z.core.$ZodIssue> = { abortEarly: true, error: suggestField };

/**
 * Like {@link parseOrThrow}, for a body with services: errors also name the service and the instance, for example
 * `0.instances.2.port (service web, instance 10.0.0.7:80)`.
 * @param added - matches the start of a path that the caller has not sent, because its body was put into a list.
 */
export function parseServices<S extends z.ZodType>(schema: S, body: unknown, added?: RegExp): z.output<S> {
  const read = schema.safeParse(body, UNTIL_FIRST_ERROR);
  if (read.success) return read.data;
  const problem = firstProblem(read.error, body, "body");
  const [service, , instance] = (read.error.issues[0]?.path ?? []).map((step) => Number(step));
  const name = valueAt(body, [service ?? -1, "name"]);
  const given = valueAt(body, [service ?? -1, "instances", instance ?? -1]);
  const owners = [typeof name === "string" ? `service ${shown(name)}` : "", instanceName(given)].filter(
    (one) => one !== "",
  );
  const path = added === undefined ? problem.field : problem.field.replace(added, "") || "body";
  const field = owners.length === 0 ? path : `${path} (${owners.join(", ")})`;
  throw new DisterError("DISTER_ERR_INVALID", { ...problem, field: shortened(field, 2 * FIELD_CHARS_MAX) });
}

/** Identifies an instance by its id, or by the address from which its id is derived. */
function instanceName(given: unknown): string {
  if (typeof given !== "object" || given === null) return "";
  const { id, host, port } = given as Record<string, unknown>;
  if (typeof id === "string") return `instance ${shown(id)}`;
  if (typeof host !== "string" || host === "") return "";
  return `instance ${shown(writtenAddress(host, typeof port === "number" ? port : undefined))}`;
}
