import { isDisterError, type Membership } from "@dister/types";
import { membershipOf, withMembers } from "@dister/types/internal";
import type { Cluster } from "../simulation/cluster.ts";
import { NORMAL_DISK } from "../simulation/disk.ts";
import type { Machine } from "../simulation/machine.ts";
import type { Process } from "../simulation/process.ts";
import type { Random } from "../simulation/random.ts";
import { retainedShareOf } from "./crash-faults.ts";
import { damageAt, damageTail, endOfLog } from "./disk-faults.ts";
import type { ProcessEvent } from "./event-triggers.ts";
import type { FaultInjector } from "./fault-injector.ts";
import type { Fault } from "./plan.ts";
import { isolate, NEVER, proposeWrites, randomOf, schedule, withLeader } from "./story.ts";

function changeMembers(
  { simulation }: Cluster,
  process: Process,
  edit: (membership: Membership) => Membership | null,
): void {
  const membership = edit(process.status.membership);
  if (membership === null) return;
  process.run(() => {
    process
      .raft!.changeMembership(withMembers(process.status.membership, membership.members))
      .catch((error: unknown) => {
        if (!isDisterError(error)) simulation.fail(error as Error);
      });
  });
}

/**
 * Two leaders change the same membership (scenario M2). The first one is isolated when it appends its change. The
 * second one cannot reach one of the voters, and the first one then reconnects to that voter.
 */
function twoChanges(cluster: Cluster, fault: Fault): void {
  withLeader(cluster, (leader) => runTwoChanges(cluster, leader, randomOf(fault)));
}

function runTwoChanges(cluster: Cluster, leader: Process, random: Random): void {
  const { network, triggers } = cluster;
  const { electionTimeoutMs } = cluster.settings.raft;
  const without = (machine: Machine, isDemoted: boolean) => (membership: Membership) => {
    const members = membership.members.flatMap((member) => {
      if (member.id !== machine.id) return [member];
      return isDemoted ? [{ ...member, voter: false }] : [];
    });
    const edited = membershipOf(members);
    const voters = edited.members.filter(({ voter }) => voter).map(({ id }) => cluster.machine(id));
    return voters.length > 0 && cluster.hasIntactMajorityWithout([], voters) ? edited : null;
  };
  const first = cluster.machineOf(leader);
  const others = cluster.voters.filter((machine) => machine !== first);
  if (others.length === 0) return;
  isolate(cluster, first, []);
  changeMembers(cluster, leader, without(random.pick(others), random.chance(0.3)));
  triggers.on("becomes leader", {}, (process) => {
    const second = cluster.machineOf(process);
    if (second === first) return network.heal();
    const rest = cluster.voters.filter((machine) => machine !== first && machine !== second);
    const separated = rest.length === 0 ? undefined : random.pick(rest);
    if (separated !== undefined) isolate(cluster, separated, [first]);
    const change = (): void => {
      if (process.isAlive)
        changeMembers(cluster, process, without(random.chance(0.8) ? first : second, random.chance(0.3)));
    };
    if (random.chance(0.5)) process.run(change);
    else schedule(cluster, random.between(0, 30), "the second change", change);
    schedule(cluster, random.between(5, 60), "first leader reconnects", () => {
      network.heal();
      if (separated === undefined) return;
      for (const machine of cluster.machines) {
        if (machine !== first && machine !== separated)
          isolate(
            cluster,
            machine,
            rest.filter((each) => each !== separated),
          );
      }
    });
    schedule(cluster, electionTimeoutMs * random.between(2, 5), "network restored", () => network.heal());
  });
  schedule(cluster, 12 * electionTimeoutMs, "network restored", () => network.heal());
}

