// Makes a user's mistakes between the restarts of three replicas. The replicas must stay equal, or refuse to start.
import { cpSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SeededRng } from "@dister/testing";
import { reservePorts, sampleSize } from "@dister/testing/internal";
import { isDisterError } from "@dister/types";
import { expect, test } from "vitest";
import { type ListReplica, type Start, startList } from "./list-replica.ts";

const SEEDS = Array.from({ length: sampleSize(60, 5) }, (_, at) => at + 1);
const ROUNDS = 6;
/** Many rounds have no majority, so a write can fail. No assertion depends on its success. */
const WAIT_MS = 1_200;
const PARTS = ["", "identity.json", "log", "snapshot", "snapshot-at-close"];

function remove(path: string): void {
  rmSync(path, { recursive: true, force: true });
}

/** Each mistake changes the files of a replica, or returns other options for its next start. */
const MISTAKES: ((own: Start, other: Start, part: string) => Partial<Start> | undefined)[] = [
  (own) => ({ bootstrap: [own.address] }),
  (own, other) => ({ bootstrap: [own.address, other.address] }),
  () => ({ bootstrap: [] }),
  (_own, { directory }) => ({ directory }),
  (own, _other, part) => {
    remove(join(own.directory, part));
  },
  (own, other, part) => {
    if (!existsSync(join(other.directory, part))) return;
    remove(join(own.directory, part));
    cpSync(join(other.directory, part), join(own.directory, part), { recursive: true });
  },
];

/** Commands are unique. So two lists that share a command belong to one history, and one must be the start of the other. */
function expectOneHistory(one: readonly string[], other: readonly string[]): void {
  if (!one.some((command) => other.includes(command))) return;
  expect(one.slice(0, other.length), "two replicas of one cluster differ").toEqual(other.slice(0, one.length));
}

async function startOrRefuse(start: Start): Promise<ListReplica[]> {
  try {
    return [await startList(start)];
  } catch (error) {
    expect(error).toMatchObject({ code: expect.stringMatching(/^DISTER_ERR_(IDENTITY|DAMAGED|LOCKED)$/) });
    return [];
  }
}

function ignoreRefusal(error: unknown): void {
  if (!isDisterError(error)) throw error;
}

test.concurrent.for(SEEDS)("seed %i: replicas stay equal, or refuse to start", async (seed, { onTestFinished }) => {
  const rng = new SeededRng(seed);
  const pick = <T>(list: readonly T[]): T => list[Math.floor(rng.next() * list.length)]!;
  const root = mkdtempSync(join(tmpdir(), "dister-mistakes-"));
  onTestFinished(() => remove(root));
  const bootstrap = (await reservePorts(3)).map((port) => `127.0.0.1:${port}`);
  const places: Start[] = bootstrap.map((address, at) => ({ address, bootstrap, directory: join(root, `${at}`) }));
  const lists: string[][] = [];

  // The first round has no mistake, so that there is always a history to lose.
  const initialMembers = places.slice(0, pick([1, 3]));
  let starts: Start[] = initialMembers.map((place) => ({
    ...place,
    bootstrap: initialMembers.map(({ address }) => address),
  }));
  for (let round = 0; round < ROUNDS; round++) {
    const running: ListReplica[] = [];
    const refused: Start[] = [];
    for (const start of starts) {
      const started = await startOrRefuse(start);
      running.push(...started);
      if (started.length === 0) refused.push(start);
    }
    const waitMs = round === 0 ? Number.POSITIVE_INFINITY : WAIT_MS;
    const calls = running.flatMap((replica, at) =>
      ["a", "b"].map((name) => replica.write(`${round}.${at}${name}`, waitMs)),
    );
    if (round > 0 && running.length > 0) calls.push(pick(running).add(pick(bootstrap), WAIT_MS));
    await Promise.all(calls.map((call) => (round === 0 ? call : call.catch(ignoreRefusal))));
    await Promise.all(running.map((replica) => replica.close()));

    for (const list of running.map((replica) => replica.list())) {
      for (const command of list) expect(command, "apply got other bytes").toMatch(/^\d\.\d[ab]$/);
      for (const earlier of lists) expectOneHistory(list, earlier);
      lists.push(list);
    }

    // The user empties a directory that its own replica refuses.
    for (const place of places) {
      if (refused.some(({ address, directory }) => address === place.address && directory === place.directory))
        remove(place.directory);
    }
    const victim = pick(places);
    const changes = pick(MISTAKES)(victim, pick(places.filter((place) => place !== victim)), pick(PARTS));
    starts = places.flatMap((place) => {
      if (place === victim) return [{ ...place, ...changes }];
      return rng.next() < 0.8 ? [place] : [];
    });
  }
});
