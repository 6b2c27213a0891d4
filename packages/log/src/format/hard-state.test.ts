import { describe, expect, test } from "vitest";
import { laterHardState } from "./hard-state.ts";

const A = "00000000000000AA";
const B = "00000000000000BB";

describe("laterHardState", () => {
  test("the hard state with the higher term is the later one, regardless of the votes", () => {
    for (const [low, high] of [
      [A, B],
      [A, null],
      [null, A],
    ] as const) {
      const one = { term: 2, vote: low, commit: 0 };
      const other = { term: 3, vote: high, commit: 0 };
      expect(laterHardState(one, other)).toEqual(other);
      expect(laterHardState(other, one)).toEqual(other);
    }
  });

  test("in one term the hard state with a vote is the later one, and it gets the higher commit", () => {
    const none = { term: 2, vote: null, commit: 9 };
    const vote = { term: 2, vote: A, commit: 4 };
    expect(laterHardState(none, vote)).toEqual({ term: 2, vote: A, commit: 9 });
    expect(laterHardState(vote, none)).toEqual({ term: 2, vote: A, commit: 9 });
    expect(laterHardState({ ...vote, term: 7 }, none)).toEqual({ term: 7, vote: A, commit: 9 });
    expect(laterHardState(vote, vote)).toEqual(vote);
  });

  test("two different votes in one term have no later hard state", () => {
    expect(laterHardState({ term: 2, vote: A, commit: 0 }, { term: 2, vote: B, commit: 0 })).toBeUndefined();
  });
});