/** A member is isolated until the others have compacted the entries that it lacks. It crashes while it catches up. */
function leftBehind(cluster: Cluster, fault: Fault): void {
  const { simulation, machines, triggers, network } = cluster;
  const random = randomOf(fault);
  const { electionTimeoutMs } = cluster.settings.raft;
  const isolated = machines[Math.floor(random.next() * machines.length)]!;
  isolate(cluster, isolated, []);
  const isDown = random.chance(0.3);
  if (isDown) {
    isolated.restartAtMs = NEVER;
    isolated.crash("power");
  }
  for (let at = 1; at <= 3; at++) {
    schedule(cluster, at * electionTimeoutMs, "all nodes compact their logs", () => {
      const { leader } = cluster;
      leader?.run(() => proposeWrites(cluster, leader, random));
      for (const { process } of machines) {
        if (process?.raft) process.run(() => void process.raft!.checkpoint().catch((error) => process.fail(error)));
      }
    });
  }
  const event: ProcessEvent = random.pick([
    "receives a snapshot chunk",
    "installs a snapshot",
    "installs a snapshot",
    "resets its log",
    "accepts an append",
    "applies",
  ]);
  const retainedShare = retainedShareOf(random.next());
  const downMs = electionTimeoutMs * random.between(0, 2);
  schedule(cluster, electionTimeoutMs * random.between(3, 5), `${isolated.name} returns`, () => {
    network.heal();
    isolated.restartAtMs = simulation.nowMs;
    if (isDown) isolated.start();
    triggers.on(event, { machine: isolated.id, nth: 1 + random.below(3) }, (process) => {
      cluster.machineOf(process).restartAtMs = simulation.nowMs + downMs;
      cluster.machineOf(process).crash(random.chance(0.7) ? "power" : "kill", retainedShare);
    });
  });
}

/**
 * One voter misses committed entries. Then the log of another voter is damaged, and the leader crashes. The remaining
 * voters can be a majority in which no log has all committed entries.
 */
function damagedVoter(cluster: Cluster, fault: Fault): void {
  withLeader(cluster, (leader) => runDamagedVoter(cluster, leader, randomOf(fault)));
}

function runDamagedVoter(cluster: Cluster, leader: Process, random: Random): void {
  const { simulation, network } = cluster;
  const { electionTimeoutMs } = cluster.settings.raft;
  const others = cluster.voters.filter((machine) => machine !== leader.machine);
  const lagging = random.pick(others);
  const damaged = random.pick((random.chance(0.2) ? cluster.voters : others).filter((machine) => machine !== lagging));
  if (lagging === undefined || damaged === undefined) return;
  isolate(cluster, lagging, []);
  cluster.clientPreference = { machine: cluster.machineOf(leader), operation: "write" };
  schedule(cluster, random.between(0, 30), "writes", () => leader.run(() => proposeWrites(cluster, leader, random)));
  const bytesFromEnd = random.below(250);
  const downMs = electionTimeoutMs * random.between(0, 0.5);
  const leaderDownMs = electionTimeoutMs * random.between(1, 6);
  schedule(cluster, electionTimeoutMs * random.between(0.2, 1.5), `${damaged.name} is damaged`, () => {
    cluster.clientPreference = null;
    if (!cluster.hasIntactMajorityWithout([damaged])) return;
    damaged.restartAtMs = simulation.nowMs + downMs;
    // After a power loss the state machine may lack entries. Otherwise it would replace the damaged part of the log.
    damaged.crash("power", 1);
    damageTail(damaged, bytesFromEnd);
    schedule(cluster, downMs, `${damaged.name} returns`, () => damaged.start());
    if (damaged !== leader.machine) {
      cluster.machineOf(leader).restartAtMs = simulation.nowMs + leaderDownMs;
      cluster.machineOf(leader).crash("kill");
    }
    network.heal();
  });
}

/**
 * An isolated leader appends entries, and the next leader overwrites them. Then the first new record is damaged, so
 * that the log ends with overwritten entries, although the new leader may have counted an acknowledgement of the new
 * ones.
 */
function overwrittenDamage(cluster: Cluster, fault: Fault): void {
  withLeader(cluster, (leader) => runOverwrittenDamage(cluster, leader, randomOf(fault)));
}

