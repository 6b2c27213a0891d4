import type { LockView } from "@dister/client";
import { commandLine } from "@dister/model/text";
import { client, denied } from "../live/session.ts";
import type { Action } from "./action.ts";

type Holder = NonNullable<LockView["holder"]>;

export function holderName({ value, lease }: Holder): string {
  return value || `lease ${lease}`;
}

export function releaseLock(name: string, holder: Holder): Action {
  const { token } = holder;
  return {
    verb: "Release",
    title: `Take the lock ${name} from ${holderName(holder)}?`,
    effect: `The next waiter gets the lock after the holder has had time to stop. Nothing happens if the lock is no longer held with the fencing token ${token}.`,
    disabledReason: denied("kv:write", name),
    isDestructive: true,
    warning: () =>
      "A holder that is only slow may still be working. Only those of its writes that carry the fencing token are rejected.",
    command: () => commandLine("lock release", { "if-token": token }, name),
    run: () => client.releaseLock(name, { token }).then(() => `Released ${name}`),
  };
}
