import { nodeOfToken } from "@dister/model/access";
import { type Access, nodeTokenName, type Token } from "@dister/types/internal";

/** The token that a node got when it joined. */
export function tokenOfNode(name: string, { tokens }: Access): Token | undefined {
  return tokens.named(nodeTokenName(name.toLowerCase())).find((token) => nodeOfToken(token) !== undefined);
}
