// Makes a new version: tries it with a rollout, and stores it if it passes.

import { releasePart } from "@dister/model/deploys";
import { commandLine } from "@dister/model/text";
import { DisterError, isDisterError } from "@dister/types";
import {
  type Application,
  checkApplication,
  type DeployClient,
  readApplication,
  releaseJobOf,
} from "../records/application.ts";
import type { BakePolicy } from "../records/policy.ts";
import { assertAgreement, namesText } from "../records/problems.ts";
import { jobText } from "../records/release-job.ts";
import { problemText } from "../records/report.ts";
import type { Rollout, Stage } from "../records/rollout.ts";
import { type Changes, changesBetween, NO_VERSION, type Version, versionText } from "../records/version.ts";
import { continuedBake, type NextBake } from "../rollout/continued-bake.ts";
import { awaitConvergence, type Following, type FollowOptions } from "../rollout/convergence.ts";
import { RolloutDriver, type RolloutOptions } from "../rollout/driver.ts";
import { Context, isOutage, notFound, type OperationOptions, refused } from "../rollout/operation.ts";
import {
  activeInstances,
  forcedRules,
  isOutdated,
  previewStages,
  type RolloutRules,
  rulesFor,
  servingTypes,
  timeLimitsOf,
  totalSoakMs,
} from "../rollout/plan.ts";
import { needsRecreate, type Replacement, replacementsOf } from "../rollout/strategies.ts";
import {
  closeRollout,
  headWith,
  holdFor,
  type JobWrites,
  nextVersionNumber,
  type Stored,
  storeHead,
  unchanged,
} from "../rollout/writes.ts";
import {
  type ChangeSettings,
  pickSettings,
  processSettings,
  type Settings,
  settingsProblem,
  valueProblem,
} from "../settings/settings.ts";
import { CHANGE_SETTINGS } from "../settings/table.ts";
import { checkCode, draft } from "./draft.ts";
import { readSettled } from "./ready.ts";
import { planJob, type ReleaseCommandOptions } from "./release-command.ts";
import { checkEdits, editedVariables, type VariableEdits } from "./variables.ts";

/** What a new version changes. Everything else stays as it is stored. */
export interface Change extends VariableEdits {
  readonly service: string;
  /** The name of the code, such as a Git tag. */
  readonly release?: string | undefined;
  /** The full hash of the commit that `release` stands for, which becomes `$COMMIT`. A `fetch` that uses that variable needs it. */
  readonly commit?: string | undefined;
  /** The first line of that commit's message, for the history. */
  readonly commitSubject?: string | undefined;
  /** Replaces all stored settings. `parseDeployFile` of `@dister/deploy/file` reads them from a dister.yaml. */
  readonly settings?: Settings | undefined;
}

/** The settings among these options replace the stored ones for this rollout only. Durations are in milliseconds. */
export interface DeployOptions
  extends OperationOptions,
    ChangeSettings,
    RolloutOptions,
    ReleaseCommandOptions,
    FollowOptions {
  /** Stores the version as soon as its release command has succeeded, without a canary, an old process afterwards, or a bake. Nothing rolls it back then. */
  readonly force?: boolean | undefined;
  /** Called before anything is changed. If it throws, nothing is. */
  readonly onPlan?: ((plan: Plan) => void) | undefined;
}

/** What a change would do. */
export interface Plan {
  readonly service: string;
  /** The current version; undefined before the first. */
  readonly before: Version | undefined;
  readonly version: Version;
  readonly changes: Changes;
  /** The stages with the instances that each would add. Empty if the version is stored without a rollout, or nothing changes. */
  readonly stages: readonly Stage[];
  /** The time that the stages wait in all, in milliseconds, unless an anomaly extends it. */
  readonly soakMs: number;
  /** True if the release command runs. Without stages, it runs on the first machine that reports, and all others wait for it. */
  readonly runsReleaseCommand: boolean;
  /** How the machines replace the processes of each type. */
  readonly replacements: Readonly<Record<string, Replacement>>;
  /** True if the version brings new code with `recreate`. It is stored after its fetch, and stays even if it fails. */
  readonly isRecreate: boolean;
  /** What happens after the promotion. Absent if the rollout has no canaries, and no earlier bake goes on. */
  readonly bake?: PlannedBake | undefined;
  readonly warnings: readonly string[];
}

