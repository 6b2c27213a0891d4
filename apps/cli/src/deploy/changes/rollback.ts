// The commands that store a decision first, and then report who has followed: `rollback`, `scale`, and `reconcile`.

import { userInfo } from "node:os";
import { resolve } from "node:path";
import type { Client } from "@dister/client";
import * as deploy from "@dister/deploy/internal/browser";
import {
  type Destination,
  NO_VERSION,
  type RollbackPlan,
  type RollbackResult,
  versionText,
} from "@dister/deploy/internal/browser";
import { commandLine } from "@dister/model/text";
import { stateDirectory } from "../../files/state-directory.ts";
import { isRoot } from "../../machine/system.ts";
import type { Session } from "../../session/session.ts";
import { repeatWithSudo } from "../../ssh/sudo.ts";
import { EXIT } from "../../terminal/exit-code.ts";
import { type Reply, warn } from "../../terminal/output.ts";
import { printable } from "../../terminal/table.ts";
import { assertKnown } from "../status/applications.ts";
import { changeLines, DRY_RUN, followedReply, shownVersion } from "../text/change-text.ts";
import { repeatAsUserOf, stateDirectoryOf, unitsOf } from "../units/installed-units.ts";
import { type DecisionFlags, showChanges, showCluster, watching } from "./change.ts";
import { isAtGoal, localRollbackWords, rollBackHosts } from "./rollback-everywhere.ts";

export interface RollbackFlags extends DecisionFlags, Pick<Destination, "to"> {
  readonly local?: boolean;
  readonly stateDir?: readonly string[];
}

export interface ReconcileFlags extends DecisionFlags {
  readonly take?: string;
  readonly takeCluster?: boolean;
}

type RollbackRequest = RollbackFlags & Destination & { readonly service: string };

export async function rollBack(client: Client, request: RollbackRequest, session: Session): Promise<Reply> {
  const { service, release, to } = request;
  using watch = watching(session, request);
  const options = { ...watch.options, ...announcing(request, session), release, to };
  return rollbackReply(await deploy.rollback(client, service, options), service, request);
}

/** Root leaves this to the user of the installed units, because that user controls the saved versions and their directories. */
export async function rollBackLocally(request: RollbackRequest, session: Session): Promise<void> {
  const { service } = request;
  const { io } = session;
  const hosts = await session.hosts();
  if (hosts.length > 0) return await session.local(() => rollBackHosts(hosts, request, io));
  const units = unitsOf(service);
  const directoriesOf = (user: string): readonly string[] =>
    request.stateDir?.map((directory) => resolve(directory)) ?? [
      ...new Set(units.filter((unit) => unit.user === user).map(stateDirectoryOf)),
    ];
  const users = [...new Set(units.map(({ user }) => user))];
  const self = users.length === 0 ? "" : userInfo().username;
  const rollBackOwn = async (): Promise<number> => {
    const stateDir = directoriesOf(self);
    const reply = await rollBackOwnStates(stateDir.length > 0 ? { ...request, stateDir } : request, session);
    session.show(reply);
    return reply.exitCode ?? EXIT.done;
  };
  const rollBackAs = (user: string): Promise<number> => {
    const args = [
      ...(session.json ? ["--json"] : []),
      ...localRollbackWords({ ...request, stateDir: directoriesOf(user) }),
    ];
    // SUDO_USER names the author of the rollback.
    const job = { args, env: { SUDO_USER: io.env["SUDO_USER"] ?? "root" } };
    return repeatAsUserOf(units.find((unit) => unit.user === user)!, job, io);
  };
  await session.stream(async () => {
    const isOwn = users.length === 0 || (!isRoot() && (users.includes(self) || request.stateDir !== undefined));
    if (isOwn) return await rollBackOwn();
    if (!isRoot()) return await repeatWithSudo(users.length === 1 ? users[0]! : "root", session);
    const codes: number[] = [];
    for (const user of users) codes.push(await (user === self ? rollBackOwn() : rollBackAs(user)));
    return codes.findLast((code) => !isAtGoal(code)) ?? Math.min(...codes);
  });
}

async function rollBackOwnStates(request: RollbackRequest, session: Session): Promise<Reply> {
  const { rollbackLocally } = await import("@dister/deploy/internal/instance");
  const { service, release, to, stateDir: directories = [stateDirectory(session.io.env)] } = request;
  using watch = watching(session, request);
  const options = { ...watch.options, ...announcing(request, session), release, to, directories };
  const result = await rollbackLocally(service, options);
  const reply = rollbackReply(result, `${service} on this machine`, request);
  if (result.plan.version === undefined || request.dryRun) return reply;
  const next = `Repeat this on the other machines. When the cluster is back, run "${commandLine("reconcile", service)}".`;
  return { ...reply, text: `${reply.text}\n${next}` };
}

/** Returns the options that say what a rollback reverts, and when it is safe to leave. */
function announcing(flags: RollbackFlags, session: Session) {
  const say = (line: string) => session.io[session.json ? "stderr" : "stdout"].write(`${printable(line)}\n`);
  return {
    onPlan({ service, before, aborts, version }: RollbackPlan): void {
      if (!flags.local) showCluster(session);
      if (aborts) say(`aborting the rollout${aborts.release ? ` of ${aborts.release}` : ""} by ${aborts.author}`);
      if (version === undefined) return;
      say(
        `rolling ${service} back from ${versionText(before)} to ${versionText({ ...version, number: version.restores! })}`,
      );
      showChanges(before, version, flags, session);
    },
    onStored({ version }: RollbackPlan): void {
      if (version !== undefined) say("The rollback is stored. It goes on even if this command ends.");
    },
  };
}

