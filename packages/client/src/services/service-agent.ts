// Makes an `http.Agent` send each request to an instance of the service that its host names. The agent keeps its own pool of
// connections and its TLS options. Node.js passes a request to `agent.addRequest`, and the agent answers with `request.onSocket`.

import type { ClientRequest, RequestOptions as HttpOptions, IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Core } from "../connection/core.ts";
import { assertOptions, invalid } from "../connection/settings.ts";
import type { FollowedInstance } from "./followed-instance.ts";
import {
  acquireTable,
  addressOf,
  FAILURE_STATUSES,
  GIVEN_UP_MS,
  REQUEST_OPTIONS,
  type RequestOptions,
  type RequestSettings,
  requestSettings,
} from "./service-request.ts";
import type { ServiceTable, ServiceTables } from "./service-table.ts";

/** The parts of a request that agents use, but that the types of Node.js leave out. */
type AgentRequest = Omit<ClientRequest, "onSocket"> & {
  readonly res: IncomingMessage | null;
  onSocket(socket: Socket | undefined, error?: unknown): void;
};

interface Agent {
  readonly defaultPort: number;
  addRequest(request: AgentRequest, options: HttpOptions): void;
}

interface AgentSettings extends RequestSettings, Agent {
  readonly core: Core;
  readonly tables: ServiceTables;
  /** The requests that have not ended. The agent itself knows only those that have a socket or wait for one. */
  readonly open: Set<AgentRequest>;
}

/** Milliseconds in which an instance must accept a connection. TCP repeats a lost first packet after one second. */
const CONNECT_MS = 2_500;
/** Marks an agent that is balanced already. A second change would treat the address of an instance as the name of a service. */
const BALANCED = Symbol.for("dister.balanced");

/**
 * Modifies an `Agent` of `node:http` or `node:https` so that it treats the host of each request as a service name, and sends the
 * request to an instance of that service. Returns the same agent.
 */
export function balanceAgent<Given extends { destroy(): void }>(
  core: Core,
  tables: ServiceTables,
  given: Given,
  options: RequestOptions = {},
): Given {
  assertOptions(options, REQUEST_OPTIONS);
  const agent = given as Given & Agent;
  if (typeof agent?.addRequest !== "function")
    throw invalid("agent", typeof agent, "an Agent of node:http or node:https");
  if (BALANCED in agent)
    throw invalid(
      "agent",
      "an agent that httpAgent() has returned",
      "a new Agent",
      "this agent was already passed to httpAgent(). Pass a new Agent",
    );
  const original = { defaultPort: agent.defaultPort, addRequest: agent.addRequest.bind(agent) };
  const settings = { ...requestSettings(options), ...original, core, tables, open: new Set<AgentRequest>() };
  const destroy = given.destroy.bind(given);
  given.destroy = () => {
    for (const request of settings.open) request.destroy();
    destroy();
  };
  agent.addRequest = (request, target) => void new RoutedRequest(settings, request, target).run();
  return Object.assign(given, { [BALANCED]: true });
}

/**
 * Routes one request to an instance. The request gets its socket only once the socket is connected, so after a failed connection
 * it can move to another instance with nothing sent.
 */
class RoutedRequest {
  readonly #settings: AgentSettings;
  readonly #request: AgentRequest;
  readonly #target: HttpOptions;
  /** Aborts when the caller destroys the request. Until a request has a socket, Node.js emits no event for that. */
  readonly #canceled = new AbortController();
  /** The original `onSocket` of the request. It is called once. */
  readonly #handOver: AgentRequest["onSocket"];
  readonly #closed: Promise<unknown>;
  /** When the current instance was first contacted; undefined while the request waits in the queue of the agent. */
  #contactedMs: number | undefined;

  constructor(settings: AgentSettings, request: AgentRequest, target: HttpOptions) {
    this.#settings = settings;
    this.#request = request;
    this.#target = target;
    this.#handOver = request.onSocket.bind(request);
    this.#closed = new Promise((resolve) => request.once("close", resolve));
    const destroy = request.destroy.bind(request);
    request.destroy = (error) => {
      // HTTP clients also destroy a request after its connection has broken. That does not count as a cancellation.
      if (request.socket?.destroyed !== true) this.#canceled.abort(error);
      return destroy(error);
    };
    if (request.destroyed) this.#canceled.abort();
  }

