import type { Library } from "./libraries.ts";
import { scatteredKey, VALUE, type Work } from "./load.ts";

/** A system as the cells use it. */
export interface Subject {
  /** A client for each node. */
  readonly clients: readonly Library[];
  /** Returns a new client of a node. */
  readonly connect: (node: number) => Library;
}

interface CellWork extends Work {
  end?(): Promise<unknown>;
}

type Cell = (subject: Subject, size: number) => CellWork | Promise<CellWork>;

/** Number of keys over which puts and gets are spread. */
export const KEYS = 5_000;
const WATCHED_KEY = "watched";

/** The size of a cell is the number of its callers, or of its watchers. */
export const CELLS: Readonly<Record<string, Cell>> = {
  put: calls((client, caller, count) => client.put(scatteredKey(caller, count, KEYS), VALUE)),
  get: calls((client, caller, count) => client.get(scatteredKey(caller, count, KEYS))),
  cas: calls((client, caller) => client.compareAndSet(`compared/${caller}`, VALUE)),
  lock: calls((client) => client.lock("lock")),
  watch: ({ clients }, size) => {
    const watchers = Array.from({ length: size }, (_, at) => clients[at % clients.length]!);
    return watchedPuts(clients, watchers);
  },
  "watch-apart": async ({ clients, connect }, size) => {
    const watchers = Array.from({ length: size }, (_, at) => connect(at % clients.length));
    const work = await watchedPuts(clients, watchers);
    return { ...work, end: () => work.end().then(() => Promise.all(watchers.map((client) => client.close()))) };
  },
};

/** Several callers stay with a node each. A single one calls the nodes in turn: otherwise it would have a leader by chance. */
function calls(call: (client: Library, caller: number, count: number) => Promise<unknown>): Cell {
  return ({ clients }, callers) => ({
    callers,
    run: (caller, count) => call(clients[(callers === 1 ? count : caller) % clients.length]!, caller, count),
  });
}

/** An operation is a put, until all watchers have it. */
async function watchedPuts(clients: readonly Library[], watchers: readonly Library[]): Promise<Required<CellWork>> {
  let putCount = 0;
  let lackingCount = 0;
  let delivered = (): void => undefined;
  const onPut = (): void => {
    if (--lackingCount === 0) delivered();
  };
  // Every node must have the key before its watch begins.
  await clients[0]!.put(WATCHED_KEY, "");
  for (const client of clients) await client.get(WATCHED_KEY);
  const ends = await Promise.all(watchers.map((client) => client.watch(WATCHED_KEY, onPut)));
  return {
    callers: 1,
    run(_, count) {
      lackingCount = watchers.length;
      const delivery = new Promise<void>((resolve) => (delivered = resolve));
      return Promise.all([delivery, clients[count % clients.length]!.put(WATCHED_KEY, String(++putCount))]);
    },
    end: () => Promise.all(ends.map((end) => end())),
  };
}
