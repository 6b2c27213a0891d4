import { instanceRevision, STATE_VERSION } from "@dister/store/internal";
import type { Command, ServiceInstance } from "@dister/types";
import { membershipOf, NO_REVISION } from "@dister/types/internal";
import type { Cluster } from "../simulation/cluster.ts";
import type { Random } from "../simulation/random.ts";
import { Violation } from "../simulation/violation.ts";
import { call } from "./call.ts";

const NAME = { service: "edited", id: "1" };
const WRITERS = 2;

/**
 * Raises the state version at some time in a run, and writes commands that need the new version before and after that. Its writers
 * change one instance under conditions, from copies that can be old, and no two may succeed from the same copy.
 */
export class UpgradeClient {
  readonly #cluster: Cluster;
  readonly #random: Random;
  /** The revisions from which an acknowledged write has started. */
  readonly #replaced = new Set<string>();
  #writeCount = 0;
  #isStopped = false;
  readonly done: Promise<unknown>;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#random = cluster.simulation.random("upgrade");
    const writers = Array.from({ length: WRITERS }, () => this.#run());
    this.done = Promise.all(writers).catch((error: Error) => cluster.simulation.fail(error));
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      await this.#cluster.simulation.sleep(this.#random.between(10, 250), "upgrade client sleeps");
      const kind = this.#random.next();
      if (kind < 0.1) await this.#raise();
      else await (kind < 0.6 ? this.#edit() : this.#write(this.#consulWrite()));
    }
  }

  #raise(): Promise<unknown> {
    return call(this.#target(), ({ raft }) =>
      raft!.changeMembership(membershipOf(raft!.membership.members, STATE_VERSION)),
    );
  }

  async #edit(): Promise<void> {
    const read = await call(this.#target(), async ({ state }) => state.inner.instance(NAME));
    if (read.outcome !== "ok") return;
    const revision = revisionOf(read.value);
    const instances = [{ id: NAME.id, weight: ++this.#writeCount, checks: [], revision }];
    if (!(await this.#write({ type: "instanceSet", services: [{ name: NAME.service, instances }] }))) return;
    if (this.#replaced.has(revision)) throw new Violation("conditional-writes", `two writes have replaced ${revision}`);
    this.#replaced.add(revision);
    this.#cluster.simulation.coverage.reached("conditional write after a raise of the state version");
  }

  /** Writes or deletes a key whose history the other clients have begun under the old rules. */
  #consulWrite(): Command {
    const key = `lease/${this.#random.pick(["web", "db"])}`;
    const put = { type: "put", key, value: String(++this.#writeCount), keeps: true } as const;
    return {
      type: "txn",
      compare: [],
      then: [this.#random.pick([put, { type: "delete", key }])],
      else: [],
      viaConsul: true,
    };
  }

  async #write(command: Command): Promise<boolean> {
    return (await call(this.#target(), ({ member }) => member.gateway.write(command))).outcome === "ok";
  }

  #target() {
    const { leader, machines } = this.#cluster;
    const isAtLeader = leader !== undefined && this.#random.chance(0.6);
    return {
      machine: isAtLeader ? this.#cluster.machineOf(leader) : this.#random.pick(machines),
      random: this.#random,
    };
  }
}

function revisionOf(instance: ServiceInstance | undefined): string {
  return instance === undefined ? NO_REVISION : instanceRevision(NAME.service, instance);
}
