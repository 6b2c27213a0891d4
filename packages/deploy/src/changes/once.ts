// Lets one machine run a command that is scheduled on several.

import { deployKeys, isEarlyClaim, parseClaims, withClaim } from "@dister/model";
import { checkInteger, DisterError } from "@dister/types/internal";
import { checkApplication, type DeployClient } from "../records/application.ts";
import { Context, type OperationOptions } from "../rollout/operation.ts";

export interface PeriodClaim {
  readonly service: string;
  /** The command and the length of the period together identify the job. */
  readonly command: readonly string[];
  readonly periodMs: number;
  /** When the command was started, in milliseconds since 1970. Periods are counted from then, so a day begins at midnight UTC. */
  readonly atMs: number;
  /** The name of this machine. */
  readonly machine: string;
}

/**
 * Claims the present period of a job. It waits through an outage of up to two minutes.
 * @returns undefined if the caller is to run the command, and otherwise the machine that has claimed the period.
 * @throws DisterError `DISTER_ERR_CONFLICT` if the period has not begun for the servers; and the errors of the client.
 */
export async function claimPeriod(
  client: DeployClient,
  { service, command, periodMs, atMs, machine }: PeriodClaim,
  options: OperationOptions = {},
): Promise<string | undefined> {
  checkApplication(service);
  checkInteger("periodMs", periodMs, 1);
  const context = new Context(client, service, options, []);
  // The key contains only a hash, because a command can contain a password.
  const hash = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(JSON.stringify([periodMs, command])));
  const digits = [...new Uint8Array(hash, 0, 16)].map((byte) => byte.toString(16).padStart(2, "0"));
  const key = deployKeys(service).once + digits.join("");
  const period = Math.floor(atMs / periodMs);
  const read = () => context.persist((call) => client.kv.record(key, call));
  for (;;) {
    const record = await read();
    const claims = parseClaims(record?.value);
    const other = claims.find((claim) => claim.period === period && !isEarlyClaim(claim, periodMs));
    if (other !== undefined) return other.machine;
    const value = JSON.stringify(withClaim(claims, { period, machine }));
    const compare = [{ key, modifyIndex: record?.modifyIndex ?? 0 }];
    if ((await context.write(compare, [{ op: "put", key, value, autoPurge: true }])) !== undefined) break;
  }
  const own = parseClaims((await read())?.value).find((claim) => claim.period === period && claim.machine === machine);
  if (own === undefined || !isEarlyClaim(own, periodMs)) return undefined;
  const reason = "the clock of this machine is more than a minute ahead of the servers";
  throw new DisterError("DISTER_ERR_CONFLICT", { reason }, { message: reason });
}
