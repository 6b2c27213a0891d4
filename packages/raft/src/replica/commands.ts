/**
 * Takes commands at any replica, and carries them through changes of the leader without applying one twice.
 *
 * A command is sent together with the term of the leader, and is appended only in that term. Terms never decrease along the log
 * (Raft §5.3). So if this replica applies an entry of a later term without having seen the command, the command can never be
 * committed, and is sent again.
 *
 * In the log, each command has a header by which its replica recognizes it, and takes the result from its own state machine:
 *
 *     random id of the process, 8 bytes | serial number, 6 bytes | the command of the user
 *
 * The call `propose` has the term, as a double of 8 bytes, before that. Numbers are big-endian.
 */
import { DisterError, isDisterError, LIMITS, type LogEntry, type Rng } from "@dister/types";
import { asBuffer } from "@dister/types/internal/platform";
import { bytesOf } from "../given-bytes.ts";
import { TIMEOUTS_MS } from "./calls.ts";
import type { FindLeader, ReplicaParts } from "./replica-parts.ts";
import type { Request, Requests, WaitOptions } from "./requests.ts";
import { SendWindow } from "./send-window.ts";

const TERM_BYTES = 8;
const SESSION_BYTES = 8;
const SERIAL_BYTES = 6;
export const HEADER_BYTES = SESSION_BYTES + SERIAL_BYTES;
const COMMAND_BYTES_MAX = LIMITS.entryPayloadBytesMax - HEADER_BYTES;
const QUEUED = new DisterError("DISTER_ERR_BUSY", {}, { message: "it was waiting for earlier commands" });
const NO_REPLY = new Uint8Array(0);

/** A command that is durable on a majority, and applied on this replica. */
export interface CommandResult<Result> {
  /** The position of the command in the log, as `apply` has received it. */
  readonly index: number;
  /** What `apply` has returned on this replica. It is neither copied nor sent, so it can be any value. */
  readonly result: Result;
}

/** A command that has been sent to the leader of `term`. */
interface Attempt<Result> {
  readonly term: number;
  /** True if a snapshot has replaced entries that this replica has not seen. The command may be one of them. */
  mayBeInSnapshot: boolean;
  readonly resolve: (applied: CommandResult<Result>) => void;
  /** Reports that the command is certain not to be committed. */
  readonly reject: (error: DisterError) => void;
}

interface Parts<Result> extends ReplicaParts {
  readonly rng: Rng;
  readonly requests: Requests;
  readonly findLeader: FindLeader<Result>;
}

export class Commands<Result> {
  readonly #parts: Parts<Result>;
  readonly #session: Buffer;
  /** The latest attempt of each open command, by its serial number. */
  readonly #attempts = new Map<number, Attempt<Result>>();
  readonly #window = new SendWindow();
  #lastSerial = 0;
  #appliedTerm = 0;

  constructor(parts: Parts<Result>) {
    this.#parts = parts;
    this.#session = Buffer.from(parts.rng.bytes(SESSION_BYTES));
    parts.peers.serve("propose", (from, body) => this.#appendFor(from.id, asBuffer(body)));
  }

  async propose(command: string | Uint8Array, options: WaitOptions | undefined): Promise<CommandResult<Result>> {
    const serial = ++this.#lastSerial;
    const payload = this.#payloadOf(serial, bytesOf("command", command));
    const turn = this.#window.take(payload.length);
    try {
      return await this.#parts.requests.run({ name: "propose" }, options, async (request) => {
        request.obstacle = QUEUED;
        await turn.started;
        return request.retry(() => this.#attempt(request, serial, payload));
      });
    } finally {
      turn.end();
      this.#attempts.delete(serial);
    }
  }

  /** Call this with each batch of entries that the state machine has applied. */
  applied(entries: readonly LogEntry[], results: readonly (Result | undefined)[]): void {
    for (const [at, { index, payload }] of entries.entries()) {
      if (payload.length < HEADER_BYTES || this.#session.compare(payload, 0, SESSION_BYTES) !== 0) continue;
      const serial = asBuffer(payload).readUIntBE(SESSION_BYTES, SERIAL_BYTES);
      this.#attempts.get(serial)?.resolve({ index, result: results[at] as Result });
    }
    const { term } = entries.at(-1)!;
    if (term === this.#appliedTerm) return;
    this.#appliedTerm = term;
    for (const attempt of this.#attempts.values()) {
      if (attempt.term < term && !attempt.mayBeInSnapshot) attempt.reject(leaderChanged());
    }
  }

  /** Call this when a snapshot has replaced the state. */
  restored(): void {
    for (const attempt of this.#attempts.values()) attempt.mayBeInSnapshot = true;
  }

  /** Copies the command, so that the caller can reuse its bytes at once. */
  #payloadOf(serial: number, command: Uint8Array): Buffer {
    if (command.length > COMMAND_BYTES_MAX) {
      throw new DisterError("DISTER_ERR_TOO_LARGE", {
        field: "command",
        bytes: command.length,
        allowed: COMMAND_BYTES_MAX,
      });
    }
    const payload = Buffer.allocUnsafe(HEADER_BYTES + command.length);
    payload.set(this.#session);
    payload.writeUIntBE(serial, SESSION_BYTES, SERIAL_BYTES);
    payload.set(command, HEADER_BYTES);
    return payload;
  }

  async #attempt(request: Request, serial: number, payload: Buffer): Promise<CommandResult<Result>> {
    const { raft, leader } = this.#parts.findLeader();
    const { term } = raft;
    const { promise, resolve, reject } = Promise.withResolvers<CommandResult<Result>>();
    this.#attempts.set(serial, { term, mayBeInSnapshot: false, resolve, reject });
    request.isInDoubt = true;
    request.obstacle = undefined;
    const sent = leader === raft.id ? raft.propose(payload) : this.#forward(leader, term, payload);
    sent.catch((error: DisterError) => {
      // After any other error, only the log can tell what has become of the command.
      if (isDisterError(error) && error.effect === "none") reject(error);
      else request.obstacle = error;
    });
    try {
      return await promise;
    } catch (error) {
      request.isInDoubt = false;
      throw error;
    }
  }

  #forward(leader: string, term: number, payload: Buffer): Promise<unknown> {
    const body = Buffer.allocUnsafe(TERM_BYTES + payload.length);
    body.writeDoubleBE(term);
    body.set(payload, TERM_BYTES);
    return this.#parts.peers.call(leader, "propose", body, { timeoutMs: TIMEOUTS_MS.propose });
  }

  async #appendFor(sender: string, body: Buffer): Promise<Uint8Array> {
    const { raft } = this.#parts.findLeader();
    if (raft.term !== body.readDoubleBE()) throw leaderChanged();
    if (!raft.membership.members.some(({ id }) => id === sender)) {
      throw new DisterError("DISTER_ERR_NOT_FORMED", { reason: "it was removed" });
    }
    await raft.propose(body.subarray(TERM_BYTES));
    return NO_REPLY;
  }
}

function leaderChanged(): DisterError {
  return new DisterError("DISTER_ERR_NO_LEADER", {}, { message: "the leader has changed" });
}
