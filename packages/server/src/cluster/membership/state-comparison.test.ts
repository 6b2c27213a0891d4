import { ManualClock } from "@dister/testing";
import type { Member } from "@dister/types";
import { membershipOf, type StateDigest } from "@dister/types/internal";
import { expect, it } from "vitest";
import { LogLines } from "../../../test/log-lines.ts";
import { COMPARE_MS, REQUEST_MS, StateComparison } from "./state-comparison.ts";

const address = { host: "h", ports: { raft: 1, repl: 2, api: 3 } };
const at = (index: number, hash: number): StateDigest => ({ version: 1, index, hash });

/** Runs one comparison of node `a`; null is a member that does not answer. */
async function compare(own: StateDigest[], ...others: (StateDigest[] | null)[]): Promise<string[]> {
  const clock = new ManualClock();
  const lines = new LogLines();
  const ids = ["a", ...others.map((_, position) => `other${position}`)];
  const members = ids.map((id): Member => ({ id, name: id, role: 0, voter: true, address }));
  const seen: string[] = [];
  const comparison = new StateComparison(
    {
      self: "a",
      raft: { membership: membershipOf(members) },
      state: { digests: () => own },
      gateway: { write: async () => ({ logId: 10_000, changed: 0 }) },
      peers: {
        call: async (id) => {
          const answer = others[ids.indexOf(id) - 1];
          if (!answer) throw new Error("no answer");
          return answer as never;
        },
      },
      isUp: () => true,
      clock,
      logger: lines.logger,
    },
    (error) => seen.push(error.message),
  );
  comparison.start();
  await clock.pass(COMPARE_MS, COMPARE_MS);
  comparison.stop();
  return [...seen, ...lines.messages];
}

const OUTVOTED = ["the state at index 512 differs from that of a majority of the members"];
const UNCLEAR = ["the states of members differ"];

it.each<[string, string[], StateDigest[], ...(StateDigest[] | null)[]]>([
  ["equal states", [], [at(512, 1)], [at(512, 1)], [at(512, 1)]],
  ["a node that differs from both others", OUTVOTED, [at(512, 1)], [at(512, 2)], [at(512, 2)]],
  ["another node that differs", UNCLEAR, [at(512, 1)], [at(512, 2)], [at(512, 1)]],
  ["three different states", UNCLEAR, [at(512, 1)], [at(512, 2)], [at(512, 3)]],
  ["two members", UNCLEAR, [at(512, 1)], [at(512, 2)]],
  ["one of three that does not answer", UNCLEAR, [at(512, 1)], [at(512, 2)], null],
  ["members without the newest index", OUTVOTED, [at(512, 1), at(768, 1)], [at(512, 2)], [at(512, 2)]],
  [
    "a difference in an older digest only",
    OUTVOTED,
    [at(512, 1), at(768, 1)],
    [at(512, 2), at(768, 1)],
    [at(512, 2), at(768, 1)],
  ],
  ["no common index", [], [at(512, 1)], [at(256, 2)], [at(256, 2)]],
  ["different software versions", [], [at(512, 1)], [{ ...at(512, 2), version: 2 }], [{ ...at(512, 2), version: 2 }]],
  [
    "a member with an invalid answer",
    ["cannot compare the states of members"],
    [at(512, 1)],
    {} as never,
    [at(512, 1)],
  ],
  ["no majority of answers", [], [at(512, 1)], null, null],
  ["a single node", [], [at(512, 1)]],
])("a comparison of %s reports %j", async (_what, expected, own, ...others) => {
  expect(await compare(own, ...others)).toEqual(expected);
});

it.each([
  ["answer", [10, 620, 1_230]],
  ["have no digests", [10, 70, 130]],
])("an idle member whose peers %s requests digests after %j seconds", async (others, expected) => {
  const clock = new ManualClock();
  const startMs = clock.nowMs();
  const digests: StateDigest[] = [];
  const seconds: number[] = [];
  const write = async () => {
    digests.push(at(seconds.push((clock.nowMs() - startMs) / 1_000), 7));
    return { logId: 10_000 * digests.length, changed: 0 };
  };
  const members = ["a", "b"].map((id): Member => ({ id, name: id, role: 0, voter: true, address }));
  const comparison = new StateComparison(
    {
      self: "a",
      raft: { membership: membershipOf(members) },
      state: { digests: () => digests },
      gateway: { write },
      peers: { call: async () => (others === "answer" ? digests : []) as never },
      isUp: () => true,
      clock,
      logger: new LogLines().logger,
    },
    () => {},
  );
  comparison.start();
  await clock.pass(3 * REQUEST_MS, COMPARE_MS);
  comparison.stop();
  expect(seconds.slice(0, 3)).toEqual(expected);
});
