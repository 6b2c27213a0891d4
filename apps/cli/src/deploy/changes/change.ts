// Runs a change for a command: shows its plan, its progress, and its outcome.

import { networkInterfaces } from "node:os";
import type { Client } from "@dister/client";
import type { Change, DeployResult, Plan, RolloutProgress, VerifiedStage } from "@dister/deploy";
import {
  type Application,
  type ChangeSettings,
  type Content,
  type FollowOptions,
  NO_VERSION,
  type OperationOptions,
  outcomeOf,
  type Retry,
  versionText,
  withoutRepeats,
} from "@dister/deploy/internal/browser";
import type { Variables } from "@dister/model/environment";
import { commandLine, formatDuration } from "@dister/model/text";
import { shellCommand, startTree } from "@dister/supervisor/internal/processes";
import { isDisterError } from "@dister/types";
import { clientName } from "../../session/connection.ts";
import type { Session } from "../../session/session.ts";
import { EXIT } from "../../terminal/exit-code.ts";
import { CommandError } from "../../terminal/failure.ts";
import type { Io } from "../../terminal/io.ts";
import { type Reply, warn } from "../../terminal/output.ts";
import { plainLine, printable } from "../../terminal/table.ts";
import { commitLines } from "../project/git-commit.ts";
import { bakeStartLine, policyText } from "../text/bake-text.ts";
import { changeLines, DRY_RUN, followedReply, shownVersion } from "../text/change-text.ts";
import { outcomeText, planText, verdictText } from "../text/rollout-text.ts";
import { strategyLines } from "../text/strategy-text.ts";
import { addressWarnings } from "../text/traffic-text.ts";
import { replyAfterBake } from "./bake-wait.ts";
import { RolloutDisplay } from "./display.ts";

/** The options of all commands that store a decision. */
export interface DecisionFlags {
  readonly file?: string;
  readonly message?: string;
  readonly dryRun?: boolean;
  readonly showValues?: boolean;
}

/** The options of all commands that make a version with a rollout. */
export interface ChangeFlags extends DecisionFlags, ChangeSettings {
  readonly force?: boolean;
  readonly skipReleaseCommand?: boolean;
  readonly rerunReleaseCommand?: boolean;
  readonly verify?: string | undefined;
  readonly wait?: boolean;
  /** A purge follows the change, and ends its bake, unless that is the bake of a release. */
  readonly purge?: boolean;
  /** The command that makes the change again; see {@link repeatedCommand}. */
  readonly command?: string | undefined;
}

interface Watching extends Disposable {
  readonly display: RolloutDisplay;
  readonly options: OperationOptions & FollowOptions & { readonly signal: AbortSignal };
}

/** Milliseconds between SIGTERM and SIGKILL for a verification that is no longer needed. */
const VERIFY_GRACE_MS = 2_000;

/** Returns the name under which others see who has made a change. */
export function authorOf({ env }: Io): string {
  return clientName(env["SUDO_USER"] || env["USER"] || env["USERNAME"] || "dister");
}

/** Runs work with a client that keeps its connection through an election, and prints the result. */
export function showDecided(session: Session, work: (client: Client) => Promise<Reply>): Promise<void> {
  const run = async ({ client }: { readonly client: Client }): Promise<number> => {
    const reply = await work(client);
    session.show(reply);
    return reply.exitCode ?? EXIT.done;
  };
  return session.run(run, { client: { transport: "websocket", retries: undefined, name: authorOf(session.io) } });
}

/**
 * Returns what every operation of `@dister/deploy` gets from a command: the options that show its progress, and a signal that
 * aborts at SIGINT and SIGTERM. Dispose of it to stop listening.
 */
export function watching({ io, json }: Session, { message, dryRun }: DecisionFlags): Watching {
  const display = new RolloutDisplay(io, json ? io.stderr : io.stdout);
  const ending = new AbortController();
  const onWait = (reason: string) => display.note([reason]);
  const onFollowing = display.showFollowing.bind(display);
  return {
    display,
    options: { author: authorOf(io), message, dryRun, signal: ending.signal, onWait, onFollowing },
    [Symbol.dispose]: io.onSignal(() => ending.abort()),
  };
}

/** Prints the first line of a plan. */
export function showCluster(session: Session): void {
  if (!session.json) session.io.stdout.write(`${printable(`cluster: ${session.clusterText()}`)}\n`);
}

