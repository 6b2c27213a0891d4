// Applies entries endlessly from the current position until the process is killed. Each entry writes its index to the
// key "last"
// and to one of a hundred other keys or a service, which reveals a state that mixes positions. Regularly runs a
// checkpoint, reads a
// snapshot, and restores a newer one.
import { NO_LOGGER } from "@dister/types";
import { openStore, type Store } from "../src/index.ts";
import { crashEntry, FURTHER } from "./crash-entries.ts";

const path = process.argv[2]!;

async function main(): Promise<void> {
  const store = await openStore({ path, logger: NO_LOGGER });
  for (let round = 1; ; round++) {
    const from = store.applied().index + 1;
    const length = 1 + ((from * 7) % 40);
    const applied = store.apply(Array.from({ length }, (_, at) => crashEntry(from + at)));
    await Promise.all([applied, round % 7 === 0 && store.checkpoint()]);
    if (round % 20 === 0) await restoreFurther(store);
    process.stdout.write(".");
  }
}

/** Restores a snapshot of another store that is a few entries ahead. */
async function restoreFurther(store: Store): Promise<void> {
  const ahead = await openStore({ path: ":memory:", logger: NO_LOGGER });
  await pour(store, ahead);
  const from = store.applied().index + 1;
  await ahead.apply(Array.from({ length: FURTHER }, (_, at) => crashEntry(from + at)));
  await pour(ahead, store);
  await ahead.close();
}

async function pour(from: Store, to: Store): Promise<void> {
  const source = await from.snapshot();
  const sink = await to.restore(source.position, source.membership);
  for await (const chunk of source.chunks) await sink.write(chunk);
  source.close();
  await sink.commit();
}

await main();
