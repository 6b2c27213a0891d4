import {
  type Clock,
  DisterError,
  isDisterError,
  type NodeId,
  type NodeInfo,
  type PeerRpc,
  RAFT_ROLE,
  ROLE,
  type RpcHandler,
  STATUS,
} from "@dister/types";
import { invariant } from "@dister/types/internal";
import type { Process } from "./process.ts";

const PORTS = { raft: 1, repl: 2, api: 3 };
/** No simulated handler depends on the connection of its call. */
const NEVER_CLOSED = new AbortController().signal;

/** The calls of the latest process of each machine. */
export type RpcRegistry = Map<NodeId, SimulatedRpc>;

interface OpenCall {
  readonly to: NodeId;
  readonly end: (result: Uint8Array | DisterError) => void;
}

/**
 * The calls of one process. Requests and replies can be lost, reordered, and delivered after their time limit. They are never
 * duplicated: an error of the handler must be the only outcome of its call.
 */
export class SimulatedRpc implements PeerRpc {
  readonly #process: Process;
  readonly #clock: Clock;
  readonly #registry: RpcRegistry;
  readonly #handlers = new Map<string, RpcHandler>();
  readonly #open = new Set<OpenCall>();

  constructor(process: Process, clock: Clock, registry: RpcRegistry) {
    this.#process = process;
    this.#clock = clock;
    this.#registry = registry;
    registry.set(process.machine.id, this);
  }

  serve(method: string, handler: RpcHandler): void {
    this.#handlers.set(method, handler);
  }

  call(to: NodeId, method: string, body: Uint8Array, options: { timeoutMs: number }): Promise<Uint8Array> {
    const { simulation, settings } = this.#process.machine;
    const callee = this.#registry.get(to);
    if (callee === undefined || !callee.#process.isAlive) return Promise.reject(unreachable(to, false));
    // The limits of the product are longer than most runs.
    const timeoutMs = Math.min(options.timeoutMs, settings.callTimeoutMs);
    return new Promise((resolve, reject) => {
      const end: OpenCall["end"] = (result) => {
        this.#open.delete(call);
        timer.cancel();
        if (isDisterError(result)) reject(result);
        else resolve(result);
      };
      const call = { to, end };
      const timer = this.#clock.setTimer(timeoutMs, () => {
        simulation.coverage.reached("call between nodes timed out");
        end(new DisterError("DISTER_ERR_TIMEOUT", { what: method, timeoutMs }));
      });
      this.#open.add(call);
      this.#send(callee, { label: method, bytes: body.length }, async () => {
        const result = await callee.#handle(this.#info(), method, body);
        callee.#send(this, { label: `reply to ${method}`, bytes: 0 }, () => end(result));
      });
    });
  }

  /** Rejects the open calls to a peer. */
  connectionLost(peer: NodeId): void {
    for (const { to, end } of this.#open) if (to === peer) end(unreachable(peer, true));
  }

  hello(): never {
    throw new Error("discovery is not simulated");
  }

  ports(): ReturnType<PeerRpc["ports"]> {
    return PORTS;
  }

  #send(to: SimulatedRpc, message: { label: string; bytes: number }, receive: () => unknown): void {
    const { machine, isAlive } = this.#process;
    const receiver = to.#process;
    if (isAlive)
      machine.network.sendCall({ from: machine.id, to: receiver.machine.id, ...message }, () => receiver.run(receive));
  }

  async #handle(from: NodeInfo, method: string, body: Uint8Array): Promise<Uint8Array | DisterError> {
    try {
      const handler = this.#handlers.get(method);
      invariant(handler !== undefined, `${method} is simulated`);
      return await handler(from, body, NEVER_CLOSED);
    } catch (error) {
      if (isDisterError(error)) return error;
      this.#process.machine.simulation.fail(error as Error);
      return new DisterError("DISTER_ERR_INTERNAL");
    }
  }

  #info(): NodeInfo {
    const { id, name } = this.#process.machine;
    const software = { version: "0", stateVersion: 1, boot: id };
    const state = { status: STATUS.alive, raft: RAFT_ROLE.follower, logid: 0, serviceid: 0 };
    return { id, name, group: "sim", cluster: "", ip: "", ports: PORTS, role: ROLE.server, ...software, ...state };
  }
}

function unreachable(peer: NodeId, sent: boolean): DisterError {
  return new DisterError("DISTER_ERR_PEER_UNREACHABLE", { peer, reason: "no connection", sent });
}
