// `dister run --install` and `--uninstall`.

import { dirname, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "@dister/client";
import { readApplication } from "@dister/deploy/browser";
import { durationText, isLoopback, releasePart } from "@dister/model";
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
import { assertKeysSuffice, storeUnitKeys } from "./unit-keys.ts";
import { chosenOwner, createUserFolder } from "./user-folders.ts";

/** What `--install` needs to know about the command line of `dister run`. Times are in milliseconds. */
export interface InstallRequest extends ServiceName {
  /** The options as the user typed them, for the command line in the systemd unit. */
  readonly words: readonly string[];
  readonly command: readonly string[];
  readonly keys: readonly string[];
  readonly user?: string | undefined;
  /**
   * If true, a token and private keys are read from standard input, as `dister token create` or `dister keypair export` prints
   * them.
   */
  readonly stdin?: boolean | undefined;
  readonly cwd?: string | undefined;
  readonly fetch?: string | undefined;
  readonly fetchTimeout: number;
  readonly stateDir?: string | undefined;
  /** The fixed addresses on which the program and its local proxy will listen. */
  readonly addresses: readonly { readonly host: string; readonly port: number }[];
  readonly startTimeout: number;
  readonly drainTimeout: number;
  readonly stopTimeout: number;
}

/** How much longer than `--start-timeout` the installation waits, so that `dister run` itself can start and register. */
const REGISTER_MS = 15_000;
/**
 * The same processes must stay healthy for this long, so that a program that exits right after its start does not count as a
 * success.
 */
const STEADY_MS = 2_000;
/** The installation stops waiting once the program, or `dister run` itself, has been restarted this many times. */
const RESTARTS_MAX = 2;
const POLL_MS = 250;

/**
 * Writes and starts a systemd unit for `dister run`, and resolves when its instance is healthy. The request is validated before
 * anything on the machine is changed.
 */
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
  // A `--cwd` that starts with a variable can expand to a relative or an absolute path, so leave it for `dister run` to resolve.
  const isOpen = request.cwd?.startsWith("$") === true;
  const cwd = isOpen ? request.cwd! : resolve(here, request.cwd ?? ".");
  const user = request.user ?? installed.earlier?.user ?? (await defaultUser(installed, resolve(here, cwd), io));
  const account = await system.accountThatRuns(user, script);
  for (const address of request.addresses) await assertUsable(system, address, unit);
  const releases = request.fetch === undefined ? undefined : resolve(here, dirname(releasePart(cwd)!));
  if (releases !== undefined && exists(releases)) {
    await system.runAs(account, ["test", "-w", releases]).catch(() => {
      throw setupError(`the user ${user} cannot create releases in ${releases}. Run: chown ${user} ${releases}`);
    });
  }
  const keypairs = [service];
  const input = request.stdin ? await readKeyLine(io) : undefined;
  const tokens = { ...installed.tokens, given: input?.token ?? installed.tokens.given };
  const keys = [...ownKeys(keypairs, {}), ...ownKeys(keypairs, io.env), ...(input?.keys ?? [])];
  await assertKeysSuffice(keys, request.keys, tokens);
  const token = await chooseToken(tokens, request, (line) => machine.report(line));
  await storeUnitKeys(keys, (line) => machine.report(line));
  if (releases !== undefined && !releases.includes("$") && (await createUserFolder(releases, account, system)))
    machine.report(`created ${releases} for ${user}`);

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
  await installed.start(text, token);
  // Revoke the old token only after the restart, because the previous `dister run` needed it to drain its instance.
  if (token?.id !== installed.earlier?.token?.id) await installed.revokeEarlierToken();

  await using client = installed.tokens.connect(token?.secret ?? "");
  const state = await waitUntilPassing(installed, request, client);
  const next = state === "passing" ? "" : `\nDeploy it with: dister deploy ${service} RELEASE`;
  return {
    data: { service, instance, unit: `${unit}.service`, user, folder: cwd },
    text: `${service} is ${state} on ${instance}, as the user ${user} in ${cwd}${next}\nIts log: journalctl -u ${unit}`,
  };
}

/**
 * Removes the systemd unit and the files that `--install` wrote. It then removes the instance and its token from the cluster; if
 * that fails, it only prints a warning.
 */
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

/** Returns the user who called sudo, or else the user to whom root has given the program's folder. It is never root. */
async function defaultUser({ system }: RunService, folder: string, { env }: Io): Promise<string> {
  const caller = env["SUDO_USER"];
  if (caller && caller !== "root") return caller;
  const owner = chosenOwner(folder);
  const account = owner === undefined ? undefined : await system.account(String(owner));
  if (account !== undefined) return account.name;
  throw setupError(`choose the user of the service with --user. Whoever may deploy gets the rights of that user`);
}

function environmentOf(urls: readonly string[], { env }: Io): Record<string, string> {
  // sudo replaces the PATH, which can then lack the folder of `node` and `npm`.
  const folders = new Set([...(env["PATH"]?.split(":") ?? []), dirname(process.execPath)]);
  const insecure = env["DISTER_INSECURE"];
  return { PATH: [...folders].join(":"), DISTER_URL: urls.join(","), ...(insecure && { DISTER_INSECURE: insecure }) };
}

/**
 * Waits until the installed instance is healthy, or reports that it has no release to run yet.
 * @throws DisterError `DISTER_ERR_CONFIG` with the reason why the instance is not healthy.
 */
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

/** The result of one look at an instance: its process ids if it is healthy, and otherwise the problem. */
interface Observation {
  readonly pids?: string;
  readonly problem?: string;
  /** True if waiting will not solve the problem. */
  readonly isFinal?: boolean;
}

async function observe(client: Client, { service, instance }: ServiceName, unit: string): Promise<Observation> {
  const { processes = [] } =
    (await readApplication(client, service)).instances.find(({ id }) => id === instance)?.report ?? {};
  const unready = processes.find(({ state }) => state !== "serving");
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
