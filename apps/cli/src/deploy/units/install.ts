// `dister run --install` and `--uninstall`.

import { dirname, resolve } from "node:path";
import { deploy, retryReleaseCommand, timeLimitsOf } from "@dister/deploy";
import {
  DEFAULT_RELEASE_TIMEOUT_MS,
  readApplication,
  type Settings,
  type Version,
} from "@dister/deploy/internal/browser";
import { serviceOfProcess } from "@dister/model/deploys";
import { commandLine, durationText } from "@dister/model/text";
import { keyFiles, SYSTEM_KEY_DIRECTORY } from "@dister/secrets";
import { isDisterError } from "@dister/types";
import { isLoopback } from "@dister/types/internal/addresses";
import type { Account } from "../../machine/as-user.ts";
import { assertLastingExecutable, lastingProgram } from "../../machine/lasting-path.ts";
import { assertUsable, currentDirectory } from "../../machine/linux-process.ts";
import { setupError } from "../../machine/setup-error.ts";
import { cliProgram } from "../../own-programs.ts";
import { clientName, type GlobalOptions } from "../../session/connection.ts";
import type { Io } from "../../terminal/io.ts";
import type { Reply } from "../../terminal/output.ts";
import { printable } from "../../terminal/table.ts";
import { ownKeys, readKeyLine } from "../access/key-line.ts";
import { CAN_CREATE } from "../scripts/index.ts";
import { fixedPart, type InstallPlan, planInstall } from "./install-plan.ts";
import { activityReporter, waitForRelease, waitForUnit } from "./install-wait.ts";
import { fixedAddresses, type RunRequest } from "./run-request.ts";
import { assertUnitIsOwn, RunService, type ServiceName } from "./run-service.ts";
import { chooseToken, noToken, type TokenSources } from "./run-token.ts";
import { type Installation, STOP_LIMIT_MS, unitName } from "./run-unit.ts";
import { assertKeysSuffice, storeUnitKeys } from "./unit-keys.ts";
import { chosenOwner, createUserDirectory } from "./user-directories.ts";

export interface InstallRequest extends RunRequest {
  /** The options of the machine as the user typed them, for the command line of each unit. */
  readonly words: readonly string[];
  /** The same for `--listen` and `--trust-proxy`, which only one unit gets. */
  readonly portWords: readonly string[];
  readonly user?: string | undefined;
  /**
   * If true, a token and private keys are read from standard input, as `dister token create` or `dister keypair export` prints
   * them.
   */
  readonly stdin?: boolean | undefined;
}

/** What has been checked before anything is changed. */
interface Checked {
  readonly request: InstallRequest;
  readonly plan: InstallPlan;
  readonly account: Account;
}

/** How much longer than the start of its processes the installation waits, so that `dister run` itself can start and register. */
const REGISTER_MS = 15_000;

/**
 * Writes and starts a systemd unit for each process type, and resolves when their instances are healthy. The request is validated
 * before anything on the machine is changed.
 */
export async function install(request: InstallRequest, globals: GlobalOptions, io: Io): Promise<Reply> {
  const installed = await RunService.open(request, globals, io);
  const { machine, system, earlier } = installed;
  const { service } = request;
  const report = (line: string): void => machine.report(line);
  assertInstallable(installed, io);
  const input = request.stdin ? await readKeyLine(io) : undefined;
  const tokens = { ...installed.tokens, given: input?.token ?? installed.tokens.given };
  const current = await readCurrent(tokens, service);
  const plan = planInstall(
    { ...request, hasPortOptions: request.portWords.length > 0 },
    { here: currentDirectory(io), stored: current?.settings, earlierBase: earlier[0]?.baseDir },
  );
  const user = request.user ?? earlier[0]?.user ?? (await defaultUser(installed, plan.baseDir));
  const account = await system.accountThatRuns(user, cliProgram());
  const checked = { request, plan, account };
  const others = await checkUnits(installed, checked);
  const keys = [...ownKeys([service], {}), ...ownKeys([service], io.env), ...(input?.keys ?? [])];
  assertKeysSuffice(keys, current?.variables ?? {});

  await provideDirectories(installed, checked);
  if (plan.mustStore) await storeSettings(tokens, service, plan.settings).then(report);
  const token = await chooseToken(tokens, request, report);
  await storeUnitKeys(keys, report);
  const shared = { urls: installed.urls, token: token && { id: token.id, isCreated: token.isCreated } };
  const units = plan.types.map((type) => ({ ...unitOf(type, checked, io), ...shared }));
  const isNewToken = token?.id !== earlier[0]?.token?.id;
  const renewed = isNewToken ? others.map((other) => ({ ...other, token: shared.token })) : [];
  const started = [...units, ...renewed];
  await installed.start(started, token);
  if (isNewToken) await installed.releaseInstances();
  // Revoke the old token only after the restart, because the previous `dister run` needed it to drain its instance.
  if (isNewToken) await installed.revokeEarlierToken();
  return await awaitUnits(installed, checked, { units: started, secret: token?.secret ?? "" });
}

