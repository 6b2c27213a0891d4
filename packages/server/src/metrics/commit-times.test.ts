import { expect, it } from "vitest";
import { CommitTimes } from "./commit-times.ts";

function times(): { subject: CommitTimes; measured: number[] } {
  const measured: number[] = [];
  return { subject: new CommitTimes((ms) => measured.push(ms)), measured };
}

it("commit times are measured from each proposal to its commit", () => {
  const { subject, measured } = times();
  subject.proposed(4, 10);
  subject.proposed(5, 12);
  subject.proposed(7, 13);
  subject.committed(3, 14);
  expect(measured).toEqual([]);
  subject.committed(5, 20);
  expect(measured).toEqual([10, 8]);
  subject.committed(9, 30);
  expect(measured).toEqual([10, 8, 17]);
});

it("commit times exclude proposals that were open at a loss of leadership", () => {
  const { subject, measured } = times();
  subject.proposed(4, 10);
  subject.forget();
  subject.committed(4, 20);
  subject.proposed(5, 30);
  subject.committed(5, 31);
  expect(measured).toEqual([1]);
});

it("commit times are measured again after a backlog beyond the limit", () => {
  const { subject, measured } = times();
  for (let index = 1; index <= 100_000; index++) subject.proposed(index, 0);
  for (let index = 100; index <= 100_000; index += 100) subject.committed(index, 5);
  expect(measured).toHaveLength(65_536);
  subject.proposed(100_001, 7);
  subject.committed(100_001, 9);
  expect(measured.at(-1)).toBe(2);
});
