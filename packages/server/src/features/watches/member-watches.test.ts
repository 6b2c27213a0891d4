import { viewService } from "@dister/model";
import { encodeCommand, openStore } from "@dister/store";
import { ManualClock, SeededRng } from "@dister/testing";
import {
  type Command,
  DisterError,
  ENTRY_KIND,
  LIMITS,
  NO_LOGGER,
  type ServiceView,
  type WatchEvent,
} from "@dister/types";
import { ServiceConfigSchema } from "@dister/types/schemas";
import { expect, onTestFinished, test, vi } from "vitest";
import type { MemberState } from "../../cluster/member-state.ts";
import { MemberWatches } from "./member-watches.ts";

const QUIET = { target: { type: "key", name: "quiet" }, previous: false } as const;

async function open() {
  const state = await openStore({ components: { logger: NO_LOGGER }, options: { path: ":memory:" } });
  onTestFinished(() => state.close());
  const clock = new ManualClock();
  const member = { services: { raft: { leader: "a" } } } as MemberState;
  const reads = {
    ready: () => undefined,
    current: () => undefined,
    includes: async () => false,
    applied: async () => undefined,
  };
  const apply = async (command: Command): Promise<void> => {
    const index = state.applied().index + 1;
    const payload = encodeCommand({ requestId: `r${index}`, timeMs: 0, wallMs: 0, command });
    await state.apply([{ index, term: 1, r: 0, kind: ENTRY_KIND.command, payload }]);
  };
  const write = (keys: readonly string[]) => apply({ type: "kvSet", pairs: keys.map((key) => [key, ""]) });
  return {
    state,
    clock,
    reads,
    apply,
    write,
    watches: new MemberWatches({ state, clock, member, reads, self: { cluster: "C" } }),
  };
}

const busyKeys = (length: number): string[] => Array.from({ length }, (_, at) => `busy/${at}`);

test("a node without a leader refuses a position of another cluster, so that the watch continues elsewhere", async () => {
  const { reads, watches } = await open();
  const query = { ...QUIET, cluster: "other" };
  expect(await watches.changes(query, 0, 0)).toMatchObject({ compacted: true });
  vi.spyOn(reads, "ready").mockImplementation(() => {
    throw new DisterError("DISTER_ERR_NO_LEADER");
  });
  await expect(watches.changes(query, 0, 0)).rejects.toMatchObject({ code: "DISTER_ERR_NO_LEADER" });
});

test("a waiting watch is not compacted by any number of changes of other keys", async () => {
  const { state, clock, write, watches } = await open();
  const changes = watches.changes(QUIET, 0, 1_000);
  for (let count = 0; count < 2; count++) await write(busyKeys(LIMITS.changesRetainedMax));
  clock.advance(1_000);
  expect(await changes).toEqual({ compacted: false, events: [], logid: state.appliedLogId(), cluster: "C" });
});

test("a watch finds a change that follows thousands of changes of other keys", async () => {
  const { state, write, watches } = await open();
  for (const keys of [busyKeys(2_000), busyKeys(2_000), ["quiet"]]) await write(keys);
  expect(await watches.changes(QUIET, 0, 0)).toMatchObject({ events: [{ key: "quiet" }], logid: state.appliedLogId() });
});

test("a watch gets each earlier version of a service as it was, from any position", async () => {
  const { state, apply, watches } = await open();
  const rng = new SeededRng(3);
  const pick = <T>(values: readonly T[]): T => values[Math.floor(rng.next() * values.length)]!;
  const views = new Map<string, ServiceView | null>();
  const expected: WatchEvent[] = [];
  for (let step = 0; step < 200; step++) {
    const [name, id] = [pick(["a", "b"]), pick(["1", "2", "3", "4"])];
    const ids = pick([[id], ["4", "3", "2", "1"], ["2", "4", "1"]]);
    const services = [
      ServiceConfigSchema.parse({ name, type: "tcp", node: ids.map((id) => ({ id, host: "h", port: step + 1 })) }),
    ];
    const { definedIndex = 0 } = state.instance({ service: name, id }) ?? {};
    const status = pick(["passing", "critical"] as const);
    await apply(
      pick<Command>([
        { type: "serviceSet", services },
        { type: "instanceSet", services },
        { type: "instanceDelete", instances: [{ service: name, id }] },
        { type: "serviceStatus", changes: [{ service: name, id, check: "1", definedIndex, status }] },
        { type: "serviceDelete", names: step % 3 === 0 ? [name] : [] },
      ]),
    );
    if (state.serviceLogId() < state.appliedLogId()) continue;
    const stored = state.service(name);
    const service = stored === undefined ? null : viewService(stored);
    expected.push({ type: "service", name, service, previous: views.get(name) ?? null, logid: state.appliedLogId() });
    views.set(name, service);
  }
  for (const at of [0, 1, 50, expected.length - 2]) {
    const changes = await watches.changes({ target: { type: "services" }, previous: true }, expected[at]!.logid, 0);
    expect(changes).toEqual({
      compacted: false,
      events: expected.slice(at + 1),
      logid: state.appliedLogId(),
      cluster: "C",
    });
  }
});
