import { type Command, type CommandOutcome, type ErrorCode, isDisterError, logIdIndex } from "@dister/types";
import type { Authorization } from "@dister/types/internal";
import type { Cluster } from "../simulation/cluster.ts";
import type { Machine } from "../simulation/machine.ts";
import type { Member, Process } from "../simulation/process.ts";
import type { Random } from "../simulation/random.ts";

/** How a call to one node ended. */
export type CallResult<T> =
  | { readonly outcome: "ok"; readonly value: T }
  /** Not applied. */
  | { readonly outcome: "refused"; readonly code: ErrorCode | "unreachable" }
  | { readonly outcome: "unknown" };

/** A process that accepts requests. */
export type Server = Process & { readonly member: Member };

/** Timeout of a call, in election timeouts; longer than the retries of a gateway. */
const TIMEOUT_ELECTIONS = 4;

/**
 * Calls a node like a connected client. The outcome is unknown if the node stops or the time runs out before the reply.
 */
export function call<T>(
  { machine, random }: { machine: Machine; random: Random },
  action: (server: Server) => Promise<T>,
): Promise<CallResult<T>> {
  const { simulation, settings, name } = machine;
  const delayMs = random.between(0.1, 2);
  return new Promise((resolve) => {
    let isFinished = false;
    const finish = (result: CallResult<T>): void => {
      if (isFinished) return;
      isFinished = true;
      timeout.cancelled = true;
      simulation.after(delayMs, `reply of ${name}`, () => resolve(result));
    };
    simulation.after(delayMs, `call to ${name}`, () => {
      const { process } = machine;
      if (!isServer(process)) return finish({ outcome: "refused", code: "unreachable" });
      process.onEnd(() => finish({ outcome: "unknown" }));
      process.run(async () => {
        try {
          finish({ outcome: "ok", value: await action(process) });
        } catch (error) {
          if (!isDisterError(error)) simulation.fail(error as Error);
          else finish(error.effect === "unknown" ? { outcome: "unknown" } : { outcome: "refused", code: error.code });
        }
      });
    });
    const timeoutMs = TIMEOUT_ELECTIONS * settings.raft.electionTimeoutMs;
    const timeout = simulation.after(timeoutMs, `timeout of the call to ${name}`, () => finish({ outcome: "unknown" }));
  });
}

/** A node without a membership and a leader rejects requests at once, like a server outside of a cluster. */
function isServer(process: Process | null): process is Server {
  if (!process?.raft) return false;
  const { leader, membership } = process.raft;
  return leader !== null || membership.members.some(({ id }) => id === process.machine.id);
}

/** A write whose command differs from that of every other request. */
export interface UniqueWrite {
  readonly command: Command;
  /** Default: an id of the gateway. */
  readonly requestId?: string | undefined;
  readonly authorization?: Authorization;
}

/** Writes through the gateway of a node, and checks the outcome against the log. */
export async function checkedWrite(
  { invariants, facts }: Cluster,
  server: Server,
  { command, requestId, authorization }: UniqueWrite,
): Promise<CommandOutcome> {
  const { gateway } = server.member;
  const outcome = await invariants.writes.track(server, command, () =>
    gateway.write(command, requestId, authorization),
  );
  facts.lastAcknowledged = Math.max(facts.lastAcknowledged, logIdIndex(outcome.logId));
  return outcome;
}
