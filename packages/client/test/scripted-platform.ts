import { ManualClock } from "@dister/testing";
import { SOCKET_PATH } from "@dister/types/internal";
import { type ClientOptions, connect, type Platform, type SocketListener } from "../src/index.ts";
import type { Message } from "./fake-socket-node.ts";

/** A WebSocket whose node is the test. */
export interface ScriptedSocket {
  readonly url: string;
  readonly listener: SocketListener;
  isClosed: boolean;
}

/** A message of the client, with the means to answer it. */
export interface Received extends Message {
  readonly socket: ScriptedSocket;
  reply(data: unknown): void;
  fail(code: string, details?: object): void;
  push(events: readonly object[], logId?: number): void;
}

export const URLS = ["http://a.invalid", "http://b.invalid", "http://c.invalid"];

/**
 * A client on a manual clock, without a network. Sockets open at once, and pings are answered, except at the addresses in
 * `silent` and `refusing`.
 * @param respond - gets each call; those that it leaves open can be answered later.
 */
export function scriptedClient(
  respond: (call: Received) => void = () => {},
  options: ClientOptions = {},
  components: Partial<Platform> = {},
) {
  const clock = new ManualClock();
  const silent = new Set<string>();
  const refusing = new Set<string>();
  const sockets: ScriptedSocket[] = [];
  const received: Received[] = [];
  const warnings: string[] = [];
  let keepAliveCount = 0;

  const receive = (socket: ScriptedSocket, message: Message): void => {
    const send = (fields: object): void => {
      queueMicrotask(() => socket.isClosed || socket.listener.received(JSON.stringify({ id: message.id, ...fields })));
    };
    const call: Received = {
      ...message,
      socket,
      reply: (data) => send({ status: 200, data }),
      fail: (code, details) => send({ status: 500, code, details }),
      push: (events, logId) => send({ events, logId, cluster: "A" }),
    };
    received.push(call);
    if (silent.has(socket.url)) return;
    if (message.method === "PING") send({});
    else if (message.op !== undefined) respond(call);
  };
  const openSocket: Platform["openSocket"] = (address, _protocol, listener) => {
    const socket = { url: address.replace("ws", "http").slice(0, -SOCKET_PATH.length), listener, isClosed: false };
    sockets.push(socket);
    queueMicrotask(() => {
      if (refusing.has(socket.url)) listener.closed("ECONNREFUSED", false);
      else if (!silent.has(socket.url)) listener.opened();
    });
    return {
      send(frame) {
        for (const line of frame.split("\n")) receive(socket, JSON.parse(line));
      },
      close() {
        socket.isClosed = true;
      },
    };
  };
  const keepAlive = (): (() => void) => {
    keepAliveCount++;
    return () => void keepAliveCount--;
  };
  const platform = { clock, openSocket, keepAlive, afterTurn: queueMicrotask, env: {}, rng: { next: () => 0.5 } };
  const client = connect({
    urls: URLS,
    ...options,
    platform: { ...platform, warn: (text) => void warnings.push(text), ...components },
  });
  return {
    client,
    clock,
    silent,
    refusing,
    sockets,
    warnings,
    /** The calls of an operation, or the messages with a method. */
    calls: (name: string) => received.filter(({ op, method }) => (op ?? method) === name),
    isKeptAlive: () => keepAliveCount > 0,
    /** Advances the clock, and lets all promises settle. */
    pass: (ms = 0) => clock.pass(ms, 50).then(() => new Promise(setImmediate)),
  };
}
