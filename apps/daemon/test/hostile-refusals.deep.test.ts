// A refusal costs no more than an acceptance. Pauses are CPU time of the main thread, so other programs do not lengthen them.

import { ORIGINAL_ROUTES } from "@dister/server/internal";
import { LIMITS } from "@dister/types";
import { type OperationName, ROUTES } from "@dister/types/internal";
import { operationNamed } from "@dister/types/internal/api";
import { afterAll, beforeAll, expect, test } from "vitest";
import { LARGEST } from "./hostile-refusals/bodies.ts";
import {
  consulRoutes,
  consulWalk,
  dnsWalk,
  operationWalk,
  originalWalk,
  peerWalk,
  requestOf,
  roomOf,
  type Walk,
} from "./hostile-refusals/surfaces.ts";
import { AttackedCluster } from "./hostile-tenant/attacked-cluster.ts";

/** With the default of `Election.timeoutMs`, a longer pause of the leader can cause an election. */
const PAUSE_MS_MAX = 1_000;

const NAMES = Object.keys(ROUTES) as OperationName[];
const WALKS: [string, Walk][] = [
  ...NAMES.map((name): [string, Walk] => [name, operationWalk(name)]),
  ...[...ORIGINAL_ROUTES.keys()].map((route): [string, Walk] => [`${route} of 2018`, originalWalk(route)]),
  ...consulRoutes().map((route): [string, Walk] => [`${route} of Consul`, consulWalk(route)]),
  ["DNS", dnsWalk],
  ["a call between nodes", peerWalk],
];

let cluster: AttackedCluster;
let term: number;
let acceptedAtStartMs: number;

/** Returns the longest pause of any node for any of the largest accepted requests. */
async function measureAcceptedMs(): Promise<number> {
  let acceptedMs = 0;
  for (const name of NAMES) {
    for (const largest of Object.values(LARGEST[name] ?? {})) {
      const body = JSON.stringify(largest(roomOf(name), (item) => item));
      for (const transport of ["HTTP", "HTTP at the client node"] as const) {
        await cluster.takePauseMs();
        const { status, message } = await cluster.writer.send(requestOf(name, body), transport);
        // On a slow machine, a client node repeats the request while its first attempt still fills the caller's account.
        const isRepeated = transport !== "HTTP" && status === 429 && message.includes("callBytes");
        if (status !== 200 && !isRepeated) throw new Error(`${name} over ${transport}: ${status} ${message}`);
        // It writes at every node, so all have applied the request.
        await cluster.teamRound();
        acceptedMs = Math.max(acceptedMs, await cluster.takePauseMs());
        await cluster.dismissAttackers();
      }
    }
  }
  return acceptedMs;
}

beforeAll(async () => {
  cluster = await AttackedCluster.start();
  term = await cluster.term();
  acceptedAtStartMs = await measureAcceptedMs();
});
afterAll(() => cluster.close());

test("the attack knows the largest body of each operation that takes a large one, and the routes of Consul", () => {
  const large = NAMES.filter((name) => {
    const { bytesMax = 0, valuesMax } = operationNamed(name).body?.limits ?? {};
    return valuesMax !== undefined && bytesMax > LIMITS.httpSmallBodyBytesMax;
  });
  expect(Object.keys(LARGEST).sort()).toEqual(large.sort());
  expect(consulRoutes()).toEqual(expect.arrayContaining(["PUT txn", "GET health/service/", "PUT session/create"]));
});

test("the largest accepted requests cause no election", async () => {
  expect(acceptedAtStartMs).toBeLessThan(PAUSE_MS_MAX);
  expect([await cluster.term(), cluster.takeFailures()]).toEqual([term, []]);
});

test.for(WALKS)("no refusal of %s blocks a node for longer than the largest accepted request", async ([, walk]) => {
  await cluster.whileAlive(async () => {
    await cluster.takePauseMs();
    for await (const [name, send] of walk(cluster)) {
      await send();
      const refusedMs = await cluster.takePauseMs();
      if (refusedMs <= acceptedAtStartMs) continue;
      // The speed of a virtual CPU can halve within minutes, so a longer pause is compared with what an acceptance costs now.
      expect.soft(refusedMs, name).toBeLessThanOrEqual(await measureAcceptedMs());
    }
  });
  expect([await cluster.term(), cluster.takeFailures()]).toEqual([term, []]);
});
