import { setImmediate as nextTurn } from "node:timers/promises";
import { crc32 } from "node:zlib";
import {
  type ChunksFrom,
  type Clock,
  DisterError,
  LIMITS,
  type NodeId,
  type SnapshotOffer,
  type SnapshotReply,
  type Timer,
  type TransportReceiver,
} from "@dister/types";
import { checkBytes, checkInteger, invalidArgument } from "@dister/types/internal/arguments";
import { encodeFrame, FRAME_KIND, type Frame } from "../codec/frame.ts";
import { badMessage } from "../codec/message-writer.ts";
import {
  decodeSnapshotEnd,
  decodeSnapshotFrom,
  decodeSnapshotHeader,
  decodeSnapshotReply,
  encodeSnapshotEnd,
  encodeSnapshotFrom,
  encodeSnapshotHeader,
  encodeSnapshotReply,
} from "../codec/snapshot-codec.ts";
import type { Connection } from "./connection.ts";

/** A transfer without progress fails after this time, in milliseconds; longer than any pause of a disk. */
const STALL_MS = 60_000;
/** Time for the sender to close the connection after the reply, in milliseconds. */
const LINGER_MS = 5_000;
/** Interval of pings while the receiver installs a snapshot, in milliseconds; well below `STALL_MS`. */
const PING_MS = 10_000;

/**
 * Sends a snapshot over its own connection: a header, the chunks from the first that the receiver requests, and an end
 * with a checksum. A receiver that refuses can reply at any time. Each chunk waits until the kernel has accepted the
 * previous one.
 */
export async function sendSnapshotOver(
  connection: Connection,
  clock: Clock,
  offer: SnapshotOffer,
  chunksFrom: ChunksFrom,
): Promise<SnapshotReply> {
  const send = (kind: Frame["kind"], body: Uint8Array): Promise<void> =>
    moving(connection, clock, () => connection.write(encodeFrame({ kind }, body)));
  await send(FRAME_KIND.snapshotHeader, encodeSnapshotHeader(offer));
  const response = await readPastKeepAlives(connection, clock);
  if (response.kind === FRAME_KIND.snapshotReply) return decodeSnapshotReply(response.body);
  const first = decodeSnapshotFrom(bodyOf(response, FRAME_KIND.snapshotFrom));
  const { chunkCount } = offer.content;
  if (first > chunkCount) throw badMessage(`chunk ${first} of ${chunkCount} was requested`);

  let answered = false;
  const answer = answerOf(connection, clock, () => {
    answered = true;
  });
  // Mark a rejection of `answer` as handled. If sending fails first, that error is thrown instead, and nobody awaits `answer`.
  answer.catch(() => {});
  let bytes = 0;
  let crc = 0;
  const source = chunksFrom(first);
  if (typeof source?.[Symbol.asyncIterator] !== "function")
    throw invalidArgument("result of chunksFrom", source, "an async iterable");
  for await (const chunk of source) {
    checkBytes("chunk of chunksFrom", chunk);
    checkInteger("length of a chunk of chunksFrom", chunk.length, 0, LIMITS.snapshotChunkBytes);
    bytes += chunk.length;
    crc = crc32(chunk, crc);
    await send(FRAME_KIND.snapshotChunk, chunk);
    // Yield to the event loop. If the kernel accepts every chunk at once, nothing above does, and a long snapshot would delay
    // heartbeats.
    await nextTurn();
    if (answered) return answer;
  }
  await send(FRAME_KIND.snapshotEnd, encodeSnapshotEnd({ bytes, crc }));
  return answer;
}

async function answerOf(connection: Connection, clock: Clock, answered: () => void): Promise<SnapshotReply> {
  const frame = await readPastKeepAlives(connection, clock);
  answered();
  return decodeSnapshotReply(bodyOf(frame, FRAME_KIND.snapshotReply));
}

/** Reads the next frame that is not a ping; each ping restarts the timeout. */
async function readPastKeepAlives(connection: Connection, clock: Clock): Promise<Frame> {
  for (;;) {
    const frame = await moving(connection, clock, () => connection.read());
    if (frame.kind !== FRAME_KIND.ping) return frame;
  }
}

/**
 * Reads one snapshot from a connection, passes it to `receiver`, and sends back the reply that `receiver` returns. Any error
 * closes the connection, and is also passed to `receiver`.
 */
export async function receiveSnapshotFrom(
  connection: Connection,
  clock: Clock,
  from: NodeId,
  receiver: TransportReceiver,
): Promise<void> {
  const read = (): Promise<Frame> => moving(connection, clock, () => connection.read());
  const offer = decodeSnapshotHeader(bodyOf(await read(), FRAME_KIND.snapshotHeader));
  const keepAlive = startKeepAlive(connection, clock);
  const reply = await receiver
    .snapshot(from, offer, (first) => {
      connection.send(encodeFrame({ kind: FRAME_KIND.snapshotFrom }, encodeSnapshotFrom(first)));
      return chunks(read);
    })
    .finally(() => keepAlive.end());
  connection.send(encodeFrame({ kind: FRAME_KIND.snapshotReply }, encodeSnapshotReply(reply)));
  // The sender closes after the reply. Closing here with unread chunks would reset the connection and lose the reply.
  const timer = clock.setTimer(LINGER_MS, () => connection.close("the snapshot transfer ended"));
  connection.onClose(() => timer.cancel());
  connection.listen(() => {});
}

/** Sends pings until `end` is called, so that the sender does not time out while a large snapshot is being installed. */
function startKeepAlive(connection: Connection, clock: Clock): { end(): void } {
  let timer: Timer;
  const schedule = (): void => {
    timer = clock.setTimer(PING_MS, () => {
      connection.send(encodeFrame({ kind: FRAME_KIND.ping }, new Uint8Array()));
      schedule();
    });
  };
  schedule();
  return { end: () => timer.cancel() };
}

async function* chunks(read: () => Promise<Frame>): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  let crc = 0;
  for (;;) {
    const frame = await read();
    if (frame.kind === FRAME_KIND.snapshotEnd) {
      const end = decodeSnapshotEnd(frame.body);
      if (end.bytes === bytes && end.crc === crc) return;
      throw new DisterError("DISTER_ERR_SNAPSHOT", { reason: "the chunks do not match the checksum of the sender" });
    }
    const chunk = bodyOf(frame, FRAME_KIND.snapshotChunk);
    if (chunk.length > LIMITS.snapshotChunkBytes) throw badMessage(`a chunk of ${chunk.length} bytes is too large`);
    bytes += chunk.length;
    crc = crc32(chunk, crc);
    yield chunk;
  }
}

function bodyOf(frame: Frame, kind: Frame["kind"]): Uint8Array {
  if (frame.kind !== kind) throw badMessage(`got kind ${frame.kind} in a snapshot, expected ${kind}`);
  return frame.body;
}

/** Runs one step of a transfer and closes the connection if the step stalls. */
async function moving<T>(connection: Connection, clock: Clock, step: () => Promise<T>): Promise<T> {
  const timer = clock.setTimer(STALL_MS, () => connection.close("the snapshot transfer stalled"));
  try {
    return await step();
  } finally {
    timer.cancel();
  }
}
