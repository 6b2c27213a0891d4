// A store with the machines of a fleet, and the writes that such a fleet causes. A test and a benchmark share it.

import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { type Command, ENTRY_KIND, NO_LOGGER, ROLE } from "@dister/types";
import {
  encodeMembership,
  type InstanceConfig,
  membershipOf,
  NODE_ROLE,
  nodeTokenName,
  type StatusChange,
  type Token,
} from "@dister/types/internal";
import { encodeCommand, openStore, type Store } from "../src/index.ts";

const SERVICES = ["api", "cache", "web", "worker"];
const ROOT: Token = { id: "root", hash: "h", name: "root", rules: ["admin"], roles: [], expiresMs: 0 };

export const nameOf = (at: number): string => `machine-${at}`;
export const agentOf = (at: number): string => `agent-${at}`;
export const addressOf = (at: number): string => `127.1.${at >> 8}.${at & 255}`;
const tokenIdOf = (at: number): string => String(at).padStart(16, "0");

/** Machines are numbered from 0. Each has a token, four instances, a check of its own, and a key. */
export class Fleet {
  readonly store: Store;

  private constructor(store: Store) {
    this.store = store;
  }

  static async of(size: number): Promise<Fleet> {
    const fleet = new Fleet(await openStore({ path: ":memory:", logger: NO_LOGGER }));
    await fleet.write({ type: "roleSet", role: { name: NODE_ROLE, rules: ["service:read"] } });
    await fleet.write({ type: "tokenAdd", token: ROOT, isFirst: true });
    await fleet.invite("reusable", { services: SERVICES, reusable: true });
    for (let at = 0; at < size; at++) await fleet.boot(at);
    return fleet;
  }

  /** Applies a command, with the token of the machine `by` if that is given. @throws Error if the command is rejected. */
  async write(command: Command, by?: number): Promise<void> {
    await this.#apply(command, by);
  }

  /** Returns the number of changes. */
  async #apply(command: Command, by?: number): Promise<number> {
    const { store } = this;
    const index = store.applied().index + 1;
    const { rulesIndex } = store.access();
    const authorization = by === undefined ? undefined : { token: tokenIdOf(by), rulesIndex };
    const payload = encodeCommand({ requestId: `r${index}`, timeMs: index, wallMs: index, authorization, command });
    const [outcome] = await store.apply([{ index, term: 1, r: 0, kind: ENTRY_KIND.command, payload }]);
    if (outcome!.error !== undefined) throw new Error(outcome!.error.message);
    return outcome!.changed;
  }

  async setStateVersion(version: number): Promise<void> {
    const payload = encodeMembership(membershipOf([], version));
    await this.store.apply([
      { index: this.store.applied().index + 1, term: 1, r: 0, kind: ENTRY_KIND.membership, payload },
    ]);
  }

  async boot(at: number): Promise<void> {
    await this.useInvitation(at);
    await this.join(at);
    await this.register(at);
    await this.report(at, "passing");
    await this.reportMachine(at, "passing");
    await this.write({ type: "kvSet", pairs: [[`machines/${nameOf(at)}`, "ready"]] }, at);
  }

  invite(id: string, invitation: NonNullable<Token["invitation"]>): Promise<void> {
    const node = { role: ROLE.client, joinedMs: 0 };
    const token = { ...ROOT, id, name: "invitation:client", rules: [], node, invitation };
    return this.write({ type: "tokenAdd", token, isFirst: false });
  }

  useInvitation(at: number, id = "reusable"): Promise<void> {
    const writes = [...SERVICES, NODE_CHECKS_SERVICE].map((name) => `service:write ${name}` as const);
    const token: Token = {
      id: tokenIdOf(at),
      hash: "h".repeat(64),
      name: nodeTokenName(nameOf(at)),
      rules: [`agent ${nameOf(at)}`, ...writes, "checks"],
      roles: [NODE_ROLE],
      expiresMs: 0,
      node: { role: ROLE.client, joinedMs: 1 },
    };
    return this.write({ type: "invitationUse", id, token });
  }

  join(at: number): Promise<void> {
    const address = addressOf(at);
    const machine = { name: nameOf(at), agent: agentOf(at), address, aliases: [address] };
    const place = { directory: "d", boot: "b" };
    const flags = { isMember: false, isCopy: false, keepsAddress: false, isAddressVerified: true } as const;
    return this.write({ type: "machineJoin", ...machine, place, ...flags, leaseMs: 10_000 }, at);
  }

  register(at: number): Promise<void> {
    const instance: InstanceConfig = {
      id: nameOf(at),
      host: addressOf(at),
      port: 80,
      weight: 1,
      tags: ["stable"],
      agent: agentOf(at),
      machine: nameOf(at),
      checks: [{ type: "tcp" }],
    };
    const services = [...SERVICES, NODE_CHECKS_SERVICE].map((name) => ({ name, instances: [instance] }));
    return this.write({ type: "instanceSet", services }, at);
  }

  /** Reports a result for the four instances of a machine. */
  report(at: number, status: StatusChange["status"], services = SERVICES): Promise<void> {
    const changes = services.map((service) => {
      const { id, definedIndex, checkStates } = this.store.instance({ service, id: nameOf(at) })!;
      return { service, id, definedIndex, check: checkStates[0]!.id, status };
    });
    return this.write({ type: "serviceStatus", changes });
  }

  reportMachine(at: number, status: StatusChange["status"]): Promise<void> {
    return this.report(at, status, [NODE_CHECKS_SERVICE]);
  }

  stop(at: number): Promise<void> {
    return this.write({ type: "machineStop", agent: agentOf(at) }, at);
  }

  /** Lets the leases of machines expire in one command. */
  lose(machines: readonly number[]): Promise<void> {
    const leases = machines.map((at) => this.store.machine(nameOf(at))!.lease!);
    return this.write({ type: "leaseEnd", leases, isExpiry: true });
  }

  /** Removes the records of a machine's token in steps, as `dister owner rm` does. */
  async removeOwner(at: number): Promise<void> {
    const owner = nodeTokenName(nameOf(at));
    const { records } = this.store.kvOfOwner({ owner, after: "", readMax: 1_000 });
    await this.write({ type: "ownerRemove", owner, keys: records.map(({ key }) => key) });
    let changed = 1;
    while (changed > 0) changed = await this.#apply({ type: "ownerRemove", owner, keys: [] });
  }

  setMode(at: number, mode: "active" | "draining"): Promise<void> {
    return this.write({ type: "machineMode", name: nameOf(at), mode });
  }

  async remove(at: number): Promise<void> {
    await this.write({ type: "tokenDelete", ids: [tokenIdOf(at)] });
    await this.write({ type: "machineDelete", name: nameOf(at) });
  }
}

