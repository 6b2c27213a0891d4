import { encodeCommand, openStore } from "@dister/store";
import { SeededRng } from "@dister/testing";
import { sampleOf } from "@dister/testing/internal";
import { type Command, ENTRY_KIND, isDisterError, NO_LOGGER } from "@dister/types";
import type { WatchEvent } from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { expect, onTestFinished, test } from "vitest";

import { FakeService } from "../../../../packages/client/test/fake-service.ts";
import { ServiceBalancers } from "../../../../packages/server/src/features/services/service-balancers.ts";
import {
  isWatched,
  serviceEvents,
  watchEventsOf,
} from "../../../../packages/server/src/features/watches/watch-events.ts";

const NAME = "orders";
const IDS = ["a", "b", "c", "d", "e"];
const QUERY = { target: { type: "service", name: NAME }, previous: false } as const;
const SELECTIONS = [
  { policy: "weighted" },
  { policy: "weighted", tags: ["v2"] },
  { policy: "hash", meta: { zone: "1" } },
  { policy: "round-robin", tags: ["v2"] },
  { policy: "first" },
  { policy: "first", prefer: ["v2"] },
] as const;
const PICKS = 101;

/** A real state machine with the balancers of a node, and a client that gets the events of its watch. They have one clock. */
async function open() {
  const state = await openStore({ path: ":memory:", logger: NO_LOGGER });
  onTestFinished(() => state.close());
  const watched = new FakeService();
  const { clock } = watched;
  // Random numbers that sweep their range, so that the picks show the shares.
  let at = 0;
  const rng = Object.assign(new SeededRng(1), { next: () => ((at % PICKS) + 0.371) / PICKS });
  const balancers = new ServiceBalancers(rng, clock);
  const events: WatchEvent[] = [];
  state.onChange((change) => {
    if (change.type !== "service" || !isWatched(QUERY, change)) return;
    balancers.changed(NAME, state.service(NAME) ?? null, change);
    events.push(...watchEventsOf(change, QUERY));
  });
  const apply = async (command: Command): Promise<void> => {
    const index = state.applied().index + 1;
    const payload = encodeCommand({ requestId: `r${index}`, timeMs: clock.nowMs(), wallMs: clock.wallMs(), command });
    await state.apply([{ index, term: 1, r: 0, kind: ENTRY_KIND.command, payload }]);
    await watched.publish(...events.splice(0));
  };
  /** The picks, or the message of the error. */
  const sweep = (pick: (key: string) => { id: string }): string => {
    try {
      let ids = "";
      for (at = 0; at < PICKS; at++) ids += pick(`key ${at}`).id;
      return ids;
    } catch (error) {
      if (isDisterError(error)) return error.message;
      throw error;
    }
  };
  return { state, watched, rng, balancers, apply, sweep };
}

function anyCommand({ state }: Awaited<ReturnType<typeof open>>, rng: SeededRng): Command {
  const any = <T>(...values: T[]): T => values[Math.floor(rng.next() * values.length)]!;
  const registered = (ids: string[], settings: object) => {
    const instances = ids.map((id) => ({
      id,
      host: "h",
      port: any(1, ...[1, 2, 3].map(() => 2 + IDS.indexOf(id))),
      weight: any(0, 30, 100, 100, 100),
      tags: any(["v1"], ["v2"], ["v1", "v2"]),
      meta: { zone: any("1", "1", "2") },
      start: any("critical", "critical", "passing"),
    }));
    return [ServiceSpecSchema.parse({ name: NAME, instances, ...settings })];
  };
  const results = (ids: string[], status: "passing" | "critical"): Command => ({
    type: "serviceStatus",
    changes: ids.map((id) => {
      const { definedIndex = 0 } = state.instance({ service: NAME, id }) ?? {};
      return { service: NAME, id, check: "1", definedIndex, status };
    }),
  });
  const id = any(...IDS);
  const order = any(IDS, IDS.toReversed(), IDS.slice(1));
  if (state.service(NAME) === undefined)
    return { type: "serviceSet", services: registered(IDS, { slowStartMs: 20_000 }) };
  return any<Command>(
    { type: "serviceSet", services: registered(order, any({}, { slowStartMs: 20_000 }, { slowStartMs: 20_000 })) },
    { type: "instanceSet", services: registered([id], {}) },
    { type: "instanceSet", services: registered([], { slowStartMs: any(10_000, 30_000) }) },
    any<Command>(
      { type: "instanceDelete", instances: [{ service: NAME, id }] },
      { type: "serviceDelete", names: [NAME] },
    ),
    { type: "instanceMode", changes: [{ service: NAME, id, mode: any("draining", "active", "active") }] },
    ...[results([id], "passing"), results([id], "critical"), results(IDS.slice(1), "critical")],
    ...[results(IDS, "passing"), results(IDS, "passing")],
  );
}

