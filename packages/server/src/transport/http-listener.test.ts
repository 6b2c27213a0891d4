import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { until } from "@dister/testing/internal";
import { systemClock } from "@dister/types/system";
import { expect, onTestFinished, test } from "vitest";
import { Accounts } from "../dispatch/accounts.ts";
import { HttpListener } from "./http-listener.ts";

setFlagsFromString("--expose_gc");
const collect = runInNewContext("gc") as () => void;

test("a busy node frees a closed connection before the turn in which it aborts its signal", async () => {
  const turn = Promise.withResolvers<void>();
  const scheduler = { isBusy: true, next: () => turn.promise };
  const parts = { clock: systemClock, scheduler, accounts: new Accounts(systemClock), handle: () => {} };
  const listener = new HttpListener(parts, { host: "127.0.0.1", port: 0, idleMs: 0, keepAliveMs: 0 });
  onTestFinished(() => listener.close());
  const accepted = Promise.withResolvers<{ socket: WeakRef<Socket>; signal: AbortSignal }>();
  listener.server.on("connection", (socket: Socket) => {
    accepted.resolve({ socket: new WeakRef(socket), signal: listener.signalOf(socket) });
    socket.destroy();
  });
  const { port } = await listener.listen();
  await once(connect(port, "127.0.0.1").resume(), "close");
  const { socket, signal } = await accepted.promise;

  const isFreed = async (): Promise<boolean> => {
    collect();
    return socket.deref() === undefined;
  };
  await until(isFreed, "the collection of the socket");
  expect(signal.aborted).toBe(false);
  turn.resolve();
  await once(signal, "abort");
});
