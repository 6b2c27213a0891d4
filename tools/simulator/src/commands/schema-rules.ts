import type { ScriptedProcess } from "@dister/supervisor/internal/testing";
import type { Machine, Site } from "../../../../packages/deploy/test/site.ts";
import { Violation } from "../simulation/violation.ts";

/**
 * The data of an application whose code migrates it. The release `v3`, or the code in the directory `/srv/v3`, has the schema
 * version 3. Its first process or release command raises the data to that version, and older code would then damage it.
 */
export class SchemaRules {
  /** The schema version of the data. */
  schema = 1;
  /** The machines that have lost the cluster during the present change. They are excused until they know of the new code. */
  readonly cutOff = new Set<Machine>();
  readonly poweredOff = new Set<Machine>();
  readonly #site: Site;
  readonly #seen = new WeakSet<object>();
  /** The machines that have run the new code, or have stopped all their processes for it and saved that. */
  readonly #informed = new Set<Machine>();

  constructor(site: Site) {
    this.#site = site;
  }

  /** Begins the next change. After a rollback, the operator has also restored the data. */
  reset(schema: number): void {
    for (const machine of this.#site.machines) this.#newStarts(machine);
    this.schema = schema;
    this.cutOff.clear();
    this.#informed.clear();
  }

  /** @param newest - the schema version of the code that is being deployed. */
  check(newest: number): void {
    const machines = this.#site.machines.filter((machine) => !this.poweredOff.has(machine));
    for (const machine of machines) {
      const starts = this.#newStarts(machine);
      if (this.#informed.has(machine) && starts.some((schema) => schema < newest))
        throw new Violation("no-older-code", `a machine that knows of v${newest} starts v${Math.min(...starts)}`);
      const hasStopped = machine.launcher.running.length === 0 && machine.disk.text.includes(`"v${newest}"`);
      if (hasStopped || starts.includes(newest)) this.#informed.add(machine);
      this.schema = Math.max(this.schema, ...starts);
    }
    const running = machines.filter((one) => !this.cutOff.has(one)).flatMap(({ launcher }) => launcher.running);
    const old = running.find((process) => schemaOf(process) < this.schema);
    if (old !== undefined)
      throw new Violation("old-code-stops-first", `v${schemaOf(old)} runs on the data of v${this.schema}`);
  }

  /** Returns the schema versions of the processes and release commands that a machine has started since the last call. */
  #newStarts({ launcher }: Machine): number[] {
    const processes = launcher.started.filter((process) => !this.#seen.has(process));
    const tasks = launcher.tasks.filter((task) => task.name === "release" && !this.#seen.has(task));
    for (const started of [...processes, ...tasks]) this.#seen.add(started);
    return [...processes.map(schemaOf), ...tasks.map(({ spec }) => numberIn(spec.variables["RELEASE"]!))];
  }
}

export function schemaOf({ release, launch }: ScriptedProcess): number {
  return numberIn(launch.spec.program.cwd.includes("$RELEASE") ? release! : launch.directory);
}

function numberIn(name: string): number {
  return Number(/\d+$/.exec(name)![0]);
}
