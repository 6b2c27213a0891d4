import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { SharedReads } from "./shared-requests.ts";

function bench() {
  const reads = new SharedReads<string>();
  const sent: (PromiseWithResolvers<string> & { signal: AbortSignal })[] = [];
  const read = (signal = new AbortController().signal) =>
    reads.read("name", signal, (ended) => {
      sent.push({ ...Promise.withResolvers<string>(), signal: ended });
      return sent.at(-1)!.promise;
    });
  return { sent, read };
}

it("reads that arrive during an equal one share the next request, not its older reply", async () => {
  const { sent, read } = bench();
  const replies = [read(), read(), read()];
  sent[0]!.resolve("old");
  await setImmediate();
  sent[1]!.resolve("new");
  expect([await Promise.all(replies), sent.length]).toEqual([["old", "new", "new"], 2]);
});

it("a shared request ends with the last of its callers", async () => {
  const { sent, read } = bench();
  const callers = [new AbortController(), new AbortController()];
  const ends = Promise.allSettled(callers.map(({ signal }) => read(signal)));
  callers[0]!.abort();
  expect(sent[0]!.signal.aborted).toBe(false);
  callers[1]!.abort();
  expect(sent[0]!.signal.aborted).toBe(true);
  expect(await ends).toMatchObject(callers.map(() => ({ reason: { code: "DISTER_ERR_CANCELED" } })));
  void read();
  expect(sent).toHaveLength(2);
});
