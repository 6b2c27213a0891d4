// What the command line, the console, and the metrics show about the instances of `dister run`.

import type { InstanceView } from "@dister/types";
import { commandLine, shellQuoted } from "../basics/command-line.ts";
import {
  CRASH_LOOP_META,
  PROCESSES_CHECK,
  type ProcessReport,
  parseReport,
  reportKey,
} from "../keys/process-report.ts";
import { type Installable, isAbsent } from "./service.ts";

interface Supervised extends Installable, Pick<InstanceView, "meta"> {
  readonly id: string;
  readonly checks?: readonly { readonly id?: string | undefined }[] | undefined;
}

/** Something about an instance that an operator must act on. */
export interface InstanceProblem {
  readonly type: "absent" | "crashLoop";
  readonly service: string;
  readonly id: string;
  /**
   * A short description of the problem, without a final period. It contains the instance's id unescaped, so escape it for output.
   */
  readonly title: string;
  /** What the operator should do, in whole sentences. It may contain unescaped names, so escape it for output. */
  readonly advice: string;
}

/** Whether `dister run` has registered an instance. */
export function isSupervised({ installed, checks = [] }: Supervised): boolean {
  return installed !== undefined || checks.some(({ id }) => id === PROCESSES_CHECK);
}

/** Whether a process of an instance keeps failing. An absent instance keeps its last `meta`, which no longer counts. */
export function hasCrashLoop(instance: Supervised): boolean {
  return instance.meta?.[CRASH_LOOP_META] !== undefined && !isAbsent(instance);
}

/** Returns a problem for each instance of a service that is installed but not running, or whose processes keep crashing. */
export function instanceProblems(service: string, instances: readonly Supervised[]): InstanceProblem[] {
  return instances.flatMap((instance): InstanceProblem[] => {
    const { id } = instance;
    if (isAbsent(instance)) {
      const removal = commandLine(`service rm --instance=${shellQuoted(id)}`, service);
      const advice = `Start it on that machine. If it is gone for good, run \`${removal}\`.`;
      return [{ type: "absent", service, id, title: `${service} is absent on ${id}`, advice }];
    }
    if (!hasCrashLoop(instance)) return [];
    const advice = `Run \`${commandLine("ps", service)}\` to see why, and read the program's log on that machine.`;
    return [{ type: "crashLoop", service, id, title: `${service} keeps crashing on ${id}`, advice }];
  });
}

/**
 * Returns the processes of an instance. The list is empty if the instance is absent or has no valid report.
 * @param valueAt - returns the value of a key, or undefined.
 */
export function processesOf(
  service: string,
  instance: Supervised,
  valueAt: (key: string) => unknown,
): readonly ProcessReport[] {
  return isAbsent(instance) ? [] : (parseReport(valueAt(reportKey(service, instance.id)))?.processes ?? []);
}
