import type { Cluster } from "../simulation/cluster.ts";
import type { Machine } from "../simulation/machine.ts";
import { NORMAL_LINK } from "../simulation/network.ts";
import type { Process } from "../simulation/process.ts";
import type { Random } from "../simulation/random.ts";
import { retainedShareOf } from "./crash-faults.ts";
import type { ProcessEvent } from "./event-triggers.ts";
import type { FaultInjector } from "./fault-injector.ts";
import type { Fault } from "./plan.ts";
import { targetOf } from "./process-faults.ts";
import { isolate, NEVER, proposeWrites, randomOf, schedule, withLeader } from "./story.ts";

/** What happens to one leader in {@link fallenLeaders}. */
interface LeaderPlan {
  /** Number of machines that it can reach. */
  readonly reachablePeers: number;
  /** The story sends it no writes. */
  readonly isIdle: boolean;
  readonly crashesAt: ProcessEvent;
  readonly nth: number;
}

/** A leader without any connection, and one that crashes at its first commit. */
const ISOLATED: LeaderPlan = { reachablePeers: 0, isIdle: false, crashesAt: "commits", nth: 9 };
const SHORT_TERM: LeaderPlan = { reachablePeers: 9, isIdle: true, crashesAt: "commits", nth: 1 };

function leaderPlansOf(random: Random): LeaderPlan[] {
  const drawn = (): LeaderPlan => ({
    reachablePeers: random.pick([0, 0, 1, 9, 9]),
    isIdle: random.chance(0.4),
    crashesAt: random.pick(["commits", "commits", "commits", "sends an append", "starts a sync"]),
    nth: 1 + random.below(3),
  });
  const kind = random.next();
  // First Figure 8; then a longer log against a shorter one with a later last term; otherwise random plans.
  if (kind < 0.4) return [ISOLATED, { ...ISOLATED, isIdle: random.chance(0.5) }, SHORT_TERM, drawn(), drawn()];
  if (kind < 0.6) return [ISOLATED, { ...SHORT_TERM, nth: 1 + random.below(2) }, drawn(), drawn()];
  return Array.from({ length: 4 + random.below(3) }, drawn);
}

/**
 * Several leaders in a row reach only a few peers and crash. Each of them restarts when the next one crashes. Some
 * random choices lead to Figure 8 of the Raft paper: a majority has an entry of an old term, and only a restarted node
 * has one of a later term.
 */
function fallenLeaders(cluster: Cluster, fault: Fault): void {
  const { simulation, triggers, network } = cluster;
  const random = randomOf(fault);
  const plans = leaderPlansOf(random);
  const crashed: Machine[] = [];
  const restart = (machine: Machine): void => {
    machine.restartAtMs = simulation.nowMs;
    schedule(cluster, random.between(0, 20), `${machine.name} returns`, () => machine.start());
    if (!random.chance(0.3)) return;
    const operations = random.below(8);
    triggers.on("overwrites its log", { machine: machine.id }, () => machine.disk.haltAfter(operations));
  };
  const startNextPlan = (): void => {
    const plan = plans.shift();
    if (plan !== undefined) triggers.on("becomes leader", {}, (process) => startPlan(process, plan));
    else for (const machine of crashed.splice(0)) restart(machine);
  };
  const crash = (process: Process): void => {
    const machine = cluster.machineOf(process);
    machine.restartAtMs = NEVER;
    machine.crash("power", retainedShareOf(random.next()));
    network.heal();
    cluster.clientPreference = null;
    crashed.push(machine);
    if (crashed.length > 1) restart(crashed.shift()!);
    startNextPlan();
  };
  const startPlan = (process: Process, plan: LeaderPlan): void => {
    const others = cluster.machines.filter((machine) => machine !== process.machine && machine.process !== null);
    isolate(cluster, cluster.machineOf(process), others.slice(0, plan.reachablePeers));
    cluster.clientPreference = { machine: cluster.machineOf(process), operation: "write" };
    if (!plan.isIdle) {
      schedule(cluster, random.between(0, 5), "writes", () =>
        process.run(() => proposeWrites(cluster, process, random)),
      );
    }
    const { id } = process.machine;
    const removeTrigger = triggers.on(plan.crashesAt, { machine: id, nth: plan.nth }, () => crash(process));
    schedule(cluster, plan.reachablePeers < 2 ? random.between(8, 60) : 400, "leader crashes", () => {
      if (!process.isAlive) return;
      removeTrigger();
      crash(process);
    });
  };
  withLeader(cluster, (leader) => startPlan(leader, plans.shift()!));
}

/** An isolated leader with a slow clock, or a paused one, receives reads while a new leader accepts writes. */
function forgottenLeader(cluster: Cluster, fault: Fault): void {
  withLeader(cluster, (leader) => runForgottenLeader(cluster, leader, randomOf(fault)));
}

