import { expect, test } from "vitest";
import { driver } from "./driver-socket.ts";
import { failureOf, reasonOf, runProbe } from "./probe.ts";

const missing = "not-there-at-all";

test("a missing driver keeps a check from running, and the output names the package to install", async () => {
  const result = await runProbe({ timeoutMs: 10_000 }, (finish) => {
    driver("mysql2", () => import(missing)).catch((error: unknown) =>
      finish(failureOf(error, { hasConnected: false }), reasonOf(error)),
    );
    return () => {};
  });
  const output = "the driver is not installed on the checking node: npm install mysql2";
  expect(result).toMatchObject({ ok: false, failure: "notRun", output });
});

test("an error inside a driver is passed on unchanged", async () => {
  const broken = Object.assign(new Error("broken"), { code: "ERR_DLOPEN_FAILED" });
  await expect(driver("pg", () => Promise.reject(broken))).rejects.toBe(broken);
});
