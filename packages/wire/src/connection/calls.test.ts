import { ManualClock } from "@dister/testing";
import { expect, test } from "vitest";
import { FRAME_KIND } from "../codec/frame.ts";
import { Calls } from "./calls.ts";
import type { Connection } from "./connection.ts";

test("a call whose failure is malformed is rejected when the connection closes because of it", async () => {
  const calls = new Calls("00000000000000BB", new ManualClock());
  const connection = { trySend: () => true } as unknown as Connection;
  const call = calls.start(connection, { method: "m", body: new Uint8Array(0) }, { leftMs: 1_000, timeoutMs: 1_000 });
  const failure = { kind: FRAME_KIND.failure, flags: 0, correlation: 1, body: Buffer.from("not JSON") };
  expect(() => calls.settle(failure)).toThrow("bad message");
  calls.fail("invalid input");
  await expect(call).rejects.toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE" });
});
