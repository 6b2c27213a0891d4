// Checks the invariants that `Supervisor` lists. Tests and the simulator do so after each pass; `dister run` does not.
// The checks share no logic with the code that they check.

import { LEAVING_MS, type Pass, type ProcessView } from "./state.ts";

/** A pass, with the processes as the pass before has left them, by id. */
interface Change extends Pass {
  readonly before: ReadonlyMap<number, ProcessView>;
}

/** In the order of their numbers. Each `find` returns a process that violates its invariant. */
const INVARIANTS = [
  { find: retiredWithoutFailure, text: "is up to date, and was retired without a failure of its own" },
  { find: retiredWithoutReplacement, text: "was serving, and was retired although nothing takes its place" },
  { find: startedBeyondSurge, text: "was started beyond maxSurge" },
  { find: lostOrMisplaced, text: "was forgotten before its end, or has no role of its own" },
  { find: unwantedExtra, text: "is no longer wanted in this role" },
  { find: extraAsNumberOne, text: "has the number 1 among several slots" },
];

/**
 * Returns a function for the component `onPass` of one supervisor.
 * @param fail - receives each violation. Default: throws an error.
 */
export function invariantChecker(fail: (message: string) => void = throwError): (pass: Pass) => void {
  let before = new Map<number, ProcessView>();
  return (pass) => {
    const change = { ...pass, before };
    before = new Map(pass.processes.map((process) => [process.id, process]));
    for (const [index, { find, text }] of INVARIANTS.entries()) {
      const process = find(change);
      if (process === undefined) continue;
      const { role, version, slot } = process;
      fail(`invariant ${index + 1}: the ${role} process of ${version.spec.label} in slot ${slot} ${text}`);
    }
  };
}

function throwError(message: string): never {
  throw new Error(message);
}

/** Returns the current processes of kept slots that the pass has retired without an incident, as they were before. */
function displaced({ before, processes, failedId, desired }: Change): ProcessView[] {
  return processes
    .filter(({ id, role, slot }) => role === "retired" && id !== failedId && slot <= desired.count)
    .flatMap(({ id }) => before.get(id) ?? [])
    .filter(({ role }) => role === "current");
}

function retiredWithoutFailure(change: Change): ProcessView | undefined {
  return displaced(change).find(
    ({ version, number, slot, isOversized }) => version === change.desired.target && number === slot && !isOversized,
  );
}

function retiredWithoutReplacement(change: Change): ProcessView | undefined {
  const { processes, desired } = change;
  if (desired.target?.isExclusive) return undefined;
  const isCovered = (old: ProcessView): boolean =>
    processes.some(({ role, slot, state }) => role === "current" && slot === old.slot && state === "serving") ||
    (old.slot === 1 && processes.some(({ role }) => role === "standby"));
  return displaced(change).find((old) => old.state === "serving" && !old.version.isExclusive && !isCovered(old));
}

function startedBeyondSurge({ before, processes, desired, nowMs }: Change): ProcessView | undefined {
  const extras = processes.filter(({ role }) => role !== "current" && role !== "retired");
  // A process that this pass has retired may still have been a current process at the moment of the start.
  const leaving = processes.filter(({ retiredAtMs }) => retiredAtMs < nowMs && nowMs < retiredAtMs + LEAVING_MS);
  const relievesMemory = ({ role, slot }: ProcessView): boolean =>
    role === "successor" && processes.some((other) => other.slot === slot && other.isOversized);
  return extras.find((process) => {
    if (before.has(process.id) || relievesMemory(process)) return false;
    const { program } = (process.role === "canary" ? process.version : desired.target!).spec;
    const earlier = extras.filter(({ id }) => id < process.id);
    return earlier.length + leaving.length >= (program.maxSurge ?? Math.ceil(desired.count / 2));
  });
}

function lostOrMisplaced({ before, processes }: Change): ProcessView | undefined {
  const isLost = ({ id, state, isLaunched }: ProcessView): boolean =>
    state !== (isLaunched ? "stopping" : "draining") && !processes.some((process) => process.id === id);
  const isMisplaced = ({ id, slot, role, state }: ProcessView): boolean => {
    const isEnding = state === "draining" || state === "stopping";
    if (role === "retired") return !isEnding;
    return isEnding || processes.some((other) => other.id !== id && other.slot === slot && other.role === role);
  };
  return [...before.values()].find(isLost) ?? processes.find(isMisplaced);
}

function unwantedExtra({ processes, desired }: Change): ProcessView | undefined {
  const canaries = processes.filter(({ role }) => role === "canary");
  const standbys = processes.filter(({ role }) => role === "standby");
  return (
    canaries.find(({ version }, index) => index > 0 || version !== desired.canary) ??
    standbys.find(({ version }) => !desired.target?.isTrial && version.spec.id !== desired.former?.spec.id)
  );
}

function extraAsNumberOne({ before, processes, desired }: Change): ProcessView | undefined {
  if (desired.count <= 1) return undefined;
  return processes.find(
    ({ id, number, role }) =>
      number === 1 && (role === "canary" || role === "standby") && before.get(id)?.role !== role,
  );
}