test.each(sampleOf([1, 2, 3]))(
  "a client chooses as a node does throughout the random history %i",
  { tags: "slow" },
  async (seed) => {
    const scenario = await open();
    const { state, watched, rng, balancers, apply, sweep } = scenario;
    const client = watched.connect({}, { rng });
    const local = await Promise.all(SELECTIONS.map((selection) => client.balancer(NAME, selection)));
    const random = new SeededRng(seed);
    const summaries = new Set<string>();
    for (let step = 0; step < 150; step++) {
      await watched.pass(1_000 * (1 + Math.floor(random.next() * 4)));
      await apply(anyCommand(scenario, random));
      const service = state.service(NAME);
      if (service === undefined || service.instances.length === 0) continue;
      for (const [at, { policy, ...filters }] of SELECTIONS.entries()) {
        const atNode = balancers.of(service, { policy, ...filters });
        const expected = sweep((key) => atNode.pick(key));
        const got = sweep((key) => local[at]!.pick(key));
        if (policy !== "round-robin" || expected.length !== PICKS) expect(got, `step ${step}, ${at}`).toBe(expected);
        // Each process has its own turns.
        else for (const id of IDS) expect(Math.abs(got.split(id).length - expected.split(id).length)).toBeLessThan(3);
      }
      const { candidates } = balancers.of(service, { policy: "weighted" }).explain();
      for (const { summary, candidate, excluded } of candidates)
        summaries.add(excluded === null && candidate.instance.health === "unreachable" ? "last resort" : summary);
    }
    for (const rule of ["slow start", "last resort", "duplicate", "draining", "critical", "weight 0"]) {
      expect([...summaries].join()).toContain(rule);
    }
  },
);

test("a client that starts during a slow start gives the new instance its share", async () => {
  const { state, watched, rng, apply, sweep } = await open();
  const instances = IDS.slice(0, 2).map((id, at) => ({
    id,
    host: "h",
    port: at + 1,
    start: at ? "critical" : "passing",
  }));
  const services = [ServiceSpecSchema.parse({ name: NAME, slowStartMs: 10_000, instances })];
  await apply({ type: "serviceSet", services });
  await apply({
    type: "serviceStatus",
    changes: [{ service: NAME, id: "b", check: "1", definedIndex: 1, status: "passing" }],
  });
  const late = new FakeService();
  await late.publish(...serviceEvents(state.service(NAME)!, 1, QUERY));
  for (const { clock } of [watched, late]) clock.advance(5_000);
  const balancer = await late.connect({}, { rng }).balancer(NAME);
  // 55 of 155.
  expect(sweep(() => balancer.pick()).replaceAll("a", "")).toHaveLength(36);
});

test.each([true, false])(
  "a node, a client, and a later client keep the instance of an ended lease only if it has expired: %s",
  async (isExpiry) => {
    const { state, watched, balancers, apply, sweep } = await open();
    const balancer = await watched.connect().balancer(NAME);
    await apply({ type: "leaseAdd", lease: { ttlMs: 15_000 } });
    const lease = state.appliedLogId();
    const services = [ServiceSpecSchema.parse({ name: NAME, instances: [{ id: "a", host: "h", checks: [], lease }] })];
    await apply({ type: "instanceSet", services });
    await apply({ type: "leaseEnd", leases: [lease], isExpiry });
    expect(sweep(() => balancer.pick())).toBe(isExpiry ? "a".repeat(PICKS) : "no service named 'orders'");
    if (!isExpiry) return expect(state.service(NAME)).toBeUndefined();
    expect(balancers.of(state.service(NAME)!, { policy: "weighted" }).pick().id).toBe("a");
    const late = new FakeService();
    await late.publish(...serviceEvents(state.service(NAME)!, 1, QUERY));
    expect((await late.connect().balancer(NAME)).pick()).toMatchObject({ id: "a", lastResort: true });
  },
);
