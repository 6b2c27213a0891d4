import { isDisterError, type LogEntry, type Membership, type NodeId } from "@dister/types";
import { type Envelope, NO_MEMBERSHIP } from "@dister/types/internal";
import type { RaftOptions, Ready } from "../../src/internal.ts";
import { Network } from "./network.ts";
import { type Disk, ScenarioNode } from "./node.ts";
import { idOf } from "./parse.ts";
import {
  type AppliedEntry,
  grouped,
  kindOf,
  nameOf,
  OF_A_SNAPSHOT,
  printApplied,
  printMembership,
  printMessage,
  printPosition,
  printWrite,
  type Traffic,
  withNames,
} from "./print.ts";

/** Prefix of a violated safety rule. No transcript may contain it. */
export const UNSAFE = "unsafe";

/** The nodes of a scenario, their network, and the events since the last report. */
export class ScenarioCluster {
  readonly nodes = new Map<string, ScenarioNode>();
  readonly network: Network;
  options: Partial<RaftOptions> = {};
  /** Omits messages from the transcript. */
  quiet = false;
  #events: string[] = [];
  #applied: { readonly name: string; readonly entry: AppliedEntry }[] = [];
  readonly #reported = new Map<string, { state: string; members: string }>();
  readonly #leaderOfTerm = new Map<number, string>();
  readonly #entryAt = new Map<number, string>();

  constructor() {
    this.network = new Network((from, to, message) => {
      const node = this.nodes.get(to);
      if (node?.up === true) this.arrive(from, node, message);
    });
  }

  add(name: string, bootstrap: Membership = NO_MEMBERSHIP, disk?: Disk): ScenarioNode {
    this.network.dropAll((sent) => sent.from === name);
    // Periodic score measurements are off: only the script starts one.
    const options = { ...this.options, measureMs: 1e12 };
    const onReady = (node: ScenarioNode, ready: Ready): void => this.#onReady(node, ready);
    const node = new ScenarioNode({ name, bootstrap, options, onReady, ...(disk === undefined ? {} : { disk }) });
    this.nodes.set(name, node);
    return node;
  }

  node(name: string): ScenarioNode {
    const node = this.nodes.get(name);
    if (node === undefined) throw new Error(`no node ${name}`);
    return node;
  }

  get running(): ScenarioNode[] {
    return [...this.nodes.values()].filter(({ up }) => up);
  }

  record(node: ScenarioNode, text: string): void {
    this.#events.push(`${node.name}  ${text}`);
  }

  /** Passes an input to a node. Rejections are recorded, a failed assertion stops the node. */
  give(node: ScenarioNode, input: () => void): void {
    if (!node.up) return;
    try {
      input();
      node.lone.drain();
    } catch (error) {
      if (isDisterError(error, "DISTER_ERR_MESSAGE")) return this.record(node, `rejects a ${withNames(error.message)}`);
      if (isDisterError(error) && error.code !== "DISTER_ERR_OUTDATED")
        return this.record(node, `rejects: ${error.code}`);
      this.record(node, `stops: ${withNames((error as Error).message)}`);
      node.up = false;
    }
  }

  // ---- output of a core ----------------------------------------------------------------------------------------------

