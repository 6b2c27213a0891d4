import { createHash } from "node:crypto";
import {
  DisterError,
  decodeMembership,
  ENTRY_KIND,
  invariant,
  LIMITS,
  LOG_START,
  type LogEntry,
  type LogPosition,
  type Membership,
  NO_MEMBERSHIP,
  type OutgoingSnapshot,
  type SnapshotContent,
  type SnapshotSink,
  type SnapshotSource,
  type StateMachine,
} from "@dister/types";

interface State {
  readonly applied: LogPosition;
  readonly membership: Membership | undefined;
  readonly keys: ReadonlyMap<string, string>;
}

const EMPTY: State = { applied: LOG_START, membership: undefined, keys: new Map() };

/** A state machine for tests: a command is a key and a value as JSON, its result is the value. */
export class KeyMap implements StateMachine<string> {
  #state = EMPTY;
  /** State of the last checkpoint or restored snapshot. */
  #durable = EMPTY;
  #restoredFrom = LOG_START;
  #outgoing: OutgoingSnapshot | undefined;
  #suspended: { readonly digest: string; readonly chunks: Uint8Array[] } | undefined;

  get(key: string): string | undefined {
    return this.#state.keys.get(key);
  }

  /** Loses all data that is not durable, as after a power loss. */
  crash(): void {
    this.#state = this.#durable;
  }

  applied = (): LogPosition => this.#state.applied;
  durable = (): LogPosition => this.#durable.applied;
  restoredFrom = (): LogPosition => this.#restoredFrom;
  membership = (): Membership | undefined => this.#state.membership;

  async apply(entries: readonly LogEntry[]): Promise<readonly (string | undefined)[]> {
    const keys = new Map(this.#state.keys);
    let { applied, membership } = this.#state;
    const results = entries.map(({ index, term, kind, payload }) => {
      invariant(index === applied.index + 1, `entry ${index} is applied after ${applied.index}`);
      applied = { index, term };
      if (kind === ENTRY_KIND.membership) membership = decodeMembership(payload);
      if (kind !== ENTRY_KIND.command) return undefined;
      const [key, value] = JSON.parse(Buffer.from(payload).toString()) as [string, string];
      keys.set(key, value);
      return value;
    });
    this.#state = { applied, membership, keys };
    return results;
  }

  async checkpoint(): Promise<LogPosition> {
    this.#durable = this.#state;
    return this.#durable.applied;
  }

  async snapshot(): Promise<SnapshotSource> {
    const { applied: position, membership = NO_MEMBERSHIP } = this.#state;
    const chunks = chunksOf(this.#state);
    return {
      position,
      membership,
      chunks: (async function* () {
        yield* chunks;
      })(),
      close: () => undefined,
    };
  }

  async outgoing(from: number): Promise<OutgoingSnapshot> {
    if (this.#outgoing !== undefined && this.#outgoing.position.index >= from) return this.#outgoing;
    const { applied: position, membership = NO_MEMBERSHIP } = this.#state;
    const chunks = chunksOf(this.#state);
    const isDiscarded = (): boolean => this.#outgoing !== made;
    const made: OutgoingSnapshot = {
      position,
      membership,
      content: contentOf(chunks),
      async *chunksFrom(first) {
        for (const chunk of chunks.slice(first)) {
          if (isDiscarded()) throw refusal("it was discarded");
          yield chunk;
        }
      },
    };
    this.#outgoing = made;
    return made;
  }

  discardOutgoing(): void {
    this.#outgoing = undefined;
  }

  async restore(position: LogPosition, membership: Membership, content?: SnapshotContent): Promise<SnapshotSink> {
    const digest = content?.digest ?? "";
    const chunks = digest !== "" && this.#suspended?.digest === digest ? this.#suspended.chunks : [];
    this.#suspended = undefined;
    return {
      chunkCount: chunks.length,
      write: async (chunk) => void chunks.push(chunk.slice()),
      commit: async () => {
        if (content !== undefined && contentOf(chunks).digest !== digest)
          throw refusal("its chunks differ from the announced ones");
        const keys = new Map(JSON.parse(Buffer.concat(chunks).toString()) as [string, string][]);
        this.#state = { applied: position, membership, keys };
        this.#durable = this.#state;
        this.#restoredFrom = position;
      },
      abort: () => undefined,
      suspend: () => {
        this.#suspended = { digest, chunks };
      },
    };
  }

  async close(): Promise<void> {}
}

function chunksOf({ keys }: State): Uint8Array[] {
  const bytes = Buffer.from(JSON.stringify([...keys]));
  const size = LIMITS.snapshotChunkBytes;
  return Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) => bytes.subarray(at * size, (at + 1) * size));
}

function contentOf(chunks: readonly Uint8Array[]): SnapshotContent {
  const bytes = Buffer.concat(chunks);
  const digest = createHash("sha256").update(bytes).digest("hex");
  return { digest, chunkCount: chunks.length, byteCount: bytes.length };
}

function refusal(reason: string): DisterError {
  return new DisterError("DISTER_ERR_SNAPSHOT", { reason });
}
