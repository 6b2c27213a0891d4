import { DisterError } from "@dister/types";
import { expect, it } from "vitest";
import { describeError } from "./failure.ts";

it.each([
  [false, /connect to local dister api failed.*dister up/s],
  [true, /^(?!.*dister up).*ended before the reply was complete/s],
])("an unreachable node with sent = %s is described as %s", (sent, text) => {
  const peer = "http://127.0.0.1:4168";
  const error = new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer, reason: "ECONNRESET", sent });
  expect(describeError(error, { urls: [peer], change: false }).text).toMatch(text);
});
