import { hash, timingSafeEqual } from "node:crypto";
import type { Rng } from "@dister/types";
import { type Access, newTokenSecret, RIGHTS, type Token, tokenIdOf } from "@dister/types/internal";

type TokenSettings = Omit<Token, "id" | "hash">;
/** The settings of a token with all rights. */
export const ROOT_TOKEN: TokenSettings = { name: "root", rules: RIGHTS, roles: [], expiresMs: 0 };

/** Returns the name of the token with which root on a server manages the cluster. */
export function serverRootName(node: string): string {
  return `root:${node.toLowerCase()}`;
}

/** Returns the ids of the tokens with that name. */
export function serverRootIds(node: string, { tokens }: Access): string[] {
  return tokens.named(serverRootName(node)).map(({ id }) => id);
}

/**
 * Creates a new access token, by default with all rights. Returns the secret that callers send, and the record to store, which
 * contains only a hash of that secret.
 */
export function newToken(rng: Pick<Rng, "bytes">, settings = ROOT_TOKEN): { token: Token; secret: string } {
  const secret = newTokenSecret(rng);
  return { token: tokenWith(secret, settings), secret };
}

/** Builds the token record for a well-formed secret. */
export function tokenWith(secret: string, settings: TokenSettings): Token {
  return { id: tokenIdOf(secret)!, hash: hash("sha256", secret), ...settings };
}

/** Returns the token with this secret. A fast hash suffices, because 256 random bits cannot be guessed. */
export function tokenOf(secret: string, { tokens }: Access): Token | undefined {
  const token = tokens.get(tokenIdOf(secret) ?? "");
  const isEqual = token !== undefined && timingSafeEqual(Buffer.from(hash("sha256", secret)), Buffer.from(token.hash));
  return isEqual ? token : undefined;
}

/** Compares two secrets in constant time. False if one is missing. */
export function isSameSecret(one: string | undefined, other: string | undefined): boolean {
  return !!one && !!other && timingSafeEqual(hash("sha256", one, "buffer"), hash("sha256", other, "buffer"));
}
