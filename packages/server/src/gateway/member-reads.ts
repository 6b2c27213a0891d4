import { folderPage, type KvPage, type KvPageQuery } from "@dister/model";
import { DisterError, type KvRecord, LIMITS, type ReplyMetadata, type Service } from "@dister/types";
import type { Answer, Consistency, KeyHistory, Reads } from "../api/api-node.ts";
import { EventLoopYielder } from "../api/event-loop-yielder.ts";
import type { LeaderHistory } from "../features/admin/leader-history.ts";
import type { MemberState } from "../node/member-state.ts";
import type { NodeComponents } from "../node/node-components.ts";

interface MemberReadsParts extends Pick<NodeComponents, "state" | "clock"> {
  readonly member: MemberState;
  readonly history: LeaderHistory;
}

/** Reads of a member: from the state that it has applied itself. */
export class MemberReads implements Reads {
  readonly #parts: MemberReadsParts;
  readonly #yielder = new EventLoopYielder();

  constructor(parts: MemberReadsParts) {
    this.#parts = parts;
  }

  async kv(key: string, consistency: Consistency): Promise<Answer<KvRecord | undefined>> {
    await this.#ready(consistency);
    if (this.#yielder.isBusy) await this.#yielder.next();
    const record = this.#state.kv(key);
    this.#yielder.worked(record?.value.length ?? 0);
    return this.#answer(record, consistency);
  }

  async kvHistory(key: string, consistency: Consistency): Promise<Answer<KeyHistory>> {
    await this.#ready(consistency);
    return this.#answer({ current: this.#state.kv(key), versions: this.#state.kvVersions(key) }, consistency);
  }

  async kvPage(query: KvPageQuery, consistency: Consistency): Promise<Answer<KvPage>> {
    await this.#ready(consistency);
    // Many reads become ready together, and each takes some milliseconds if its values are large.
    await this.#yielder.next();
    if (query.separator !== undefined) return this.#answer(folderPage(this.#state, query), consistency);
    const records = this.#state.kvPage({ ...query, bytesMax: LIMITS.pageBytesMax });
    const last = records.at(-1);
    const more = last !== undefined && this.#state.kvHasMore({ prefix: query.prefix, after: last.key });
    return this.#answer({ records, more }, consistency);
  }

  async services(consistency: Consistency): Promise<Answer<readonly Service[]>> {
    await this.#ready(consistency);
    return this.#answer(this.#state.services(), consistency);
  }

  async service(name: string, consistency: Consistency): Promise<Answer<Service | undefined>> {
    await this.#ready(consistency);
    const answer = this.#answer(this.#state.service(name), consistency);
    // It may have been registered since: that it is not known here does not mean that there is none.
    if (answer.value === undefined && answer.metadata?.stale) throw new DisterError("DISTER_ERR_NO_LEADER");
    return answer;
  }

  onServiceChanged(listener: (name: string, service: Service | null) => void): void {
    this.#state.onChange((event) => {
      if (event.type === "service") listener(event.name, event.service);
    });
  }

  get #state() {
    return this.#parts.state;
  }

  /** What is read behind this, in the same turn, is as fresh as was asked for. */
  #ready(consistency: Consistency): Promise<void> | undefined {
    const { gateway } = this.#parts.member.services;
    return consistency === "linearizable" ? gateway.readBarrier() : undefined;
  }

  #answer<T>(value: T, consistency: Consistency): Answer<T> {
    const logId = this.#state.appliedLogId();
    if (consistency === "linearizable" || this.#parts.member.services.raft.leader !== null) return { value, logId };
    return { value, logId, metadata: { stale: true, ...this.#age(), logid: logId } };
  }

  /** Without a leader, changes may be missing since then; a node that has had none since its start does not know since when. */
  #age(): Pick<ReplyMetadata, "ageMs"> {
    const { all, leaderless } = this.#parts.history;
    if (all.length === 0 || leaderless === null) return {};
    return { ageMs: Math.round(this.#parts.clock.nowMs() - leaderless.at.nowMs) };
  }
}
