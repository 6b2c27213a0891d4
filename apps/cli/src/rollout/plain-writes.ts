// Warns before a plain write to a key that a service reads, because the write changes all instances at once, and offers a rollout
// instead.

import type { Client } from "@dister/client";
import { configReports, environmentKey, isRolloutKey, servicesFollowing } from "@dister/model";
import type { PlainWrite, Session } from "../session/session.ts";
import { ask, notConfirmed } from "../terminal/confirm.ts";
import { type Reply, warn } from "../terminal/output.ts";
import { rollOut, withRolloutClient } from "./rollout.ts";

/** The time limit for finding the affected services, which delays the write, in milliseconds. */
const SEARCH_MS = 1_000;

/** Implements {@link Session.beforeWrite}. */
export async function beforeWrite(client: Client, write: PlainWrite, session: Session): Promise<Reply | undefined> {
  const { io, json } = session;
  const { value, message } = write;
  // Whatever goes wrong in the search must not stop the write.
  const affected = await followedKeys(client, write).catch(() => []);
  const mayAsk = typeof value === "string" && io.stdin.isTTY && io.stderr.isTTY && !json && !write.yes;
  for (const { key, names } of affected) {
    const owner = names.find((name) => environmentKey(name) === key);
    const commands = `${owner ? `"dister env set ${owner} NAME=VALUE" or ` : ""}"dister rollout ${key} --file FILE"`;
    const effect = `this change of ${key} reaches all instances of ${names.join(" and ")} at once, and is not undone if they fail`;
    warn(io, mayAsk ? effect : `${effect}. For a rollout, use ${commands}`);
  }
  const key = affected[0]?.key;
  if (!mayAsk || key === undefined) return undefined;
  const stored = "stored" in write ? write.stored : await client.kv.record(key);
  const answer = await ask("Roll it out instead (r), write it at once (w), or cancel (c)? [R/w/c]", io);
  if (answer === "w") return undefined;
  if (answer === undefined || !["", "r", "y", "yes"].includes(answer)) throw notConfirmed();
  return await withRolloutClient(session, (lasting) => rollOut(lasting, { key, value, stored, message }, session));
}

/**
 * Returns the keys of a write that running services read, each with the names of these services. It uses local reads, which need
 * no leader.
 */
async function followedKeys(client: Client, { keys = [], prefixes = [], owner }: PlainWrite) {
  const read = { consistency: "local", signal: AbortSignal.timeout(SEARCH_MS) } as const;
  const services = await client.services.listReadable(read);
  const present = services.flatMap(({ instances }) => instances).filter(({ state }) => state !== "absent");
  const found: { key: string; names: string[] }[] = [];
  for (const key of new Set(present.flatMap(({ meta }) => configReports(meta).map((report) => report.key)))) {
    if (isRolloutKey(key)) continue;
    const isNamed = keys.includes(key) || prefixes.some((prefix) => key.startsWith(prefix));
    const isOwned = owner !== undefined && (await client.kv.record(key, read))?.owner === owner;
    if (isNamed || isOwned) found.push({ key, names: servicesFollowing(key, services) });
  }
  return found;
}
