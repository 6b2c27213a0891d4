// `dister run --install` and `--uninstall`.

import { chownSync, mkdirSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "@dister/client";
import {
  configReports,
  durationText,
  type InstanceReport,
  isLoopback,
  keypairsOf,
  NO_RELEASE,
  releasePart,
  reportKey,
} from "@dister/model";
import { keyFiles, SYSTEM_KEY_FOLDER } from "@dister/secrets";
import { exists } from "../files/files.ts";
import { ownKeys, readKeyLine } from "../secrets/key-line.ts";
import type { GlobalOptions } from "../session/connection.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { assertUsable, currentFolder, isInUnit } from "./linux-process.ts";
import { setupError } from "./machine.ts";
import { RunService, type ServiceName } from "./run-service.ts";
import { chooseToken } from "./run-token.ts";
import { runUnitText } from "./run-unit.ts";
import type { Account } from "./system.ts";
import { assertKeysSuffice, storeUnitKeys } from "./unit-keys.ts";

/** What `--install` needs to know about the command line of `dister run`. Times are in milliseconds. */
export interface InstallRequest extends ServiceName {
  /** The options that the unit passes on as they were typed. */
  readonly words: readonly string[];
  readonly command: readonly string[];
  readonly keys: readonly string[];
  readonly user?: string | undefined;
  /** Standard input has the line of `dister token create` or `dister keypair export`. */
  readonly stdin?: boolean | undefined;
  readonly cwd?: string | undefined;
  readonly fetch?: string | undefined;
  readonly fetchTimeout: number;
  readonly stateDir?: string | undefined;
  /** The fixed addresses of the proxy and the program. */
  readonly addresses: readonly { readonly host: string; readonly port: number }[];
  readonly startTimeout: number;
  readonly drainTimeout: number;
  readonly stopTimeout: number;
}

/** The time that `dister run` gets in addition to `--start-timeout`, to start and to register. */
const REGISTER_MS = 15_000;
/** The same processes must pass for this long, so that a program that ends right after its start is no success. */
const STEADY_MS = 2_000;
/** After this number of restarts, waiting for a process or for `dister run` is pointless. */
const RESTARTS_MAX = 2;
const POLL_MS = 250;

/** Writes and starts the unit, and resolves when its instance passes. All checks come before the first change. */
export async function install(request: InstallRequest, globals: GlobalOptions, io: Io): Promise<Reply> {
  const installed = await RunService.open(request, globals, io);
  const { unit, urls, machine, system } = installed;
  const { service, instance } = request;

  const script = process.argv[1]!;
  if (script.includes("/_npx/"))
    throw setupError("a systemd unit cannot run dister from the cache of npx: install dister globally");
  const ca = io.env["DISTER_CA_FILE"];
  const isRemoteHttps = (url: string): boolean => url.startsWith("https:") && !isLoopback(new URL(url).hostname);
  if (!ca && io.env["NODE_EXTRA_CA_CERTS"] && urls.some(isRemoteHttps)) {
    throw setupError(
      "the unit does not get NODE_EXTRA_CA_CERTS. Unset it, and name the CA of the cluster in DISTER_CA_FILE",
    );
  }
  const here = currentFolder(io);
  // A variable at the start can expand to a relative or an absolute path, so only `dister run` can complete such a folder.
  const isOpen = request.cwd?.startsWith("$") === true;
  const cwd = isOpen ? request.cwd! : resolve(here, request.cwd ?? ".");
  const user = request.user ?? installed.earlier?.user ?? (await defaultUser(installed, resolve(here, cwd), io));
  const account = await system.accountThatRuns(user, script);
  for (const address of request.addresses) await assertUsable(system, address, unit);
  const releases = request.fetch === undefined ? undefined : resolve(here, dirname(releasePart(cwd)!));
  if (releases !== undefined && exists(releases)) {
    await system.run("runuser", ["-u", user, "--", "test", "-w", releases]).catch(() => {
      throw setupError(`the user ${user} cannot create releases in ${releases}. Run: chown ${user} ${releases}`);
    });
  }
  const keypairs = keypairsOf(request.keys);
  const input = request.stdin ? await readKeyLine(io) : undefined;
  const tokens = { ...installed.tokens, given: input?.token ?? installed.tokens.given };
  const keys = [...ownKeys(keypairs, {}), ...ownKeys(keypairs, io.env), ...(input?.keys ?? [])];
  await assertKeysSuffice(keys, request.keys, tokens);
  const token = await chooseToken(tokens, request, (line) => machine.report(line));
  await storeUnitKeys(keys, (line) => machine.report(line));
  if (releases !== undefined && createFolder(releases, account)) machine.report(`created ${releases} for ${user}`);

  const stateDir = request.stateDir === undefined ? [] : [`--state-dir=${resolve(here, request.stateDir)}`];
  const options = [...request.words, `--cwd=${cwd}`, ...stateDir, "--installed"];
  const text = runUnitText({
    name: unit,
    installation: {
      service,
      instance,
      user,
      urls,
      keypairs,
      token: token && { id: token.id, isCreated: token.isCreated },
    },
    command: [process.execPath, script, "run", service, ...options, "--", ...request.command],
    folder: isOpen ? here : "/",
    environment: environmentOf(urls, io),
    credentials: {
      ...(token && { DISTER_TOKEN_FILE: installed.paths.token }),
      ...(ca && { DISTER_CA_FILE: resolve(here, ca) }),
    },
    stopMs: request.drainTimeout + request.stopTimeout,
    ports: request.addresses.map(({ port }) => port),
  });
  if (account.uid === 0 && request.user === undefined)
    machine.report("note: the program runs as root. Change that with --user");
  await installed.start(text, token);
  // Not earlier, because the previous `dister run` needed its token to drain.
  if (token?.id !== installed.earlier?.token?.id) await installed.revokeEarlierToken();

  await using client = installed.tokens.connect(token?.secret ?? "");
  const state = await waitUntilPassing(installed, request, client);
  const next = state === "passing" ? "" : `\nDeploy it with: dister deploy ${service} RELEASE`;
  return {
    data: { service, instance, unit: `${unit}.service`, user, folder: cwd },
    text: `${service} is ${state} on ${instance}, as the user ${user} in ${cwd}${next}\nIts log: journalctl -u ${unit}`,
  };
}

/** Removes what `--install` wrote. What needs the cluster comes last, and is only reported if it fails. */
export async function uninstall(name: ServiceName, globals: GlobalOptions, io: Io): Promise<Reply> {
  const installed = await RunService.open(name, globals, io);
  const { service } = name;
  const { instance } = installed.earlier ?? name;
  const data = { service, instance, unit: `${installed.unit}.service`, changed: installed.earlier !== undefined };
  if (!data.changed) return { data, text: `${data.unit} is not installed` };

  await installed.remove();
  for (const { path } of installed.earlier!.keypairs?.flatMap((keypair) => keyFiles(keypair, [SYSTEM_KEY_FOLDER])) ??
    [])
    installed.machine.report(`kept ${path}, because it may be the only copy of this private key`);
  await installed.cleanUp(
    (client) => client.services.removeInstances({ name: service, id: instance }),
    `removed the instance ${instance} from the cluster`,
    `dister service rm ${service} --instance ${instance}`,
  );
  await installed.revokeEarlierToken();
  return { data, text: `${service} is no longer installed on ${instance}` };
}

/** Creates a folder for a user, unless it exists or its path depends on a variable. Returns whether it has. */
function createFolder(path: string, { uid, gid }: Account): boolean {
  if (path.includes("$") || exists(path)) return false;
  mkdirSync(path, { recursive: true });
  chownSync(path, uid, gid);
  return true;
}

/** Returns the user who called sudo, or else the owner of the folder. */
async function defaultUser({ system }: RunService, cwd: string, { env }: Io): Promise<string> {
  const caller = env["SUDO_USER"];
  if (caller && caller !== "root") return caller;
  // A folder with a variable in its name does not exist under that name.
  let folder = cwd;
  while (!exists(folder)) folder = dirname(folder);
  return system.run("id", ["-nu", String(statSync(folder).uid)]).catch(() => {
    throw setupError(`the owner of ${folder} is not a user of this machine. Choose a user with --user`);
  });
}

function environmentOf(urls: readonly string[], { env }: Io): Record<string, string> {
  // sudo replaces the PATH, which can then lack the folder of `node` and `npm`.
  const folders = new Set([...(env["PATH"]?.split(":") ?? []), dirname(process.execPath)]);
  const insecure = env["DISTER_INSECURE"];
  return { PATH: [...folders].join(":"), DISTER_URL: urls.join(","), ...(insecure && { DISTER_INSECURE: insecure }) };
}

/** @throws DisterError `DISTER_ERR_CONFIG` with the reason why the instance does not pass. */
async function waitUntilPassing(
  installed: RunService,
  request: InstallRequest,
  client: Client,
): Promise<"passing" | "waiting for its first release"> {
  const { unit, system, machine } = installed;
  const limitMs = request.startTimeout + REGISTER_MS + (request.fetch === undefined ? 0 : request.fetchTimeout);
  machine.report(`waiting up to ${durationText(limitMs)} for ${request.instance} to pass its check`);
  const endMs = performance.now() + limitMs;
  const restarts = async (): Promise<number> => Number(await system.unitProperty(unit, "NRestarts"));
  const restartsBefore = await restarts();
  let steady = { pids: "", sinceMs: 0 };
  for (;;) {
    let seen = await observe(client, request, unit).catch((error: Error): Observation => ({ problem: error.message }));
    if ((await restarts()) - restartsBefore >= RESTARTS_MAX)
      seen = { problem: "dister run keeps ending", isFinal: true };
    if (seen.problem === NO_RELEASE) return "waiting for its first release";
    const nowMs = performance.now();
    const { pids = "", problem = "its processes keep changing" } = seen;
    if (pids !== steady.pids) steady = { pids, sinceMs: nowMs };
    if (pids !== "" && nowMs - steady.sinceMs >= STEADY_MS) return "passing";
    if (seen.isFinal || nowMs > endMs + STEADY_MS) {
      const help = `The unit stays installed, and keeps trying. See its log: journalctl -u ${unit} -n 50`;
      throw setupError(`${request.service} is not healthy on ${request.instance}: ${problem}\n${help}`);
    }
    await sleep(POLL_MS);
  }
}

/** Either the ids of the processes of an instance that passes, or why it does not pass. */
interface Observation {
  readonly pids?: string;
  readonly problem?: string;
  /** True if waiting will not solve the problem. */
  readonly isFinal?: boolean;
}

async function observe(client: Client, { service, instance }: ServiceName, unit: string): Promise<Observation> {
  const { processes = [] } = ((await client.kv.getJson(reportKey(service, instance))) ?? {}) as Partial<InstanceReport>;
  const unready = processes.find(({ state }) => state !== "serving");
  if (unready?.state === "waiting" && unready.lastEnd === undefined) {
    // No process has been started yet. A refusal then means that there is no release, or that its fetch has failed.
    const own = (await client.services.get(service))?.instances.find(({ id }) => id === instance);
    const refused = configReports(own?.meta).find((report) => report.refused)?.refused;
    if (refused !== undefined) return { problem: refused.reason, isFinal: true };
  }
  if (unready !== undefined) {
    const { number, state, output, lastEnd, restarts } = unready;
    const problem = `process ${number}: ${output ?? lastEnd?.reason ?? `still ${state}`}`;
    return { problem, isFinal: state === "waiting" && restarts >= RESTARTS_MAX };
  }
  // The cluster may still show an earlier `dister run`, or one that was started by hand, under the same id.
  if (processes.length === 0 || !processes.every(({ pid }) => isInUnit(pid, unit))) {
    return { problem: "the unit has not reported its processes to the cluster" };
  }
  const checks = (await client.services.checks(service)).instances.find(({ id }) => id === instance);
  if (checks?.state === "passing") return { pids: processes.map(({ pid }) => pid).join() };
  const observers = [checks, ...(checks?.checks ?? [])].flatMap((one) => one?.observers ?? []);
  const output = observers.find(({ state }) => state !== "passing")?.output;
  return { problem: `its state in the cluster is ${checks?.state ?? "unknown"}${output ? ` (${output})` : ""}` };
}
