// Lets one machine run a command that is scheduled on several.

import { deployKeys } from "@dister/model";
import { integer, list, object, parse, text } from "@dister/model/shape";
import { checkInteger } from "@dister/types/internal";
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

interface Claim {
  readonly period: number;
  readonly machine: string;
}

/** Several periods are kept, so that a machine with a wrong clock neither repeats a period nor blocks later ones. */
const KEPT_COUNT = 20;
const CLAIMS = list(object<Claim>({ period: integer(), machine: text }), KEPT_COUNT);

/**
 * Claims the present period of a job. It waits through an outage of up to two minutes.
 * @returns undefined if the caller is to run the command, and otherwise the machine that has claimed the period.
 * @throws the errors of the client.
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
  for (;;) {
    const record = await context.persist((call) => client.kv.record(key, call));
    const claims = parse(CLAIMS, record?.value) ?? [];
    const other = claims.find((claim) => claim.period === period);
    if (other !== undefined) return other.machine;
    const value = JSON.stringify([{ period, machine }, ...claims].slice(0, KEPT_COUNT));
    const compare = [{ key, modifyIndex: record?.modifyIndex ?? 0 }];
    if ((await context.write(compare, [{ op: "put", key, value, autoPurge: true }])) !== undefined) return undefined;
  }
}
