// `dister destroy`: removes an application from its machines and from the cluster, after it has listed what goes.

import type { Client } from "@dister/client";
import { namesText, type RunningInstance, readWithLists, versionText } from "@dister/deploy/internal/browser";
import { deployKeys, serviceOfProcess } from "@dister/model/deploys";
import { publicKeyKey } from "@dister/model/environment";
import { commandLine, countText } from "@dister/model/text";
import { DisterError } from "@dister/types";
import { deletePrefix } from "../../kv/delete-prefix.ts";
import { isRoot } from "../../machine/system.ts";
import type { Session } from "../../session/session.ts";
import { askRemote, failureLine } from "../../ssh/ssh.ts";
import { confirm } from "../../terminal/confirm.ts";
import { EXIT } from "../../terminal/exit-code.ts";
import { refused, usageError } from "../../terminal/failure.ts";
import type { Io } from "../../terminal/io.ts";
import { type Reply, warn } from "../../terminal/output.ts";
import { printable } from "../../terminal/table.ts";
import { deployRule, runRule } from "../access/run-rules.ts";
import { DRY_RUN } from "../text/change-text.ts";
import { unitsOf } from "../units/installed-units.ts";
import { showCluster } from "./change.ts";

export interface DestroyRequest {
  readonly service: string;
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

/** Can be repeated after any failure. The cluster forgets the application only once nothing runs it any more. */
export async function destroy(
  client: Client,
  { service, yes, dryRun }: DestroyRequest,
  session: Session,
): Promise<Reply> {
  const { io, json } = session;
  const hosts = await session.hosts();
  const { lines, keptTokens, data, listed } = await inventory(client, service);
  const localIds = hosts.length === 0 ? unitsOf(service).map(({ instance }) => instance) : [];
  const isLocal = localIds.length > 0;
  if (lines.length === 0 && !isLocal) throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name: service });
  const places = isLocal ? ["this machine"] : hosts;
  const units = places.length > 0 ? [`its units and saved versions on ${places.join(", ")}`] : [];
  const list = [
    `These parts of ${service} go for good:`,
    ...[...units, ...lines].map((line) => `  ${line}`),
    "Its directories with their releases and uploads, its user, and its private keys stay on the machines.",
    ...keptTokens.map(
      ({ id, name }) => `The token ${name} stays, because it has further rights: ${commandLine("token rm", id)}`,
    ),
  ];
  showCluster(session);
  io[json ? "stderr" : "stdout"].write(`${list.map(printable).join("\n")}\n`);
  if (dryRun) return { data, text: DRY_RUN };
  if (isLocal && !isRoot())
    throw refused("nothing was removed, because the units need root. Repeat the command with sudo");
  if (!yes && !io.stdin.isTTY) throw usageError("nothing was removed. Without a terminal, add --yes");
  const elsewhere = listed.filter(({ id }) => !localIds.includes(id));
  if (hosts.length === 0) assertStopped(service, elsewhere);
  await assertRights(client, service);
  if (!yes) await confirm(`Destroy ${service}?`, io);

  const failedHosts = await uninstallEverywhere(service, hosts, session);
  const { instances } = await readWithLists(client, service);
  assertStopped(service, instances);
  await forget(client, service, io);
  return { data, ...outcome(service, [...new Set([...failedHosts, ...instances.map(({ name }) => name)])]) };
}

/** @param left - the hosts that have failed to uninstall, and the instances that were absent. */
function outcome(service: string, left: readonly string[]): Omit<Reply, "data"> {
  if (left.length === 0) return { text: `${service} is removed` };
  const message = printable(`${service} is removed from the cluster, but may still be installed on ${left.join(", ")}`);
  const advice = `A machine that comes back starts its saved version. Run "sudo ${commandLine("run --uninstall", service)}" there.`;
  return {
    text: `${message}\n${advice}`,
    exitCode: EXIT.notFollowed,
    failure: { code: "DISTER_ERR_ROLLOUT", message },
  };
}

