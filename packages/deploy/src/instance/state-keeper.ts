import { integer, object, optional, orNothing, parse, text } from "@dister/model/shape";
import type { SavedTable } from "@dister/supervisor";
import { SAVED_TABLE } from "@dister/supervisor/internal";
import type { Clock } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import { isOtherGeneration, type Version } from "../records/version.ts";
import { LOCAL_STATE, type LocalState, NO_LOCAL_STATE, type Order } from "./local-state.ts";

/** What `dister run` remembers between its starts. */
export interface RunState {
  /** The address of this machine in the cluster. */
  readonly host?: string | undefined;
  /** The port that `dister run` chose for its proxy. */
  readonly port?: number | undefined;
  /** The last `dister run` that has used this state. A local rollback waits for it as long as it lives. */
  readonly pid?: number | undefined;
  readonly localState?: LocalState | undefined;
  /** How the processes are doing with the current version, for `dister rollback --local`. */
  readonly outcome?: Outcome | undefined;
  /** The proxy's table of routes. */
  readonly table?: SavedTable | undefined;
}

export interface Outcome {
  /** The `runId` of the version. */
  readonly runId: string;
  /** `done`: all processes pass their check with it. Any other text says why they do not. Absent while they are on their way. */
  readonly result?: string | undefined;
  /** The last result of the check of a starting process, as a sentence. */
  readonly check?: string | undefined;
}

/** The disk of one `dister run`. */
export interface StateDisk {
  /** Replaces the state atomically and durably. */
  write(text: string): Promise<void>;
  /** Returns the order of `dister rollback --local`, if there is one. Never rejects. */
  readOrder(): Promise<Order | undefined>;
  /** Removes the order, unless a later one has replaced it. */
  removeOrder(id: string): Promise<void>;
}

export const DONE = "done";
/** The version of the format of a state file, and of an order. */
export const FORMAT = 1;
const RETRY_MS = 1_000;

const STATE = object<RunState>({
  host: optional(text),
  port: optional(integer(1, 65_535)),
  pid: optional(integer(1)),
  localState: optional(LOCAL_STATE),
  outcome: optional(object<Outcome>({ runId: text, result: optional(text), check: orNothing(text) })),
  table: orNothing(SAVED_TABLE),
});

/** Returns the JSON with which a state or an order is saved. */
export function fileText(content: RunState | Order): string {
  return JSON.stringify({ format: FORMAT, ...content });
}

export function parseRunState(json: string): RunState | undefined {
  return parse(STATE, json);
}

/**
 * Returns the stored version that the processes run: the current one once they all do, and otherwise the last that has worked. It never
 * returns another generation than the current one.
 */
export function runningVersion({ localState, outcome }: RunState): Version | undefined {
  const current = localState?.head?.current;
  const last = localState?.worked[0]?.version;
  const isDone = outcome?.result === DONE && outcome.runId === current?.runId;
  return isDone || (current && last && isOtherGeneration(last, current)) ? current : last;
}

/** Keeps the state of one `dister run` on its disk. A write that fails is tried again every second, until the keeper closes. */
export class StateKeeper {
  readonly disk: StateDisk;
  /** Why the last write has failed; undefined after a success. */
  failure: string | undefined;
  /** The generation of the current version in the state on disk. */
  savedGeneration: number;
  /** Called when {@link failure} or {@link savedGeneration} has changed. */
  onChange: () => void = () => {};
  /** Further writes that follow from the state. They run after each write, and are tried again with it. */
  afterWrite: (state: RunState) => Promise<void> = async () => {};
  readonly #clock: Clock;
  readonly #log: (line: string) => void;
  readonly #closed = new AbortController();
  #state: RunState;
  /** The text of the last state that was written completely. */
  #written: string;
  /** Present while the disk is behind the state. */
  #writing: Promise<void> | undefined;

  constructor(
    parts: { readonly disk: StateDisk; readonly clock: Clock; readonly log: (line: string) => void },
    state: RunState,
  ) {
    this.disk = parts.disk;
    this.#clock = parts.clock;
    this.#log = parts.log;
    this.#state = state;
    this.#written = fileText(state);
    this.savedGeneration = generationIn(state);
  }

  get state(): RunState {
    return this.#state;
  }

  get localState(): LocalState {
    return this.#state.localState ?? NO_LOCAL_STATE;
  }

  /** Whether the disk has the present state. */
  get isSaved(): boolean {
    return this.#writing === undefined && this.failure === undefined;
  }

  /** Changes some fields at once, and writes them in the background. */
  update(change: RunState): void {
    const isSame = ([name, value]: [string, unknown]): boolean =>
      JSON.stringify(value) === JSON.stringify(Reflect.get(this.#state, name));
    if (Object.entries(change).every(isSame)) return;
    this.#state = { ...this.#state, ...change };
    if (this.#writing === undefined && fileText(this.#state) !== this.#written) this.#writing = this.#catchUp();
  }

  /** Resolves when the state is on disk, or one more attempt has failed. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.#writing;
  }

  async #catchUp(): Promise<void> {
    do {
      const isLastAttempt = this.#closed.signal.aborted;
      const failure = await this.#write();
      if (failure !== this.failure) {
        this.#log(
          failure === undefined ? "the state is saved again" : `cannot save the state, and keeps trying: ${failure}`,
        );
        this.failure = failure;
        this.onChange();
      }
      if (failure !== undefined && isLastAttempt) break;
      if (failure !== undefined) await sleep(this.#clock, RETRY_MS, this.#closed.signal);
    } while (this.failure !== undefined || fileText(this.#state) !== this.#written);
    this.#writing = undefined;
  }

  async #write(): Promise<string | undefined> {
    const state = this.#state;
    const text = fileText(state);
    try {
      await this.disk.write(text);
      if (generationIn(state) !== this.savedGeneration) {
        this.savedGeneration = generationIn(state);
        this.onChange();
      }
      await this.afterWrite(state);
      this.#written = text;
      return undefined;
    } catch (error) {
      return (error as Error).message;
    }
  }
}

function generationIn({ localState }: RunState): number {
  return localState?.head?.current.generation ?? 0;
}
