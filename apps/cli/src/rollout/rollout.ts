// Runs a rollout for a command: shows the change, the progress, and the outcome.

import { networkInterfaces } from "node:os";
import type {
  Client,
  KvRecord,
  Rollout,
  RolloutChange,
  RolloutOptions,
  RolloutProgress,
  Service,
  Value,
  VerifiedStage,
} from "@dister/client";
import {
  changedNameLines,
  configReports,
  ENVIRONMENT_MARK,
  environmentChanges,
  isEnvironment,
  parseEnvironment,
  RELEASE_VARIABLE,
  reportsPrefix,
  servicesFollowing,
  type Variables,
  variableProblem,
} from "@dister/model";
import { shellCommand, startTree } from "@dister/supervisor/processes";
import { isDisterError } from "@dister/types";
import { coloredDifference, differenceText } from "../kv/difference.ts";
import { readValue } from "../kv/value.ts";
import { assertStaysSealed } from "../secrets/sealed-edits.ts";
import { clientName } from "../session/connection.ts";
import { repeatable } from "../session/repeatable.ts";
import type { Session } from "../session/session.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError, refused, usageError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { type Reply, warn } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import { RolloutDisplay } from "./display.ts";
import { outcomeText, plainLine, planText, statusText, verdictText } from "./rollout-text.ts";

/** The options of all commands that run a rollout. Durations are in milliseconds. */
export interface RolloutFlags
  extends Pick<RolloutOptions, "stages" | "canary" | "minRequests" | "maxSlowdown" | "failOn" | "message"> {
  readonly soak?: number;
  readonly verify?: string;
  readonly stageTimeout?: number;
  readonly replyTimeout?: number;
  readonly showValues?: boolean;
  readonly purge?: boolean;
  readonly dryRun?: boolean;
  /** The variables whose values are masked in the output of `verify`. Commands set this field; it is not a command-line option. */
  readonly masked?: Variables | undefined;
}

/** A new value for a key. */
interface KeyChange extends RolloutFlags {
  /** The service in whose history the rollout is recorded. By default, it is a service that reads the key. */
  readonly service?: string;
  readonly key: string;
  readonly value: string;
  /** The stored record that the new value is based on. The rollout fails if the key has been written since. */
  readonly stored: KvRecord | undefined;
  /**
   * True if the command treats the key's value as a list of environment variables. In that case, the value is written without a
   * rollout if no instance is running.
   */
  readonly isEnvironment?: boolean;
}

export const DRY_RUN = "Dry run: nothing was changed.";

const EXIT_CODES = {
  running: EXIT.unknown,
  done: EXIT.done,
  failed: EXIT.rolloutFailed,
  conflict: EXIT.conflict,
  aborted: EXIT.rolloutAborted,
  interrupted: EXIT.rolloutAborted,
} as const;
/** Milliseconds between SIGTERM and SIGKILL for a verification that is no longer needed. */
const VERIFY_GRACE_MS = 2_000;

/**
 * Runs work with a client that keeps retrying through outages. The client is named after the user, so that others see who started
 * the rollout.
 */
export async function withRolloutClient(session: Session, work: (client: Client) => Promise<Reply>): Promise<Reply> {
  const { USER, USERNAME } = session.io.env;
  const name = clientName(USER || USERNAME || "dister");
  let reply!: Reply;
  await session.run(
    async ({ client }) => {
      reply = await work(client);
      return reply.exitCode ?? EXIT.done;
    },
    { client: { transport: "websocket", retries: undefined, name } },
  );
  return reply;
}

/** Shows the change of a key, and rolls it out. */
export async function rollOut(client: Client, request: KeyChange, session: Session): Promise<Reply> {
  const { key, stored, message } = request;
  assertStaysSealed(key, stored?.value, request.value);
  const services = await client.services.listReadable({ consistency: "linearizable" });
  const { service, instances } = participantsOf(request, services);
  const hasVariables = request.isEnvironment === true || instances.some(({ report }) => report !== undefined);
  const value = hasVariables ? marked(request, session.io) : request.value;
  const problem =
    hasVariables && variableProblem(RELEASE_VARIABLE, variablesIn(request.value, "the new value")[RELEASE_VARIABLE]);
  if (problem) throw usageError(problem);
  const isStored = value === (stored?.value ?? "");
  // An unchanged value is rolled out again if an instance does not run it, so that CI does not report a false success.
  if (isStored && instances.length > 0 && runStoredValue(instances, stored, await client.rollouts.get(service))) {
    return { data: { service, key, status: "unchanged" }, text: printable(`unchanged: ${key} already has this value`) };
  }
  const shown = showChange({ ...request, value, isEnvironment: hasVariables }, session);
  const ifModifyIndex = stored?.modifyIndex ?? 0;
  if (instances.length > 0 || !request.isEnvironment) {
    const masked = shown.changes && parseEnvironment(value).variables;
    const reply = await runChange(
      client,
      { ...request, masked, change: { service, key, value }, ifModifyIndex },
      session,
    );
    return { ...reply, data: { ...(reply.data as object), ...shown } };
  }
  if (request.dryRun) return { data: { service, key, ...shown }, text: `${DRY_RUN} No instance is running.` };
  if (!isStored) await repeatable(client.kv.set(key, value, { ifModifyIndex, message, flags: stored?.flags }));
  return writtenReply({ service, key, ...shown });
}