  #onReady(node: ScenarioNode, ready: Ready): void {
    if (ready.write !== undefined && node.diskHeld) this.record(node, printWrite(ready.write, node.lone.hardState));
    for (const envelope of ready.messages) this.#send(node, envelope);
    for (const { id, index } of ready.reads) {
      this.record(node, index < 0 ? `read ${id} is rejected` : `read ${id} returns index ${index}`);
    }
    if (ready.markRepaired) this.record(node, "marks its log as repaired");
    for (const to of ready.snapshots) this.record(node, `requests a snapshot for ${nameOf(to)}`);
    if (ready.committed.length > 0) this.#take(node, ready.committed);
  }

  #send(node: ScenarioNode, { to, message }: Envelope): void {
    this.send(node.name, nameOf(to), message);
  }

  send(from: string, to: string, message: Traffic): void {
    const arrives = this.network.post(from, to, message);
    if (!this.quiet) this.#events.push(`${from}->${to} ${printMessage(message)}${arrives ? "" : ", lost"}`);
  }

  #take(node: ScenarioNode, entries: readonly LogEntry[]): void {
    node.applyingEntries = entries;
    // During the construction of a node, `lone` is not set yet and applying is never held.
    if ((node.lone as ScenarioNode["lone"] | undefined)?.applying === false) {
      const first = entries[0]!.index;
      const last = entries.at(-1)!.index;
      return this.record(node, `has ${first === last ? first : `${first} to ${last}`} to apply`);
    }
    this.finishApplying(node);
  }

  /** Applies the entries that the state machine has received. */
  finishApplying(node: ScenarioNode): void {
    for (const entry of node.applyingEntries) {
      node.apply(entry);
      this.#applied.push({ name: node.name, entry: node.applied.at(-1)! });
    }
    node.applyingEntries = [];
  }

  // ---- the network ---------------------------------------------------------------------------------------------------

  /** Delivers a message, a snapshot, or a snapshot reply. */
  arrive(from: string, node: ScenarioNode, message: Traffic): void {
    const { lone } = node;
    const sender = { id: idOf(from) };
    this.give(node, () => {
      if (message.type === "snapshotReply") return lone.core.snapshotSent(sender.id, message.reply, lone.nowMs);
      if (message.type !== "snapshot") return lone.core.step(sender.id, message, lone.nowMs);
      const { header, applied } = message;
      const refused = lone.core.offerSnapshot(sender.id, header, lone.nowMs);
      lone.drain();
      if (refused === null) {
        this.record(node, "accepts the snapshot");
        node.incoming = { from, header, applied };
      } else this.send(node.name, from, { type: "snapshotReply", reply: refused });
    });
  }

  /** Sends a snapshot of the applied entries. */
  streamSnapshot(node: ScenarioNode, to: string): void {
    const { appliedPosition: position, membership, lone } = node;
    const header = { term: lone.status.term, position, membership };
    this.send(node.name, to, { type: "snapshot", header, applied: [...node.applied] });
  }

  /** Installs a received snapshot in log and state, as the shell does, or lets it fail. */
  install(node: ScenarioNode, succeeds: boolean): void {
    const { incoming, lone } = node;
    if (incoming === null) throw new Error(`${node.name} receives no snapshot`);
    node.incoming = null;
    this.give(node, () => {
      let reply = lone.core.snapshotFailed.bind(lone.core);
      if (succeeds) {
        lone.store();
        void lone.log.reset(incoming.header.position);
        node.applied = [...incoming.applied];
        node.membership = incoming.header.membership;
        reply = () => lone.core.snapshotInstalled(incoming.header, lone.nowMs);
      }
      const answer = reply();
      lone.drain();
      this.send(node.name, incoming.from, { type: "snapshotReply", reply: answer });
    });
  }

  crash(node: ScenarioNode): void {
    node.up = false;
    this.network.dropAll((sent) => sent.to === node.name);
  }

  peerDown(node: ScenarioNode, peer: NodeId): void {
    this.give(node, () => node.lone.core.peerDown(peer, node.lone.nowMs));
  }

  // ---- time ----------------------------------------------------------------------------------------------------------

  /** Advances the clock of a node and handles its timers. */
  tick(node: ScenarioNode, ms: number): void {
    this.give(node, () => {
      node.lone.nowMs += ms;
      node.lone.core.tick(node.lone.nowMs);
    });
  }

  /** Advances all clocks. With `delivering`, messages arrive immediately. */
  pass(ms: number, delivering: boolean): void {
    let left = ms;
    for (;;) {
      if (delivering) this.network.deliverEverything();
      const waits = this.running.map(({ lone }) => lone.core.deadlineMs - lone.nowMs);
      const stepMs = Math.max(0, Math.min(left, ...waits));
      const due = this.running.filter(({ lone }) => lone.core.deadlineMs - lone.nowMs <= stepMs);
      for (const { lone } of this.running) lone.nowMs += stepMs;
      left -= stepMs;
      if (due.length === 0) return;
      for (const node of due) this.tick(node, 0);
    }
  }

  // ---- report --------------------------------------------------------------------------------------------------------

  /** Returns the lines since the last call: events in order, applied entries, then changed nodes. */
  report(): string[] {
    const lines = [...this.#events, ...this.#reportApplied(), ...this.#reportChanges(), ...this.#reportUnsafe()];
    this.#events = [];
    this.#applied = [];
    return lines;
  }

  #reportApplied(): string[] {
    const byNode = new Map<string, AppliedEntry[]>();
    for (const { name, entry } of this.#applied) byNode.set(name, [...(byNode.get(name) ?? []), entry]);
    const lines = [...byNode].map(([name, entries]) => ({ name, text: `applies ${printApplied(entries)}` }));
    return grouped(lines.sort((one, other) => (one.name < other.name ? -1 : 1)));
  }

  #reportChanges(): string[] {
    const members: { name: string; text: string }[] = [];
    const states: { name: string; text: string }[] = [];
    for (const node of this.nodes.values()) {
      const previous = this.#reported.get(node.name) ?? { state: "", members: "" };
      const now = {
        state: node.state,
        members: node.up ? `membership ${printMembership(node.lone.status.membership)}` : previous.members,
      };
      if (now.members !== previous.members) members.push({ name: node.name, text: now.members });
      if (now.state !== previous.state) states.push({ name: node.name, text: now.state });
      this.#reported.set(node.name, now);
    }
    return [...grouped(members), ...grouped(states)];
  }

  /** Checks the safety rules of every scenario: one leader per term, one entry per applied index. */
  #reportUnsafe(): string[] {
    const lines: string[] = [];
    for (const { name, lone, applied } of this.running) {
      const { role, term } = lone.status;
      const known = this.#leaderOfTerm.get(term) ?? name;
      if (role === "leader" && known !== name) lines.push(`${UNSAFE}: ${known} and ${name} both led term ${term}`);
      if (role === "leader") this.#leaderOfTerm.set(term, known);
      for (const { position, text } of applied) {
        if (text === OF_A_SNAPSHOT) continue;
        const entry = `${printPosition(position)} ${text}`;
        const first = this.#entryAt.get(position.index) ?? entry;
        this.#entryAt.set(position.index, first);
        if (first !== entry) lines.push(`${UNSAFE}: ${name} applied ${entry}, another ${first}`);
      }
    }
    return lines;
  }

  /** Records the leader's progress of its peers. */
  reportProgress(node: ScenarioNode): void {
    for (const { id, match, next, state, damaged, lostData } of node.lone.status.progress) {
      const flags = `${damaged ? ", damaged log" : ""}${lostData ? ", lost data" : ""}`;
      this.record(node, `progress of ${nameOf(id)}: match ${match} next ${next} ${state}${flags}`);
    }
  }

  reportInFlight(): void {
    for (const { from, to, message } of this.network.inFlight) {
      this.#events.push(`in flight ${from}->${to} ${kindOf(message)}`);
    }
  }

  /** Makes the next report include every node. */
  reportAll(): void {
    this.#reported.clear();
  }
}
