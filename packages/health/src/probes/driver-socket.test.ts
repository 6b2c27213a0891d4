import { expect, test } from "vitest";
import { driver } from "./driver-socket.ts";
import { reasonOf, runProbe } from "./probe.ts";

const missing = "not-there-at-all";

test("a missing driver makes a check fail with the name of the package to install", async () => {
  const result = await runProbe({ timeoutMs: 10_000 }, {}, (finish) => {
    driver("mysql2", () => import(missing)).catch((error: unknown) => finish("unreachable", reasonOf(error)));
    return () => {};
  });
  const output = "the driver is not installed on the checking node: npm install mysql2";
  expect(result).toMatchObject({ ok: false, output });
});

test("an error inside a driver is passed on unchanged", async () => {
  const broken = Object.assign(new Error("broken"), { code: "ERR_DLOPEN_FAILED" });
  await expect(driver("pg", () => Promise.reject(broken))).rejects.toBe(broken);
});
