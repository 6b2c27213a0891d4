import type { NodeId } from "@dister/types";
import { Violation } from "../simulation/violation.ts";
import type { GroupMachine } from "./group-machine.ts";

/** A member may be replaced after a minute of silence. Its last answer can be a few heartbeats older than its failure. */
const GONE_MS = 55_000;

/** What must hold for the clusters of one group. */
export class GroupInvariants {
  readonly #machines: readonly GroupMachine[];
  /** For each cluster, the members of the newest committed membership that a leader has shown. */
  readonly #members = new Map<string, { readonly index: number; readonly ids: readonly NodeId[] }>();
  /** When each node last ran with a connection to the leader of its cluster. */
  readonly #liveMs = new Map<NodeId, number>();
  /** The number of members that have been removed. */
  replaced = 0;

  constructor(machines: readonly GroupMachine[]) {
    this.#machines = machines;
  }

  get clusters(): Set<string> {
    return new Set(this.#machines.map(({ cluster }) => cluster).filter((cluster) => cluster !== ""));
  }

  /** No live member is removed, and no node with the `Ip` of another machine becomes a member. */
  checkMembers(nowMs: number): void {
    for (const { running, member, cluster } of this.#machines) {
      const status = member?.status;
      if (status?.role !== "leader") continue;
      const ids = status.membership.members.map(({ id }) => id);
      for (const id of ids) if (id === status.id || running!.peer.isUp(id)) this.#liveMs.set(id, nowMs);
      const known = this.#members.get(cluster);
      if (status.commitIndex < status.membershipIndex || status.membershipIndex < (known?.index ?? 0)) continue;
      for (const id of known?.ids ?? []) if (!ids.includes(id)) this.#checkRemoval(id, nowMs);
      this.#members.set(cluster, { index: status.membershipIndex, ids });
      const copy = this.#machines.find(
        ({ id, config, address }) => ids.includes(id!) && ![address, ""].includes(config.ip),
      );
      if (copy?.address)
        throw new Violation("copies-are-refused", `${copy.id} is a member with the Ip of another machine`);
    }
  }

  #checkRemoval(id: NodeId, nowMs: number): void {
    this.replaced++;
    const hasLostItsData = this.#machines.every((machine) => machine.id !== id);
    const silentMs = nowMs - (this.#liveMs.get(id) ?? 0);
    if (hasLostItsData || silentMs >= GONE_MS) return;
    throw new Violation("live-members-stay", `${id} was removed, although it was live ${Math.round(silentMs)} ms ago`);
  }

  /** Servers that can all reach each other bootstrap one cluster, however late they get their addresses. */
  checkOneCluster(): void {
    const { size } = this.clusters;
    if (size !== 1)
      throw new Violation("one-cluster", `the group has ${size} clusters, although there was no partition`);
  }

  /** Some minutes after the last fault, every member serves and reports every other cluster, and every other node says why not. */
  checkEnd(): void {
    const otherCount = this.clusters.size - 1;
    for (const { member: node, cluster, config, id } of this.#machines) {
      const { notReady, problems, isRemoved } = node!;
      if (isRemoved) continue;
      if (cluster === "") {
        if (/its own Ip|dister node reset/.test(notReady!)) continue;
        throw new Violation("nodes-say-why", `${config.name} (${id}) waits without an instruction: ${notReady}`);
      }
      if (!node!.status!.membership.members.some((member) => member.id === id && member.voter)) {
        throw new Violation("newcomers-get-a-vote", `${config.name} (${id}) is still a learner`);
      }
      if (notReady !== undefined) throw new Violation("members-find-each-other", `${config.name} (${id}): ${notReady}`);
      if (problems.filter(({ type }) => type === "otherCluster").length === otherCount) continue;
      throw new Violation(
        "second-clusters-are-reported",
        `${config.name} (${id}) reports ${problems.length} of ${otherCount} other clusters`,
      );
    }
  }
}
