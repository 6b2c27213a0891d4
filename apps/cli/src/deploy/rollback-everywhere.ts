// `dister rollback --local` for all hosts. It needs no node.

import type { Destination, Following } from "@dister/deploy/browser";
import { commandLine } from "@dister/model";
import { askRemote, failureLine, noHost } from "../ssh/ssh.ts";
import { EXIT } from "../terminal/exit-code.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import { DRY_RUN, followedReply } from "./change-text.ts";

export interface HostsRollback extends Destination {
  readonly service: string;
  readonly message?: string | undefined;
  readonly dryRun?: boolean | undefined;
  readonly stateDir?: readonly string[] | undefined;
}

/** What a local rollback prints with `--json`. */
interface Result {
  readonly version: { readonly number: number; readonly release?: string; readonly restores?: number };
  readonly following?: Following;
}

/** Takes all hosts that run a service to the same version. */
export async function rollBackHosts(hosts: readonly string[], request: HostsRollback, io: Io): Promise<Reply> {
  const { service, message, stateDir = [] } = request;
  const ask = (host: string, { release, to }: Destination, ...further: string[]) => {
    const options = [
      ...(to === undefined ? [] : [`--to=${to}`]),
      ...(message === undefined ? [] : [`--message=${message}`]),
      ...stateDir.map((folder) => `--state-dir=${folder}`),
    ];
    return askRemote<Result>(
      host,
      ["rollback", "--local", ...options, ...further, "--", service, ...(release ? [release] : [])],
      io,
    );
  };
  const plans = await Promise.all(hosts.map((host) => ask(host, request, "--dry-run")));
  const versions = plans.flatMap(({ data }) => data?.version ?? []);
  if (versions.length === 0) throw noHost(plans);
  // A host that has missed the last deploy would go back too far, so the host that knows the most decides.
  const goal = versions.reduce((best, one) => (numberOf(one) > numberOf(best) ? one : best));
  const name = request.release ?? `${goal.release ?? ""} (#${numberOf(goal)})`.trim();
  const concerned = plans.filter(({ exitCode }) => exitCode !== EXIT.notFound);
  const data = { service, version: goal };
  const destination = request.release === undefined ? { to: numberOf(goal) } : { release: request.release };
  if (request.dryRun) {
    const checks = await Promise.all(
      concerned.map((plan) => (plan.data ? ask(plan.host, destination, "--dry-run") : Promise.resolve(plan))),
    );
    const lines = checks.map((one) => (one.data ? printable(`${one.host} would run ${name}`) : failureLine(one)));
    return { data, text: [...lines, DRY_RUN].join("\n") };
  }

  io.stderr.write(`rolling ${service} back to ${printable(name)} on ${concerned.map(({ host }) => host).join(", ")}\n`);
  // A host that could not be asked might hang, and so hold up the result of all others.
  const results = await Promise.all(
    concerned.map(async (plan) => (plan.exitCode === EXIT.unreachable ? plan : await ask(plan.host, destination))),
  );
  const behind = results
    .filter(({ exitCode }) => exitCode !== EXIT.done)
    .map(({ host, data: result, error }) => {
      const reasons = result?.following?.behind.map((one) => `${one.name} ${one.reason}`);
      return { name: host, reason: `has not followed: ${reasons?.join("; ") ?? error}` };
    });
  const followed = results.filter(({ exitCode }) => exitCode === EXIT.done).map(({ host }) => host);
  const reply = followedReply(data, `${service} is back at ${name}`, { followed, waiting: [], behind }, "host");
  return { ...reply, text: `${reply.text}\nWhen the cluster is back, run "${commandLine("reconcile", service)}".` };
}

function numberOf({ number, restores }: Result["version"]): number {
  return restores ?? number;
}