/**
 * Removes systemd units and the files that `--install` wrote. It then removes their instances from the cluster, and with the last
 * unit the token; if that fails, it only prints a warning.
 */
export async function uninstall(
  name: ServiceName & Pick<RunRequest, "process">,
  globals: GlobalOptions,
  io: Io,
): Promise<Reply> {
  const installed = await RunService.open(name, globals, io);
  const { service, process: named } = name;
  const units = installed.earlier.filter(({ process }) => named?.includes(process) ?? true);
  const { instance } = units[0] ?? name;
  const data = { service, instance, units: units.map(({ unit }) => `${unit}.service`), changed: units.length > 0 };
  const subject = named?.map((type) => serviceOfProcess(service, type)).join(", ") ?? service;
  if (!data.changed) return { data, text: `${subject} is not installed` };

  await installed.remove(units);
  for (const { process } of units) {
    const registered = serviceOfProcess(service, process);
    await installed.cleanUp(
      (client) => client.services.removeInstances({ name: registered, id: instance }),
      `removed the instance ${instance} of ${registered} from the cluster`,
      commandLine("service rm", registered, { instance }),
    );
  }
  if (units.length === installed.earlier.length) {
    for (const { path } of keyFiles(service, [SYSTEM_KEY_DIRECTORY]))
      installed.machine.report(`kept ${path}, because it may be the only copy of this private key`);
    await installed.revokeEarlierToken();
  }
  return { data, text: `${subject} is no longer installed on ${instance}` };
}

function assertInstallable({ urls }: RunService, { env }: Io): void {
  assertLastingExecutable();
  if (process.argv[1]!.includes("/_npx/"))
    throw setupError("a systemd unit cannot run dister from the cache of npx: install dister globally");
  const isRemoteHttps = (url: string): boolean => url.startsWith("https:") && !isLoopback(new URL(url).hostname);
  if (!env["DISTER_CA_FILE"] && env["NODE_EXTRA_CA_CERTS"] && urls.some(isRemoteHttps)) {
    throw setupError(
      "the unit does not get NODE_EXTRA_CA_CERTS. Unset it, and name the CA of the cluster in DISTER_CA_FILE",
    );
  }
}

async function readCurrent(tokens: TokenSources, service: string): Promise<Version | undefined> {
  await using client = tokens.connect(tokens.given ?? tokens.root ?? tokens.stored?.secret ?? "");
  try {
    return (await readApplication(client, service)).head?.current;
  } catch (error) {
    if (!isDenied(error)) throw error;
    throw noToken(`this machine has no token that may read ${service}`, { service });
  }
}

/** Returns the line that reports it. */
async function storeSettings(tokens: TokenSources, service: string, settings: Settings): Promise<string> {
  await using client = tokens.connect(tokens.root ?? tokens.given ?? tokens.stored?.secret ?? "");
  try {
    const { plan } = await deploy(client, { service, settings }, { force: true, author: clientName("root") });
    return `stored the settings of ${service} as #${plan.version.number}`;
  } catch (error) {
    if (!isDenied(error)) throw error;
    throw setupError(
      `${service} has no stored settings, and the token of this machine may not store them; no unit was written.\n` +
        "First run this command on a server, or deploy a dister.yaml.",
    );
  }
}

function isDenied(error: unknown): boolean {
  return isDisterError(error, "DISTER_ERR_TOKEN") || isDisterError(error, "DISTER_ERR_DENIED");
}

/**
 * Returns the user to whom root has given the base directory. It is never root, and never chosen for having called sudo: a deploy
 * would then reach root through that user.
 */
async function defaultUser({ system }: RunService, directory: string): Promise<string> {
  const owner = chosenOwner(directory);
  const account = owner === undefined ? undefined : await system.account(String(owner));
  if (account !== undefined) return account.name;
  throw setupError("choose the user of the service with --user. Whoever may deploy gets the rights of that user");
}

/** Checks that the planned units can be written and can listen. Returns the installed units that are not among them. */
async function checkUnits({ earlier, system }: RunService, { request, plan, account }: Checked) {
  const { service, name } = request;
  for (const type of plan.types) assertUnitIsOwn({ service, name, process: type });
  for (const address of fixedAddresses(request))
    await assertUsable(system, address, unitName({ service, name, process: plan.listener }));
  const others = earlier.filter(({ process }) => !plan.types.includes(process));
  return others.map(({ unit, ...other }): Installation => {
    if (other.user === account.name) return other;
    throw setupError(
      `${unit}.service runs as the user ${other.user}; nothing was changed. Add its type to --process, or uninstall it`,
    );
  });
}