/** Runs a rollout or a restart, or only plans it. */
export async function runChange(
  client: Client,
  {
    change,
    ifModifyIndex,
    ...flags
  }: RolloutFlags & { readonly change: RolloutChange; readonly ifModifyIndex?: number },
  session: Session,
): Promise<Reply> {
  const start = (options: RolloutOptions) => client.rollouts.run(change, { ...options, ifModifyIndex });
  if (!flags.dryRun) return (await watchRollout(start, { ...flags, service: change.service }, session))!;
  const plan = await client.rollouts.plan(change, optionsOf(flags));
  return { data: plan, text: `${planText(plan, flags.soak!)}\n${DRY_RUN}` };
}

/**
 * Prints the change of a key, and returns it as data for `--json`. The values of an environment are left out unless the user asks
 * for them.
 */
export function showChange(change: KeyChange, { io, json }: Session) {
  const { key, stored, value, showValues } = change;
  const hasVariables = change.isEnvironment || isEnvironment(key, stored?.value, value);
  const [before = {}, after = {}] = [stored?.value ?? "", value].map((text) => parseEnvironment(text).variables);
  const difference = hasVariables && !showValues ? undefined : differenceText(key, stored?.value, value);
  const names = changedNameLines(key, stored?.value, value).map(printable).join("\n");
  const text = difference === undefined ? names : coloredDifference(difference, io.stdout, io.env);
  if (!json && text !== "") io.stdout.write(`${text}\n\n`);
  return { difference, changes: hasVariables ? environmentChanges(before, after) : undefined };
}

export function writtenReply(data: { readonly service: string; readonly key: string }): Reply {
  const text = `stored in ${data.key}, but not tested: no instance of ${data.service} is running`;
  return { data: { ...data, status: "written" }, text: printable(text) };
}

export async function showRollout(client: Client, service: string): Promise<Reply> {
  const rollout = await client.rollouts.get(service);
  if (rollout === undefined) {
    throw new CommandError("DISTER_ERR_KEY_NOT_FOUND", `${service} has had no rollout`, EXIT.notFound);
  }
  const { instances = [] } = (await client.services.get(service)) ?? {};
  const reports = new Map<string, Value>();
  if (instances.some(({ meta }) => configReports(meta).length > 0)) {
    for await (const { key, value } of client.kv.list(reportsPrefix(service))) reports.set(key, value);
  }
  return { data: rollout, text: statusText(rollout, instances, reports), hasStates: true };
}

export async function abortRollout(client: Client, service: string): Promise<Reply> {
  const rollout = await client.rollouts.abort(service);
  return { data: rollout, text: outcomeText(rollout) };
}

