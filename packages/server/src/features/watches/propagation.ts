import { compareText } from "@dister/model/collections";
import {
  type Clock,
  DisterError,
  isDisterError,
  LIMITS,
  type LogId,
  logIdIndex,
  type Member,
  type Membership,
  type NodeId,
  type Scheduler,
} from "@dister/types";
import type { InstanceMode, Propagation, SubscriberList, SubscriberView } from "@dister/types/internal";
import { sleep } from "@dister/types/internal/timers";
import type { Gateway } from "../../gateway/gateway.ts";
import type { Acknowledgments, MemberSubscribers, PendingSubscriber } from "../../peers/member-messages.ts";
import type { PeerRequest } from "../../peers/peer-calls.ts";
import type { Peers } from "../../peers/peers.ts";
import type { ListedTarget, Subscribers } from "./subscribers.ts";

type RoundCall = PeerRequest<"subscribers.acknowledged">;

/** Additional time for the answer of a member, in milliseconds. */
const ANSWER_MS = 500;
/**
 * Longest wait of one call to a member, in milliseconds. It is short so that the calls end soon after the drain's caller leaves.
 */
const ROUND_MS = 1_000;
/** The pause between two rounds doubles within this range, in milliseconds. */
const PAUSE_MS_MIN = 10;
const PAUSE_MS_MAX = 250;
/**
 * Limit for the number of services in all open calls to other members. Further calls wait for a later round, because forwarded
 * writes and renewals need the same connections.
 */
const ASKED_MAX = LIMITS.peerCallsMax / 10;

export interface PropagationParts {
  readonly self: NodeId;
  readonly peers: Pick<Peers, "call">;
  readonly member: {
    readonly services: {
      readonly raft: { readonly membership: Membership };
      readonly gateway: Pick<Gateway, "applied">;
    };
  };
  readonly subscribers: Pick<Subscribers, "request" | "list">;
  /**
   * True if this process is a restart of the member. The member has then forgotten the subscribers that were connected to it,
   * because it keeps them only in memory.
   */
  readonly isRestarted: boolean;
  readonly scheduler: Scheduler;
  readonly clock: Clock;
}

/** A write that has set instances to `active`, `draining`, or `maintenance`, with its log id. */
export interface ModeChanges {
  readonly logId: LogId;
  readonly changes: readonly { readonly service: string; readonly id: string; readonly mode: InstanceMode }[];
}

export interface PropagationOptions {
  readonly waitMs: number;
  /** Minimum wait if an instance is taken out of use, in milliseconds. It gives time to callers that do not subscribe. */
  readonly minWaitMs: number;
  readonly signal: AbortSignal;
}

/** Gathers information about subscribers from all members: who they are, and whether they have acknowledged a change. */
export class PropagationTracker {
  readonly #parts: PropagationParts;
  /**
   * After a restart, this member does not acknowledge drains until this time. It has forgotten its earlier subscribers, and they
   * may not have reconnected to another member yet.
   */
  readonly #completeAtMs: number;
  #askedCount = 0;

  constructor(parts: PropagationParts) {
    this.#parts = parts;
    this.#completeAtMs = parts.clock.nowMs() + (parts.isRestarted ? LIMITS.subscriberAbsenceMsMax : 0);
  }