function assertStopped(service: string, instances: readonly RunningInstance[]): void {
  const running = instances.filter(({ state }) => state !== "absent");
  if (running.length === 0) return;
  const command = commandLine("run --uninstall", service);
  const message = `${service} still runs on ${namesText(running)}, so the cluster keeps it. Run "sudo ${command}" there, or add --ssh, and repeat this command`;
  throw refused(message, "DISTER_ERR_STILL_RUNNING");
}

/** Makes two writes that change nothing, so that a missing right shows before anything is removed. */
async function assertRights(client: Client, service: string): Promise<void> {
  const { all } = deployKeys(service);
  await client.txn({
    compare: [
      { key: all, modifyIndex: 0 },
      { key: all, modifyIndex: 1 },
    ],
    then: [
      { op: "deletePrefix", prefix: all },
      { op: "delete", key: publicKeyKey(service) },
    ],
  });
  // No process type has an empty name.
  await client.services.remove([serviceOfProcess(service, "")]);
}

async function inventory(client: Client, service: string) {
  const [{ head, versions, instances, others }, { tokens, keptTokens }, publicKey] = await Promise.all([
    readWithLists(client, service),
    tokensOf(client, service),
    client.kv.record(publicKeyKey(service)),
  ]);
  const variables = Object.keys(head?.current.variables ?? {});
  const names = [...instances.map(({ name }) => name), ...others];
  const lines = [
    head && `${countText(versions.length, "version")}, up to ${versionText(head.current)}`,
    variables.length > 0 && `the variables ${variables.join(", ")}`,
    names.length > 0 && `the instances ${names.join(", ")}`,
    tokens.length > 0 && `the tokens ${tokens.map(({ name }) => name).join(", ")}`,
    publicKey && "its public key",
  ].filter((line) => typeof line === "string");
  return {
    lines,
    keptTokens,
    listed: instances,
    data: { service, versions: versions.length, variables, instances: names, tokens: tokens.map(({ id }) => id) },
  };
}

/** Returns the tokens that are good for nothing else than this application, and those that have further rights. */
async function tokensOf(client: Client, service: string) {
  const isOwn = (rule: string): boolean => rule === runRule(service) || rule === deployRule(service);
  const related = (await client.tokens.list()).filter(({ rules }) => rules.some(isOwn));
  const tokens = related.filter(({ rules, roles }) => roles.length === 0 && rules.every(isOwn));
  return { tokens, keptTokens: related.filter((token) => !tokens.includes(token)) };
}

/** Returns the hosts on which that has failed. */
async function uninstallEverywhere(service: string, hosts: readonly string[], { io }: Session): Promise<string[]> {
  const results = await Promise.all(hosts.map((host) => askRemote(host, ["run", "--uninstall", service], io)));
  const failures = results.filter(({ exitCode }) => exitCode !== EXIT.done);
  for (const failure of failures) warn(io, `not uninstalled on ${failureLine(failure)}`);
  if (hosts.length > 0) return failures.map(({ host }) => host);
  const units = unitsOf(service);
  const { uninstall } = await import("../units/install.ts");
  for (const name of new Set(units.map((unit) => unit.name)))
    await uninstall({ service, name, instance: units.find((unit) => unit.name === name)!.instance }, {}, io);
  return [];
}

/**
 * The tokens go first, so that no machine can register again, and no pipeline can deploy. The instances go last, so that a repeated
 * command still warns of absent machines.
 */
async function forget(client: Client, service: string, io: Io): Promise<void> {
  for (const { id } of (await tokensOf(client, service)).tokens) await client.tokens.revoke([id]);
  await deletePrefix(client, { prefix: deployKeys(service).all, yes: true }, io);
  await client.txn({ then: [{ op: "delete", key: publicKeyKey(service) }] });
  const otherTypes = await client.services.list({ prefix: serviceOfProcess(service, "") });
  await client.services.remove([service, ...otherTypes.map(({ name }) => name)]);
}
