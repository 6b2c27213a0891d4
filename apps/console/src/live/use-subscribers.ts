import type { Service } from "@dister/client";
import { servicesFollowing, trialKey } from "@dister/model";
import { LIMITS } from "@dister/types";
import { sizeOf } from "../model/value.ts";
import { client, denied } from "./session.ts";
import { useRead } from "./use-read.ts";
import { useChanges } from "./use-watches.ts";

/** The services that a write of a key affects. Every dialog that writes or deletes a key shows this information. */
export interface Subscribers {
  /** The services that are known to read the key. */
  readonly services: readonly string[];
  /** A sentence that names these services, or says that they are unknown. It is undefined if no service reads the key. */
  readonly text: string | undefined;
  /** A warning for the user who is about to write or delete the key. It is set only while a rollout of that key is running. */
  readonly trialWarning?: string | undefined;
}

/**
 * Returns the services that watch `key`, with the notices to show before the key is changed.
 * @param all - the services that the user can read; undefined until they are loaded.
 */
export function useSubscribers(key: string, all: readonly Service[] | undefined): Subscribers {
  const services = servicesFollowing(key, all ?? []);
  const isUnknown = all === undefined || denied("service:read", "");
  const doubt = isUnknown ? "A service that you cannot see may be watching this key." : undefined;
  const text = services.length > 0 ? `This key is watched by ${services.join(", ")}.` : doubt;
  return { services, text, trialWarning: useTrialWarning(key) };
}

function useTrialWarning(name: string): string | undefined {
  const key = trialKey(name);
  const isReadable = name !== "" && !denied("kv:read", key) && sizeOf({ value: key }) <= LIMITS.keyBytesMax;
  const trial = useRead(() => (isReadable ? client.kv.get(key, { consistency: "local" }) : undefined), [key]);
  useChanges(isReadable ? [{ key }] : [], trial.refresh);
  if (trial.data === undefined) return undefined;
  return "A rollout of this key is running: some instances use another value. If you change the key now, the rollout ends with a conflict.";
}
