// The table that says how each event changes the health of an instance.

import { type HealthEvent, TRANSITIONS } from "../../../../packages/store/src/services/health.ts";
import { code, table } from "./markdown.ts";
import type { Regions } from "./regions.ts";

const EVENTS: Readonly<Record<HealthEvent, string>> = {
  pass: "All its checks succeed.",
  warn: "They succeed with a warning.",
  fail: "It refuses a check, or answers with an error.",
  noAnswer: "A check gets no answer, or no node can run the check.",
  silence: "Its lease or that of its agent expires, or a `ttl` report is missing.",
  timeUp:
    "It has been silent [for too long, beside a running node, or with a closed " +
    "port](../../packages/server/docs/liveness.md#silent-instances). Or it has been " +
    "[replaced](#a-replaced-instance-is-no-last-resort).",
};

export function transitionRegions(): Regions {
  const rows = Object.entries(EVENTS).map(([event, description]) => {
    const { used, unused } = TRANSITIONS[event as HealthEvent];
    return [description, code(used), code(unused)];
  });
  return new Map([["transitions", table(["event", "if it was in use, or a last resort", "otherwise"], rows)]]);
}
