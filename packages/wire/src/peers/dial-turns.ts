import type { Clock } from "@dister/types";
import { sleep } from "@dister/types/internal/timers";
import type { Dialing } from "../connection/dial.ts";

/** The next dial begins after this many milliseconds if the host has not answered, or if its server has not ended the handshake. */
const CONNECTING_MS = 1_000;
const WAITING_MS = 8_000;

/** A dial that waits for its turn. */
interface Turn {
  /** Begins the dial. It returns undefined if the dial is no longer wanted. */
  readonly begin: () => Dialing | undefined;
  /** The pause after each outcome, in milliseconds. */
  readonly restMs: { readonly [outcome in Outcome]?: number };
}

type Outcome = "connected" | "failed" | "late";

/**
 * Makes a client node dial one server at a time. It needs only one, and when all servers return after an outage, each further attempt
 * would lengthen the queue in which the whole fleet waits.
 */
export class DialTurns {
  readonly #clock: Clock;
  readonly #turns: Turn[] = [];
  readonly #closed = new AbortController();
  #isRunning = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(begin: Turn["begin"], restMs: Turn["restMs"] = {}): void {
    this.#turns.push({ begin, restMs });
    if (!this.#isRunning) void this.#run();
  }

  /** Ends the pauses. The owner closes the connections. */
  close(): void {
    this.#closed.abort();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    for (let turn = this.#turns.shift(); turn !== undefined; turn = this.#turns.shift()) {
      const dialing = turn.begin();
      const restMs = dialing && turn.restMs[await this.#outcomeOf(dialing)];
      if (restMs !== undefined) await sleep(this.#clock, restMs, this.#closed.signal);
    }
    this.#isRunning = false;
  }

  /** Resolves when the turn of a dial is over. */
  async #outcomeOf({ connection, done }: Dialing): Promise<Outcome> {
    const over = Promise.withResolvers<Outcome>();
    const end = (): void => over.resolve("late");
    const endIfUnanswered = (): void => {
      if (connection.isConnecting) end();
    };
    // A process that is short of CPU time runs its timers before it reads the host's answer. Further dials would slow it down more.
    const connecting = this.#clock.setTimer(CONNECTING_MS, () => void setImmediate(endIfUnanswered));
    const waiting = this.#clock.setTimer(WAITING_MS, end);
    done.then(
      () => over.resolve("connected"),
      () => over.resolve("failed"),
    );
    const outcome = await over.promise;
    connecting.cancel();
    waiting.cancel();
    return outcome;
  }
}
