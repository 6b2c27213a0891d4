import { networkInterfaces } from "node:os";
import type { Client, Rollout, RolloutChange, RolloutOptions, VerifiedStage } from "@dister/client";
import { type ConfigReport, configReports, parseEnvironment } from "@dister/model";
import { shellCommand, startTree } from "@dister/supervisor/processes";
import { isDisterError } from "@dister/types";
import { coloredDifference, differenceText } from "../kv/difference.ts";
import { readValue } from "../kv/value.ts";
import type { Session } from "../session/session.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import { RolloutDisplay } from "./display.ts";
import { outcomeText, planText, statusText } from "./rollout-text.ts";

/** The arguments and options of `rollout` and `service restart`. Durations are in milliseconds. */
export interface RolloutRequest {
  readonly service: string;
  /** Both are absent for a restart. */
  readonly key?: string;
  readonly file?: string;
  readonly stages?: readonly string[];
  readonly soak: number;
  readonly verify?: string;
  readonly stageTimeout: number;
  readonly message?: string;
  readonly diff?: boolean;
  readonly dryRun?: boolean;
}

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

/** Shows the difference, runs the rollout, and returns the exit code. */
export async function rollOut(client: Client, request: RolloutRequest, session: Session): Promise<number> {
  const { service, key, stages, soak: soakMs, stageTimeout: stageTimeoutMs, message } = request;
  const { io, json } = session;
  const change: RolloutChange = key === undefined ? { service } : { service, key, value: await readText(request, io) };
  const stored = key === undefined ? undefined : await client.kv.record(key);
  const reports = key === undefined ? [] : await reportsOf(client, service, key);
  // Only `dister run` reports a time for detection, and it reads its keys as environments.
  if (reports.some(({ detectionMs }) => detectionMs !== undefined)) assertEnvironment(change.value!, request.file!);
  // A stored value that instances have refused is tried again, so that a pipeline does not pass with it.
  if (key !== undefined && stored?.value === change.value && reports.every(({ refused }) => refused === undefined)) {
    session.show({ data: { service, key, status: "unchanged" }, text: `unchanged: ${key} already has this value` });
    return EXIT.done;
  }
  const difference = key === undefined || !request.diff ? "" : differenceText(key, stored?.value, change.value);
  if (!json && difference !== "") io.stdout.write(`${coloredDifference(difference, io.stdout, io.env)}\n\n`);
  const options = { stages, soakMs, stageTimeoutMs, message, ...(key && { ifModifyIndex: stored?.modifyIndex ?? 0 }) };
  if (request.dryRun !== true) return await run(client, change, { ...options, verify: request.verify }, session);
  const plan = await client.rollouts.plan(change, options);
  session.show({ data: { ...plan, difference }, text: planText(plan, soakMs) });
  return EXIT.done;
}

export async function showRollout(client: Client, service: string): Promise<Reply> {
  const rollout = await client.rollouts.get(service);
  if (rollout === undefined) {
    throw new CommandError("DISTER_ERR_KEY_NOT_FOUND", `${service} has had no rollout`, EXIT.notFound);
  }
  const { instances = [] } = (await client.services.get(service)) ?? {};
  return { data: rollout, text: statusText(rollout, instances), hasStates: true };
}

export async function abortRollout(client: Client, service: string): Promise<Reply> {
  const rollout = await client.rollouts.abort(service);
  return { data: rollout, text: outcomeText(rollout) };
}

async function run(
  client: Client,
  change: RolloutChange,
  { verify: command, ...options }: Omit<RolloutOptions, "verify"> & { readonly verify: string | undefined },
  session: Session,
): Promise<number> {
  const { io, json } = session;
  const display = new RolloutDisplay(io, json ? io.stderr : io.stdout);
  const ending = new AbortController();
  const endListening = io.onSignal(() => ending.abort());
  let verifying: Promise<unknown> = Promise.resolve();
  let rollout: Rollout | undefined;
  try {
    await client.rollouts.run(change, {
      ...options,
      signal: ending.signal,
      verify: command === undefined ? undefined : (stage) => (verifying = display.pauseFor(verify(command, stage, io))),
      onProgress(progress) {
        rollout = progress.rollout;
        display.show(progress);
      },
    });
  } catch (error) {
    // Other errors are from before the first stage, or leave the outcome unknown.
    const hasEnded = rollout !== undefined && rollout.status !== "running";
    if (!hasEnded && ending.signal.aborted && !isDisterError(error)) return EXIT.rolloutAborted;
    if (isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME")) throw unknownOutcome(change.service, error);
    if (!hasEnded) throw error;
  } finally {
    await verifying.catch(() => undefined);
    endListening();
  }
  const text = outcomeText(rollout!);
  if (json && rollout!.status !== "done") {
    io.stdout.write(`${JSON.stringify({ result: 0, message: text, code: "DISTER_ERR_ROLLOUT", data: rollout })}\n`);
  } else session.show({ data: rollout, text, hasStates: true });
  return EXIT_CODES[rollout!.status];
}

/** Its output goes to standard error, so that `--json` has one document. */
async function verify(command: string, { stage, instances, signal }: VerifiedStage, io: Io): Promise<void> {
  // The loopback address of another machine would lead to a program of this one.
  const own = Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address));
  const reachable = instances.filter(({ local }) => local === undefined || own.includes(local));
  const others = instances.filter((one) => !reachable.includes(one)).map(({ id }) => printable(id));
  if (others.length > 0)
    io.stderr.write(`warning: DISTER_INSTANCES lacks ${others.join(", ")}, which only their own machines can reach\n`);
  const addresses = reachable.map(({ address }) => address).join(" ");
  const env = { ...io.env, DISTER_STAGE: String(stage), DISTER_INSTANCES: addresses };
  const options = { env, stdin: "ignore", output: "stderr", graceMs: VERIFY_GRACE_MS } as const;
  const tree = await startTree(shellCommand(command), options);
  signal.addEventListener("abort", () => void tree.stop());
  if (signal.aborted) void tree.stop();
  const code = await tree.ended;
  // The command line can have secrets, and the reason is stored.
  if (code !== 0) throw new Error(`its command has ended with code ${code}`);
}

async function readText({ file }: RolloutRequest, io: Io): Promise<string> {
  const value = await readValue(file!, io);
  if (typeof value === "string" && value !== "") return value;
  // An empty file is usually from a step of a pipeline that has failed.
  const got = value === "" ? "nothing" : "bytes";
  throw new CommandError("DISTER_ERR_INVALID", `invalid --file: got ${got} in ${file}, expected text`, EXIT.usage);
}

/** Returns what the present instances of a service report about a key. */
async function reportsOf(client: Client, service: string, key: string): Promise<ConfigReport[]> {
  const { instances = [] } = (await client.services.get(service, { consistency: "linearizable" })) ?? {};
  const present = instances.filter(({ state }) => state !== "absent");
  return present.flatMap(({ meta }) => configReports(meta)).filter((report) => report.key === key);
}

function assertEnvironment(text: string, file: string): void {
  const { problem } = parseEnvironment(text);
  if (problem !== undefined) throw new CommandError("DISTER_ERR_INVALID", `${file}: ${problem}`, EXIT.usage);
}

function unknownOutcome(service: string, { message }: Error): CommandError {
  return new CommandError(
    "DISTER_ERR_UNKNOWN_OUTCOME",
    `${message}; run "dister rollout status ${service}"`,
    EXIT.unknown,
  );
}
