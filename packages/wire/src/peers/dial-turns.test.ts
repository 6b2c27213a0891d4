import { setImmediate as nextTurn } from "node:timers/promises";
import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import type { Dialing } from "../connection/dial.ts";
import { DialTurns } from "./dial-turns.ts";

/** Queues two dials whose handshakes never end. */
function twoDials() {
  const clock = new ManualClock();
  const turns = new DialTurns(clock);
  const begun: { isConnecting: boolean }[] = [];
  const begin = (): Dialing => {
    const connection = { isConnecting: true };
    begun.push(connection);
    return { connection, done: new Promise(() => {}) } as Dialing;
  };
  turns.add(begin);
  turns.add(begin);
  const begunAfter = async (ms: number, meanwhile = (): void => {}): Promise<number> => {
    clock.advance(ms);
    meanwhile();
    await nextTurn();
    return begun.length;
  };
  return { first: begun[0]!, begunAfter };
}

test("the next dial begins when a host has not answered for a second", async () => {
  const { begunAfter } = twoDials();
  expect([await begunAfter(999), await begunAfter(1)]).toEqual([1, 2]);
});

test("a dial keeps its turn for eight seconds if a slow process reads the host's answer only after its timers", async () => {
  const { first, begunAfter } = twoDials();
  const readAnswer = (): void => {
    first.isConnecting = false;
  };
  expect([await begunAfter(2_000, readAnswer), await begunAfter(5_999), await begunAfter(1)]).toEqual([1, 1, 2]);
});
