import { DisterError } from "@dister/types";
import { expect, test } from "vitest";
import { withCallersId } from "./request-id.ts";

const unknown = new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", { requestId: "node~7~7" });

test("an unknown outcome names the id that the caller has sent", () => {
  expect(withCallersId(unknown, { requestId: "a~b" }).details).toEqual({ requestId: "a~b" });
  expect(withCallersId(unknown, { numberedId: "s~1~1" }).details).toEqual({ requestId: "s~1~1" });
});

test("an unknown outcome offers no id to a caller that has sent none", () => {
  const { code, details, message } = withCallersId(unknown, { attemptId: "node~7~7" });
  expect([code, details]).toEqual([unknown.code, {}]);
  expect(message).not.toContain("node~");
});
