// Deploys code that migrates its own data with the strategy `recreate`, while the command, the machines, and the cluster fail.

import { deploy, restart } from "@dister/deploy";
import { abortRollout, outcomeOf, releaseJobOf, type Settings } from "@dister/deploy/internal/browser";
import { isDisterError } from "@dister/types";
import type { Link } from "../../../../packages/deploy/test/memory-cluster.ts";
import { type Machine, SETTINGS, Site } from "../../../../packages/deploy/test/site.ts";
import type { Random } from "../simulation/random.ts";
import { Violation } from "../simulation/violation.ts";
import { SchemaRules, schemaOf } from "./schema-rules.ts";

const FLAWS = ["none", "none", "crashing", "unfetchable", "failing migration"] as const;
const FAULTS = ["Ctrl-C", "abort", "kill", "lost reply", "reboot", "power cut", "cut", "full disk", "outage"] as const;
const DEPLOYS_PER_RUN = 3;
const SETTLE_SECONDS = 60;

/** The connection and the terminal of one command. */
interface Caller {
  readonly link: Link;
  readonly ending: AbortController;
}

export class RecreateRun {
  readonly #random: Random;
  readonly #steps: string[];
  readonly #site = new Site();
  readonly #rules = new SchemaRules(this.#site);
  readonly #settings: Settings;
  /** Whether new code arrives by moving a link, which `restart` then follows. */
  readonly #hasLink: boolean;
  /** The schema version of the latest code. */
  #newest = 1;
  #crashing: number | undefined;

  /** @param steps - receives what the operator does, for the report of a violation. */
  constructor(random: Random, steps: string[]) {
    this.#random = random;
    this.#steps = steps;
    this.#hasLink = random.chance(0.3);
    const web = { command: "server", count: 1 + random.below(2) };
    const worker = { command: "worker", protocol: "none" } as const;
    this.#settings = {
      ...SETTINGS,
      ...(this.#hasLink ? { cwd: "/srv/current" } : random.chance(0.6) && { releaseCommand: "migrate" }),
      strategy: "recreate",
      processes: random.pick<Settings["processes"]>([{ web }, { worker }, { web, worker }]),
    };
  }

