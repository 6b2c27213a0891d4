import { DisterError, type ErrorCode } from "@dister/types";
import { describe, expect, it } from "vitest";
import { exitCodeOf, stoppedCodeOf } from "./exit-code.ts";

const failure = (code: ErrorCode, cause?: string): Error =>
  new DisterError(code, {}, cause === undefined ? {} : { cause: Object.assign(new Error(), { code: cause }) });

describe("the exit code of a failed start", () => {
  it.each<[ErrorCode, ...(string | undefined)[]]>([
    ["DISTER_ERR_CONFIG", undefined, "ENOENT", "EACCES", "ERR_OSSL_PEM_NO_START_LINE"],
    ["DISTER_ERR_INVALID", undefined],
    ["DISTER_ERR_DISK", "EEXIST", "ENOTDIR", "EACCES"],
  ])("is 78 for errors that require a change of the configuration: %s %s", (code, ...causes) => {
    for (const cause of causes) expect(exitCodeOf(failure(code, cause))).toBe(78);
  });

  it.each<[ErrorCode, ...(string | undefined)[]]>([
    ["DISTER_ERR_IDENTITY", undefined],
    ["DISTER_ERR_LOG_CORRUPT", undefined],
    ["DISTER_ERR_STORE", undefined],
    ["DISTER_ERR_DAMAGED", undefined, "SQLITE_CORRUPT", "SQLITE_NOTADB"],
  ])("is 65 for a data directory that requires an operator: %s %s", (code, ...causes) => {
    for (const cause of causes) expect(exitCodeOf(failure(code, cause))).toBe(65);
  });

  it.each<[ErrorCode, ...(string | undefined)[]]>([
    ["DISTER_ERR_CONFIG", "EADDRINUSE", "EADDRNOTAVAIL", "ENOSPC", "EMFILE", "CERT_NOT_YET_VALID"],
    ["DISTER_ERR_DISK_FULL", undefined, "ENOSPC"],
    ["DISTER_ERR_DISK", undefined, "EIO", "EROFS", "SQLITE_IOERR_READ"],
    ["DISTER_ERR_STORE", "SQLITE_BUSY", "SQLITE_CANTOPEN"],
    ["DISTER_ERR_LOCKED", undefined],
  ])("is 1 for temporary errors: %s %s", (code, ...causes) => {
    for (const cause of causes) expect(exitCodeOf(failure(code, cause))).toBe(1);
  });

  it("is 1 for unexpected errors", () => {
    expect(exitCodeOf(new Error("invariant broken"))).toBe(1);
    expect(exitCodeOf(undefined)).toBe(1);
  });
});

describe("the exit code after a fatal error of a running node", () => {
  it("is 65 if a restart does not help, otherwise 1", () => {
    for (const code of ["DISTER_ERR_ENTRY", "DISTER_ERR_NEWER"] as const) {
      expect(stoppedCodeOf(failure(code))).toBe(65);
    }
    for (const code of ["DISTER_ERR_DISK", "DISTER_ERR_LOG_CORRUPT", "DISTER_ERR_STORE"] as const) {
      expect(stoppedCodeOf(failure(code))).toBe(1);
    }
    expect(stoppedCodeOf(new Error("invariant broken"))).toBe(1);
  });
});