function runOverwrittenDamage(cluster: Cluster, leader: Process, random: Random): void {
  const { simulation, network, triggers } = cluster;
  const { electionTimeoutMs } = cluster.settings.raft;
  const machine = cluster.machineOf(leader);
  isolate(cluster, machine, []);
  for (let remaining = 1 + random.below(4); remaining > 0; remaining--)
    leader.run(() => proposeWrites(cluster, leader, random));
  const offset = 4 + random.below(86);
  const waitMs = random.between(0.5, 8);
  const downMs = electionTimeoutMs * random.between(0, 0.3);
  triggers.on("overwrites its log", { machine: machine.id }, () => {
    const logEnd = endOfLog(machine);
    if (logEnd === undefined) return;
    triggers.on("accepts an append", { machine: machine.id }, () => {
      schedule(cluster, waitMs, `${machine.name} is damaged`, () => {
        if (!cluster.hasIntactMajorityWithout([machine])) return;
        machine.restartAtMs = simulation.nowMs + downMs;
        // After a power loss the state machine may lack entries. Otherwise it would replace the damaged part of the
        // log.
        machine.crash("power", 1);
        damageAt(machine, logEnd.path, logEnd.end + offset);
        schedule(cluster, downMs, `${machine.name} returns`, () => machine.start());
      });
    });
  });
  schedule(cluster, electionTimeoutMs * random.between(2, 5), "network restored", () => network.heal());
}

/**
 * A leader crashes while slow disks still write its entries, and the next leader overwrites these. Then nodes lose
 * their power when they apply the new entries, which must be durable by then.
 */
function slowDisks(cluster: Cluster, fault: Fault): void {
  withLeader(cluster, (leader) => runSlowDisks(cluster, leader, randomOf(fault)));
}

function runSlowDisks(cluster: Cluster, leader: Process, random: Random): void {
  const { simulation, network, triggers, machines } = cluster;
  const { electionTimeoutMs } = cluster.settings.raft;
  const others = machines.filter((machine) => machine !== leader.machine);
  const slow = others.slice(0, Math.max(1, Math.floor(others.length / 2) - random.below(2)));
  const syncMsMax = electionTimeoutMs * random.between(0.5, 3);
  for (const { disk } of slow) disk.setSpeed({ syncMsMin: syncMsMax / 2, syncMsMax });
  isolate(cluster, cluster.machineOf(leader), slow);
  schedule(cluster, random.between(1, 20), "writes", () => leader.run(() => proposeWrites(cluster, leader, random)));
  const downTimeouts = random.between(0, 1);
  const leaderDownTimeouts = random.between(1, 8);
  schedule(cluster, random.between(21, 60), "leader crashes", () => {
    cluster.machineOf(leader).restartAtMs = simulation.nowMs + electionTimeoutMs * leaderDownTimeouts;
    cluster.machineOf(leader).crash("power");
    network.heal();
  });
  for (const { id } of slow) {
    triggers.on("overwrites its log", { machine: id }, () => {
      triggers.on("applies", { machine: id }, (process) => {
        const machine = cluster.machineOf(process);
        machine.restartAtMs = simulation.nowMs + electionTimeoutMs * downTimeouts;
        machine.crash("power", 0);
      });
    });
  }
  schedule(cluster, electionTimeoutMs * random.between(4, 10), "disks are fast again", () => {
    for (const { disk } of slow) disk.setSpeed(NORMAL_DISK);
  });
}

/** Stories about membership changes, and members that are slow, damaged, or far behind. */
export const MEMBER_STORIES = {
  "story.two-changes": twoChanges,
  "story.left-behind": leftBehind,
  "story.slow-disks": slowDisks,
  "story.damaged-voter": damagedVoter,
  "story.overwritten-damage": overwrittenDamage,
} as const satisfies Record<string, FaultInjector>;
