// Requests that a test expects to be accepted, or to be refused without any effect.

import { expect } from "vitest";
import type { Caller } from "./secured-pair.ts";

export type Request = readonly [line: string, body?: unknown];

export const txn = (operation: object): Request => ["POST /api/v1/transactions", { then: [operation] }];

export async function accepted(caller: Caller, ...request: Request) {
  const { status, text } = await caller.send(...request);
  expect(status, `${request[0]}: ${text}`).toBe(200);
  return text.startsWith("{") ? JSON.parse(text) : text;
}

/** Returns all that an attack could change. */
export async function everything(admin: Caller["client"]) {
  const keys = await Promise.all(["", "@deploy/"].map((prefix) => admin.kv.page(prefix)));
  return { keys, services: await admin.services.list(), locks: await admin.locks() };
}

/** Returns a function that expects each attack to be refused, and to change nothing that `admin` can see. */
export function refusalsSeenBy(admin: Caller["client"]) {
  return async (attacker: Caller, attacks: readonly Request[]): Promise<void> => {
    const before = await everything(admin);
    for (const attack of attacks) {
      const { status, text } = await attacker.send(...attack);
      expect.soft(status, `${JSON.stringify(attack)}: ${text}`).toBe(403);
    }
    expect(await everything(admin)).toEqual(before);
  };
}
