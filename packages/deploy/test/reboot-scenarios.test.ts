import { expect, test } from "vitest";
import { Site } from "./site.ts";

test("after a reboot, a machine serves the version that works before it tries the one that has failed", async () => {
  const site = await Site.running(1);
  const vm1 = site.machines[0]!;
  site.script("v2", { startMs: 600_000 });
  await site.deploy({ release: "v2" }, { force: true });
  vm1.reboot();
  await site.pass(3);
  expect(vm1.runs).toBe("v1 v1");
  site.script("v2", {});
  await site.pass(30);
  expect(vm1.runs).toBe("v2 v2");
});

test("after a reboot, a machine tries a rollback at once, although it has failed before", async () => {
  const site = await Site.running(1);
  const vm1 = site.machines[0]!;
  await site.deploy({ release: "v2" }, { soak: 0 });
  site.script("v1", { startMs: 600_000 });
  await site.rollback();
  site.script("v1", {});
  vm1.reboot();
  await site.pass(3);
  expect(vm1.runs).toBe("v1 v1");
});
