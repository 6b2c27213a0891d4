// Runs inside a node. It answers each message with how often the main thread has done certain things since the last message.

import { createHook } from "node:async_hooks";
import { Socket } from "node:net";
import { isMainThread } from "node:worker_threads";

const RESOURCES: Record<string, string> = {
  PROMISE: "promises",
  Timeout: "timers",
  Immediate: "immediates",
  TickObject: "ticks",
};

const counts = new Map<string, number>();

function count(name: string | undefined): void {
  if (name !== undefined) counts.set(name, (counts.get(name) ?? 0) + 1);
}

function countCalls(name: string, owner: object, ...methods: string[]): void {
  for (const method of methods) {
    const apply = (...call: Parameters<typeof Reflect.apply>): unknown => {
      count(name);
      return Reflect.apply(...call);
    };
    Reflect.set(owner, method, new Proxy(Reflect.get(owner, method), { apply }));
  }
}

if (isMainThread) {
  createHook({ init: (_id, type) => count(RESOURCES[type]) }).enable();
  countCalls("socket writes", Socket.prototype, "_write", "_writev");
  countCalls("syncs", Atomics, "notify");
  countCalls("copies", Uint8Array.prototype, "set", "slice");
  countCalls("copies", Buffer.prototype, "copy");
  countCalls("copies", Buffer, "concat");
  // Unlike a small buffer from the pool of Node.js, each of these has memory of its own.
  globalThis.Uint8Array = new Proxy(Uint8Array, {
    construct(target, args) {
      if (ArrayBuffer.isView(args[0])) count("copies");
      if (ArrayBuffer.isView(args[0]) || typeof args[0] === "number") count("unpooled byte arrays");
      return Reflect.construct(target, args);
    },
  });
  process.on("message", () => {
    process.send!([...counts]);
    counts.clear();
  });
}
