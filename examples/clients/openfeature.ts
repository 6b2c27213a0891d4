// An OpenFeature provider whose flags are the fields of one key: dister kv put shop/flags '{"newCheckout":true}'
//   await OpenFeature.setProviderAndWait(await disterProvider(connect(), "shop/flags"));
import { isDeepStrictEqual } from "node:util";
import type { Client } from "@dister/client";
import { ErrorCode, OpenFeatureEventEmitter, type Provider, ProviderEvents } from "@openfeature/server-sdk";
import { z } from "zod";

export async function disterProvider(dister: Client, key: string): Promise<Provider> {
  const flags = await dister.config(key, z.record(z.string(), z.json()), { initial: {} });
  const events = new OpenFeatureEventEmitter();
  let previous = flags.value;
  flags.onChange((next) => {
    const names = Object.keys({ ...previous, ...next });
    const flagsChanged = names.filter((name) => !isDeepStrictEqual(previous[name], next[name]));
    previous = next;
    events.emit(ProviderEvents.ConfigurationChanged, { flagsChanged });
  });
  const resolve = async <T>(name: string, fallback: T) => {
    if (!Object.hasOwn(flags.value, name)) return { value: fallback, errorCode: ErrorCode.FLAG_NOT_FOUND };
    if (typeof flags.value[name] !== typeof fallback) return { value: fallback, errorCode: ErrorCode.TYPE_MISMATCH };
    return { value: flags.value[name] as T, reason: flags.stale ? "STALE" : "STATIC" };
  };
  return {
    metadata: { name: "dister" },
    events,
    resolveBooleanEvaluation: resolve,
    resolveStringEvaluation: resolve,
    resolveNumberEvaluation: resolve,
    resolveObjectEvaluation: resolve,
    onClose: async () => flags.close(),
  };
}
