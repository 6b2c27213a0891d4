// Simulates whole replicas under writes, while they restart, lose their connections, and add and remove each other.
import { sampleSize } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { isDisterError } from "../src/index.ts";
import { type Host, Lab } from "./replica-lab.ts";

const SEEDS = Array.from({ length: sampleSize(300, 6) }, (_, at) => at + 1);
const WAIT = { timeoutMs: 2_000 };

function ignoreRefusal(error: unknown): void {
  if (!isDisterError(error) || error.code === "DISTER_ERR_INTERNAL") throw error;
}

test.each(SEEDS)(
  "seed %i: a command is applied once if it was acknowledged, never if it was refused, and never twice",
  async (seed) => {
    const lab = new Lab(seed);
    await lab.cluster(3);
    for (let spare = 0; spare < 2; spare++) await lab.host().start();
    const pick = <T>(list: readonly T[]): T => list[Math.floor(lab.rng.next() * list.length)]!;
    const calls: Promise<unknown>[] = [];
    const acknowledged = new Map<string, number>();
    const refused: string[] = [];

    async function write({ replica }: Host, command: string): Promise<void> {
      try {
        acknowledged.set(command, (await replica.propose(command, WAIT)).result);
      } catch (error) {
        ignoreRefusal(error);
        if (!isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME")) refused.push(command);
      }
    }

    async function read(host: Host): Promise<void> {
      const before = [...acknowledged.keys()];
      await host.replica.readBarrier(WAIT);
      expect(before.filter((command) => !host.commands.includes(command))).toEqual([]);
    }

    const events: ((host: Host, other: Host) => unknown)[] = [
      (host) => host.start(),
      (host) => lab.isolate(host),
      (host, other) => lab.network.cut(host.peer.id, other.peer.id),
      (host, other) => lab.network.reset(host.peer.id, other.peer.id),
      (host, other) => lab.network.setLink(host.peer.id, other.peer.id, { delayMsMax: 900, dropRate: 0.1 }),
      (host, other) => calls.push(host.replica.addMember(other.address, WAIT).catch(ignoreRefusal)),
      (host, other) => calls.push(host.replica.removeMember(other.address, WAIT).catch(ignoreRefusal)),
      () => lab.network.healAll(),
    ];
    for (let step = 0; step < 60; step++) {
      calls.push(
        write(pick(lab.hosts), `a${step}`),
        write(pick(lab.hosts), `b${step}`),
        read(pick(lab.hosts)).catch(ignoreRefusal),
      );
      await lab.clock.pass(10 * lab.rng.next(), 2);
      await pick(events)(pick(lab.hosts), pick(lab.hosts));
      await lab.clock.pass(400 * lab.rng.next(), 5);
    }
    lab.network.healAll();
    await lab.run(Promise.all(calls));
    await lab.clock.pass(6_000, 5);

    const member = await lab.run(
      Promise.any(lab.hosts.map((host) => host.replica.propose(host.address, WAIT).then(() => host))),
    );
    for (const { address } of lab.hosts) await lab.run(member.replica.addMember(address));
    await lab.until(() => new Set(lab.hosts.map(({ replica }) => replica.status().appliedIndex)).size === 1);
    const { commands } = member;
    for (const host of lab.hosts) expect([host.commands, host.errors]).toEqual([commands, []]);
    expect([...new Set(commands)]).toEqual(commands);
    expect([...acknowledged].filter(([command, length]) => commands[length - 1] !== command)).toEqual([]);
    expect(refused.filter((command) => commands.includes(command))).toEqual([]);
    expect(acknowledged.size).toBeGreaterThan(0);
  },
);
