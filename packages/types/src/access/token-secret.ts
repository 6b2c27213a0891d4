import { hexIdOf } from "../base/ids.ts";
import type { Rng } from "../contracts/rng.ts";

/** The format of a token: a fixed prefix, by which scanners can find a leaked token, then the id, then 32 random bytes. */
const SECRET = /^dister_([\dA-F]{16})_[\w-]{43}$/;

/** Creates the text of a token. Needs Node.js. */
export function newTokenSecret(rng: Pick<Rng, "bytes">): string {
  return `dister_${hexIdOf(rng.bytes(8))}_${Buffer.from(rng.bytes(32)).toString("base64url")}`;
}

/** Extracts the token id from a secret, without verifying the secret. Undefined if the text does not have the format of a token. */
export function tokenIdOf(secret: string): string | undefined {
  return SECRET.exec(secret)?.[1];
}
