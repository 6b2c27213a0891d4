import { DisterError } from "@dister/types";
import { expect, test } from "vitest";
import { EXIT } from "../terminal/exit-code.ts";
import { describeError } from "../terminal/failure.ts";
import { repeatable } from "./repeatable.ts";

test("a repeatable write with an unknown outcome does not exit as if it were not applied", async () => {
  const cause = new DisterError("DISTER_ERR_NO_LEADER", {}, { message: "no leader" });
  const unknown = new DisterError("DISTER_ERR_UNKNOWN_OUTCOME", {}, { message: "unknown", cause });
  const error = await repeatable(Promise.reject(unknown)).catch((reason: unknown) => reason);
  expect(describeError(error, { urls: [], change: true })).toMatchObject({
    exitCode: EXIT.unknown,
    message: "the write may or may not have been applied; it is safe to repeat the command. Cause: no leader",
  });
});
