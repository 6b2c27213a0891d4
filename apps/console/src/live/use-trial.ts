import { trialKey } from "@dister/model";
import { LIMITS } from "@dister/types";
import { sizeOf } from "../model/value.ts";
import { client, denied } from "./session.ts";
import { useRead } from "./use-read.ts";
import { useChanges } from "./use-watches.ts";

/** Returns a warning while a rollout of a key is running. */
export function useTrialWarning(name: string): string | undefined {
  const key = trialKey(name);
  const isReadable = name !== "" && !denied("kv:read", key) && sizeOf({ value: key }) <= LIMITS.keyBytesMax;
  const trial = useRead(() => (isReadable ? client.kv.get(key, { consistency: "local" }) : undefined), [key]);
  useChanges(isReadable ? [{ key }] : [], trial.refresh);
  if (trial.data === undefined) return undefined;
  return "A rollout of this key is running: some instances use another value. If you change the key now, the rollout ends with a conflict.";
}