async function provideDirectories({ system, machine }: RunService, { plan, account }: Checked): Promise<void> {
  const { directories, baseDir, settings } = plan;
  for (const directory of directories) {
    if (await createUserDirectory(directory, account, system))
      machine.report(`created ${directory} for ${account.name}`);
  }
  const releases = settings.fetch === undefined ? undefined : fixedPart(settings.cwd!, baseDir);
  if (releases === undefined) return;
  await system.runAs(account, ["sh", "-c", CAN_CREATE, "sh", releases]).catch(() => {
    // Offer no `chown` for a stored path, which can be a link to any directory.
    const help = `The base directory ${baseDir} should belong to that user`;
    throw setupError(`the user ${account.name} cannot create releases in ${printable(releases)}. ${help}`);
  });
}

/** Returns the unit of one process type. It contains no stored setting. */
function unitOf(type: string, { request, plan, account }: Checked, io: Io) {
  const { service, name, instance, words, portWords, listen } = request;
  const { baseDir } = plan;
  const absolute = (path: string | undefined) => (path ? resolve(currentDirectory(io), path) : undefined);
  const stateDir = absolute(request.stateDir);
  const isListener = type === plan.listener;
  const options = [
    `--process=${type}`,
    ...(isListener ? portWords : []),
    ...words,
    `--base-dir=${baseDir}`,
    ...(stateDir ? [`--state-dir=${stateDir}`] : []),
    "--installed",
  ];
  const program = lastingProgram(cliProgram(), "dister", io);
  // sudo replaces the PATH, which can then lack the directory of `node` and `npm`.
  const directories = new Set([...(io.env["PATH"]?.split(":") ?? []), dirname(program[0])]);
  const insecure = io.env["DISTER_INSECURE"];
  return {
    service,
    name,
    process: type,
    instance,
    user: account.name,
    caFile: absolute(io.env["DISTER_CA_FILE"]),
    baseDir,
    stateDir,
    command: [...program, "run", service, ...options],
    environment: { PATH: [...directories].join(":"), ...(insecure && { DISTER_INSECURE: insecure }) },
    port: isListener ? listen?.port : undefined,
  };
}

async function awaitUnits(
  { system, machine, tokens }: RunService,
  { request: { service, instance }, plan: { settings, baseDir }, account }: Checked,
  { units, secret }: { readonly units: readonly Installation[]; readonly secret: string },
): Promise<Reply> {
  for (const [type, { stopTimeout = 0, drainTimeout = 0 }] of Object.entries(settings.processes)) {
    if (stopTimeout + drainTimeout < STOP_LIMIT_MS) continue;
    const limit = `systemd kills a unit ${durationText(STOP_LIMIT_MS)} after it was told to stop`;
    machine.report(`warning: ${limit}. To give ${type} more time, set TimeoutStopSec with systemctl edit`);
  }
  const { stageTimeoutMs, fetchTimeoutMs } = timeLimitsOf(settings);
  await using client = tokens.connect(secret);
  // The units have their keys by now, the lack of which may have failed the last attempt.
  if (await retryReleaseCommand(client, service)) machine.report("trying the release command again");
  const { isHeld } = await readApplication(client, service);
  const releaseMs = isHeld ? (settings.releaseTimeout ?? DEFAULT_RELEASE_TIMEOUT_MS) : 0;
  const limitMs = REGISTER_MS + stageTimeoutMs + releaseMs + (settings.fetch === undefined ? 0 : fetchTimeoutMs);
  machine.report(`waiting up to ${durationText(limitMs)} for ${instance} to pass its checks`);
  const report = (line: string) => machine.report(line);
  const parts = { client, system, limitMs, report, onLook: activityReporter(instance, report) };
  if (isHeld) await waitForRelease(service, parts);
  const results = await Promise.allSettled(units.map((unit) => waitForUnit(unit, parts)));
  const failures = results.flatMap((result) => (result.status === "rejected" ? (result.reason as Error).message : []));
  if (failures.length > 0) throw setupError(failures.join("\n"));

  const states = results.map((result) => (result.status === "fulfilled" ? result.value : undefined));
  const lines = units.map((unit, at) => {
    const state = states[at] === "passing" ? "is passing" : "has no process to run yet";
    const name = serviceOfProcess(service, unit.process);
    return `${name} ${state} on ${instance}, as the user ${account.name}. Its log: ${commandLine("logs", service)}`;
  });
  if (!states.includes("passing")) lines.push(`Deploy it with: ${commandLine("deploy", service, "RELEASE")}`);
  const files = units.map((unit) => `${unitName(unit)}.service`);
  return { data: { service, instance, units: files, user: account.name, baseDir }, text: lines.join("\n") };
}
