import { createHash } from "node:crypto";
import { isExpired } from "@dister/model/access";
import { DisterError, LIMITS, type Logger } from "@dister/types";
import { type AdapterReply, ANONYMOUS, assertNotNewer } from "@dister/types/internal";
import { type OwnResultComponents, OwnResults } from "../calls/own-results.ts";
import { REASON_HEADER } from "../services/instance-health.ts";
import type { AcceptedRequests, Written } from "./accepted-requests.ts";
import type { Inventory, ListedCheck, Rights } from "./briefing.ts";
import { isReport, LocalCall, type LocalRequest, type Sent } from "./local-call.ts";

const FILE_VERSION = 1;
const EXPIRED = { Status: "critical", Output: "TTL expired" } as const;

export interface MemoryComponents extends OwnResultComponents {
  /**
   * The file that stores the data from which the agent answers during an outage. Only the daemon's user must be able to read it,
   * because the queued requests in it contain tokens.
   */
  readonly file: {
    /** Returns undefined if the file does not exist. */
    read(): Promise<string | undefined>;
    /** Replaces the file atomically and durably. */
    write(text: string): Promise<void>;
  };
  readonly logger: Logger;
}

/**
 * A PUT that the agent has acknowledged during an outage, and keeps until a server has answered it. It has a `logId` only if it is
 * repeated after a restore.
 */
export interface KeptRequest extends Written {
  /** The name of the token that sent the request. */
  readonly owner: string;
  /**
   * The id of the service that the request changes. Empty if the request changes the machine, and absent if it reports the status
   * of a TTL check.
   */
  readonly serviceId?: string;
  /** Set for the report of a TTL check. The time is wall-clock time, because it must stay valid across a restart. */
  readonly report?: { readonly checkId: string; readonly wallMs: number; readonly ttlMs: number };
}

/**
 * The data with which a client node answers Consul requests while it cannot reach a server, and the file that stores this data.
 *
 * - `inventory` lists this machine's services and checks as a server last sent them, plus all later changes through this node.
 * - `kept` queues the writes for delivery to a server, in the order in which this node acknowledged them. It contains at most one
 *   status report per TTL check.
 * - `rights` are stored by the hash of a token, so the file contains a token only while one of its requests is in `kept`.
 */
export class AgentMemory {
  inventory: Inventory | undefined;
  kept: readonly KeptRequest[] = [];
  /** The rights of each token, by its hash. `rules` is the version of the cluster's access rules from which they were derived. */
  rights = new Map<string, Rights & { readonly rules: number }>();
  readonly #components: MemoryComponents;
  readonly ownResults: OwnResults;
  #savedText = this.#text();
  #saving = Promise.resolve();

  constructor(components: MemoryComponents) {
    this.#components = components;
    this.ownResults = new OwnResults(components);
  }

  /** Loads the file. An unusable file is logged, and counts as empty. */
  async load(): Promise<void> {
    try {
      const text = await this.#components.file.read();
      if (text === undefined) return;
      const { version, inventory, kept, rights } = JSON.parse(text);
      assertNotNewer("the file of the agent", { got: version, supported: FILE_VERSION });
      this.inventory = inventory;
      this.kept = [...kept];
      this.rights = new Map(rights);
      this.#savedText = text;
    } catch (error) {
      // The message of a syntax error is not logged, because it quotes the file, which can contain tokens.
      const reason = error instanceof SyntaxError ? "it is not JSON" : (error as Error).message;
      this.#components.logger.error("the file of the agent is unusable", { reason });
    }
  }