  async run(): Promise<void> {
    const site = this.#site;
    const machineCount = 1 + this.#random.below(2);
    this.#steps.push(`${machineCount} machines with ${JSON.stringify(this.#settings)}`);
    await site.deploy({ release: "v1", settings: this.#settings });
    for (let number = 1; number <= machineCount; number++) {
      for (const [type, { protocol = "http" }] of Object.entries(this.#settings.processes))
        site.add({ id: `vm${number}`, type, protocol });
    }
    this.#publish("none");
    await site.pass(30);
    for (let count = 0; count < DEPLOYS_PER_RUN; count++) await this.#deployNext();
  }

  async #deployNext(): Promise<void> {
    const site = this.#site;
    const before = { schema: this.#rules.schema, number: (await site.read()).head!.current.number };
    const flaw = this.#random.pick(FLAWS);
    this.#newest++;
    this.#publish(flaw);
    site.onTick = () => this.#tick();
    // A change of variables must not follow the link, because it can be rolled back.
    if (this.#hasLink && this.#random.chance(0.3)) before.number = await this.#setVariable();
    await this.#runCommand(flaw);
    await site.pass(SETTLE_SECONDS);
    const after = await site.read();
    const isStored = after.head!.current.number > before.number;
    const isJobLost = after.isHeld && ["failed", "unknown"].includes(releaseJobOf(after)?.status ?? "");
    if (!isStored) return this.#expectServed("failures-go-back", before.schema);
    if (flaw !== "crashing" && !isJobLost) return this.#expectServed("machines-finish", this.#newest);

    const hasFurtherChange = this.#random.chance(0.5);
    if (hasFurtherChange) await this.#setVariable();
    this.#steps.push("rollback");
    site.onTick = () => {};
    await site.rollback(hasFurtherChange ? { to: before.number } : {});
    this.#expectServed("rollbacks-tell-the-truth", before.schema);
  }

  #publish(flaw: (typeof FLAWS)[number]): void {
    const random = this.#random;
    const release = `v${this.#newest}`;
    this.#crashing = flaw === "crashing" ? this.#newest : undefined;
    for (const { launcher } of this.#site.machines) {
      launcher.directory = `/srv/${release}`;
      launcher.scripts[release] = {
        fetchMs: random.pick([100, 2_000]),
        fetchFails: flaw === "unfetchable",
        stopMs: random.pick([0, 500, 4_000]),
        taskMs: random.pick([0, 3_000]),
        taskFails: flaw === "failing migration",
      };
    }
  }

  #tick(): void {
    this.#rules.check(this.#newest);
    const running = this.#site.machines.flatMap(({ launcher }) => launcher.running);
    for (const process of running) if (schemaOf(process) === this.#crashing) process.become("exits");
  }

  async #runCommand(flaw: (typeof FLAWS)[number]): Promise<void> {
    const site = this.#site;
    const random = this.#random;
    const caller = { link: { isCut: false }, ending: new AbortController() };
    const client = site.cluster.connect(caller.link);
    const force = random.chance(0.15);
    const releaseCommand = this.#settings.releaseCommand === undefined ? undefined : "rerun";
    const options = { ...site.parts, force, signal: caller.ending.signal, releaseCommand } as const;
    const change = { service: "shop", release: `v${this.#newest}` };
    this.#steps.push(`deploy ${change.release}${force ? " --force" : ""}, with the flaw: ${flaw}`);
    const running = this.#hasLink ? restart(client, "shop", options) : deploy(client, change, options);
    const isSuccess = running.then(({ following }) => outcomeOf(following) === "success", ignoreRefusal);
    const faultCount = random.below(3);
    for (let count = 0; count < faultCount; count++) {
      await site.pass(random.below(random.pick([30, 120])) / 10);
      await this.#disturb(caller, random.pick(site.machines));
    }
    if (await site.finish(isSuccess)) {
      if (flaw === "crashing") throw new Violation("bad-releases-fail", `the deploy of ${change.release} succeeds`);
    } else if (flaw === "none" && faultCount === 0) {
      throw new Violation("good-changes-pass", `the deploy of ${change.release} fails`);
    }
  }

  async #disturb({ link, ending }: Caller, machine: Machine): Promise<void> {
    const site = this.#site;
    const { cutOff, poweredOff } = this.#rules;
    const fault = this.#random.pick(FAULTS);
    const seconds = this.#random.pick([2, 40, 70]);
    this.#steps.push(
      `  at ${site.clock.nowMs()} ms: ${fault}, instance ${site.machines.indexOf(machine)}, ${seconds} s`,
    );
    const faults = {
      "Ctrl-C": () => ending.abort(),
      abort: () => site.finish(abortRollout(site.client, "shop", site.parts).catch(ignoreRefusal)),
      kill: () => (link.isCut = true),
      "lost reply": () => (link.losesReply = true),
      reboot: () => machine.reboot(),
      async "power cut"() {
        machine.crash();
        poweredOff.add(machine);
        await site.pass(seconds);
        poweredOff.delete(machine);
        machine.boot();
      },
      cut: async () => {
        cutOff.add(machine);
        machine.link.isCut = true;
        if (this.#random.chance(0.5)) machine.reboot();
        await site.pass(seconds);
        machine.link.isCut = false;
      },
      async "full disk"() {
        machine.disk.isFull = true;
        await site.pass(seconds);
        await faults.cut();
        machine.disk.isFull = false;
      },
      async outage() {
        for (const one of site.machines) cutOff.add(one);
        site.cluster.isDown = true;
        await site.pass(seconds);
        site.cluster.isDown = false;
      },
    };
    await faults[fault]();
  }

  /** Returns the number of the version that is current afterwards. */
  async #setVariable(): Promise<number> {
    const force = this.#random.chance(0.5);
    this.#steps.push(`env set${force ? " --force" : ""}`);
    await this.#site.deploy({ variables: { A: `${this.#steps.length}` } }, { force }).catch(ignoreRefusal);
    await this.#site.pass(20);
    return (await this.#site.read()).head!.current.number;
  }

  #expectServed(invariant: string, schema: number): void {
    for (const { launcher, instance } of this.#site.machines) {
      const schemas = launcher.running.map(schemaOf);
      if (!instance.supervisor.status.isHealthy || [...new Set(schemas)].join() !== `${schema}`)
        throw new Violation(invariant, `v${schema} should serve, but a machine runs [${schemas.join()}]`);
    }
    this.#rules.reset(schema);
  }
}

function ignoreRefusal(error: unknown): undefined {
  if (!isDisterError(error) && (error as Error).name !== "AbortError") throw error;
}
