import { commandStateVersion } from "@dister/store/internal";
import { type Command, type CommandOutcome, isDisterError, type LogId, type StateReader } from "@dister/types";
import type { MemberState } from "../cluster/member-state.ts";
import type { Gateway } from "../gateway/gateway.ts";
import type { Reads } from "../gateway/reads.ts";
import type { HasStateVersion } from "../gateway/state-version.ts";
import type { RequestAuth } from "./request-auth.ts";
import { withoutFieldsOfVersion6 } from "./version-5-commands.ts";

/** An attempt fails only because a change of the rules has succeeded. Terraform makes ten of them at once. */
const ATTEMPTS_MAX = 20;

/** The request on whose behalf a command is written, such as a `Call`. */
export interface WriteSource {
  readonly auth: RequestAuth;
  readonly requestId?: string | undefined;
  readonly fingerprint?: number | undefined;
  /** Is set to the log id of a successful write. */
  logId?: LogId | undefined;
}

interface WritesParts {
  readonly member: MemberState<{ readonly gateway: Gateway }>;
  readonly state: StateReader;
  readonly reads: Pick<Reads, "ready">;
  readonly hasStateVersion: HasStateVersion;
  /** Adds to a command what depends on the machine that it came from. The address is empty for a write of the node itself. */
  readonly locate: (command: Command, address: string) => Command;
}

/** Takes a command from a handler, or from an adapter, to the gateway. On the way, it applies the rights of the caller. */
export class Writes {
  readonly #parts: WritesParts;

  constructor(parts: WritesParts) {
    this.#parts = parts;
  }

  /**
   * Writes a command if the caller still has the rights that its request has required. If the access rules change before the
   * command is applied, this checks the rights again, and retries.
   * @param source - absent for a write of the node itself, which needs no rights.
   * @throws DisterError as {@link Gateway.write}: every error except `DISTER_ERR_UNKNOWN_OUTCOME` guarantees that nothing was written.
   */
  async write(given: Command, source?: WriteSource): Promise<CommandOutcome> {
    const { member, locate, hasStateVersion } = this.#parts;
    const isTooEarly = commandStateVersion(given) === 6 && !(await hasStateVersion(6));
    const command = isTooEarly ? withoutFieldsOfVersion6(given) : given;
    if (source === undefined) return member.services.gateway.write(locate(command, ""));
    for (let attempt = 1; ; attempt++) {
      try {
        const outcome = await this.#attempt(command, source);
        source.logId = outcome.logId;
        return outcome;
      } catch (error) {
        if (!isDisterError(error, "DISTER_ERR_RULES_CHANGED") || attempt === ATTEMPTS_MAX) throw error;
      }
    }
  }

  /** As {@link write}, but returns the usual reply of a write: its log id and the number of changes. */
  async writeAndReply(command: Command, source: WriteSource): Promise<{ logId: LogId; changed: number }> {
    const { logId, changed } = await this.write(command, source);
    return { logId, changed };
  }

  async #attempt(command: Command, { auth, requestId, fingerprint }: WriteSource): Promise<CommandOutcome> {
    const { member, state, reads, locate } = this.#parts;
    const { confined, authorization } = auth.confirmWrite();
    if (confined?.dependsOnState(command)) await reads.ready("linearizable");
    const allowed = confined?.confine(command, state) ?? command;
    return await member.services.gateway.write(
      locate(allowed, auth.caller.address),
      requestId,
      authorization,
      fingerprint,
    );
  }
}