export interface PlannedBake extends Pick<BakePolicy, "mode" | "isFormerFinal"> {
  /** Why the mode is `warn` and not `rollback`. */
  readonly reason?: string | undefined;
  /** Present if the running bake goes on: the name of the version with which it compares, such as `v17 (#11)`. */
  readonly continuesAgainst?: string | undefined;
}

/** How a change has ended, unless it has failed. */
export interface DeployResult {
  /**
   * - `done`: the version has passed its rollout, and is stored.
   * - `stored`: it is stored untried, because of `force`, or because the application has no instance.
   * - `unchanged`: the current version already has this content.
   * - `planned`: this was a dry run.
   */
  readonly status: "done" | "stored" | "unchanged" | "planned";
  readonly plan: Plan;
  readonly rollout?: Rollout | undefined;
  /** For `stored` and `unchanged`: which instances run the version. For `done`: the same for those that the rollout has skipped. Check `behind`, which is no error. */
  readonly following?: Following | undefined;
}

/** The error of a rollout that has not passed. Its version is stored only if `rollout.isKept`. Its code is `DISTER_ERR_ROLLOUT`. */
export class RolloutError extends DisterError {
  readonly rollout: Rollout;
  /** Which instances have returned to the stored version. Those in `behind` may still run the change. */
  readonly following: Following;

  constructor(service: string, rollout: Rollout, following: Following) {
    const { instance, reason = "no reason is known" } = rollout.failure ?? {};
    super("DISTER_ERR_ROLLOUT", {
      service,
      status: rollout.status,
      reason: instance ? `${instance}: ${reason}` : reason,
    });
    this.rollout = rollout;
    this.following = following;
  }
}

/** The most characters of a version as JSON. The head contains two versions, and a report can contain a head. */
const VERSION_CHARS_MAX = 131_072;
/** How long a rollout that its caller has aborted still waits to see the instances return, in milliseconds. */
const ABORT_WAIT_MS = 2_000;
const JOB_POLL_MS = 1_000;

/**
 * Changes the release, the settings, or the variables of an application. The new version is tried on more and more instances, and
 * is stored once all have stayed healthy. An outage of up to two minutes only pauses it.
 * @throws RolloutError if the version has not passed. The instances have then returned, unless `recreate` has stored it.
 * @throws DisterError with a code of the section "Deploys" in docs/reference/errors.md, if the change is refused;
 * `DISTER_ERR_SERVICE_NOT_FOUND` for a release of an unknown application without settings; `DISTER_ERR_UNKNOWN_OUTCOME` if the
 * version may or may not be stored; and the errors of the client.
 */
export async function deploy(client: DeployClient, change: Change, options: DeployOptions = {}): Promise<DeployResult> {
  const { release, settings } = change;
  checkCode(change);
  const wrongSetting = settings === undefined ? undefined : settingsProblem(settings);
  if (wrongSetting !== undefined) throw refused(`settings.${wrongSetting.path.join(".")}: ${wrongSetting.message}`);
  checkEdits(change);
  return await makeVersion(client, { ...change, kind: (release ?? settings) ? "deploy" : "env" }, options);
}

/** Replaces all processes of an application with a rollout. Otherwise like {@link deploy}. */
export async function restart(
  client: DeployClient,
  service: string,
  options: DeployOptions = {},
): Promise<DeployResult> {
  return await makeVersion(client, { service, kind: "restart" }, options);
}

/**
 * Reads an application for a caller that prepares a change from it. Like {@link deploy}, it waits through an outage of up to two
 * minutes.
 * @throws the errors of the client; at once if no node can be reached.
 */
export async function readForChange(
  client: DeployClient,
  service: string,
  options: OperationOptions = {},
): Promise<Application> {
  return await firstRead(new Context(client, service, options));
}

type Request = Change & Pick<Version, "kind">;

/** A change that is ready to be made. Without `rules`, it needs no rollout. */
interface Planned {
  readonly stored: Stored;
  readonly plan: Plan;
  readonly job: JobWrites;
  /** The running bake, as it goes on with the version. */
  readonly bake: NextBake | undefined;
  readonly rules?: RolloutRules;
}

