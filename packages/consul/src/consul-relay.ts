import { DisterError, LIMITS } from "@dister/types";
import type { AdapterRelay, AdapterReply, AdapterRequest, HttpAdapter, RelayedRequest } from "@dister/types/internal";
import { errorReply } from "./base/errors.ts";
import { bodyText, Fields, parseJson } from "./base/fields.ts";
import { decodedPath } from "./base/ids.ts";
import { WAIT_MS_MAX, waitMsOf } from "./calls/blocking-queries.ts";
import { type ConsulOptions, effectOf, LEGACY_GET, secretOf } from "./consul-api.ts";
import { type Daemon, givenToken, LEAVE_WAIT_MS } from "./services/daemon-routes.ts";
import { urlWithFormat } from "./services/instance-health.ts";
import { type DnsListener, withListeners } from "./services/own-listeners.ts";

/**
 * Writes whose second execution has the same result, so that they can be repeated even at a server that knows no request ids.
 * Deregistering at the agent is excluded, because the second attempt would get a 404.
 */
const REPEATABLE = /^\/v1\/(?:agent\/(?!\w+\/deregister)|catalog\/|session\/(?:renew|destroy)\/)/;
/** The start of a path that continues with the id of a session, a service, or a check. */
const NAMED_ROUTE = /^\/v1\/(?:session|agent\/\w+)\/\w+\//;
/** Requests that would make the agent join again. They are refused while the node is leaving. */
const JOINING = /^PUT \/v1\/(?:agent\/|session\/create)/;
const TOKEN = /(?<=[?&])token=[^&]*&?/g;
const WAIT = /(?<=[?&])wait=[^&]*&?/g;

/** The HTTP API of Consul on a client node. It relays each request to a server, which answers on behalf of the client node. */
export class ConsulRelay implements HttpAdapter {
  readonly #relay: AdapterRelay;
  readonly #legacyGet: boolean;
  readonly #dns: DnsListener | undefined;
  readonly #stopped = new AbortController();
  readonly #daemon: Daemon | undefined;
  #isLeaving = false;

  constructor(
    relay: AdapterRelay,
    { legacyGet = false, dns }: Pick<ConsulOptions, "legacyGet" | "dns"> = {},
    daemon?: Daemon,
  ) {
    this.#daemon = daemon;
    this.#relay = relay;
    this.#legacyGet = legacyGet;
    this.#dns = dns;
  }

  async handle(request: AdapterRequest): Promise<AdapterReply> {
    // Remove the token from the URL. It is sent separately, and only over connections where others cannot read it.
    const url = urlWithFormat(request).replaceAll(TOKEN, "");
    const [path = ""] = url.split("?", 1);
    const route = NAMED_ROUTE.exec(path)?.[0] ?? path;
    const method =
      this.#legacyGet && request.method === "GET" && LEGACY_GET.test(route.slice("/v1/".length))
        ? "PUT"
        : request.method;
    const query = new URLSearchParams(request.url.slice(path.length));
    const waits = method === "GET" && Number(query.get("index")) > 0;
    try {
      const { account, secret } = this.#relay.identify({ ...request.caller, secret: secretOf(request, query) });
      const effect = effectOf(`${method} ${route}`);
      await request.admit(account, effect);
      if (waits) request.hold();
      const body = method === "GET" ? new Uint8Array(0) : await request.body(LIMITS.consulValueBytesMax);
      const waitMs = waits ? waitMsOf(query) : undefined;
      const later = (elapsedMs: number): string => (waitMs === undefined ? url : withWait(url, waitMs - elapsedMs));
      const repeatUrl = method === "GET" || REPEATABLE.test(path) ? later : undefined;
      const relayed: RelayedRequest = {
        method,
        url,
        repeatUrl,
        isCommand: effect === "command",
        changes: method === "GET" ? [] : changesOf(path),
        secret,
        body,
        signal: request.signal,
        waitMs: waits ? 1.1 * WAIT_MS_MAX : 0,
      };
      return await (waits ? this.#sendBlocking(relayed) : this.#send(`${method} ${decodedPath(path)}`, relayed));
    } catch (error) {
      return errorReply(
        this.#stopped.signal.aborted && waits ? new DisterError("DISTER_ERR_STOPPED", { what: "the node" }) : error,
      );
    }
  }

  errorReply(error: unknown): AdapterReply {
    return errorReply(error);
  }

  stop(): void {
    this.#stopped.abort();
  }

  /** Passes a blocking query on to a server. The query also ends when this node stops. */
  #sendBlocking(request: RelayedRequest): Promise<AdapterReply> {
    return this.#relay.send({ ...request, signal: AbortSignal.any([request.signal, this.#stopped.signal]) });
  }

  /**
   * Passes a Consul request on to a server. For `agent/reload`, `agent/token/`, and `agent/leave`, this also acts on the local
   * process, but only after the server has confirmed that the caller has the necessary rights.
   */
  async #send(line: string, request: RelayedRequest): Promise<AdapterReply> {
    if (this.#isLeaving && JOINING.test(line)) throw new DisterError("DISTER_ERR_STOPPED", { what: "the agent" });
    const reply = await this.#relay.send(request);
    if (reply.status === 200 && line === "GET /v1/agent/self") return withListeners(reply, this.#dns);
    if (reply.status !== 200 || this.#daemon === undefined) return reply;
    if (line === "PUT /v1/agent/reload") this.#daemon.reload();
    if (line.startsWith("PUT /v1/agent/token/"))
      await this.#daemon.setDefaultToken(givenToken(new Fields(parseJson(bodyText(Buffer.from(request.body))))));
    if (line !== "PUT /v1/agent/leave") return reply;
    this.#isLeaving = true;
    const url = "/v1/agent/leave?agent-stopped";
    const removal = { ...request, url, repeatUrl: () => url, waitMs: LEAVE_WAIT_MS, signal: this.#stopped.signal };
    return this.#daemon.leave(() => this.#relay.send(removal));
  }
}

/** Replaces the parameter `wait` in a URL. The value is at least 1 ms, because 0 would select the default. */
function withWait(url: string, waitMs: number): string {
  return url.replaceAll(WAIT, "").replace("?", `?wait=${Math.max(1, Math.round(waitMs))}ms&`);
}

function changesOf(path: string): RelayedRequest["changes"] {
  if (/^\/v1\/(?:agent|catalog)\//.test(path)) return ["services"];
  return path.startsWith("/v1/session/renew/") ? [] : ["keys"];
}
