import { DisterError } from "@dister/types";
import { expect, it } from "vitest";
import { assertRetry } from "./retry.ts";

const timeout = new DisterError("DISTER_ERR_TIMEOUT", { what: "call client.request to peer A", timeoutMs: 968.514 });

it("a message has whole milliseconds", () => {
  expect(timeout.message).toContain("took longer than 969 ms");
});

it.each([{ isRead: true }, { isRepeatable: false }])(
  "the last timeout of a request with %j names no internal call",
  (kind) => {
    const attempts = { ...kind, requestId: "1", deadlineMs: 0, maybeDone: false };
    expect(() => assertRetry(attempts, timeout, 0)).toThrow(
      /^the cluster did not answer in time. It may have no leader/,
    );
  },
);
