import { describe, expect, it } from "vitest";
import type { PeerProgress } from "../core/status.ts";
import { ACTIVE_WITHIN_MS, answering, quorumOf } from "./quorum.ts";

const peer = (id: string, rest: Partial<PeerProgress> = {}): PeerProgress => ({
  id,
  match: 9,
  next: 10,
  state: "replicate",
  silentMs: 20,
  damaged: false,
  lostData: false,
  ...rest,
});
const up = (id: string): boolean => id !== "cut";

describe("answering", () => {
  it("a leader counts on itself and on connected, active members", () => {
    const answers = answering({ id: "self", progress: [peer("a"), peer("cut"), peer("b")] }, up);
    expect(["self", "a", "b", "cut", "stranger"].filter(answers)).toEqual(["self", "a", "b"]);
  });

  it.each<[string, Partial<PeerProgress>]>([
    ["is connected but silent, as in a network partition", { silentMs: ACTIVE_WITHIN_MS }],
    ["has a damaged log", { damaged: true }],
    ["has lost acknowledged entries", { lostData: true }],
  ])("a leader does not count on a member that %s", (_why, rest) => {
    expect(answering({ id: "self", progress: [peer("a", rest)] }, up)("a")).toBe(false);
  });
});

describe("quorumOf", () => {
  it.each([
    [1, 1, 1, true],
    [1, 2, 2, false],
    [2, 3, 2, true],
    [2, 4, 3, false],
    [0, 0, 1, false],
  ])("%i of %i voters are reachable and %i are needed: majority is %s", (reached, count, needed, isMajority) => {
    const voters = Array.from({ length: count }, (_, at) => `${at}`);
    expect(quorumOf(voters, (id) => Number(id) < reached)).toMatchObject({ needed, isMajority });
  });
});