function rollbackReply({ plan, following }: RollbackResult, subject: string, { release, to }: Destination): Reply {
  const isNamed = (release ?? to) !== undefined;
  const { service, before, aborts, version, changes, further } = plan;
  const status = version ? "restored" : aborts ? "aborted" : "unchanged";
  const data = { service, status, version: shownVersion(version ?? before), changes, further: further?.command };
  const stays = before === NO_VERSION ? `${subject} has no version` : `${subject} stays at ${versionText(before)}`;
  const decided = {
    restored: `${subject} is back at ${deploy.codeText(version ?? {}) ?? `#${version?.restores}`}`,
    aborted: `the rollout is aborted, and ${stays}`,
    unchanged: `unchanged: ${isNamed ? "that version is current" : "the last change has failed, or is already rolled back"}, so ${stays}`,
  }[status];
  const hint = further
    ? `\n${printable(`To go further back, to ${versionText(further.version)}, run: ${further.command}`)}`
    : "";
  if (following === undefined) return { data, text: `${version ? "" : `${printable(stays)}.${hint}\n`}${DRY_RUN}` };
  const reply = followedReply(data, decided, following);
  const isUnchanged = deploy.outcomeOf(following, plan) === "unchanged";
  return { ...reply, ...(isUnchanged && { exitCode: EXIT.unchanged }), text: reply.text + hint };
}

export async function scale(
  client: Client,
  request: DecisionFlags & { readonly service: string; readonly counts: Readonly<Record<string, number | undefined>> },
  session: Session,
): Promise<Reply> {
  const { service } = request;
  using watch = watching(session, request);
  showCluster(session);
  const { counts, warnings, following } = await deploy.scale(client, service, request.counts, watch.options);
  for (const warning of warnings) warn(session.io, warning);
  const data = { service, counts };
  const words = Object.entries(request.counts).map(([type, count]) => `${type}=${count ?? "default"}`);
  return following
    ? followedReply(data, `${service} is scaled to ${words.join(" ")}`, following)
    : { data, text: DRY_RUN };
}

export async function reconcile(
  client: Client,
  request: ReconcileFlags & { readonly service: string },
  session: Session,
): Promise<Reply> {
  const { service, take, takeCluster } = request;
  if (take === undefined && !takeCluster) return await showDifferences(client, request);
  using watch = watching(session, request);
  showCluster(session);
  const decision = take === undefined ? "cluster" : { machine: take };
  const { version, following } = await deploy.reconcile(client, service, decision, watch.options);
  const data = { service, version: shownVersion(version) };
  if (following === undefined)
    return { data, text: `${printable(versionText(version))} would become current.\n${DRY_RUN}` };
  return followedReply(data, `the current version of ${service} is ${versionText(version)}`, following);
}

async function showDifferences(
  client: Client,
  { service, ...flags }: ReconcileFlags & { readonly service: string },
): Promise<Reply> {
  const application = await deploy.readApplication(client, service);
  assertKnown(application);
  const { summary, cluster, machines, silent } = deploy.differencesOf(application);
  const data = {
    service,
    cluster: cluster && shownVersion(cluster),
    machines: machines.map(({ name, version, changes }) => ({ name, version: shownVersion(version), changes })),
    silent,
  };
  if (summary === undefined) return agreementReply(application, data);
  const offers = [...new Set(machines.map(({ version }) => version.runId))].flatMap((runId) => {
    const same = machines.filter(({ version }) => version.runId === runId);
    const { name, version } = same[0]!;
    const differences = changeLines(cluster ?? NO_VERSION, version, flags).map((line) => `  ${line}`);
    const take = `  To take this version: ${commandLine("reconcile", service, { take: name })}`;
    return ["", `On ${deploy.namesText(same)}: ${versionText(version)}`, ...differences, take];
  });
  const lines = [
    `${summary}.`,
    "",
    `In the cluster: ${cluster === undefined ? "no version" : versionText(cluster)}`,
    `  To take this version: ${commandLine("reconcile", service, { "take-cluster": true })}`,
    ...offers,
    ...(silent.length > 0 ? ["", `No report since the restore from: ${silent.join(", ")}`] : []),
  ];
  return { data, text: lines.map(printable).join("\n"), exitCode: EXIT.problem };
}

/** Says whether the machines agree with the cluster, when none reports another version. A machine without a report may run one. */
function agreementReply({ service, instances }: deploy.Application, data: object): Reply {
  const unheard = instances.filter(({ report }) => report === undefined);
  if (instances.length > 0 && unheard.length === 0)
    return { data, text: `the machines and the cluster agree about ${service}` };
  const text =
    instances.length === 0
      ? `no instance of ${service} is running, so no machine was compared with the cluster`
      : `${service} has no report from ${deploy.namesText(unheard)}, which may run another version than the cluster has`;
  return { data: { ...data, silent: unheard.map(({ name }) => name) }, text: printable(text), exitCode: EXIT.problem };
}
