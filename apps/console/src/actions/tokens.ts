import { commandLine } from "@dister/model/text";
import type { Rule, TokenView } from "@dister/types/internal";
import { caller, client, denied } from "../live/session.ts";
import type { Action } from "./action.ts";

const DAY_MS = 86_400_000;

export function createToken(): Action {
  const rulesOf = (text = "") =>
    text
      .split("\n")
      .map((line) => line.trim())
      .filter(Boolean) as Rule[];
  return {
    verb: "Create token",
    title: "Create a token",
    effect:
      "Rules are kv:read, kv:write, service:read, service:write, and agent with an optional name, which is a prefix if it ends in * / . : - or _; checks, observe, operate, and admin.",
    disabledReason: denied("admin") ?? (caller.value?.id ? undefined : "Needs a token: run dister token bootstrap"),
    fields: [
      { label: "Name", names: ["name"] },
      { label: "Rules, one per line", names: ["rules"], placeholder: "kv:read shop/\nservice:read", isMultiline: true },
      {
        label: "Days until it expires (optional)",
        names: ["ttlMs"],
        advice: "Enter a number above 0 and up to 3650, or nothing for a token that never expires.",
        placeholder: "90",
        isOptional: true,
      },
    ],
    command: ([name = "", rules, days]) =>
      commandLine("token create", { ttl: days ? `${days.trim()}d` : undefined }, name, ...rulesOf(rules)),
    run: ([name = "", rules, days]) =>
      client.tokens.create({ name, rules: rulesOf(rules), ...(days && { ttlMs: Math.round(Number(days) * DAY_MS) }) }),
  };
}

export function revokeToken({ id, name }: TokenView): Action {
  return {
    verb: "Revoke",
    title: `Revoke the token ${name}?`,
    effect: `${id === caller.value?.id ? "You are signed in with it. " : ""}Its users lose access at once. This cannot be undone.`,
    disabledReason: denied("admin"),
    isDestructive: true,
    command: () => commandLine("token rm", id),
    run: () => client.tokens.revoke([id]).then(() => `Revoked ${name}`),
  };
}
