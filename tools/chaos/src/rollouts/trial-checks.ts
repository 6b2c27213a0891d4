// Checks how far a harmful value gets, and that nothing of a trial remains after its rollout.

import {
  afterCalm,
  CANARY_SERVICES,
  type Evidence,
  INSTANCE_LEASE_MS,
  isRequestHarm,
  MARGIN_MS,
  NEVER_MS,
  type ProgramEvent,
  ROLLOUT_LEASE_MS,
} from "./evidence.ts";

/** The time for an instance that has switched to connect again, and to replace its processes. */
const RETURN_MS = 20_000;

/** A harmful value is never stored, and does not pass the first stage that can show its harm. */
export function harmViolations(evidence: Evidence): string[] {
  const { programs, rollouts, stored, trials } = evidence;
  const requested = new Set(programs.filter(({ type }) => type === "request").map(({ id }) => id));
  return rollouts.flatMap(({ name, harm }) => {
    if (harm === undefined) return [];
    const found = stored.some((value) => value.name === name) ? ["is stored"] : [];
    const trial = trials.findLast((one) => one.name === name);
    const starts = programs.filter(({ setting }) => setting?.NAME === name);
    if (harm === "broken-fetch") {
      if (starts.length > 0) found.push("has started after a failed fetch");
    } else if (isRequestHarm(harm)) {
      if (trial?.hasSwitched) found.push("has passed its comparison");
    } else {
      // When the first canary has passed its check, the others start too, but get no requests yet.
      const isIdleCanary = ({ service, id }: ProgramEvent) =>
        harm !== "crash" && CANARY_SERVICES.includes(service) && !requested.has(id);
      // All broken instances switch in the first stage of the switch.
      const isRepair = (start: ProgramEvent) => trial?.hasSwitched && wasBroken(evidence, start, trial.fromMs);
      const counted = starts.filter((start) => !isIdleCanary(start) && !isRepair(start));
      const members = [...new Set(counted.map(({ member }) => member))];
      if (members.length > 1) found.push(`has passed its stage: ${members.join(", ")}`);
    }
    return found.map((text) => `the harmful ${name} ${text}`);
  });
}

/** Whether the instance of a process was new or critical at some time between `sinceMs` and the start of that process. */
function wasBroken({ instances }: Evidence, start: ProgramEvent, sinceMs: number): boolean {
  const states = instances.filter(
    ({ member, type, atMs }) => member === start.member && type !== "ending" && atMs <= start.atMs,
  );
  const first = states.findLastIndex(({ atMs }) => atMs <= sinceMs);
  return first < 0 || states.slice(first).some(({ type }) => type === "failed");
}

/** A trial ends with its rollout. Unless its value is stored, its processes end with the trial. */
export function leftoverViolations({ programs, rollouts, stored, trials, outages }: Evidence): string[] {
  const lastEvents = new Map(programs.map((event) => [event.id, event]));
  // The end of a `dister run` is no excuse, because its processes must end with it.
  const outagesOf = (...members: string[]) =>
    outages.filter(({ member, toMs }) => members.includes(member) && toMs !== NEVER_MS);
  // A later trial of the same value starts processes of its own.
  const lastTrials = new Map(trials.map((trial) => [trial.name, trial]));
  return [...lastTrials.values()].flatMap(({ name, toMs, hasSwitched }) => {
    if (stored.some((value) => value.name === name)) return [];
    const { endMs } = rollouts.find((rollout) => rollout.name === name) ?? {};
    // The processes of a restart look like the old ones.
    if (endMs === undefined) return [];
    if (toMs > afterCalm(endMs, ROLLOUT_LEASE_MS + MARGIN_MS, outagesOf("nodes"))) {
      return [`the trial of ${name} has outlived its rollout, which ended at ${endMs}`];
    }
    const starts = programs.filter(
      ({ service, setting }) => CANARY_SERVICES.includes(service) && setting?.NAME === name,
    );
    return starts.flatMap(({ id, member }) => {
      // A canary must end even without the cluster. An instance that has switched keeps its version until it hears of the rollback.
      const limitMs = hasSwitched
        ? afterCalm(toMs, RETURN_MS, outagesOf(member, "nodes", "agent"))
        : afterCalm(toMs, INSTANCE_LEASE_MS + MARGIN_MS, outagesOf(member));
      const { type, atMs } = lastEvents.get(id)!;
      if (type === "ending" && atMs <= limitMs) return [];
      return [
        `${id} has outlived the trial of ${name}, which ended at ${toMs}: it logged "${type}" ${atMs - toMs} ms later`,
      ];
    });
  });
}
