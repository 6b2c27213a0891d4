// The agents that keep the connections to nodes open between calls. They use no proxy, and an idle connection does not keep the
// process alive.

import http, { type Agent } from "node:http";
import https from "node:https";
import type { Duplex } from "node:stream";
import { clearTimeout, setTimeout } from "node:timers";

/**
 * An unused connection is closed after four seconds. Nodes and common proxies wait longer, so they do not close a connection just
 * as a request is sent on it.
 */
export const KEEP_ALIVE = Object.freeze({ keepAlive: true, timeout: 4_000 });
/** Time limit for connecting, as in `fetch`. Without it, a long poll would spend its whole wait on a machine that is off. */
const CONNECT_MS = 10_000;

/** The agents by protocol. All clients share them, so a program that makes a client for each task reuses its connections too. */
const agents = new Map<string, Agent>();

export function keptAgent({ protocol }: URL): Agent {
  const agent = agents.get(protocol) ?? newAgent(protocol === "https:");
  agents.set(protocol, agent);
  return agent;
}

export function newAgent(isSecure: boolean, connectMs = CONNECT_MS): Agent {
  const agent = new (isSecure ? https : http).Agent(KEEP_ALIVE);
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, done) => {
    const socket = connect(options, done);
    if (socket) limitConnecting(socket, isSecure ? "secureConnect" : "connect", connectMs);
    return socket;
  };
  return agent;
}

function limitConnecting(socket: Duplex, connectedEvent: string, connectMs: number): void {
  const fail = (): void => {
    socket.destroy(Object.assign(new Error("connect ETIMEDOUT"), { code: "ETIMEDOUT", syscall: "connect" }));
  };
  const timer = setTimeout(fail, connectMs).unref();
  const stop = (): void => clearTimeout(timer);
  socket.once(connectedEvent, stop).once("close", stop);
}
