import { namesOf, prefixesOf, rulesOf } from "@dister/model/access";
import type { Store } from "@dister/store";
import { DisterError } from "@dister/types";
import { type BackendCall, type Permission, RIGHTS, type Right, type Rule, tokenIdOf } from "@dister/types/internal";

/** Access control by the tokens of a store, in which the name of a token is its secret, and so is any secret with its id. */
export function rightsOf(
  store: Store,
  secret: string | undefined,
): Omit<BackendCall, "write" | "addToken" | "endEarlierAttempts" | "report" | "end"> {
  const rules = (): readonly Rule[] => {
    const access = store.access();
    if (access.tokens.size === 0) return RIGHTS;
    const token = [...access.tokens.values()].find(({ id, name }) => name === secret || id === tokenIdOf(secret ?? ""));
    if (token === undefined) throw new DisterError("DISTER_ERR_TOKEN", { got: "an unknown token" });
    return rulesOf(token, access);
  };
  const prefixes = (right: Right): string[] => prefixesOf(rules(), right);
  const allows = (need: Permission): boolean => {
    if (need.right === "lease" || need.right === "policy") return true;
    const { right, name = "", isPrefix } = need;
    return (
      prefixes(right).some((prefix) => name.startsWith(prefix)) || (!isPrefix && namesOf(rules(), right).includes(name))
    );
  };
  const hasNoToken = (): boolean => secret === undefined && store.access().tokens.size > 0;
  return {
    identify: () => void rules(),
    require: (needs) => {
      rules();
      if (!needs.every(allows)) throw new DisterError("DISTER_ERR_DENIED", { caller: "the caller", need: "a right" });
      return undefined;
    },
    allows,
    policyRules: () => [],
    names: (right) => (hasNoToken() ? [] : namesOf(rules(), right)),
    prefixes: (right) => (hasNoToken() ? [] : prefixes(right)),
  };
}
