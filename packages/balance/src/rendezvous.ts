import { checkArray, checkFunction, checkString } from "@dister/types/internal/arguments";
import { type CandidateId, idText } from "./candidate.ts";

/**
 * Ranks candidates for a key by rendezvous hashing (highest random weight). The order depends only on the key and the ids, keys
 * spread evenly over the candidates, and adding or removing a candidate moves only its own keys.
 * @param candidates - in any order, with distinct ids.
 * @returns a new list, the best first; the second is the fallback for the first.
 * @throws DisterError `DISTER_ERR_INVALID`.
 * @example
 * ```js
 * const [primary, fallback] = rankByKey("user 7", ["cache-a", "cache-b", "cache-c"], (name) => name);
 * ```
 */
export function rankByKey<T>(key: string, candidates: readonly T[], idOf: (candidate: T) => CandidateId): T[] {
  checkString("key", key, 0);
  checkArray("candidates", candidates);
  checkFunction("idOf", idOf);
  const keyHash = hashOf(key, KEY_SEED);
  return candidates
    .map((candidate) => {
      const id = idText("the result of idOf", idOf(candidate));
      return { candidate, id, score: scoreOf(keyHash, hashOf(id, ID_SEED)) };
    })
    .sort((a, b) => b.score - a.score || (winsTie(keyHash, a.id, b.id) ? -1 : 1))
    .map(({ candidate }) => candidate);
}

/**
 * The seed for hashing keys. Candidate ids are hashed with another seed, so that a key and an id with the same text get unrelated
 * hashes.
 */
export const KEY_SEED = 0x811c9dc5;
export const ID_SEED = 0x2f7d1b03;
const TIE_SEED = 0x5bd1e995;
const PRIME = 0x01000193;

/** 32-bit FNV-1a over UTF-16 units with a finalizer. */
export function hashOf(text: string, seed: number): number {
  let hash = seed;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), PRIME);
  return mixed(hash ^ text.length);
}

/** The score of an id for a key, 0 to 2^32 - 1; the highest wins. */
export function scoreOf(keyHash: number, idHash: number): number {
  return mixed(keyHash ^ idHash) >>> 0;
}

/**
 * Orders two ids with equal scores. Ids with the same hash have equal scores for every key, so a second hash decides and each
 * still gets half of the keys.
 */
export function winsTie(keyHash: number, id: string, other: string): boolean {
  const turned = Math.imul(keyHash, PRIME);
  const lead = scoreOf(turned, hashOf(id, TIE_SEED)) - scoreOf(turned, hashOf(other, TIE_SEED));
  return lead === 0 ? id < other : lead > 0;
}

/** The finalizer of MurmurHash3. */
function mixed(hash: number): number {
  let mix = hash ^ (hash >>> 16);
  mix = Math.imul(mix, 0x85ebca6b);
  mix ^= mix >>> 13;
  mix = Math.imul(mix, 0xc2b2ae35);
  return mix ^ (mix >>> 16);
}
