// A joining node makes its own token. The id follows from the random part, so a node cannot choose it, for example to appear in
// the audit trail under the id of a token that was revoked.

import { createHash, randomBytes } from "node:crypto";

const RANDOM_CHARS = 43;

export function newNodeToken(): string {
  return tokenOf(randomBytes(32).toString("base64url"));
}

export function isNodeToken(secret: string): boolean {
  return secret === tokenOf(secret.slice(-RANDOM_CHARS));
}

function tokenOf(random: string): string {
  return `dister_${createHash("sha256").update(random).digest("hex").slice(0, 16).toUpperCase()}_${random}`;
}
