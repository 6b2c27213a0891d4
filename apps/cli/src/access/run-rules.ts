// The rights that `dister run` and a pipeline need, for `dister token create` and `dister run --install`.

import type { Client } from "@dister/client";
import {
  isRolloutKey,
  keypairsOf,
  publicKeyKey,
  reportsPrefix,
  restartKey,
  rolloutHistoryKey,
  rolloutKey,
} from "@dister/model";
import type { Rule } from "@dister/types";

/** The service and the keys that one `dister run` needs access to. */
export interface RunScope {
  readonly service: string;
  /** The keys of its environment. */
  readonly keys: readonly string[];
}

/** The maximum number of names that a warning lists. */
const NAMES_MAX = 5;

/**
 * Returns the minimal access rules for `dister run`. They allow reading, but not writing, the keys with the service's environment
 * variables and the new values that a rollout is trying out.
 */
export function runRules({ service, keys }: RunScope): Rule[] {
  const reports = reportsPrefix(service);
  // The name of a trial starts with the name of its key, so the rule for a key also covers its trial.
  const reads = [...new Set([...keys, restartKey(service), reports])].map((key): Rule => `kv:read ${key}`);
  return [`service:read ${service}`, `service:write ${service}`, ...reads, `kv:write ${reports}`];
}

/**
 * Returns the minimal access rules for deploys, rollbacks, and restarts. They allow reading all services, because any service may
 * use the changed keys. They do not allow writing instances, the keys in which instances report their processes, or public keys.
 */
export function deployRules({ service, keys }: RunScope): Rule[] {
  const written = [...keys, rolloutKey(service), rolloutHistoryKey(service), restartKey(service)];
  const shared = keypairsOf(keys).filter((keypair) => keypair !== service);
  const reads = [...keys, `${service}/@`, ...shared.map(publicKeyKey)].map((key): Rule => `kv:read ${key}`);
  return ["service:read", ...reads, ...written.map((key): Rule => `kv:write ${key}`)];
}

/**
 * Returns a warning if the rules for a service also cover other existing services or keys. Rules match by prefix, so the rules
 * for `shop` also cover `shop-admin`. Names that the client cannot read are left out.
 */
export async function overlapWarning(
  client: Client,
  { service, keys }: RunScope,
  use: "run" | "deploy" = "run",
): Promise<string | undefined> {
  const services = use === "deploy" ? [] : await client.services.list({ prefix: service }).catch(() => []);
  const covered = services.filter(({ name }) => name !== service).map(({ name }) => `change the service ${name}`);
  for (const prefix of keys) {
    const page = await client.kv.page(prefix, { limit: 2 * NAMES_MAX }).catch(() => undefined);
    const others = page?.items.filter(({ key }) => !keys.includes(key) && !isRolloutKey(key)) ?? [];
    covered.push(...others.map(({ key }) => `${use === "run" ? "read" : "change"} the key ${key}`));
  }
  if (covered.length === 0) return undefined;
  return `warning: rules match by prefix, so this token can also ${covered.slice(0, NAMES_MAX).join(", and ")}`;
}
