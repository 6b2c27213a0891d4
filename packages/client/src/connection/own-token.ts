import { asPrefix } from "@dister/model/access";
import type { OperationReply } from "@dister/types/internal";

/** The token of a client, with its rules and its usage. */
export type OwnToken = Omit<OperationReply<"token.self">, "exactRules">;

/** Gives the rules in a node's reply the form in which users write them, with a star behind a prefix. */
export function ownToken({ exactRules = [], ...token }: OperationReply<"token.self">): OwnToken {
  return { ...token, rules: token.rules.map((rule) => (exactRules.includes(rule) ? rule : asPrefix(rule))) };
}