/** Prints how two versions differ. With `--json`, the result contains that instead. */
export function showChanges(before: Content, after: Content, flags: DecisionFlags, { io, json }: Session): void {
  if (json) return;
  const lines = [...changeLines(before, after, flags), ...commitLines({ before, after }, flags.file ?? ".", io)];
  if (lines.length > 0) io.stdout.write(`${lines.join("\n")}\n\n`);
}

/**
 * Returns the command line of a `deploy` or a `restart` with the options that affect its rollout, apart from `--expect`. Returns
 * undefined if an option is a shell command, which can contain secrets.
 */
export function repeatedCommand(
  [name, ...args]: readonly [string, ...string[]],
  flags: ChangeFlags & { readonly file?: string },
): string | undefined {
  const { verify: verification, file, message, soak, wait } = flags;
  if (verification !== undefined || file === "-") return undefined;
  return commandLine(name, ...args, {
    file,
    message,
    soak: soak === undefined ? undefined : formatDuration(soak),
    wait,
  });
}

export async function runChange(
  client: Client,
  { isRestart, ...change }: Change & { readonly isRestart?: boolean },
  flags: ChangeFlags,
  session: Session,
): Promise<Reply> {
  const { deploy, restart, RolloutError } = await import("@dister/deploy");
  const { io } = session;
  const { service } = change;
  using watch = watching(session, flags);
  const { display } = watch;
  let planned: Plan | undefined;
  let hasWarned = false;
  let verifying: Promise<unknown> = Promise.resolve();
  const runVerify = (stage: VerifiedStage) =>
    (verifying = verify(flags.verify!, stage, { io, display, masked: planned!.version.variables }));
  const options = {
    ...watch.options,
    soak: flags.soak,
    expect: flags.expect,
    force: flags.force,
    releaseCommand: flags.skipReleaseCommand
      ? ("skip" as const)
      : flags.rerunReleaseCommand
        ? ("rerun" as const)
        : undefined,
    verify: flags.verify === undefined ? undefined : runVerify,
    onProgress(progress: RolloutProgress) {
      const warnings = hasWarned ? [] : addressWarnings(service, progress.instances);
      hasWarned ||= warnings.length > 0;
      if (warnings.length > 0) display.note(warnings);
      display.show(progress);
    },
    onPlan(plan: Plan) {
      planned = plan;
      showCluster(session);
      for (const warning of [...plan.warnings, ...idleOptionWarnings(plan, flags)]) warn(io, warning);
      showChanges(plan.before ?? NO_VERSION, plan.version, flags, session);
      if (!session.json && plan.version !== (plan.before ?? NO_VERSION))
        io.stdout.write(`${[...creationLines(plan), ...strategyLines(plan), policyText(plan)].join("\n")}\n\n`);
    },
  };
  const retryOf = ({ version }: Plan): Retry => ({
    command: flags.command,
    expect: flags.expect ?? version.settings.expect,
  });
  try {
    const result = await (isRestart ? restart(client, service, options) : deploy(client, change, options));
    const { status, plan } = result;
    const reply = replyTo(result, flags);
    if (!flags.wait || reply.exitCode || status === "planned") return reply;
    display.conclude(reply.text);
    const onBake = (application: Application): void => {
      // The outcome of a rollout has announced its bake.
      if (status !== "done") display.note([`waiting until the bake of ${versionText(plan.version)} has ended`]);
      display.showBake(application);
    };
    const ended = { plan, data: reply.data as object, retry: retryOf(plan) };
    return await replyAfterBake(client, ended, { ...watch.options, onBake });
  } catch (error) {
    if (error instanceof RolloutError) {
      const { rollout, following } = error;
      return {
        data: { service, ...rollout, following },
        text: `\n${outcomeText(service, rollout, { following, retry: retryOf(planned!) })}`,
        hasStates: true,
        exitCode: rollout.status === "failed" ? EXIT.rolloutFailed : EXIT.rolloutAborted,
        failure: { code: error.code, message: verdictText(service, rollout) },
      };
    }
    if (isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME"))
      throw new CommandError(error.code, `${error.message}; run "${commandLine("history", service)}"`, EXIT.unknown);
    if (options.signal.aborted && !isDisterError(error))
      throw new CommandError("DISTER_ERR_ROLLOUT", "aborted before the first stage", EXIT.rolloutAborted);
    throw error;
  } finally {
    await verifying.catch(() => undefined);
  }
}

/** Points out a name that may be mistyped. That is no error, because variables can be set before the first deploy. */
function creationLines({ service, before, stages }: Plan): string[] {
  const isNew = before === undefined && stages.length === 0;
  return isNew ? [`${service} has no version yet, so this change creates the application.`] : [];
}

/** Names the options that were given, but have nothing to act on in this plan. */
function idleOptionWarnings({ version, before = NO_VERSION, stages, bake }: Plan, flags: ChangeFlags): string[] {
  const isUnchanged = version === before;
  if (!isUnchanged && !flags.force && stages.length > 0) return [];
  const idle = isUnchanged
    ? (["force", "verify", "soak", "expect", "message"] as const)
    : (["soak", ...(bake === undefined ? ["expect" as const] : [])] as const);
  const reason = isUnchanged ? "nothing changes" : "the version is stored untried";
  // A soak of 0 asks for nothing.
  return idle.filter((name) => flags[name]).map((name) => `--${name} has no effect, because ${reason}`);
}

function replyTo({ status, plan, rollout, following }: DeployResult, { wait = false, purge }: ChangeFlags): Reply {
  const { service, version, changes, stages, bake } = plan;
  const data = { service, status, version: shownVersion(version), changes, bake };
  const name = versionText(version);
  if (rollout !== undefined && outcomeOf(following) === "behind")
    return followedReply(
      { ...data, ...rollout },
      `${name} of ${service} is stored, and the skipped instances were awaited`,
      following!,
    );
  if (rollout !== undefined) {
    const next = purge && !wait && bake?.continuesAgainst === undefined ? undefined : bakeStartLine(plan, rollout);
    const text = ["", outcomeText(service, rollout), ...(next === undefined ? [] : [next])].join("\n");
    return { data: { ...data, ...rollout }, text, hasStates: true };
  }
  if (following === undefined) {
    const way =
      version === (plan.before ?? NO_VERSION) ? "Nothing would change." : "The version would be stored untried.";
    const job = plan.runsReleaseCommand ? "The release command would run.\n" : "";
    return { data: { ...data, stages }, text: `${job}${stages.length > 0 ? planText(plan) : way}\n${DRY_RUN}` };
  }
  const decided =
    status === "unchanged"
      ? `unchanged: ${service} already has this as ${name}`
      : `stored ${name} of ${service} without trying it`;
  const reply = followedReply(data, decided, following);
  const isPending = plan.runsReleaseCommand && stages.length === 0 && following.followed.length === 0;
  const pending = `\nIts release command runs on the first machine that starts, as with "${commandLine("run --install", service)}".`;
  return isPending ? { ...reply, text: reply.text + pending } : reply;
}

/** Runs the command of `--verify` once. Its output is shown only if it fails, because it runs every few seconds. */
async function verify(
  command: string,
  { stage, instances, signal }: VerifiedStage,
  { io, display, masked }: { readonly io: Io; readonly masked: Variables; readonly display: RolloutDisplay },
): Promise<void> {
  // Leave out instances that listen on the loopback address of another machine. From here, that address would reach a different
  // program.
  const own = Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address));
  const reachable = instances.filter(({ local }) => local === undefined || own.includes(local));
  const others = instances.filter((one) => !reachable.includes(one)).map(({ name }) => name);
  if (others.length > 0)
    display.note([
      `warning: DISTER_INSTANCES does not list ${others.join(", ")}, because only their own machines can reach them`,
    ]);
  const addresses = reachable.map(({ address }) => address).join(" ");
  const env = { ...io.env, DISTER_STAGE: String(stage), DISTER_INSTANCES: addresses };
  const options = { env, stdin: "ignore", output: "capture", graceMs: VERIFY_GRACE_MS } as const;
  const { CapturedOutput } = await import("@dister/supervisor/internal");
  const tree = await startTree(shellCommand(command), options);
  const output = new CapturedOutput(tree, { mark: "verify", sinks: undefined, variables: masked });
  const stop = (): void => void tree.stop();
  signal.addEventListener("abort", stop);
  if (signal.aborted) stop();
  const [code] = await Promise.all([tree.ended, output.exited]);
  signal.removeEventListener("abort", stop);
  if (code === 0) return;
  display.note(withoutRepeats(output.lastLines()).map((line) => `verify: ${plainLine(line)}`));
  // Do not quote the command, because it can contain secrets, and this message is stored with the rollout.
  throw new Error(`its command exited with code ${code}`);
}