/** Shows the progress of the rollout that `start` runs, and returns its outcome. Returns undefined if `start` needed no rollout. */
export async function watchRollout(
  start: (options: RolloutOptions) => Promise<unknown>,
  { service, verify: command, masked = {}, ...flags }: RolloutFlags & { readonly service: string },
  { io, json }: Session,
): Promise<Reply | undefined> {
  const display = new RolloutDisplay(io, json ? io.stderr : io.stdout);
  const ending = new AbortController();
  const endListening = io.onSignal(() => ending.abort());
  let verifying: Promise<unknown> = Promise.resolve();
  let last: RolloutProgress | undefined;
  try {
    await start({
      ...optionsOf(flags),
      signal: ending.signal,
      verify:
        command === undefined ? undefined : (stage) => (verifying = verify(command, stage, { io, display, masked })),
      onProgress(progress) {
        last = progress;
        display.show(progress);
      },
    });
  } catch (error) {
    // If the rollout has ended, its outcome is reported below. Any other error came before the first stage, or leaves the outcome
    // unknown.
    const hasEnded = last !== undefined && last.rollout.status !== "running";
    if (!hasEnded && ending.signal.aborted && !isDisterError(error)) {
      throw new CommandError("DISTER_ERR_ROLLOUT", "aborted before the first stage", EXIT.rolloutAborted);
    }
    if (isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME")) throw unknownOutcome(service, error);
    if (!hasEnded) throw error;
  } finally {
    await verifying.catch(() => undefined);
    endListening();
  }
  if (last === undefined) return undefined;
  const { rollout, returning } = last;
  return {
    data: { ...rollout, returning },
    text: `\n${outcomeText(rollout, returning)}`,
    hasStates: true,
    exitCode: EXIT_CODES[rollout.status],
    ...(rollout.status !== "done" && { failure: { code: "DISTER_ERR_ROLLOUT", message: verdictText(rollout) } }),
  };
}

export async function readText(file: string, io: Io): Promise<string> {
  const value = await readValue(file, io);
  if (typeof value === "string" && value.trim() !== "") return value;
  // Refuse an empty file, because it usually comes from a failed step of a pipeline.
  const problem = typeof value === "string" ? "is empty" : "does not contain text";
  throw usageError(`${file === "-" ? "standard input" : file} ${problem}`);
}

/** Parses the variables of an environment. @param source - the name of the value, for the error if it is invalid. */
export function variablesIn(value: Value, source: string): Variables {
  const { variables, problem } = parseEnvironment(value);
  if (problem === undefined) return variables;
  throw usageError(printable(`${source}: ${problem}`));
}

/**
 * Returns the value with a comment that marks it as an environment, if other commands would not recognize it and so would show
 * its values. JSON cannot contain comments, so the user gets a warning instead.
 */
function marked({ key, value }: KeyChange, io: Io): string {
  if (isEnvironment(key, value)) return value;
  if (!/^\s*[{[]/.test(value)) return `${ENVIRONMENT_MARK}\n${value.trimStart()}`;
  warn(io, `"dister kv ls" and the console show the values of ${key}. To hide them, use a key that ends in /env`);
  return value;
}

function optionsOf(flags: RolloutFlags): RolloutOptions {
  const { stages, canary, minRequests, maxSlowdown, failOn, message } = flags;
  const times = { soakMs: flags.soak, stageTimeoutMs: flags.stageTimeout, replyTimeoutMs: flags.replyTimeout };
  return { stages, canary, minRequests, maxSlowdown, failOn, message, ...times };
}

/** Returns the service that the rollout is recorded for, and the present instances that the change concerns. */
function participantsOf({ key, service: named, isEnvironment }: KeyChange, services: readonly Service[]) {
  const present = services.flatMap(({ name, instances }) =>
    instances
      .filter(({ state }) => state !== "absent")
      .map(({ state, meta }) => ({ name, state, report: configReports(meta).find((report) => report.key === key) })),
  );
  const following = servicesFollowing(key, services);
  const evident = following.length === 1 ? following[0] : following.find((name) => name === key.split("/")[0]);
  // If the named service has no running instance, use another service that reads its environment, such as a worker.
  const isIdle = isEnvironment && !present.some(({ name }) => name === named);
  const service = isIdle ? (following[0] ?? named) : (named ?? evident);
  if (service !== undefined)
    return { service, instances: present.filter(({ name, report }) => name === service || report) };
  const message =
    following.length > 0
      ? `${following.join(" and ")} watch ${key}, and all of them take part in the rollout. Add --service to choose whose history records it`
      : `no running service that this token can read follows ${key} with "dister run". To write a key that programs read in another way, such as with config(), use "dister kv put"`;
  throw refused(message);
}

function runStoredValue(
  instances: ReturnType<typeof participantsOf>["instances"],
  stored: KvRecord | undefined,
  latest: Rollout | undefined,
): boolean {
  if (latest?.status === "running") return false;
  return instances.every(({ state, report }) => {
    if (report === undefined || state === "critical" || state === "unknown") return false;
    const { version, trial, refused } = report;
    // Right after a rollout, an instance still reports the trial that was stored.
    if (trial !== undefined)
      return trial === latest?.id && latest.status === "done" && latest.version === stored?.version;
    return version === stored?.version && (refused === undefined || refused.trial !== undefined);
  });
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
  const others = instances.filter((one) => !reachable.includes(one)).map(({ id }) => id);
  if (others.length > 0)
    display.note([
      `warning: DISTER_INSTANCES does not list ${others.join(", ")}, because only their own machines can reach them`,
    ]);
  const addresses = reachable.map(({ address }) => address).join(" ");
  const env = { ...io.env, DISTER_STAGE: String(stage), DISTER_INSTANCES: addresses };
  const options = { env, stdin: "ignore", output: "capture", graceMs: VERIFY_GRACE_MS } as const;
  const { CapturedOutput } = await import("@dister/supervisor");
  const tree = await startTree(shellCommand(command), options);
  const output = new CapturedOutput(tree, { mark: "verify", sinks: undefined, variables: masked });
  const stop = (): void => void tree.stop();
  signal.addEventListener("abort", stop);
  if (signal.aborted) stop();
  const [code] = await Promise.all([tree.ended, output.exited]);
  signal.removeEventListener("abort", stop);
  if (code === 0) return;
  display.note(output.lastLines().map((line) => `verify: ${plainLine(line)}`));
  // Do not quote the command, because it can contain secrets, and this message is stored with the rollout.
  throw new Error(`its command exited with code ${code}`);
}

function unknownOutcome(service: string, { message }: Error): CommandError {
  return new CommandError(
    "DISTER_ERR_UNKNOWN_OUTCOME",
    `${message}; run "dister rollout status ${service}"`,
    EXIT.unknown,
  );
}
