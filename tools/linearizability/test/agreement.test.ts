import { sampleSize } from "@dister/testing/internal";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  checkLinearizable,
  type Model,
  multiKeyModel,
  type Operation,
  type RegisterInput,
  type RegisterOutput,
  type RegisterState,
  registerModel,
} from "../src/index.ts";
import { PartitionSearch } from "../src/partition-search.ts";
import { timelineOf } from "../src/timeline.ts";
import {
  arbitraryHistory,
  bare,
  executedHistory,
  letterInput,
  letterModel,
  letterOutput,
  multiKeyInput,
  multiKeyOutput,
  registerInput,
  registerOutput,
  type Subject,
  swapInput,
  swapOutput,
  withOneOutput,
} from "./generators.ts";
import { naivelyLinearizable } from "./naive.ts";

const register = { model: registerModel, input: registerInput, output: registerOutput };
const swaps = { model: registerModel, input: swapInput, output: swapOutput };
const swapped = (state: RegisterState, input: RegisterInput): RegisterOutput => {
  if (input.kind !== "compareAndSet") return state ?? null;
  return input.from === (state ?? null) ? "set" : "kept";
};
const multiKey = { model: multiKeyModel, input: multiKeyInput, output: multiKeyOutput };
const letters = { model: letterModel, input: letterInput, output: letterOutput };

function verdictOf<S, I, O>(model: Model<S, I, O>, history: readonly Operation<I, O>[]): string {
  return checkLinearizable(model, history).verdict;
}

/** With small chunks that are never sealed, so that the search must backtrack. */
function verdictInPieces<S, I, O>(
  model: Model<S, I, O>,
  history: readonly Operation<I, O>[],
  sealStepsMax: number,
): string {
  const chunks = { eventsMin: 1, eventsMax: 3 };
  const budget = { stepsLeft: 1_000_000 };
  return new PartitionSearch(model, timelineOf(model, history), { budget, sealStepsMax, chunks }).run().verdict;
}

async function expectAgreement<S, I, O>(model: Model<S, I, O>, history: readonly Operation<I, O>[]): Promise<void> {
  const expected = naivelyLinearizable(model, history) ? "linearizable" : "violation";
  const plain = bare(model);
  expect({
    withEvidence: verdictOf(model, history),
    bare: verdictOf(plain, history),
    inPieces: verdictInPieces(model, history, 0),
    inSealedPieces: verdictInPieces(model, history, 1_000),
    bareInPieces: verdictInPieces(plain, history, 2),
  }).toEqual({
    withEvidence: expected,
    bare: expected,
    inPieces: expected,
    inSealedPieces: expected,
    bareInPieces: expected,
  });
}

async function agreesOnAnything<S, I, O>(subject: Subject<S, I, O>): Promise<void> {
  const property = fc.property(arbitraryHistory(subject, 6), (history) => expectAgreement(subject.model, history));
  await fc.assert(property, { numRuns: sampleSize(4_000) });
}

async function agreesOnSpoiled<S, I, O>(subject: Subject<S, I, O>, execute: (state: S, input: I) => O): Promise<void> {
  const history = executedHistory(subject, { clients: 3, length: { maxLength: 6 } }, execute);
  const property = fc.property(history, fc.nat(5), subject.output, (good, choice, output) =>
    expectAgreement(subject.model, withOneOutput(good, choice, output)),
  );
  await fc.assert(property, { numRuns: sampleSize(2_000) });
}

async function acceptsExecuted<S, I, O>(
  subject: Subject<S, I, O>,
  { clients, maxLength }: { clients: number; maxLength: number },
  execute: (state: S, input: I) => O,
): Promise<void> {
  const history = executedHistory(subject, { clients, length: { maxLength, size: "max" } }, execute);
  const property = fc.property(history, (good) => {
    expect(verdictOf(subject.model, good)).toBe("linearizable");
  });
  await fc.assert(property, { numRuns: sampleSize(200) });
}

describe("the search matches the definition for histories of six operations", () => {
  test("of a register, at random", () => agreesOnAnything(register));
  test("of a register with compare-and-set, at random", () => agreesOnAnything(swaps));
  test("of a register with compare-and-set, executed and then modified", () => agreesOnSpoiled(swaps, swapped));
  test("of several keys, at random", () => agreesOnAnything(multiKey));
  test("of a list, at random", () => agreesOnAnything(letters));
  test("of a register, executed and then modified", () => agreesOnSpoiled(register, (state) => state ?? null));
  test("of several keys, executed and then modified", () => agreesOnSpoiled(multiKey, Object.fromEntries));
  test("of a list, executed and then modified", () => agreesOnSpoiled(letters, (state) => state));
});

describe("an executed history is linearizable", () => {
  test("on a register", () => acceptsExecuted(register, { clients: 6, maxLength: 300 }, (state) => state ?? null));
  test("on a register with compare-and-set", () => acceptsExecuted(swaps, { clients: 3, maxLength: 16 }, swapped));
  test("on several keys", () => acceptsExecuted(multiKey, { clients: 4, maxLength: 40 }, Object.fromEntries));
  // Without evidence, operations of unknown outcome remain open forever, so the history must be short.
  test("on a list", () => acceptsExecuted(letters, { clients: 3, maxLength: 16 }, (state) => state));
});
