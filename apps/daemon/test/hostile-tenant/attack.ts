import type { Socket } from "node:net";
import { until } from "@dister/testing/internal";
import { type ErrorCode, LIMITS } from "@dister/types";
import { requestTarget } from "@dister/types/internal";
import { expect } from "vitest";
import {
  type Answer,
  API_TRANSPORTS,
  type Attacker,
  bodyText,
  isSocket,
  isSuccess,
  post,
  type Request,
  type Transport,
} from "./attacker.ts";

/** The cluster, as an attack uses it. */
export interface Target {
  /** Has no token, and so the role `anonymous`, with which DNS reads services. */
  readonly stranger: Attacker;
  /** Has an invalid token, and so is no known caller at all. */
  readonly impostor: Attacker;
  /** Can read keys and services that start with `shop`. */
  readonly reader: Attacker;
  /** Can also write them, and have loopback addresses checked. */
  readonly writer: Attacker;
  /** Has all rights, to observe the effect. */
  readonly admin: Attacker;
  /** Waits until the second team has made all of its calls once more, at every node. */
  readonly teamRound: () => Promise<unknown>;
  /** Returns the sum of the time series that start with a text, over all nodes. */
  readonly metric: (selector: string) => Promise<number>;
  readonly logOfLeader: (name: "refused") => string;
}

/** Presses on a limit, and asserts that it was reached. It can leave its connections open and its data behind. */
export type Attack = (target: Target) => Promise<void>;

/** The test of a limit that these attackers cannot reach. */
export class TestedElsewhere {
  /** From the root of the repository. */
  readonly file: string;
  /** A part of its name. */
  readonly test: string;

  constructor(file: string, test: string) {
    this.file = file;
    this.test = test;
  }
}

/** The attacks on a limit, by name. */
export type Attacks = Readonly<Record<string, Attack>> | TestedElsewhere;
export type AttacksByLimit = { readonly [Limit in keyof typeof LIMITS]: Attacks };

export const KIB = 1024;
export const MIB = 1024 * KIB;
export const HEAP_MIB = 256;
/** The largest default of `State.bytesMax` in that heap. It is set, because the refusals must name the quota that follows from it. */
export const STATE_BYTES: number = (HEAP_MIB / 2) * MIB;

export function times<T>(count: number, create: (at: number) => T): T[] {
  return Array.from({ length: count }, (_, at) => create(at));
}

/** A text of this length that the attackers have rights for. */
export const nameOf = (length: number): string => "shop".padEnd(length, "x");

/** The body of a write of keys. */
export function pairs(count: number, value = "", prefix = "shop/"): Record<string, string> {
  return Object.fromEntries(times(count, (at) => [`${prefix}${at}`, value]));
}

/** Instances without checks. */
export function instances(count: number, fields: (at: number) => object = () => ({})): object[] {
  return times(count, (at) => ({ id: `i${at}`, host: "127.0.0.1", port: 1, checks: [], ...fields(at) }));
}

export function register(instances: readonly object[], name = "shop"): Request {
  return post("/api/v1/batch/set-services?replace=true", [{ name, instances }]);
}

/** Reports the status of instances of the service `shop`. */
export function report(ids: readonly string[], body: object): Request {
  return post(requestTarget("check.report", { name: "shop", id: ids }).path, body);
}

export async function newLease(attacker: Attacker, ttlMs = 3_600_000): Promise<number> {
  return (await attacker.must<{ id: number }>(post("/api/v1/leases", { ttlMs }))).id;
}

/** What a refusal has: its code, or for Consul its status, and a part of its message. */
export interface Refusal {
  readonly code?: ErrorCode;
  readonly status?: number;
  readonly naming?: string | number;
}

export function expectRefusal(answer: Answer | undefined, { naming = "", ...fields }: Refusal, what?: string): void {
  const { status, code, message } = answer ?? {};
  expect({ status, code, message }, what).toMatchObject({ ...fields, message: expect.stringContaining(`${naming}`) });
}

/** The transports of the API that can carry a request. The routes of 2018 have no WebSocket. */
export function transportsFor(request: Request): Transport[] {
  const fitsSocket =
    request.path.startsWith("/api/v1/") &&
    bodyText(request).length < LIMITS.socketMessageBytesMax - KIB &&
    request.path.length < 8 * KIB;
  return API_TRANSPORTS.filter((transport) => fitsSocket || !isSocket(transport));
}

