import { expect, test } from "vitest";
import { instance, serviceRecord } from "../../test/samples.ts";
import { ServiceState } from "./service-state.ts";

test("two instances can swap their positions one after the other", () => {
  const state = new ServiceState(serviceRecord());
  for (const order of [
    ["a", "b"],
    ["b", "a"],
  ]) {
    for (const [position, id] of order.entries()) state.replace(id, instance({ id, position }));
    expect(state.whole.instances.map(({ id }) => id)).toEqual(order);
  }
});

test.each([2, 2_000])("later changes do not affect a snapshot of %i instances", (count) => {
  const state = new ServiceState(serviceRecord(1));
  for (let position = 0; position < count; position++)
    state.replace(`i${position}`, instance({ id: `i${position}`, position }));
  const before = state.whole;
  expect(state.whole === before).toBe(true);
  state.record = serviceRecord(2);
  expect([before.modifyIndex, state.whole.modifyIndex]).toEqual([1, 2]);
  state.replace("i0", undefined);
  expect([before.instances.length, state.whole.instances.length, state.instances.size]).toEqual([
    count,
    count - 1,
    count - 1,
  ]);
});
