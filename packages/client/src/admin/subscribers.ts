import type { SubscriberList } from "@dister/types/internal";
import type { Caller, CallOptions } from "../connection/caller.ts";
import { checkedName } from "../connection/settings.ts";

/** The key or the service whose subscribers are listed. Set exactly one field. */
export type Followed = { readonly key: string } | { readonly service: string };

export async function listSubscribers(
  caller: Caller,
  followed: Followed,
  options?: CallOptions,
): Promise<SubscriberList> {
  const query =
    "key" in followed
      ? { key: checkedName(followed.key, "key") }
      : { service: checkedName(followed.service, "service") };
  return caller.call("subscriber.list", { query }, options);
}
