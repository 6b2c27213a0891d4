import { hexIdOf } from "../base/ids.ts";
import type { Rng } from "../contracts/rng.ts";

/** The fixed start lets scanners find a leaked token. Then its id, and 32 random bytes. */
const SECRET = /^dister_([\dA-F]{16})_[\w-]{43}$/;

/** Creates the text of a token. Needs Node.js. */
export function newTokenSecret(rng: Pick<Rng, "bytes">): string {
  return `dister_${hexIdOf(rng.bytes(8))}_${Buffer.from(rng.bytes(32)).toString("base64url")}`;
}

/** The id that a secret claims; undefined for other text. */
export function tokenIdOf(secret: string): string | undefined {
  return SECRET.exec(secret)?.[1];
}
