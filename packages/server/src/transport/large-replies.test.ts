import { EventEmitter, once } from "node:events";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { TurnScheduler } from "@dister/model";
import { ManualClock } from "@dister/testing";
import { expect, it } from "vitest";
import { LargeReplies } from "./large-replies.ts";

const MIB = 1024 * 1024;
const large = { data: "v".repeat(MIB) };

class FakeSocket extends EventEmitter {
  destroyed = false;
  destroy(): void {
    this.destroyed = true;
  }
}

function bench() {
  const clock = new ManualClock();
  const replies = new LargeReplies({ clock, scheduler: new TurnScheduler(clock) }, 3 * MIB);
  const send = () => {
    const socket = new FakeSocket();
    return { socket, reply: replies.encode(large, socket) as Readable };
  };
  return { clock, replies, send };
}

it("large replies beyond the memory limit are rejected as busy, small ones are not", async () => {
  const { replies, send } = bench();
  const first = send();
  send();
  expect(send).toThrow(/sending large replies is at its limit/);
  expect(replies.encode({ data: "small" }, first.socket)).toBe('{"data":"small"}');
  expect(JSON.parse(await text(first.reply))).toEqual(large);
  expect(send).not.toThrow();
});

it("a large reply without progress for a second is aborted for a new one", async () => {
  const { clock, send } = bench();
  const [stalled, recent] = [send(), send()];
  clock.advance(1_000);
  expect(JSON.parse(await text(recent.reply))).toEqual(large);
  send();
  expect(stalled.socket.destroyed).toBe(false);
  send();
  expect([stalled.socket.destroyed, recent.socket.destroyed]).toEqual([true, false]);
});

it("a large reply releases its memory when the client disconnects", async () => {
  const { send } = bench();
  const [gone] = [send(), send()];
  gone.reply.destroy();
  await once(gone.reply, "close");
  expect(send).not.toThrow();
});
