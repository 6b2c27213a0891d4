// The course of one run, in both modes: a baseline with the old release, the command, and the bake.

import type { Client } from "@dister/client";
import { type Application, type RolloutFailure, readApplication } from "@dister/deploy/internal/browser";
import type { Surroundings } from "./browser.ts";
import type { Case } from "./cases.ts";
import { OLD } from "./shop.ts";
import { Traffic } from "./traffic.ts";

export interface Load {
  /** Such as `3x20`. */
  readonly name: string;
  readonly machines: number;
  /** The requests a second of all machines together. */
  readonly rate: number;
}

export interface RunPlan {
  readonly case: Case;
  readonly load: Load;
  readonly seed: number;
  /** The requests that the old release gets before the deploy. */
  readonly baselineRequests: number;
  /** The longest time for which a bake is watched. */
  readonly watchMs: number;
  /** The time at the usual pace before the command, and for which harm is still counted after a rollback. */
  readonly marginMs: number;
  /** Makes a simulation faster: of the checks that a healthy process passes in a row, dister sees only some. */
  readonly skipsChecks: boolean;
  /** Prints the logs of the run. */
  readonly isVerbose: boolean;
}

/** A site on which the old release runs. */
export interface Stage extends Surroundings {
  readonly client: Client;
  readonly service: string;
  /** How long harm is counted after a version was stored without a bake. */
  readonly unwatchedMs: number;
  /** Deploys the new release, and returns the reason if the command fails. */
  deploy(): Promise<Failure | undefined>;
}

export type Failure = RolloutFailure & { readonly isInconclusive?: boolean | undefined };

export interface Outcome {
  readonly result: "rolled back" | "not deployed" | "stored";
  /** The harmed visitors, or for an API the harmed requests. */
  readonly harmed: number;
  /** How many of `harmed` have first suffered from a mix of both releases. */
  readonly skewed: number;
  readonly lostSessions: number;
  readonly commandSeconds: number;
  /** From the start of the command. Undefined if the release is stored. */
  readonly rollbackSeconds: number | undefined;
  readonly verdict: string | undefined;
  /** The bake had not ended when the run did. */
  readonly isCutShort: boolean;
}

/** The baseline is played at no fewer requests a second than this. */
const PAST_RATE_MIN = 20;
/** A bake is read at this interval, or at this share of its age if that is longer. */
const POLL_MS = 5_000;
const POLL_SHARE = 0.02;

export function parseLoad(name: string): Load {
  const [machines = 0, rate = 0] = name.split("x").map(Number);
  if (!(Number.isInteger(machines) && machines > 0 && rate > 0))
    throw new Error(`"${name}" is not a load. Write the machines and the requests a second, such as 3x20.`);
  return { name, machines, rate };
}

export async function play(stage: Stage, plan: RunPlan): Promise<Outcome> {
  const { clock } = stage;
  const { rate } = plan.load;
  const { quietUntil } = plan.case;
  const wait = (ms: number) => new Promise<void>((resolve) => clock.setTimer(ms, resolve));
  const traffic = new Traffic(stage, plan.case, rate);
  const baselineRate = Math.max(rate, PAST_RATE_MIN);
  traffic.setPace(baselineRate / rate);
  await wait((1_000 * plan.baselineRequests) / baselineRate);
  traffic.setPace(quietUntil === undefined ? 1 : 0);
  await wait(plan.marginMs);

  const startMs = clock.nowMs();
  const seconds = (): number => (clock.nowMs() - startMs) / 1_000;
  const morning = quietUntil === undefined ? undefined : clock.setTimer(1_000 * quietUntil, () => traffic.setPace(1));
  traffic.isCounting = true;
  try {
    const failure = await stage.deploy();
    const commandSeconds = seconds();
    let standing = await readStanding(stage);
    const wasBaking = standing.isBaking;
    const endMs = clock.nowMs() + plan.watchMs;
    while (failure === undefined && standing.isBaking && !standing.isOld && clock.nowMs() < endMs) {
      await wait(Math.max(POLL_MS, (clock.nowMs() - startMs) * POLL_SHARE));
      standing = await readStanding(stage);
    }
    const isStored = failure === undefined && !standing.isOld;
    const rollbackSeconds = isStored ? undefined : seconds();
    if (!isStored) await wait(plan.marginMs);
    else if (!wasBaking) await wait(Math.min(stage.unwatchedMs, plan.watchMs));
    const { release, skew, session } = traffic.harms;
    return {
      result: isStored ? "stored" : failure?.isInconclusive === true ? "not deployed" : "rolled back",
      harmed: release + skew,
      skewed: skew,
      lostSessions: session,
      commandSeconds,
      rollbackSeconds,
      verdict: failure?.reason ?? standing.verdict,
      isCutShort: isStored && standing.isBaking,
    };
  } finally {
    morning?.cancel();
    traffic.setPace(0);
  }
}

/** Reads what has become of the new release. A dister without bakes has neither of the two further fields. */
async function readStanding({ client, service }: Stage) {
  const application: Application & { bake?: unknown; verdict?: { failure?: Failure | undefined } | undefined } =
    await readApplication(client, service);
  return {
    isOld: application.head?.current.release === OLD,
    isBaking: application.bake !== undefined,
    verdict: application.verdict?.failure?.reason,
  };
}
