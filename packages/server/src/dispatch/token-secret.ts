import { hash, timingSafeEqual } from "node:crypto";
import { type Access, hexIdOf, RIGHTS, type Rng, type Token } from "@dister/types";

/** The fixed start lets scanners find a leaked token. Then its id, and 32 random bytes. */
const SECRET = /^dister_([\dA-F]{16})_[\w-]{43}$/;

type TokenSettings = Omit<Token, "id" | "hash">;
const ROOT: TokenSettings = { name: "root", rules: RIGHTS, roles: [], expiresMs: 0 };

/** Creates a token, by default with all rights. Only its user gets the secret. */
export function newToken(rng: Pick<Rng, "bytes">, settings = ROOT): { token: Token; secret: string } {
  const id = hexIdOf(rng.bytes(8));
  const secret = `dister_${id}_${Buffer.from(rng.bytes(32)).toString("base64url")}`;
  return { token: { id, hash: hash("sha256", secret), ...settings }, secret };
}

/** The id that a secret claims; undefined for other text. */
export function tokenIdOf(secret: string): string | undefined {
  return SECRET.exec(secret)?.[1];
}

/** Returns the token with this secret. A fast hash suffices, because 256 random bits cannot be guessed. */
export function tokenOf(secret: string, { tokens }: Access): Token | undefined {
  const token = tokens.get(tokenIdOf(secret) ?? "");
  const isEqual = token !== undefined && timingSafeEqual(Buffer.from(hash("sha256", secret)), Buffer.from(token.hash));
  return isEqual ? token : undefined;
}
