import { ConsulError } from "../base/errors.ts";

/** What the name at the end of a route stands for, in Consul's words. The first match counts. */
const SUBJECTS: readonly (readonly [route: RegExp, subject: string])[] = [
  [/\/(?:node|node-services|force-leave)\//, "node name"],
  [/\/session\//, "session"],
  [/\/state\//, "check state"],
  [/\/agent\/check\//, "check ID"],
  [/\/(?:agent\/service|id)\//, "service ID"],
  [/\/(?:service|checks)\//, "service name"],
];

/**
 * Refuses a request whose path ends before the name that its route needs, as it does if a script has an empty variable. The routes
 * of keys decide for themselves, because an empty prefix is valid.
 * @param route - such as `GET /v1/health/node/`.
 */
export function assertPathName(route: string, name: string): void {
  if (name !== "" || !route.endsWith("/") || route.endsWith("/kv/")) return;
  const subject = SUBJECTS.find(([pattern]) => pattern.test(route))?.[1] ?? "name";
  throw new ConsulError(400, `Missing ${subject}`);
}