interface Boundary extends Refusal {
  /** The first value that is refused; default: one more. */
  readonly beyond?: number;
  /** Default: all of the API that can carry the request. */
  readonly transports?: readonly Transport[];
  /** Status of the request at the limit; default: any success. */
  readonly accepted?: number;
  /** A read that succeeds once the request at the limit has been applied; see {@link Attacker.send}. */
  readonly proof?: Request;
}

/** Sends a request at a limit, which the writer gets through, and one beyond it, which is refused to all. */
export function largest(limit: number, requestOf: (size: number) => Request, boundary: Boundary = {}): Attack {
  const { beyond = limit + 1, transports, accepted, proof, ...refusal } = boundary;
  const expected: Refusal = { naming: limit, ...(!refusal.status && { code: "DISTER_ERR_INVALID" }), ...refusal };
  return async ({ stranger, impostor, reader, writer }) => {
    const allowed = requestOf(limit);
    const excessive = requestOf(beyond);
    const isApplied = proof && (async () => (await writer.send(proof)).status === 200);
    for (const transport of transports ?? transportsFor(excessive)) {
      const answer = await writer.send(allowed, transport, isApplied);
      const isAccepted = accepted === undefined ? isSuccess(answer) : answer.status === accepted;
      expect(isAccepted, `${transport}: ${answer.status} ${answer.message.slice(0, 300)}`).toBe(true);
      expectRefusal(await writer.send(excessive, transport), expected, transport);
      for (const other of [stranger, impostor, reader]) {
        expect(isSuccess(await other.send(excessive, transport)), transport).toBe(false);
      }
    }
  };
}

/**
 * Sends up to `count` requests, some at a time, until one fails.
 * @returns that answer.
 */
export async function flood(
  send: (at: number) => Promise<Answer>,
  { count, atOnce = 64 }: { count: number; atOnce?: number },
): Promise<Answer | undefined> {
  let next: number = 0;
  let failure: Answer | undefined;
  const work = async (): Promise<void> => {
    while (next < count && failure === undefined) {
      const answer = await send(next++);
      if (!isSuccess(answer)) failure ??= answer;
    }
  };
  await Promise.all(times(atOnce, work));
  return failure;
}

/** As {@link flood}, for requests that all have to succeed. */
export async function sendAll(...order: Parameters<typeof flood>): Promise<void> {
  expect(await flood(...order)).toBeUndefined();
}

/** Repeats a step at least `count` times, and until the second team has completed a round under this load. */
export async function keepUp(
  { teamRound }: Target,
  step: (at: number) => Promise<unknown>,
  { count, atOnce = 1 }: { count: number; atOnce?: number },
): Promise<void> {
  let next = 0;
  let isOver = false;
  const work = async (): Promise<void> => {
    while (next < count || !isOver) await step(next++);
  };
  await Promise.all([...times(atOnce, work), teamRound().finally(() => (isOver = true))]);
}

/**
 * Runs an attack, and waits until a counter of the nodes shows that it has reached its limit. {@link keepUp} goes on until
 * then, because the speed of the machine decides how many steps that takes.
 */
export function counted(selector: string, attack: Attack): Attack {
  return async (target) => {
    const before = await target.metric(selector);
    const reached = () =>
      until(
        async () => (await target.metric(selector)) > before,
        () => `${selector} has not increased`,
      );
    await attack({ ...target, teamRound: () => target.teamRound().then(reached) });
    await reached();
  };
}

/** The same attack for each transport. */
export function atEach<Some extends Transport>(
  transports: readonly Some[],
  name: string,
  attackAt: (transport: Some) => Attack,
): Record<string, Attack> {
  return Object.fromEntries(transports.map((transport) => [`${name}, over ${transport}`, attackAt(transport)]));
}

/** Reads a stream up to the first match. @returns it; undefined if the connection ends before. */
export async function readUntil(watch: Socket, pattern: RegExp): Promise<string | undefined> {
  let received = "";
  for await (const chunk of watch) {
    received = received.slice(-20) + String(chunk);
    if (pattern.test(received)) break;
  }
  return pattern.exec(received)?.[0];
}
