import type { ChangeEvent, Lease, LeaseId, Member } from "@dister/types";
import type { Backend } from "@dister/types/internal";
import type { TopicSource, Topics } from "./topics.ts";

/**
 * The leases that the Consul API lists as sessions, with an index by node. The leases of agents are hidden: they stand for
 * `serfHealth`, and programs that remove old sessions must not end them.
 */
export class Sessions implements TopicSource {
  readonly #backend: Pick<Backend, "state" | "members">;
  /** In the order of their ids. The event for the end of a lease has only its id. */
  readonly #byId = new Map<LeaseId, Lease>();
  /** By the id of their member, and by that of their agent. */
  readonly #byHolder = new Map<string, Set<Lease>>();
  #members: readonly Member[] = [];

  constructor(backend: Pick<Backend, "state" | "members">) {
    this.#backend = backend;
    this.reset();
  }

  all(): Lease[] {
    return [...this.#byId.values()];
  }

  atNode(name: string): Lease[] {
    if (name === "") return this.all().filter((lease) => this.nodeOf(lease) === "");
    const members = this.#backend.members().filter((member) => member.name === name);
    const holders = [...members.map(({ id }) => id), this.#backend.state.machine(name)?.agent];
    const leases = new Set(holders.flatMap((holder) => this.#of(holder)));
    return [...leases].filter((lease) => this.nodeOf(lease) === name).sort((a, b) => a.id - b.id);
  }

  /** Returns the name of the node of a lease; empty if it has none. */
  nodeOf({ member, agent = "" }: Lease): string {
    const backend = this.#backend;
    return (backend.members().find(({ id }) => id === member) ?? backend.state.machineOfAgent(agent))?.name ?? "";
  }

  reset(): void {
    const { state } = this.#backend;
    this.#byId.clear();
    this.#byHolder.clear();
    this.#members = state.appliedMembers();
    for (const lease of state.leases()) this.#add(lease);
  }

  changed(event: ChangeEvent, topics: Topics): void {
    if (event.type === "lease") this.#leaseChanged(event.id, event.lease, topics);
    else if (event.type === "machine") {
      const { machine, previous } = event;
      if (machine?.agent === previous?.agent && machine?.name === previous?.name) return;
      for (const one of [machine, previous]) if (one?.agent) this.#holderChanged(one.agent, one.name, topics);
    } else if (event.type === "members") {
      const lists = [this.#members, event.membership.members];
      this.#members = event.membership.members;
      for (const { id, name } of lists.flat()) {
        const stays = lists.every((list) => list.some((one) => one.id === id && one.name === name));
        if (!stays) this.#holderChanged(id, name, topics);
      }
    }
  }

  #leaseChanged(id: LeaseId, lease: Lease | null, topics: Topics): void {
    if (lease !== null) this.#add(lease);
    const session = this.#byId.get(id);
    topics.add("session/info", String(id));
    if (session === undefined) return;
    this.#sessionChanged(session, topics);
    if (lease === null) this.#delete(session);
  }

  /** A member or an agent has got or lost a name, which its sessions show. */
  #holderChanged(holder: string, name: string, topics: Topics): void {
    // Also without sessions: if one has ended earlier in this batch of entries, the state no longer had the name of its node.
    topics.add("session/node", name.toLowerCase());
    for (const session of this.#of(holder)) {
      this.#sessionChanged(session, topics);
      topics.add("session/node", "");
    }
  }

  #sessionChanged(session: Lease, topics: Topics): void {
    topics.add("session/list");
    topics.add("session/info", String(session.id));
    topics.add("session/node", this.nodeOf(session).toLowerCase());
  }

  #of(holder: string | undefined): Lease[] {
    return [...(this.#byHolder.get(holder ?? "") ?? [])];
  }

  #add(lease: Lease): void {
    if (isOfAgent(lease)) return;
    this.#byId.set(lease.id, lease);
    for (const holder of holdersOf(lease)) this.#byHolder.getOrInsertComputed(holder, () => new Set()).add(lease);
  }

  #delete(lease: Lease): void {
    this.#byId.delete(lease.id);
    for (const holder of holdersOf(lease)) {
      const leases = this.#byHolder.get(holder);
      if (leases?.delete(lease) && leases.size === 0) this.#byHolder.delete(holder);
    }
  }
}

function holdersOf({ member, agent }: Lease): string[] {
  return [member, agent].filter((holder) => holder !== undefined);
}

/** True for the lease of an agent. Only sessions and agents' leases have names, and only sessions have a member or an agent. */
function isOfAgent({ name, member, agent }: Lease): boolean {
  return name !== undefined && member === undefined && agent === undefined;
}