/** What happens often in a fleet. Each of these must cost the same in a fleet of any size, and can be repeated. */
export const FREQUENT: Readonly<Record<string, (fleet: Fleet, at: number) => Promise<void>>> = {
  "a machine is removed, and boots with a reusable invitation": async (fleet, at) => {
    await fleet.remove(at);
    await fleet.boot(at);
  },
  "a machine is removed, and boots with its own invitation": async (fleet, at) => {
    await fleet.remove(at);
    await fleet.invite("once", { name: nameOf(at), services: SERVICES, reusable: false });
    await fleet.useInvitation(at, "once");
    await fleet.join(at);
    await fleet.register(at);
  },
  "a machine registers its instances": (fleet, at) => fleet.register(at),
  "instances fail and recover": async (fleet, at) => {
    await fleet.report(at, "critical");
    await fleet.report(at, "passing");
  },
  "the check of a machine fails and recovers": async (fleet, at) => {
    await fleet.reportMachine(at, "critical");
    await fleet.reportMachine(at, "passing");
  },
  "a node restarts": async (fleet, at) => {
    await fleet.stop(at);
    await fleet.join(at);
  },
  "a machine is lost and returns": async (fleet, at) => {
    await fleet.lose([at]);
    await fleet.join(at);
    await fleet.report(at, "passing");
    await fleet.reportMachine(at, "passing");
  },
  "a machine is drained, joins again, and is resumed": async (fleet, at) => {
    await fleet.setMode(at, "draining");
    await fleet.join(at);
    await fleet.setMode(at, "active");
  },
  "a drained machine is removed, and boots": async (fleet, at) => {
    await fleet.setMode(at, "draining");
    await fleet.remove(at);
    await fleet.boot(at);
  },
  "the owner of a machine is removed, and the machine boots": async (fleet, at) => {
    await fleet.removeOwner(at);
    await fleet.remove(at);
    await fleet.boot(at);
  },
  "the role of all machines changes": async (fleet) => {
    for (const rule of ["observe", "service:read"] as const)
      await fleet.write({ type: "roleSet", role: { name: NODE_ROLE, rules: [rule] } });
  },
  "the token of an administrator is added and revoked": async (fleet) => {
    await fleet.write({ type: "tokenAdd", token: { ...ROOT, id: "second" }, isFirst: false });
    await fleet.write({ type: "tokenDelete", ids: ["second"] });
  },
  "the leader writes the time": (fleet) => fleet.write({ type: "serviceStatus", changes: [] }),
  "a machine registers, and the fullest owners are read": async (fleet, at) => {
    await fleet.register(at);
    for (const owner of fleet.store.owners().take(5)) fleet.store.usage(owner);
  },
};