  /** Never rejects: errors go to the request. */
  async run(): Promise<void> {
    const { core, tables, defaultPort, open } = this.#settings;
    const { host, port, timeout } = this.#target;
    open.add(this.#request);
    let table: ServiceTable | undefined;
    try {
      if (Number(port) !== defaultPort)
        throw invalid("url", `${host}:${port}`, "the name of a service, without a port");
      // Node.js measures `timeout` on the socket, which the request does not have yet, so measure it here.
      const timer = timeout ? core.platform.clock.setTimer(timeout, () => this.#request.emit("timeout")) : undefined;
      table = await acquireTable(tables, host!, this.#canceled.signal).finally(() => timer?.cancel());
      await this.#sendWithRetries(table);
    } catch (error) {
      // Pass no error to a destroyed request, which emits its own.
      this.#handOver(undefined, this.#request.destroyed ? undefined : error);
    } finally {
      open.delete(this.#request);
      table?.release();
    }
  }

  async #sendWithRetries(table: ServiceTable): Promise<void> {
    const { selection, retries, keyOf } = this.#settings;
    const request = this.#request;
    const url = `${request.protocol}//${request.host}${request.path}`;
    const key = keyOf?.(new URL(url), new Headers({ ...request.getHeaders() } as Record<string, string>));
    const tried = new Set<string>();
    for (let instance = table.pick(selection, key); ;) {
      try {
        return await table.track(instance.id, this.#send(table, instance));
      } catch (error) {
        await table.started(this.#canceled.signal);
        const other = tried.add(instance.id).size > retries ? undefined : table.pickOther(selection, tried, key);
        if (other === undefined) throw error;
        instance = other;
      }
    }
  }

  /** Resolves when the response has ended, or the request has failed. Rejects only if nothing was sent. */
  async #send(table: ServiceTable, instance: FollowedInstance): Promise<void> {
    const { core, selection, defaultPort } = this.#settings;
    const request = this.#request;
    this.#contactedMs = undefined;
    try {
      const { host, port } = addressOf(table.name, instance);
      await this.#connect({ ...this.#target, host, hostname: host, port: port ?? defaultPort });
      await this.#closed;
    } finally {
      const waitedMs = this.#contactedMs === undefined ? 0 : core.platform.clock.nowMs() - this.#contactedMs;
      if (request.res) table.report(selection, instance.id, !FAILURE_STATUSES.includes(request.res.statusCode!));
      else if (!this.#canceled.signal.aborted || waitedMs >= GIVEN_UP_MS) table.report(selection, instance.id, false);
    }
  }

  /** Obtains a socket from the Node.js HTTP agent, and gives it to the request as soon as it is connected. */
  #connect(target: HttpOptions): Promise<void> {
    return new Promise((resolve, reject) => {
      const { signal } = this.#canceled;
      signal.throwIfAborted();
      // A request can be canceled in the queue of the agent, which still gives it a socket later.
      signal.onabort = () => reject(signal.reason);
      this.#request.onSocket = (socket, error) => {
        if (signal.aborted) return void socket?.destroy();
        if (socket === undefined) return reject(error);
        this.#contactedMs = this.#settings.core.platform.clock.nowMs();
        this.#whenConnected(socket, target, (failure) => (failure ? reject(failure) : resolve(this.#handOver(socket))));
      };
      this.#settings.addRequest(this.#request, target);
    });
  }

  #whenConnected(socket: Socket, { host, port, timeout }: HttpOptions, done: (failure?: Error) => void): void {
    const { signal } = this.#canceled;
    if (!socket.connecting) return done();
    const end = (failure?: Error): void => {
      timer.cancel();
      signal.removeEventListener("abort", expire);
      socket.off("connect", end).off("error", end).off("close", expire);
      if (failure) socket.destroy();
      done(failure);
    };
    const expire = (): void =>
      end(Object.assign(new Error(`connect ETIMEDOUT ${host}:${port}`), { code: "ETIMEDOUT", syscall: "connect" }));
    const timer = this.#settings.core.platform.clock.setTimer(Math.min(timeout || CONNECT_MS, CONNECT_MS), expire);
    signal.addEventListener("abort", expire);
    socket.on("connect", end).on("error", end).on("close", expire);
  }
}
