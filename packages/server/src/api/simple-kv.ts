import type { Permit } from "../dispatch/permit.ts";
import type { Consistency, KeyReads, WriteSource, Writes } from "./api-node.ts";

/** Reads and writes of keys without the routes. */
export interface SimpleKv {
  readonly reads: KeyReads;
  readonly writes: Writes;
}

/** A read of one key without escapes. */
export const SIMPLE_READ = /^\/kv\?k=([\w./:-]+)(?:&consistency=(linearizable|local))?$/;

/** Reads a key with the access control of `GET /kv`. */
export async function readKey({ reads }: SimpleKv, permit: Permit, [, key, consistency]: RegExpExecArray) {
  const reconsidering = permit.require([{ right: "kv:read", name: key! }]);
  if (reconsidering !== undefined) await reconsidering;
  const answer = await reads.kv(key!, (consistency as Consistency | undefined) ?? "linearizable");
  permit.confirm();
  return answer;
}

/** Writes keys with the access control of `POST /kv`. */
export async function writePairs(
  { writes }: SimpleKv,
  pairs: readonly [string, string][],
  from: Required<WriteSource>,
) {
  const { permit } = from;
  permit.isAudited = true;
  const reconsidering = permit.require(pairs.map(([name]) => ({ right: "kv:write", name })));
  if (reconsidering !== undefined) await reconsidering;
  const { logId: logid, changed } = await writes.write({ type: "kvSet", pairs }, from);
  permit.end("ok", logid);
  return { logid, changed };
}
