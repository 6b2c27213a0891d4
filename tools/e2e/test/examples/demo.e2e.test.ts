import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, test } from "vitest";

test("the demo has no failed request during its good release, and its visitors undo its bad release", async () => {
  const demo = fileURLToPath(new URL("../../../../examples/demo/demo.mjs", import.meta.url));
  const env = { ...process.env, NO_COLOR: "1" };
  const { stdout } = await promisify(execFile)(process.execPath, [demo], { env });
  const [, good, bad, afterwards] = stdout.split(/^A good release.*$|^A bad release.*$|^Afterwards$/m);
  expect(good).toMatch(/^done: .*^Customers: 100% of \d+ requests succeeded.*9.90 EUR.*7.90 EUR/ms);
  expect(good).toMatch(/^done: .*\n.* is baking.*\nCustomers: /m);
  expect(bad).toContain("POST /checkout: Cannot read");
  expect(bad).toContain("dister deploy shop v3 --expect 'POST /checkout'");
  // If few buyers are drawn for the old version, the visitors of the whole site prove the harm before those of the route.
  const verdict =
    /^failed: POST \/checkout failed for (\d+) of \1 visitors with v3, and for 0 of/m.exec(bad!) ??
    /^failed: the site failed for (\d+) of \d+ visitors with v3, and for 0 of .*most often POST \/checkout/m.exec(bad!);
  expect(verdict, bad).not.toBeNull();
  const counted = Number(verdict![1]);
  const sent = Number(/^Customers: \d+% of (\d+)/m.exec(bad!)?.[1]);
  const suffered = [...bad!.matchAll(/(\d+) × /g)].reduce((rest, [, answered]) => rest - Number(answered), sent);
  expect(bad!.match(/^.*(?:\d of \d+ (?:visitors|requests)|ERRORS)/gm), "the failure has one count").toHaveLength(1);
  expect(suffered).toBeGreaterThanOrEqual(counted);
  expect(suffered).toBeLessThan(30);
  expect(afterwards).toMatch(/^Customers: 100% of \d+ requests succeeded.*"7.90 EUR"/m);
});
