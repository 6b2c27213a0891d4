import type { Core } from "../connection/core.ts";
import { assertOptions, checkedInteger, checkedName, invalid } from "../connection/settings.ts";
import { LeasedRegistration } from "./leased-registration.ts";
import { type BoundAddress, isWildcard, type ListeningServer } from "./own-address.ts";
import type { RegisterOptions, Registration } from "./registration.ts";
import { SupervisedRegistration } from "./supervised-registration.ts";

const DEFINITION_FIELDS = ["id", "host", "tags", "meta", "weight", "local", "installed"] as const;
const REGISTER_OPTIONS = ["check", ...DEFINITION_FIELDS, "ttlMs", "drainOnSignal"] as const;

export async function register(
  core: Core,
  name: string,
  server: ListeningServer | BoundAddress,
  options: RegisterOptions = {},
): Promise<Registration> {
  assertOptions(options, REGISTER_OPTIONS);
  const { host, weight = 0, drainOnSignal } = options;
  if (host !== undefined && isWildcard(host)) throw invalid("host", host, "an address that callers can reach");
  checkedInteger("weight", weight, 0, Number.MAX_SAFE_INTEGER);
  if (typeof drainOnSignal === "object") assertOptions(drainOnSignal, ["waitMs", "minWaitMs"]);
  const supervision = core.platform.supervision?.();
  if (supervision !== undefined && supervision.service === name)
    return new SupervisedRegistration(core, supervision, server, options);
  const registration = new LeasedRegistration(core, checkedName(name), server, options);
  await core.tasks.runFor(undefined, (signal) => registration.start(signal));
  return registration;
}
