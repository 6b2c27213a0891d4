import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LIMITS } from "@dister/types";
import { expect, onTestFinished, test } from "vitest";
import { openLogger } from "./logger.ts";

test("a flood of refusals has few lines, and hides neither writes nor refusals of another kind", async () => {
  const directory = mkdtempSync(join(tmpdir(), "dister-logger-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const log = await openLogger({ directory, level: "info", fields: {} });
  const record = { wallMs: 0, token: null, address: "127.0.0.1", call: "POST /api/v1/batch/set-keys", names: [] };
  for (let count = 0; count < 1_000; count++) {
    log.audit({ ...record, outcome: "DISTER_ERR_TOKEN", isRefused: true });
    log.audit({ ...record, outcome: "ok", isRefused: false });
  }
  log.audit({ ...record, outcome: "DISTER_ERR_DENIED", isRefused: true });
  await log.flush();
  const linesOf = (name: string) =>
    readFileSync(join(directory, `${name}.1.log`), "utf8")
      .trim()
      .split("\n");
  expect(linesOf("audit")).toHaveLength(1_000);
  expect(linesOf("refused").slice(LIMITS.auditRefusalsMax - 1)).toEqual([
    expect.stringContaining("suppressedForMs"),
    expect.stringContaining("DISTER_ERR_DENIED"),
  ]);
});

test("the repeated reads of a token get few audit lines, and do not hide those of another token", async () => {
  const directory = mkdtempSync(join(tmpdir(), "dister-logger-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const log = await openLogger({ directory, level: "info", fields: {} });
  const record = {
    wallMs: 0,
    token: null,
    address: "127.0.0.1",
    call: "POST /api/v1/certificates",
    names: [],
    isRefused: false,
  };
  for (const tokenName of [...Array(510).fill("web1"), "web2"]) log.audit({ ...record, tokenName, outcome: "ok" });
  await log.flush();
  expect(readFileSync(join(directory, "audit.1.log"), "utf8").match(/web\d/g)).toEqual([
    ...Array(5).fill("web1"),
    "web2",
  ]);
});
