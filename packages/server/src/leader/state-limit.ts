import type { CoreStatus } from "@dister/raft/internal";
import { commandStateVersion } from "@dister/store/internal";
import type { StateReader } from "@dister/types";
import { stateVersionOf } from "@dister/types/internal";
import type { Gateway } from "../gateway/gateway.ts";
import type { Term } from "./term.ts";

/** The shortest time between two attempts, in milliseconds. */
const REST_MS = 1_000;

export interface StateLimitParts {
  readonly raft: { status(): Pick<CoreStatus, "membership"> };
  readonly state: Pick<StateReader, "access" | "onCommands">;
  readonly gateway: Pick<Gateway, "writeAsLeader">;
  /** This node's `State.bytesMax`. */
  readonly stateBytesMax?: number | undefined;
}

/**
 * Records the leader's `State.bytesMax` in the state, during one term. The default quota follows that limit, and all members must
 * apply the same quota, although their settings can differ. A cluster without tokens has no quotas, and gets no record.
 */
export function recordStateLimit(term: Term, { raft, state, gateway, stateBytesMax }: StateLimitParts): void {
  if (stateBytesMax === undefined || !Number.isSafeInteger(stateBytesMax)) return;
  const command = { type: "stateLimitSet", bytes: stateBytesMax } as const;
  let isBusy = false;
  const check = (): void => {
    const access = state.access();
    if (isBusy || access.tokens.size === 0 || access.stateBytesMax === stateBytesMax) return;
    if (stateVersionOf(raft.status().membership) < commandStateVersion(command)) return;
    isBusy = true;
    term.clock.setTimer(0, () => void write());
  };
  const write = async (): Promise<void> => {
    // After a failure, the next check finds the old limit, and tries again.
    await gateway.writeAsLeader(command).catch(() => undefined);
    term.clock.setTimer(REST_MS, () => {
      isBusy = false;
      check();
    });
  };
  term.onEnd(state.onCommands(check));
  check();
}
