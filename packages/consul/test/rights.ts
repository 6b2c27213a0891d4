import { rulesOf } from "@dister/model/access";
import type { Store } from "@dister/store";
import { DisterError } from "@dister/types";
import { type BackendCall, type Permission, RIGHTS, type Rule, tokenIdOf } from "@dister/types/internal";

/** Access control by the tokens of a store, in which the name of a token is its secret, and so is any secret with its id. */
export function rightsOf(store: Store, secret: string | undefined): Omit<BackendCall, "write" | "end"> {
  const rules = (): readonly Rule[] => {
    const access = store.access();
    if (access.tokens.size === 0) return RIGHTS;
    const token = [...access.tokens.values()].find(({ id, name }) => name === secret || id === tokenIdOf(secret ?? ""));
    if (token === undefined) throw new DisterError("DISTER_ERR_TOKEN", { got: "an unknown token" });
    return rulesOf(token, access);
  };
  const prefixes = (right: string): string[] =>
    rules().flatMap((rule) => (rule.split(" ")[0] === right ? [rule.slice(right.length + 1)] : []));
  const allows = (need: Permission): boolean =>
    need.right === "lease" || prefixes(need.right).some((prefix) => (need.name ?? "").startsWith(prefix));
  return {
    identify: () => void rules(),
    require: (needs) => {
      rules();
      if (!needs.every(allows)) throw new DisterError("DISTER_ERR_DENIED", { caller: "the caller", need: "a right" });
      return undefined;
    },
    allows,
    names: () => [],
    prefixes: (right) => (secret === undefined && store.access().tokens.size > 0 ? [] : prefixes(right)),
  };
}
