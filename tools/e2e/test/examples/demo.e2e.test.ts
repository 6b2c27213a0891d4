import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, test } from "vitest";

test("the demo has no failed request during its good change, and undoes its bad one", async () => {
  const demo = fileURLToPath(new URL("../../../../examples/demo/demo.mjs", import.meta.url));
  const env = { ...process.env, NO_COLOR: "1" };
  const { stdout } = await promisify(execFile)(process.execPath, [demo], { env });
  const [, good, bad, afterwards] = stdout.split(/^A good change$|^A bad change.*$|^Afterwards$/m);
  expect(good).toMatch(/^done: .*\n0 of \d+ requests failed.*USD.*EUR/m);
  expect(bad).toMatch(/^stage 1 of 3 \(1\): failed\n.*^failed: [^\n]*status 500/ms);
  expect(afterwards).toMatch(/^0 of \d+ requests failed.*: \d+ × "9.90 EUR"$/m);
});