async function makeVersion(client: DeployClient, request: Request, options: DeployOptions): Promise<DeployResult> {
  checkApplication(request.service);
  const context = new Context(client, request.service, options);
  const wrong = valueProblem(CHANGE_SETTINGS, options);
  if (wrong !== undefined) throw refused(wrong.message);
  if (options.force && options.verify !== undefined)
    throw refused("--force stores the version untried, so --verify would not run. Leave out one of the two");
  await firstRead(context);
  for (let awaitedJob: string | undefined; ;) {
    const stored = await readSettled(context, options);
    assertAgreement(stored);
    const planned = await planChange(context, { stored, request }, options);
    const { plan, rules } = planned;
    const earlier = releaseJobOf(stored);
    if (plan.runsReleaseCommand && earlier?.status === "running" && !options.dryRun) {
      if (earlier.id !== awaitedJob) context.onWait(`waiting, because ${jobText(earlier)}`);
      awaitedJob = earlier.id;
      await context.pause(JOB_POLL_MS);
      continue;
    }
    options.onPlan?.(plan);
    if (options.dryRun) return { status: "planned", plan };
    const result = await (rules ? tryOut(context, { ...planned, rules }, options) : store(context, planned, options));
    if (result !== undefined) return result;
  }
}

async function firstRead(context: Context): Promise<Application> {
  const { client, service, signal } = context;
  const read = () => readApplication(client, service, { signal });
  return await read().catch((error: unknown) => {
    // If no node answers at all, the address is probably wrong, and waiting would only hide that.
    if (!isOutage(error) || isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE")) throw error;
    return context.persist(read);
  });
}

async function planChange(
  context: Context,
  { stored, request }: { readonly stored: Stored; readonly request: Request },
  options: DeployOptions,
): Promise<Planned> {
  const { service, head, instances, versions } = stored;
  const before = head?.current;
  assertHasSubject(stored, request, options);
  const current = before ?? NO_VERSION;
  const earlier = versions.filter(({ number }) => number < current.number).reverse();
  const { variables, warnings } = await context.persist(() => editedVariables(context, [current, ...earlier], request));
  const runId = context.newId();
  const { releaseCommand, force, verify } = options;
  const flags = { releaseCommand, isForced: force === true, hasVerification: verify !== undefined };
  const { kind, content, isUnchanged } = draft(stored, { ...request, ...flags, variables }, runId);
  const drafted: Version = { number: nextVersionNumber(stored), kind, runId, ...content, ...context.stamp };
  if (JSON.stringify(drafted).length > VERSION_CHARS_MAX)
    throw refused(`the variables and settings of a version can have at most ${VERSION_CHARS_MAX} characters in all`);
  const isRecreate = !isUnchanged && needsRecreate(stored, drafted);
  const version = isUnchanged ? current : { ...drafted, generation: isRecreate ? drafted.number : current.generation };
  const changes = changesBetween(current, version);
  const job = planJob(context, { application: stored, version, isDeploy: request.kind === "deploy" }, options);
  const bake =
    isUnchanged || isRecreate
      ? undefined
      : continuedBake(stored, version, { expect: options.expect, hasJob: job.runs, newId: `${version.runId}-target` });
  const plan = {
    service,
    before,
    version,
    changes,
    stages: [],
    soakMs: 0,
    replacements: replacementsOf(instances, version.settings),
    isRecreate,
    bake: bake && { mode: bake.policy.mode, continuesAgainst: versionText(bake.target!) },
    runsReleaseCommand: job.runs,
    warnings: [...warnings, ...planWarnings(stored, version, changes)],
  };
  const planned = { stored, job, bake, plan };
  return isUnchanged ? planned : withRollout(planned, options);
}

/** @throws DisterError if a change would succeed although it has nothing to act on. */
function assertHasSubject(stored: Stored, { kind, settings, variables = {} }: Request, options: DeployOptions): void {
  const { service, head, instances, others, isHeld } = stored;
  const canCreate =
    settings !== undefined || (kind === "env" && Object.values(variables).some((one) => one !== undefined));
  if (head === undefined && instances.length === 0 && !canCreate) {
    // A pipeline with a mistyped name must fail.
    const message = `${service} has neither a version nor an instance of dister run. Check the name, or deploy it with a dister.yaml`;
    throw notFound(service, message);
  }
  if (options.force || others.length > 0) return;
  if (options.verify !== undefined && instances.length === 0) {
    const message = `no instance of ${service} is running, so --verify cannot run. To store the change untried, leave that option out`;
    throw refused(message, "DISTER_ERR_INSTANCE_ABSENT");
  }
  // A restart also repeats a release command or a start that has failed.
  if (kind === "restart" && !isHeld && instances.every((one) => one.report?.count === 0 && !isOutdated(one))) {
    const message = `${service} has no process to restart; see "${commandLine("ps", service)}"`;
    throw refused(message, "DISTER_ERR_NOTHING_TO_DO");
  }
}

/** Adds the rules and the stages of a rollout, unless the version is stored untried. */
function withRollout(planned: Planned, options: DeployOptions): Planned {
  const { stored, job, plan } = planned;
  const { instances, others } = stored;
  const { version, before } = plan;
  if (options.force && (job.runs || plan.isRecreate) && activeInstances(instances).length > 0) {
    const rules = forcedRules(version, job.runs);
    return { ...planned, rules, plan: { ...plan, stages: previewStages(rules, instances) } };
  }
  if (options.force || instances.length + others.length === 0) return planned;
  if (plan.isRecreate) assertCanStop(stored);
  assertCanTry(stored, version);
  const given = {
    ...pickSettings(CHANGE_SETTINGS, options),
    hasVerification: options.verify !== undefined,
    hasJob: job.runs,
  };
  const { previous } = headWith(stored, version, version.runId);
  const rules = rulesFor({ version, before, previous }, given, instances);
  const stages = previewStages(rules, instances);
  const policy = stages.some(({ step }) => step === "compare") ? rules.policy : undefined;
  const bake =
    plan.bake ?? (policy && { mode: policy.mode, isFormerFinal: policy.isFormerFinal, reason: rules.warnReason });
  return { ...planned, rules, plan: { ...plan, stages, soakMs: totalSoakMs(rules, stages), bake } };
}

/** @throws DisterError if a rollout would pass although it has not shown that the site still works. */
function assertCanTry({ service, instances, others }: Stored, { settings }: Version): void {
  const active = activeInstances(instances);
  const untried = servingTypes(instances).find((type) => !active.some((instance) => instance.type === type));
  if (active.length === 0 || untried !== undefined) {
    const concerned = instances.filter(({ type }) => active.length === 0 || type === untried);
    const states = [
      ...concerned.map(({ name, state }) => `${name} is ${state}`),
      ...others.map((name) => `${name} is not under dister run`),
    ];
    const subject = active.length === 0 ? service : `the process type ${untried}`;
    const list = namesText(states.map((name) => ({ name })));
    const message = `no instance of ${subject} can try the change: ${list}. To store it untried, add --force`;
    throw refused(message, "DISTER_ERR_INSTANCE_ABSENT");
  }
  const followers = active.filter(({ report }) => !report!.overrides.includes("command"));
  const dropped = servingTypes(followers).find((type) => processSettings(settings, type) === undefined);
  if (dropped !== undefined) {
    const scale = `${commandLine("scale", service)} ${dropped}=0`;
    const message = `the new settings lack the process type ${dropped}, so its port would close. If you want that, first run "${scale}"`;
    throw refused(message, "DISTER_ERR_STILL_RUNNING");
  }
}

/** @throws DisterError if an instance could not confirm that it has stopped the old code for good. */
function assertCanStop({ service, instances }: Stored): void {
  const silent = instances.filter(({ report }) => report === undefined);
  if (silent.length > 0) {
    const message = `${service} is absent on ${namesText(silent)}, so recreate cannot stop the old code there. If you know that it does not run, add --force`;
    throw refused(message, "DISTER_ERR_INSTANCE_ABSENT");
  }
  const unsaved = instances.filter(({ report }) => problemText(report, "unsaved") !== undefined);
  if (unsaved.length > 0) {
    const message = `${service} cannot save its state on ${namesText(unsaved)}, so a reboot could start the old code there. Mend that first`;
    throw refused(message, "DISTER_ERR_DISK");
  }
}

function planWarnings({ instances, others, head, counts }: Stored, { settings }: Version, changes: Changes): string[] {
  const overriding = instances.filter(({ report }) => report?.overrides.length);
  const lists = new Set(overriding.map(({ report }) => report!.overrides.join(", ")));
  const warnings = [...lists].map((list) => {
    const names = namesText(overriding.filter(({ report }) => report!.overrides.join(", ") === list));
    return `the command line of dister run on ${names} overrides these settings: ${list}`;
  });
  const nowhere = Object.keys(settings.processes).filter((type) => !instances.some((one) => one.type === type));
  if (instances.length > 0 && nowhere.length > 0)
    warnings.push(`no machine runs the process type ${nowhere.join(", ")}`);
  const idle = Object.keys(settings.processes).filter((type) => counts[type] === 0);
  if (idle.length > 0) warnings.push(`no process tries the change for ${idle.join(", ")}, which is scaled to 0`);
  const added = settings.shared?.filter((path) => !head?.current.settings.shared?.includes(path)) ?? [];
  if (instances.length > 0 && head?.current.release !== undefined && added.length > 0)
    warnings.push(`if the old release has data in ${added.join(", ")}, move it to the shared directory yourself`);
  if (others.length > 0)
    warnings.push(
      `the change does not reach ${namesText(others.map((name) => ({ name })))}, which dister run has not registered`,
    );
  const mayUseRelease =
    releasePart(settings.cwd ?? "") || overriding.some(({ report }) => report!.overrides.includes("cwd"));
  if (changes.release !== undefined && !mayUseRelease)
    warnings.push(
      "cwd does not contain $RELEASE, so only that variable changes, and the code stays in the same directory",
    );
  return warnings;
}

/** Returns undefined if the application has changed since it was read. */
async function store(
  context: Context,
  { stored, plan, job, bake }: Planned,
  options: DeployOptions,
): Promise<DeployResult | undefined> {
  const { version, before = NO_VERSION } = plan;
  const isNew = version !== before;
  const operations = isNew
    ? [
        ...closeRollout(stored, "", version.at),
        ...storeHead(stored, headWith(stored, version, context.newId()), bake),
        ...job.operations,
        ...holdFor(stored, version, job),
      ]
    : job.operations;
  if (operations.length > 0 && (await context.write([...unchanged(stored), ...job.compare], operations)) === undefined)
    return undefined;
  return {
    status: isNew ? "stored" : "unchanged",
    plan,
    following: await convergenceOf(context, { stored, plan }, options),
  };
}

function convergenceOf(context: Context, { stored, plan }: Pick<Planned, "stored" | "plan">, options: DeployOptions) {
  const { runId, settings } = plan.version;
  const goal = { runId, expected: stored.instances.map(({ name }) => name) };
  return awaitConvergence(context, goal, { ...options, ...timeLimitsOf(settings) });
}

/** Returns undefined if the application has changed since it was read. */
async function tryOut(
  context: Context,
  { stored, plan, job, rules, bake }: Required<Planned>,
  options: DeployOptions,
): Promise<DeployResult | undefined> {
  const { client, service, clock } = context;
  const driver = new RolloutDriver(context, { stored, version: plan.version, rules, job, bake }, options);
  const rollout = await driver.run();
  if (rollout === undefined) return undefined;
  if (rollout.status === "done" && rules.isForced)
    return { status: "stored", plan, following: await convergenceOf(context, { stored, plan }, options) };
  if (rollout.status === "done") {
    const goal = { runId: rollout.runId, names: driver.skipped };
    const following =
      goal.names.length > 0 ? await awaitConvergence(context, goal, { ...options, ...rules }) : undefined;
    return { status: "done", plan, rollout, following };
  }
  if (rollout.isKept) throw new RolloutError(service, rollout, { followed: [], waiting: [], behind: [] });
  // After an abort by the caller, or without the cluster, look only briefly.
  const brief = new AbortController();
  const isBrief = options.signal?.aborted || rollout.status === "interrupted";
  const timer = isBrief ? clock.setTimer(ABORT_WAIT_MS, () => brief.abort()) : undefined;
  const watching = isBrief ? new Context(client, service, { clock, rng: options.rng, signal: brief.signal }) : context;
  const goal = { runId: plan.version.runId, returning: driver.involved };
  const following = await awaitConvergence(watching, goal, { ...rules, onFollowing: options.onFollowing });
  timer?.cancel();
  throw new RolloutError(service, rollout, following);
}
