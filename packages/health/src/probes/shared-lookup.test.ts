import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { sharedLookup } from "./shared-lookup.ts";

function slow() {
  const clock = new ManualClock();
  const queries: string[] = [];
  const answers: PromiseWithResolvers<{ address: string; family: number }[]>[] = [];
  const lookup = sharedLookup({
    clock,
    lookup: (name) => {
      queries.push(name);
      const answer = Promise.withResolvers<{ address: string; family: number }[]>();
      answers.push(answer);
      return answer.promise;
    },
  });
  /** Fails the query with this number after some time. */
  const fail = async (at: number, afterMs: number, failed: Promise<unknown>): Promise<void> => {
    clock.advance(afterMs);
    answers[at]!.reject(new Error("EAI_AGAIN"));
    await expect(failed).rejects.toThrow("EAI_AGAIN");
  };
  return { queries, answers, lookup, fail };
}

test("simultaneous lookups of one name share one query and its result", async () => {
  const { queries, answers, lookup } = slow();
  const all = [lookup("silent"), lookup("silent"), lookup("other"), lookup("silent")];
  expect(queries).toEqual(["silent", "other"]);
  answers[0]!.resolve([{ address: "10.0.0.1", family: 4 }]);
  answers[1]!.resolve([{ address: "10.0.0.2", family: 4 }]);
  const found = (await Promise.all(all)).map(([first]) => first?.address);
  expect(found).toEqual(["10.0.0.1", "10.0.0.1", "10.0.0.2", "10.0.0.1"]);
});

test("results and errors of lookups are not cached", async () => {
  const { queries, answers, lookup } = slow();
  const first = lookup("name");
  answers[0]!.reject(new Error("ENOTFOUND"));
  await expect(first).rejects.toThrow("ENOTFOUND");
  const second = lookup("name");
  answers[1]!.resolve([]);
  expect(await second).toEqual([]);
  expect(queries).toEqual(["name", "name"]);
});

test("names that timed out are resolved one after the other and do not delay other names", async () => {
  const { queries, answers, lookup, fail } = slow();
  const first = [lookup("a"), lookup("b")];
  await fail(0, 5_000, first[0]!);
  await fail(1, 0, first[1]!);
  queries.length = 0;
  const second = [lookup("a"), lookup("b"), lookup("quick")];
  await Promise.resolve();
  expect(queries).toEqual(["quick", "a"]);
  await fail(3, 5_000, second[0]!);
  expect(queries).toEqual(["quick", "a", "b"]);
  answers[4]!.resolve([{ address: "10.0.0.1", family: 4 }]);
  await second[1];
  // The servers of b respond again, so b does not wait for a, which still times out.
  const third = [lookup("a"), lookup("b")];
  await Promise.resolve();
  expect(queries).toEqual(["quick", "a", "b", "b", "a"]);
  answers[5]!.resolve([]);
  answers[6]!.resolve([]);
  await Promise.all(third);
});

test("a missing name is no timeout and does not wait for others", async () => {
  const { queries, lookup, fail } = slow();
  await fail(0, 20, lookup("a"));
  await fail(1, 20, lookup("b"));
  void [lookup("a"), lookup("b")];
  expect(queries).toEqual(["a", "b", "a", "b"]);
});