  /**
   * Waits until all members, and the programs that watch the changed services through them, have acknowledged a change, or until
   * `waitMs` is over. The members are polled repeatedly. All must report completion in the same poll, because a subscriber can
   * move to a member that has already answered. An unreachable member counts as not having acknowledged. If `options.signal`
   * aborts, this rejects with its reason.
   */
  async waitUntilAcknowledged({ logId, changes }: ModeChanges, options: PropagationOptions): Promise<Propagation> {
    const { clock, member } = this.#parts;
    const { waitMs, minWaitMs, signal } = options;
    const startMs = clock.nowMs();
    const leftOf = (ms: number): number => Math.max(0, startMs + ms - clock.nowMs());
    const services = [...new Set(changes.map(({ service }) => service))];
    const drained = drainedInstances(changes);
    let absent: string[] = [];
    for (let pauseMs = PAUSE_MS_MIN; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
      signal.throwIfAborted();
      const call = {
        logId,
        services,
        absent,
        waitMs: Math.min(leftOf(waitMs), ROUND_MS),
        waitedMs: clock.nowMs() - startMs,
      };
      const answers = await Promise.all(member.services.raft.membership.members.map((one) => this.#ask(one, call)));
      const awaited = merge(answers, drained);
      const propagation = {
        ...awaited,
        pending: [...awaited.pending, ...answers.flatMap(({ overdue }) => overdue)],
      };
      if (leftOf(waitMs) === 0) return propagation;
      if (awaited.pending.length === 0 && awaited.omitted === undefined) {
        if (drained.size > 0) await sleep(clock, leftOf(Math.min(minWaitMs, waitMs)), signal);
        signal.throwIfAborted();
        return propagation;
      }
      absent = answers.flatMap(({ pending }) => pending.flatMap((one) => one.absent ?? []));
      absent = absent.slice(0, LIMITS.subscribersListedMax);
      await sleep(clock, Math.min(pauseMs, leftOf(waitMs)), signal);
    }
  }

  /**
   * Reports how many of the subscribers connected to this member have acknowledged a change, and which have not. The member
   * itself counts as one acknowledgment once it has applied the change, because all its later replies include the change.
   */
  async acknowledgedHere({ logId, services, absent, waitMs, waitedMs }: RoundCall): Promise<Acknowledgments> {
    const { subscribers, member, scheduler, clock, self } = this.#parts;
    await member.services.gateway.applied(logIdIndex(logId), waitMs);
    if (scheduler.isBusy) await scheduler.next(this);
    const callers = subscribers.request(services, logId, new Set(absent), waitedMs);
    if (clock.nowMs() >= this.#completeAtMs) return { ...callers, acknowledged: callers.acknowledged + 1 };
    const name = member.services.raft.membership.members.find(({ id }) => id === self)?.name ?? self;
    return { ...callers, pending: [{ name }, ...callers.pending] };
  }

  /** Returns the subscribers of a key or service at all members, sorted by name. */
  async list(target: ListedTarget): Promise<SubscriberList> {
    const { member, peers, self } = this.#parts;
    const byKey = new Map<string, SubscriberView>();
    const unreachable: string[] = [];
    let omitted = 0;
    const collect = async ({ id, name: node }: Member): Promise<void> => {
      const asked =
        id === self ? this.listHere(target) : this.#limited(1, () => peers.call(id, "subscribers.list", target));
      const answer = await asked.catch(() => undefined);
      if (answer === undefined) unreachable.push(node);
      omitted += answer?.omitted ?? 0;
      for (const [key, view] of answer?.subscribers ?? []) byKey.set(key, joined({ ...view, node }, byKey.get(key)));
    };
    await Promise.all(member.services.raft.membership.members.map(collect));
    const subscribers = [...byKey.values()].sort(
      (a, b) => compareText(a.name, b.name) || compareText(a.address, b.address),
    );
    return { subscribers, omitted, unreachable: unreachable.sort() };
  }

  async listHere(target: ListedTarget): Promise<MemberSubscribers> {
    const { subscribers, scheduler } = this.#parts;
    if (scheduler.isBusy) await scheduler.next(this);
    const all = [...subscribers.list(target)];
    const listed = all.slice(0, LIMITS.subscribersListedMax);
    return { subscribers: listed, omitted: all.length - listed.length };
  }

  /**
   * Asks one member which of its subscribers have acknowledged a change. A member that does not answer counts as not having
   * acknowledged it, because that member may start serving callers again at any moment.
   */
  async #ask({ id, name }: Member, call: RoundCall): Promise<Acknowledgments> {
    const { peers, self } = this.#parts;
    try {
      if (id === self) return await this.acknowledgedHere(call);
      const send = () => peers.call(id, "subscribers.acknowledged", call, call.waitMs + ANSWER_MS);
      return await this.#limited(call.services.length + call.absent.length, send);
    } catch (error) {
      // If this node is stopping, fail the request, so that the caller can repeat it at another member.
      if (id === self && isDisterError(error, "DISTER_ERR_STOPPED")) throw error;
      return { acknowledged: 0, pending: [{ name }], omitted: 0, moved: [], overdue: [] };
    }
  }

  async #limited<T>(count: number, send: () => Promise<T>): Promise<T> {
    if (this.#askedCount >= ASKED_MAX) throw new DisterError("DISTER_ERR_BUSY", { what: "the node", limit: ASKED_MAX });
    this.#askedCount += count;
    return send().finally(() => (this.#askedCount -= count));
  }
}

type Drained = ReadonlyMap<string, ReadonlySet<string>>;

/**
 * Returns the ids of the instances that are taken out of use, by service. An id is cut at its first comma, because commas
 * separate the ids in `busy`.
 */
function drainedInstances(changes: ModeChanges["changes"]): Drained {
  const drained = new Map<string, Set<string>>();
  for (const { service, id, mode } of changes) {
    if (mode !== "active") drained.getOrInsertComputed(service, () => new Set(["*"])).add(id.split(",")[0]!);
  }
  return drained;
}

/**
 * Merges the answers of all members. Open requests to instances that are not being drained are ignored, and a subscriber that has
 * moved counts only at its new member.
 */
function merge(answers: readonly Acknowledgments[], drained: Drained): Propagation {
  const moved = new Set(answers.flatMap((answer) => answer.moved));
  const isPending = ({ requests }: PendingSubscriber): boolean =>
    requests === undefined || requests.busy.split(",").some((id) => drained.get(requests.service)?.has(id));
  const listed = answers.flatMap((answer) => answer.pending).filter(({ absent = "" }) => !moved.has(absent));
  const pending = listed.filter(isPending).map(({ name }) => name);
  const sum = (field: "acknowledged" | "omitted"): number => answers.reduce((all, answer) => all + answer[field], 0);
  const omitted = sum("omitted");
  return {
    acknowledged: sum("acknowledged") + listed.length - pending.length,
    pending,
    ...(omitted > 0 && { omitted }),
  };
}

/** Merges two views of one subscriber, which can have calls at two members, or have just left one of them. */
function joined(one: SubscriberView, other = one): SubscriberView {
  return {
    ...(one.connected ? one : other),
    acknowledges: one.acknowledges || other.acknowledges,
    behind: Math.min(one.behind, other.behind),
  };
}