function runForgottenLeader(cluster: Cluster, leader: Process, random: Random): void {
  const { simulation, network, machines } = cluster;
  const machine = cluster.machineOf(leader);
  const { electionTimeoutMs } = cluster.settings.raft;
  const isolateLeader = (): void => isolate(cluster, machine, random.chance(0.3) ? [random.pick(machines)] : []);
  // Either delays replies to the leader until there is a new leader, or cuts all its links at once.
  if (random.chance(0.5)) {
    const delayMsMin = electionTimeoutMs * random.between(0.5, 2);
    for (const { id } of machines)
      network.setLink(id, machine.id, { ...NORMAL_LINK, delayMsMin, delayMsMax: 2 * delayMsMin });
    schedule(cluster, electionTimeoutMs * random.between(0.1, 0.8), `${machine.name} is unreachable`, () => {
      for (const { id } of machines) network.cut(machine.id, id);
    });
  } else isolateLeader();
  machine.clock.setRate(random.between(0.1, 0.6));
  const durationMs = electionTimeoutMs * random.between(2, 7);
  cluster.clientPreference = { machine, operation: "read" };
  if (random.chance(0.5)) {
    simulation.coverage.reached("paused leader");
    const pausedMs = electionTimeoutMs * random.between(1, 4);
    leader.pause();
    simulation.after(pausedMs, `${leader.name} resumes`, () => leader.resume());
  }
  schedule(cluster, durationMs, "leader reconnects", () => {
    machine.clock.setRate(1);
    cluster.clientPreference = null;
    network.heal();
  });
}

/** Clients read from a node with slow links while others write. */
function slowReader(cluster: Cluster, fault: Fault): void {
  const { network, machines } = cluster;
  const random = randomOf(fault);
  const machine = random.pick(machines);
  const { electionTimeoutMs } = cluster.settings.raft;
  const delayMsMax = electionTimeoutMs * random.between(0.05, 0.4);
  for (const { id } of machines) {
    network.setLink(id, machine.id, { ...NORMAL_LINK, delayMsMax });
    network.setLink(machine.id, id, { ...NORMAL_LINK, delayMsMax });
  }
  cluster.clientPreference = { machine, operation: "read" };
  if (random.chance(0.4)) {
    for (let remaining = 2; remaining > 0; remaining--) {
      schedule(cluster, electionTimeoutMs * random.between(0.5, 5), `${machine.name} restarts`, () => {
        machine.restartAtMs = 0;
        machine.crash("kill");
        machine.start();
      });
    }
  }
  schedule(cluster, electionTimeoutMs * random.between(3, 9), "links are fast again", () => {
    cluster.clientPreference = null;
    network.heal();
  });
}

/**
 * Voters lose their power right after a granted vote, and restart during another election, maybe of the same term.
 * Either the candidate crashes too, or messages are so slow that several candidates compete in one term.
 */
function lostVotes(cluster: Cluster, fault: Fault): void {
  const { simulation, triggers, network } = cluster;
  const random = randomOf(fault);
  const { electionTimeoutMs } = cluster.settings.raft;
  const leader = cluster.leader ? cluster.machineOf(cluster.leader) : targetOf(cluster, fault);
  const isSlow = random.chance(0.5);
  const crash = (process: Process, timeouts: number, retainedShare: number | undefined): void => {
    cluster.machineOf(process).restartAtMs = simulation.nowMs + electionTimeoutMs * timeouts;
    cluster.machineOf(process).crash("power", retainedShare);
  };
  const onNextVote = (remaining: number): void => {
    const downTimeouts = random.between(0, 0.3);
    const retainedShare = random.chance(0.8) ? 0 : undefined;
    triggers.on("grants a vote", {}, (voter) => {
      crash(voter, downTimeouts, retainedShare);
      schedule(cluster, electionTimeoutMs * downTimeouts, `${voter.name} returns`, () =>
        cluster.machineOf(voter).start(),
      );
      if (remaining > 0) onNextCandidate(remaining - 1);
    });
  };
  const onNextCandidate = (remaining: number): void => {
    if (isSlow) return onNextVote(remaining);
    const downTimeouts = random.between(2, 6);
    triggers.on("sends a vote request", { nth: 1 + random.below(2) }, (process) => {
      onNextVote(remaining);
      crash(process, downTimeouts, undefined);
    });
  };
  if (isSlow) {
    const delayMsMax = electionTimeoutMs * random.between(0.2, 1.5);
    network.setDefaultConditions({ delayMsMin: 0.2, delayMsMax, lossRate: 0.1, duplicateRate: 0.2, reorderRate: 0.5 });
    schedule(cluster, 8 * electionTimeoutMs, "messages are fast again", () =>
      network.setDefaultConditions(NORMAL_LINK),
    );
  }
  onNextCandidate(isSlow ? 5 : 2);
  // Slow heartbeats alone can start an election.
  if (isSlow && random.chance(0.6)) return;
  leader.restartAtMs = simulation.nowMs + electionTimeoutMs * random.between(1, 8);
  leader.crash("power");
}

/** Stories about leaders and candidates. */
export const LEADER_STORIES = {
  "story.fallen-leaders": fallenLeaders,
  "story.forgotten-leader": forgottenLeader,
  "story.slow-reader": slowReader,
  "story.lost-votes": lostVotes,
} as const satisfies Record<string, FaultInjector>;