  /** Resolves when the present state, or a later one, is durable. */
  save(): Promise<void> {
    const write = async (): Promise<void> => {
      const text = this.#text();
      if (text !== this.#savedText) await this.#components.file.write(text);
      this.#savedText = text;
    };
    this.#saving = this.#saving.then(write, write);
    return this.#saving;
  }

  /** Returns the stored rights of a token, or undefined if no server has confirmed the token to this agent. */
  rightsOf(secret: string | undefined): Rights | undefined {
    const anonymous = this.rights.get(keyOf(undefined));
    return anonymous?.hasTokens === false ? anonymous : this.rights.get(keyOf(secret));
  }

  canAnswer(secret: string | undefined): boolean {
    return this.inventory !== undefined && this.rightsOf(secret) !== undefined;
  }

  /**
   * Answers a Consul request from local data while no server is reachable. A write is queued, and delivered to a server later.
   * Call this only if {@link canAnswer} is true.
   */
  async answer(request: LocalRequest, sent: Sent): Promise<AdapterReply> {
    const rights = this.rightsOf(sent.secret)!;
    const { token, prefixes } = rights;
    const isList = request.route === "services" || request.route === "checks";
    if (token !== undefined && isExpired(token, this.#components.clock.wallMs()))
      throw new DisterError("DISTER_ERR_TOKEN", { got: "an expired token" }, { message: "the token has expired" });
    if (sent.secret === undefined && Object.keys(prefixes).length === 0 && !isList)
      throw new DisterError(
        "DISTER_ERR_TOKEN",
        { got: "none" },
        { message: "this request needs a token. Send it in the header Authorization: Bearer" },
      );
    const before = this.#withOwnResults();
    const call = new LocalCall(before, rights);
    const reply = call.run(request, sent.body);
    if (call.inventory === before) return reply;
    const kept = this.#keptAfter(call, { ...sent, owner: token?.name ?? ANONYMOUS }, isReport(request));
    assertRoom(kept, LIMITS.agentKeptBytesMax);
    const own = kept.filter(({ owner }) => owner === (token?.name ?? ANONYMOUS));
    if (rights.hasTokens) assertRoom(own, LIMITS.agentKeptBytesMax / 2);
    this.inventory = call.inventory;
    this.kept = kept;
    this.#noteReports(call);
    await this.save();
    return reply;
  }

  /**
   * Applies a write that a server has accepted to the local list of this machine's services and checks. An outage can begin
   * before that list is next fetched from a server.
   */
  applied(request: LocalRequest, { secret, body }: Sent): void {
    if (!this.canAnswer(secret)) return;
    const call = new LocalCall(this.inventory!, this.rightsOf(secret)!);
    try {
      call.run(request, body);
      this.inventory = call.inventory;
      this.#noteReports(call);
    } catch {
      // The inventory is behind the server, and the next briefing corrects it.
    }
  }

  /** Whether the inventory gives another health to a service than the reply of a server does. */
  contradicts(request: LocalRequest, { secret }: Sent, { headers }: AdapterReply): boolean {
    if (!this.canAnswer(secret)) return false;
    try {
      const own = new LocalCall(this.inventory!, this.rightsOf(secret)!).run(request, "");
      return own.headers[REASON_HEADER] !== headers[REASON_HEADER];
    } catch {
      return REASON_HEADER in headers;
    }
  }

  /** Queues requests again that a former cluster has accepted, before those that are waiting. */
  repeat({ requests, reports }: ReturnType<AcceptedRequests["take"]>): void {
    const owned = <T extends Sent>(sent: T) => ({
      ...sent,
      owner: this.rightsOf(sent.secret)?.token?.name ?? ANONYMOUS,
    });
    const newer = new Set(this.kept.map(({ report }) => report?.checkId));
    const valid = reports.map(owned).filter((one) => !newer.has(one.report.checkId) && !this.#isOutdated(one));
    this.kept = [...requests.map(owned), ...valid, ...this.kept];
  }

  /**
   * Returns what to send to a server for a queued request. If the request reports the status of a TTL check, and is older than
   * that TTL by now, it reports `critical` instead.
   */
  current(request: KeptRequest): Pick<Sent, "url" | "body"> {
    return this.#isOutdated(request) ? updateOf(request.report!.checkId, EXPIRED) : request;
  }

  #keptAfter(call: LocalCall, request: KeptRequest, isOnlyReport: boolean): KeptRequest[] {
    const { serviceId, reported, inventory } = call;
    // A repetition of the last kept request is not kept again. Many programs repeat their registration periodically.
    const last = this.kept.findLast((one) => one.serviceId === serviceId);
    const isRepeated = last?.url === request.url && last.body === request.body && last.secret === request.secret;
    const isNeeded = !isOnlyReport && !(isRepeated && checkOwners(inventory) === checkOwners(this.inventory!));
    const unchanged = inventory.checks.filter((check) => check.ttlMs !== undefined && !reported.includes(check));
    const unchangedIds = new Set(unchanged.map(({ shown }) => shown.CheckID));
    return [
      ...this.kept.filter(({ report }) => report === undefined || unchangedIds.has(report.checkId)),
      ...(isNeeded ? [{ ...request, serviceId }] : []),
      ...reported.map((check) => ({ ...request, ...this.#reportOf(check) })),
    ];
  }

  #reportOf({ shown: { CheckID, Status, Output }, ttlMs }: ListedCheck) {
    return {
      ...updateOf(CheckID, { Status, Output }),
      report: { checkId: CheckID, wallMs: this.#components.clock.wallMs(), ttlMs: ttlMs! },
    };
  }

  /**
   * True if a queued request reports the status of a TTL check, and is older than that TTL. Also true if the clock was set back,
   * because the age of the report is then unknown.
   */
  #isOutdated({ report }: KeptRequest): boolean {
    const wallMs = this.#components.clock.wallMs();
    return report !== undefined && (wallMs < report.wallMs || wallMs >= report.wallMs + report.ttlMs);
  }

  #noteReports({ reported }: LocalCall): void {
    for (const { shown, ttlMs } of reported) {
      this.ownResults.reported(shown.CheckID, { status: shown.Status, output: shown.Output }, ttlMs!);
    }
  }

  /** Returns the inventory with the results that this node has. After a restart, only the kept reports show when a TTL ends. */
  #withOwnResults(): Inventory {
    const expired = new Set(this.kept.filter((one) => this.#isOutdated(one)).map(({ report }) => report!.checkId));
    const checks = this.inventory!.checks.map((check) => {
      const { shown } = check;
      return {
        ...check,
        shown: expired.has(shown.CheckID) ? { ...shown, ...EXPIRED } : this.ownResults.appliedTo(shown, check),
      };
    });
    return { ...this.inventory!, checks };
  }

  #text(): string {
    const { inventory, kept, rights } = this;
    return JSON.stringify({ version: FILE_VERSION, inventory, kept, rights: [...rights] });
  }
}

/**
 * Returns the SHA-256 hash of a token's secret, under which {@link AgentMemory.rights} stores the token's rights. Returns an
 * empty string for a caller without a token.
 */
export function keyOf(secret: string | undefined): string {
  return secret === undefined ? "" : createHash("sha256").update(secret).digest("hex");
}

function updateOf(checkId: string, result: { Status: string; Output: string }): Pick<Sent, "url" | "body"> {
  return { url: `/v1/agent/check/update/${encodeURIComponent(checkId)}`, body: JSON.stringify(result) };
}

/** Returns a text that changes when a check moves to another service. */
function checkOwners({ checks }: Inventory): string {
  return checks
    .map(({ shown }) => JSON.stringify([shown.CheckID, shown.ServiceID]))
    .sort()
    .join();
}

function assertRoom(kept: readonly KeptRequest[], bytesMax: number): void {
  if (Buffer.byteLength(JSON.stringify(kept)) <= bytesMax) return;
  throw new DisterError("DISTER_ERR_NO_SERVER", { reason: "the agent cannot keep more requests. Try again later" });
}
