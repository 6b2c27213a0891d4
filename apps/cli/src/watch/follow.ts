import type { WatchEvent, Watched, WatchOptions } from "@dister/client";
import type { Clock, Timer } from "@dister/types";
import { type ShowFlag, shownRecord } from "../kv/hidden.ts";
import { EXIT, type ExitCode } from "../terminal/exit-code.ts";
import { type Io, onEnding } from "../terminal/io.ts";
import { showReply } from "../terminal/output.ts";
import { timeText } from "../terminal/units.ts";
import { eventText } from "./event-text.ts";

/** An outage is reported after this long without an event. Even an idle watch gets an event every 10 seconds. */
const SILENCE_MS = 15_000;
/** The limit for the first event, which is shorter because a node sends the current state right away. */
const FIRST_SILENCE_MS = 3_000;

export interface FollowOptions extends ShowFlag {
  readonly client: { watch(watched: Watched, options: WatchOptions): AsyncIterable<WatchEvent> };
  readonly json: boolean;
}

/**
 * Prints the current state of what is watched, such as a key or a service, and then each change as it arrives. It runs until the
 * process gets a signal, such as SIGINT.
 */
export async function followEvents(
  watched: Watched,
  { client, json, ...flag }: FollowOptions,
  { io, clock }: { readonly io: Io; readonly clock: Clock },
): Promise<ExitCode> {
  const ending = new AbortController();
  const endListening = onEnding(io, () => ending.abort());
  const now = (): string => timeText(new Date(clock.wallMs()).toISOString());
  const silence = new SilenceReport((text) => io.stderr.write(`${now()} ${text}\n`), clock);
  /** True once the initial state has arrived completely, so that each further event is a change. */
  let isCurrent = false;
  let isFirst = true;
  try {
    for await (const event of client.watch(watched, { signal: ending.signal })) {
      silence.end();
      if (isFirst && event.type === "progress" && !json) io.stderr.write("nothing matches yet; waiting for changes\n");
      isFirst = false;
      // Skip `progress` events after the initial state, because they only show that the connection works.
      if (event.type !== "progress" || !isCurrent) show(event, isCurrent);
      isCurrent = event.type === "progress" || (isCurrent && event.type !== "compacted");
      silence.start(SILENCE_MS);
    }
    return EXIT.done;
  } finally {
    silence.stop();
    endListening();
  }

  function show(event: WatchEvent, isChange: boolean): void {
    if (json) return showReply(io, true, { data: apiEvent(event, flag), text: "" });
    const text = eventText(event, flag);
    if (text !== undefined) io.stdout.write(`${isChange ? `${now()} ` : ""}${text}\n`);
  }
}

/** Returns an event in the format of the HTTP API. */
function apiEvent(event: WatchEvent, flag: ShowFlag): unknown {
  if (event.type === "put") return shownRecord(event, flag);
  return event;
}

/** Reports the start and the end of an outage. The client retries by itself. */
class SilenceReport {
  readonly #print: (text: string) => void;
  readonly #clock: Pick<Clock, "setTimer">;
  #timer: Timer | undefined;
  #isReported = false;

  constructor(print: (text: string) => void, clock: Pick<Clock, "setTimer">) {
    this.#print = print;
    this.#clock = clock;
    this.start(FIRST_SILENCE_MS);
  }

  start(limitMs: number): void {
    this.#timer = this.#clock.setTimer(limitMs, () => {
      this.#isReported = true;
      this.#print("no answer from the cluster; retrying");
    });
  }

  end(): void {
    this.stop();
    if (this.#isReported) this.#print("recovered");
    this.#isReported = false;
  }

  stop(): void {
    this.#timer?.cancel();
  }
}
