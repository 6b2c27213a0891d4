// `dister exec`. Only the user of the service reads the saved versions and opens the sealed values, and never root in its place.

import { readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { localTrustFile } from "@dister/client/internal/node";
import { isOutage, type Version, versionText } from "@dister/deploy/internal/browser";
import { readSavedVersion, type SavedVersion, specOf } from "@dister/deploy/internal/instance";
import { WEB } from "@dister/model/deploys";
import type { Variables } from "@dister/model/environment";
import { keyDirectories, openVariables } from "@dister/secrets";
import { SystemLauncher } from "@dister/supervisor";
import { type ProcessTree, startTree } from "@dister/supervisor/internal/processes";
import { stateDirectory } from "../../files/state-directory.ts";
import { isRoot } from "../../machine/system.ts";
import { connect, LOCAL_URL } from "../../session/connection.ts";
import type { Session } from "../../session/session.ts";
import { askRemote, attachRemote, endWithCaller, failureLine, type HostFailure, noHost } from "../../ssh/ssh.ts";
import { repeatWithSudo } from "../../ssh/sudo.ts";
import { inheritedVariables } from "../../terminal/credentials.ts";
import { EXIT } from "../../terminal/exit-code.ts";
import { refused } from "../../terminal/failure.ts";
import { type Io, PASSED_SIGNALS } from "../../terminal/io.ts";
import { warn } from "../../terminal/output.ts";
import { printable } from "../../terminal/table.ts";
import { readCurrent } from "../env/environment.ts";
import {
  clusterVariables,
  type InstalledUnit,
  notInstalled,
  repeatAsUserOf,
  stateDirectoryOf,
  unitsOf,
} from "../units/installed-units.ts";
import { credentialPath } from "../units/run-unit.ts";

export interface ExecFlags {
  readonly passToken?: boolean;
  readonly dryRun?: boolean;
}

export interface ExecRequest extends ExecFlags {
  readonly service: string;
  readonly command: readonly string[];
}

/** Where a command runs. */
interface Place {
  readonly version: Version;
  /** Undefined for the present directory. */
  readonly directory: string | undefined;
  /** The variables of this machine. Those of the version go on top. */
  readonly env: Io["env"];
}

/** Milliseconds between SIGTERM and SIGKILL for the command if this process is killed. */
const GRACE_MS = 5_000;

/** Returns the exit code of the command. Processes that it leaves behind are stopped. */
export async function execute(request: ExecRequest, session: Session): Promise<number> {
  const { service } = request;
  const hosts = await session.hosts();
  if (hosts.length > 0) return await executeOnHost(hosts, request, session);
  const units = unitsOf(service).sort((a, b) => Number(b.process === WEB) - Number(a.process === WEB));
  const [unit] = units;
  if (unit === undefined && session.isFromSsh) throw notInstalled(service, session);
  if (unit === undefined && isRoot()) {
    throw refused(
      `${service} is not installed on this machine, and root does not use variables that a deploy can change. Run this command as another user`,
    );
  }
  if (unit === undefined) return await executeAt(await callersPlace(service, session), request, session);
  const isOwn = unit.user === userInfo().username;
  if (!isOwn && !isRoot())
    return request.dryRun && session.isFromSsh ? EXIT.done : await repeatWithSudo(unit.user, session);
  if (session.isFromSsh) endWithCaller();
  if (isOwn) return await executeAt(await installedPlace(units, session), request, session);
  const job = { args: [...(session.json ? ["--json"] : []), ...wordsOf(request)], env: clusterVariables(unit) };
  return await repeatAsUserOf(unit, { ...job, isInteractive: true }, session.io);
}

function wordsOf({ service, command, passToken, dryRun }: ExecRequest): string[] {
  const options = [passToken && "--pass-token", dryRun && "--dry-run"];
  return ["exec", ...options.filter((option) => typeof option === "string"), service, "--", ...command];
}

/** A broken connection looks like a host that does not answer. So the host is chosen first, and the command never starts twice. */
async function executeOnHost(hosts: readonly string[], request: ExecRequest, { io }: Session): Promise<number> {
  const failures: HostFailure[] = [];
  for (const host of hosts) {
    const probe = hosts.length > 1 ? await askRemote(host, ["exec", "--dry-run", request.service], io) : undefined;
    if (probe !== undefined && probe.exitCode !== EXIT.done) {
      failures.push(probe);
      continue;
    }
    for (const failure of failures) if (failure.exitCode !== EXIT.notFound) warn(io, failureLine(failure));
    if (io.stderr.isTTY) io.stderr.write(`using ${host}\n`);
    return await attachRemote(host, wordsOf(request), io);
  }
  throw noHost(failures);
}

/** The saved version goes first, because it is what this machine runs, and needs no cluster. */
async function installedPlace(units: readonly InstalledUnit[], { io }: Session): Promise<Place> {
  const unit = units[0]!;
  const { service, baseDir, process: type } = unit;
  const token = io.env["DISTER_TOKEN"] ?? units.map(readCredential).find(Boolean) ?? "";
  const env = {
    ...io.env,
    ...unit.environment,
    ...clusterVariables({ ...unit, token: undefined }),
    DISTER_TOKEN: token,
  };
  const readFromCluster = async (): Promise<Version> => {
    await using client = connect({ env }, unit.urls).client;
    return await readCurrent(client, service);
  };
  const saved = readSavedVersion(service, units.map(stateDirectoryOf));
  const version = saved?.version ?? (await readFromCluster());
  const launcher = new SystemLauncher({ env, directory: baseDir, isConfined: true, owner: service }, () => {});
  try {
    const spec = specOf(version, { type: saved?.type ?? type, overrides: {} });
    return { version, directory: saved?.directory ?? launcher.resolveDirectory(spec), env };
  } catch (error) {
    throw refused(`${versionText(version)} of ${service} is not on this machine: ${(error as Error).message}`);
  }
}

/** systemd gives the user of a running unit a copy of its token. */
function readCredential(unit: InstalledUnit): string | undefined {
  try {
    return readFileSync(credentialPath(unit, "DISTER_TOKEN_FILE"), "utf8").trim();
  } catch {
    return undefined;
  }
}

/** The cluster goes first, because a `dister run` that was started by hand may have ended long ago. */
async function callersPlace(service: string, session: Session): Promise<Place> {
  const { io } = session;
  const saved = readSavedVersion(service, [stateDirectory(io.env)]);
  // A variable such as BASH_ENV runs code, and any local user can listen at the default port.
  const isVerified = Boolean(io.env["DISTER_CA_FILE"] || localTrustFile(LOCAL_URL));
  if (!isVerified && !session.isNodeNamed())
    throw refused(
      `${service} is not installed here, and no cluster is named. Run this beside a dister.yaml with hosts, or use the variables of a local node with --api ${LOCAL_URL}`,
    );
  const version = await session
    .call((client) => readCurrent(client, service))
    .catch((error: unknown) => (saved !== undefined && isOutage(error) ? useSaved(saved, io) : Promise.reject(error)));
  const directory = saved?.version.runId === version.runId ? saved.directory : undefined;
  return { version, directory, env: io.env };
}

function useSaved({ version }: SavedVersion, io: Io): Version {
  warn(
    io,
    `the cluster does not answer, so the command gets the variables of ${versionText(version)}, which is saved here`,
  );
  return version;
}

async function executeAt({ version, directory, env }: Place, request: ExecRequest, session: Session): Promise<number> {
  const { service, command } = request;
  const { io } = session;
  const { variables: stored } = specOf(version, { type: WEB, overrides: {} });
  const variables = await openVariables(service, stored, { directories: keyDirectories(env) });
  if (request.dryRun) {
    const data = { service, user: userInfo().username, directory: directory ?? process.cwd(), version: version.number };
    const text = `The command would run as ${data.user} in ${data.directory}, with the variables of ${versionText(version)}.`;
    session.show({ data, text: printable(text) });
    return EXIT.done;
  }
  const inherited = Object.fromEntries(inheritedVariables(env, request));
  return await runCommand(
    command,
    { directory, env: { ...inherited, ...(directory && { PWD: directory }), ...variables } },
    io,
  );
}

async function runCommand(
  command: readonly string[],
  { directory, env }: { readonly directory: string | undefined; readonly env: Io["env"] | Variables },
  io: Io,
): Promise<number> {
  let tree: ProcessTree | undefined;
  // The listener comes first, so that no signal ends this process while the command already runs.
  using _signals = { [Symbol.dispose]: io.onSignal((signal) => tree?.signal(signal), PASSED_SIGNALS) };
  tree = await startTree(command, { env, ...(directory && { cwd: directory }), stdin: "inherit", graceMs: GRACE_MS });
  await tree.exited;
  return await tree.stop();
}
