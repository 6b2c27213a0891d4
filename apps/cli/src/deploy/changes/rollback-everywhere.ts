// `dister rollback --local` for all hosts. It needs no node.

import type { Destination, Following } from "@dister/deploy/internal/browser";
import { commandLine } from "@dister/model/text";
import { askRemote, failureLine, noHost } from "../../ssh/ssh.ts";
import { EXIT } from "../../terminal/exit-code.ts";
import { CommandError } from "../../terminal/failure.ts";
import type { Io } from "../../terminal/io.ts";
import type { Reply } from "../../terminal/output.ts";
import { printable } from "../../terminal/table.ts";
import { DRY_RUN, followedReply } from "../text/change-text.ts";

export interface LocalRollback extends Destination {
  readonly service: string;
  readonly message?: string | undefined;
  readonly dryRun?: boolean | undefined;
  readonly showValues?: boolean | undefined;
  readonly stateDir?: readonly string[] | undefined;
}

/** What a local rollback prints with `--json`. */
interface Result {
  readonly version: {
    readonly number: number;
    readonly release?: string;
    readonly commit?: string;
    readonly restores?: number;
  };
  readonly following?: Following;
  readonly further?: string;
}

/** The version to which a host would go back by itself. */
interface HostChoice {
  readonly host: string;
  readonly version: Result["version"];
}

/** Returns the arguments with which another dister process makes a local rollback. */
export function localRollbackWords(request: LocalRollback): string[] {
  const { service, release, to, message, dryRun, showValues, stateDir = [] } = request;
  const options = [
    ...(to === undefined ? [] : [`--to=${to}`]),
    ...(message === undefined ? [] : [`--message=${message}`]),
    ...(dryRun ? ["--dry-run"] : []),
    ...(showValues ? ["--show-values"] : []),
    ...stateDir.map((directory) => `--state-dir=${directory}`),
  ];
  return ["rollback", "--local", ...options, "--", service, ...(release ? [release] : [])];
}

/** Whether a local rollback with this exit code has left its machine at the wanted version. */
export function isAtGoal(exitCode: number): boolean {
  return exitCode === EXIT.done || exitCode === EXIT.unchanged;
}

/** Takes all hosts that run a service to the same version. */
export async function rollBackHosts(hosts: readonly string[], request: LocalRollback, io: Io): Promise<Reply> {
  const { service } = request;
  const ask = (host: string, { release, to }: Destination, { dryRun = false } = {}) =>
    askRemote<Result>(host, localRollbackWords({ ...request, release, to, dryRun }), io);
  const plans = await Promise.all(hosts.map((host) => ask(host, request, { dryRun: true })));
  const choices = plans.flatMap(({ host, data }) =>
    data?.version && Number.isSafeInteger(numberOf(data.version)) ? { host, version: data.version } : [],
  );
  if (choices.length === 0)
    throw plans.some(({ code }) => code === "DISTER_ERR_NO_ROLLBACK_TARGET")
      ? noTarget(plans.map(failureLine))
      : noHost(plans);
  const goal = chooseGoal(choices, request);
  const name = request.release ?? nameOf(goal);
  const concerned = plans.filter(({ exitCode }) => exitCode !== EXIT.notFound);
  const data = { service, version: goal };
  // A name such as `main` can mean another commit on each host.
  const destination =
    request.release === undefined ? { to: numberOf(goal) } : { release: goal.commit ?? request.release };
  if (request.dryRun) {
    const checks = await Promise.all(
      concerned.map((plan) => (plan.data ? ask(plan.host, destination, { dryRun: true }) : Promise.resolve(plan))),
    );
    const lines = checks.map((one) =>
      one.data ? printable(`${one.host} would run ${nameOf(one.data.version)}`) : failureLine(one),
    );
    return { data, text: [...lines, DRY_RUN].join("\n") };
  }

  io.stderr.write(`rolling ${service} back to ${printable(name)} on ${concerned.map(({ host }) => host).join(", ")}\n`);
  const rollBack = async (host: string) => {
    const result = await ask(host, destination);
    if (isAtGoal(result.exitCode))
      io.stderr.write(`${printable(`${host} runs ${result.data ? nameOf(result.data.version) : name}`)}\n`);
    return result;
  };
  // A host that could not be asked would only delay the result of all others.
  const results = await Promise.all(
    concerned.map(async (plan) => (plan.exitCode === EXIT.unreachable ? plan : await rollBack(plan.host))),
  );
  if (results.every(({ exitCode }) => exitCode === EXIT.unchanged)) {
    const further = checkedCommand(results[0]!.data?.further, service);
    const lines = [
      `unchanged: nothing was rolled back, and ${service} stays at ${name}`,
      ...(further ? [`To go further back, run: ${further}`] : []),
    ];
    return { data: { ...data, further }, text: lines.map(printable).join("\n"), exitCode: EXIT.unchanged };
  }
  const behind = results
    .filter(({ exitCode }) => !isAtGoal(exitCode))
    .map(({ host, data: result, error }) => {
      const reasons = result?.following?.behind.map((one) => `${one.name} ${one.reason}`);
      return { name: host, reason: `has not followed: ${reasons?.join("; ") ?? error}` };
    });
  const followed = results.filter(({ exitCode }) => isAtGoal(exitCode)).map(({ host }) => host);
  const reply = followedReply(data, `${service} is back at ${name}`, { followed, waiting: [], behind }, "host");
  return { ...reply, text: `${reply.text}\nWhen the cluster is back, run "${commandLine("reconcile", service)}".` };
}

/**
 * A host that has missed the last deploy would go back too far, so the latest choice wins. But one host must not outvote the
 * others, because the program that it runs can write its saved versions.
 * @throws CommandError if more hosts propose another version.
 */
function chooseGoal(choices: readonly HostChoice[], { service, release }: LocalRollback): Result["version"] {
  const names = new Set(choices.map(({ version }) => nameOf(version)));
  const groups = [...names].map((name) => choices.filter(({ version }) => nameOf(version) === name));
  const numberIn = ([first]: HostChoice[]): number => numberOf(first!.version);
  groups.sort((a, b) => numberIn(b) - numberIn(a) || b.length - a.length);
  const latest = groups[0]!;
  if (release !== undefined || groups.every((group) => group.length <= latest.length)) return latest[0]!.version;
  const lines = groups.map((group) => {
    const command = commandLine("rollback", service, { local: true, to: numberIn(group) });
    return printable(`  ${nameOf(group[0]!.version)}, says ${group.map(({ host }) => host).join(", ")}: ${command}`);
  });
  throw noTarget(["nothing was changed, because the hosts name different rollback targets. Choose:", ...lines]);
}

function noTarget(lines: readonly string[]): CommandError {
  return new CommandError("DISTER_ERR_NO_ROLLBACK_TARGET", lines.join("\n"), EXIT.failed);
}

/** Returns the command that a host recommends, unless it is anything but a local rollback of the service. */
function checkedCommand(command: unknown, service: string): string | undefined {
  const start = `${commandLine("rollback", service)} `;
  if (typeof command !== "string" || !command.startsWith(start)) return undefined;
  return /^(?:--to \d+|\w[\w.+@/-]*) --local$/.test(command.slice(start.length)) ? command : undefined;
}

function nameOf(version: Result["version"]): string {
  return `${version.release ?? ""} (#${numberOf(version)})`.trim();
}

function numberOf({ number, restores }: Result["version"]): number {
  return restores ?? number;
}
