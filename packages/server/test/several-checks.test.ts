import { TurnScheduler } from "@dister/model/scheduling";
import { encodeCommand, openStore } from "@dister/store";
import { ManualClock } from "@dister/testing";
import { type Command, ENTRY_KIND, NO_LOGGER } from "@dister/types";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { expect, onTestFinished, test } from "vitest";
import { Instances } from "../src/features/health/instances.ts";
import { type Decision, StatusPublisher } from "../src/leader/checks/status-publisher.ts";
import { Term } from "../src/leader/term.ts";

const DAMPING_MS = 5_000;

/** A publisher on a real state machine, and an instance whose checks `a` and `b` have been passing for a long time. */
async function open() {
  const state = await openStore({ path: ":memory:", logger: NO_LOGGER });
  const clock = new ManualClock();
  const writeAsLeader = async (command: Command) => {
    const index = state.applied().index + 1;
    const payload = encodeCommand({ requestId: `r${index}`, timeMs: clock.nowMs(), wallMs: 1, command });
    return (await state.apply([{ index, term: 1, r: 0, kind: ENTRY_KIND.command, payload }]))[0]!;
  };
  const instances = new Instances(clock);
  const decisions = new Map<string, Decision>();
  const term = new Term(clock);
  const publisher = new StatusPublisher(
    term,
    {
      gateway: { writeAsLeader },
      scheduler: new TurnScheduler(clock),
      logger: NO_LOGGER,
      instances,
      decide: ({ definition }) => decisions.get(definition.id) ?? null,
    },
    DAMPING_MS,
  );
  onTestFinished(() => {
    term.end();
    return state.close();
  });
  state.onChange((event) => event.type === "service" && instances.update(event));
  const checks = ["a", "b"].map((id) => ({ id, type: "tcp", port: 1 }));
  const service = ServiceSpecSchema.parse({ name: "web", instances: [{ id: "i", host: "h", checks }] });
  await writeAsLeader({ type: "serviceSet", services: [service] });
  const instance = () => state.instance({ service: "web", id: "i" })!;
  const pass = (ms: number) => clock.pass(ms, 100);
  /** Returns the published statuses of both checks a moment later. */
  const find = async (found: Record<string, Decision["status"]>) => {
    for (const [id, status] of Object.entries(found)) decisions.set(id, { status, output: "" });
    publisher.schedule("web/i");
    await pass(300);
    return instance()
      .checkStates.map(({ status }) => status)
      .join();
  };
  await find({ a: "passing", b: "passing" });
  await pass(DAMPING_MS);
  return { find, pass, instance };
}

test("changes of a check that do not affect its instance have a damping window of their own", async () => {
  const { find, pass } = await open();
  expect(await find({ a: "critical" })).toBe("critical,passing");
  expect(await find({ b: "critical" })).toBe("critical,critical");
  expect(await find({ b: "passing" })).toBe("critical,critical");
  await pass(DAMPING_MS);
  expect(await find({})).toBe("critical,passing");
  expect(await find({ a: "passing" })).toBe("passing,passing");
});

test("an instance stays critical without a new time when one check recovers and another fails", async () => {
  const { find, pass, instance } = await open();
  await find({ a: "critical" });
  const { statusChangedAtMs } = instance();
  await pass(DAMPING_MS);
  expect(await find({ a: "passing", b: "critical" })).toBe("passing,critical");
  expect(instance()).toMatchObject({ health: "unreachable", statusChangedAtMs });
});
