import { Socket } from "node:net";
import { systemClock } from "@dister/types/system";
import { expect, test, vi } from "vitest";
import { FRAME_KIND } from "../codec/frame.ts";
import { encodeSnapshotFrom } from "../codec/snapshot-codec.ts";
import { Connection } from "./connection.ts";
import { sendSnapshotOver } from "./snapshot-stream.ts";

const CHUNKS_MAX = 10_000;
const HEADER = { term: 1, position: { index: 5, term: 1 }, membership: { members: [] } };
const OFFER = {
  ...HEADER,
  content: { digest: "5a".repeat(32), chunkCount: CHUNKS_MAX, byteCount: 1_000 * CHUNKS_MAX },
};

test("S6: a snapshot that the kernel accepts immediately does not block the event loop", async () => {
  const socket = new Socket();
  vi.spyOn(socket, "write").mockImplementation((_bytes, ...rest) => {
    const done = rest.at(-1);
    if (typeof done === "function") queueMicrotask(() => done());
    return true;
  });
  const connection = new Connection(socket);
  const request = { kind: FRAME_KIND.snapshotFrom, flags: 0, correlation: 0, body: encodeSnapshotFrom(0) };
  vi.spyOn(connection, "read")
    .mockResolvedValueOnce(request)
    .mockReturnValue(new Promise(() => {}));
  let turned = false;
  setImmediate(() => {
    turned = true;
  });
  let chunks = 0;
  const source = async function* () {
    for (; !turned && chunks < CHUNKS_MAX; chunks++) yield new Uint8Array(1_000);
    throw new Error("the source ends");
  };
  await expect(sendSnapshotOver(connection, systemClock, OFFER, source)).rejects.toThrow("the source ends");
  expect(chunks).toBeLessThan(CHUNKS_MAX);
  connection.close("the test is over");
});
