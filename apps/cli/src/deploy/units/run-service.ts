// A service as it is installed on this machine: a systemd unit for each process type, and the token that these units share.

import { mkdirSync, statSync } from "node:fs";
import { dirname } from "node:path";
import type { Client } from "@dister/client";
import { serviceOfProcess, WEB } from "@dister/model/deploys";
import { commandLine } from "@dister/model/text";
import { onDisk } from "@dister/types/internal/files";
import { exists, readText } from "../../files/files.ts";
import { Machine } from "../../machine/machine.ts";
import { setupError } from "../../machine/setup-error.ts";
import { hasSystemd, isRoot, System } from "../../machine/system.ts";
import { apiUrls, connect, type GlobalOptions } from "../../session/connection.ts";
import type { Io } from "../../terminal/io.ts";
import { type InstalledUnit, installedUnits } from "./installed-units.ts";
import type { TokenSources, UnitToken } from "./run-token.ts";
import {
  DRAIN_UNIT,
  DRAIN_UNIT_TEXT,
  type Installation,
  readInstallation,
  runUnitText,
  SYSTEMD_VERSION_MIN,
  UNIT_DIRECTORY,
  type UnitName,
  unitName,
  unitPaths,
} from "./run-unit.ts";
import { updateUnitKeys } from "./unit-keys.ts";
import { removeUserDirectory } from "./user-directories.ts";

/** Identifies one instance of a service on this machine. */
export interface ServiceName {
  readonly service: string;
  /** The value of `--name`. */
  readonly name?: string | undefined;
  readonly instance: string;
}

const DRAIN_PATH = `${UNIT_DIRECTORY}/${DRAIN_UNIT}`;

export class RunService {
  readonly system: System;
  readonly machine: Machine;
  /** The units that were installed when this command began. They all have the same user and the same token. */
  readonly earlier: readonly InstalledUnit[];
  /** The API addresses from `--api` or `DISTER_URL`, else those of the earlier installation, else that of the local node. */
  readonly urls: readonly string[];
  readonly tokens: TokenSources;
  readonly #tokenPath: string;

  /** @throws DisterError `DISTER_ERR_CONFIG` without root or systemd, or if the name of the unit is used for something else. */
  static async open(name: ServiceName, globals: GlobalOptions, io: Io): Promise<RunService> {
    if (!hasSystemd()) {
      throw setupError(
        "--install and --uninstall need systemd. On this machine, let your service manager start dister run",
      );
    }
    if (!isRoot()) throw setupError("--install and --uninstall need root. Repeat the command with sudo");
    const service = new RunService(name, globals, io);
    const version = await service.system.systemdVersion();
    if (version < SYSTEMD_VERSION_MIN) {
      throw setupError(`--install needs systemd ${SYSTEMD_VERSION_MIN} or newer, and this machine has ${version}`);
    }
    return service;
  }

  private constructor(name: ServiceName, globals: GlobalOptions, io: Io) {
    this.#tokenPath = unitPaths({ service: name.service, name: name.name }).token;
    this.system = new System(io.env);
    this.machine = new Machine({}, io);
    this.earlier = readEarlier(name);

    const { ca, rootToken, serverToken } = this.machine.paths;
    // Use `machine.api` only if the CA file exists, which shows that `init` or `join` set up the node. `machine.api` throws for a
    // configuration that was written by hand.
    const localUrl = exists(ca) ? `http://${this.machine.api}` : undefined;
    const isAddressGiven = globals.api !== undefined || Boolean(io.env["DISTER_URL"]);
    const known = isAddressGiven ? undefined : (this.earlier[0]?.urls ?? (localUrl && [localUrl]));
    this.urls = known || apiUrls(globals, io);

    const tokenFile = io.env["DISTER_TOKEN_FILE"];
    const stored = this.earlier[0]?.token;
    this.tokens = {
      given: tokenFile ? readText(tokenFile).trim() : io.env["DISTER_TOKEN"] || undefined,
      // Use the root token only for the local node, because any other address may belong to another cluster.
      root: this.urls.every((url) => url.replace(/^https:/, "http:") === localUrl)
        ? (readSecret(rootToken) ?? readSecret(serverToken))
        : undefined,
      stored: withSecret(stored, readSecret(this.#tokenPath)),
      connect: (token) => connect({ ...globals, env: io.env }, this.urls, { token }).client,
    };
  }

  /**
   * Writes the units and their token file if they have changed, and enables the units. Restarts each unit unless it is already
   * running with these files.
   */
  async start(units: readonly Installation[], token: UnitToken | undefined): Promise<void> {
    const { machine, system } = this;
    const texts = new Map([
      [DRAIN_PATH, DRAIN_UNIT_TEXT],
      ...units.map((unit) => [unitPaths(unit).unit, runUnitText(unit)] as const),
    ]);
    if (token === undefined) machine.remove(this.#tokenPath);
    else if (token.secret !== this.tokens.stored?.secret) {
      onDisk("write", this.#tokenPath, () => mkdirSync(dirname(this.#tokenPath), { recursive: true, mode: 0o700 }));
      await machine.write(this.#tokenPath, token.secret);
    }
    // A unit file contains the id of the token, so a new token also changes that file.
    for (const [path, text] of texts) {
      if (exists(path) && readText(path) === text) machine.report(`kept ${path}`);
      else await machine.write(path, text, 0o644);
    }
    await updateUnitKeys(system.env);
    await system.run("systemctl", ["daemon-reload"]);
    // The units restart side by side, so that the slow stop of a worker does not hold up the site.
    await Promise.all(units.map((unit) => this.#start(unit)));
  }

  async #start(installation: Installation): Promise<void> {
    const { machine, system } = this;
    const unit = unitName(installation);
    await system.run("systemctl", ["enable", `${unit}.service`]);
    // Restart unless the process started after the unit file was last written. An earlier command may have written the file, and
    // been interrupted before the restart.
    const isActive = (await system.unitProperty(unit, "ActiveState")) === "active";
    const startedMs = Date.parse(await system.unitProperty(unit, "ExecMainStartTimestamp"));
    if (isActive && startedMs > statSync(unitPaths(installation).unit).mtimeMs)
      return machine.report(`${unit}.service keeps running`);
    await system.run("systemctl", ["restart", `${unit}.service`]);
    machine.report(`${isActive ? "restarted" : "enabled and started"} ${unit}.service`);
  }

  /**
   * Stops units, and removes their files. The state directories are removed too, because the variables that are saved there can
   * contain passwords. The token file goes with the last unit.
   */
  async remove(units: readonly InstalledUnit[]): Promise<void> {
    const { machine, system } = this;
    const files = units.map(({ unit }) => `${unit}.service`);
    await system.run("systemctl", ["disable", "--now", ...files]);
    machine.report(`stopped and disabled ${files.join(", ")}`);
    for (const unit of units) await this.#removeState(unit);
    if (units.length === this.earlier.length) machine.remove(this.#tokenPath);
    for (const unit of units) machine.remove(unitPaths(unit).unit);
    if (installedUnits().length === 0 && exists(DRAIN_PATH)) {
      await system.run("systemctl", ["stop", DRAIN_UNIT]);
      machine.remove(DRAIN_PATH);
    }
    await updateUnitKeys(system.env);
    await system.run("systemctl", ["daemon-reload"]);
  }

  /** Only warns of a failure, because the user could otherwise prevent the removal of its unit. */
  async #removeState(unit: Installation): Promise<void> {
    const { state } = unitPaths(unit);
    if (!exists(state)) return;
    try {
      const account = await this.system.account(unit.user);
      if (account === undefined) throw setupError(`the user ${unit.user} no longer exists`);
      await removeUserDirectory(state, account, this.system);
      this.machine.report(`removed ${state}`);
    } catch (error) {
      this.machine.report(`warning: ${(error as Error).message}\nRemove ${state} yourself. It can contain passwords`);
    }
  }

  /**
   * Removes the absent instances that the earlier units have left. They belong to the name of the earlier token, so a unit with
   * another token could not register.
   */
  async releaseInstances(): Promise<void> {
    const { root, stored } = this.tokens;
    await using client = this.tokens.connect(root ?? stored?.secret ?? "");
    for (const { service, process, instance: id } of this.earlier) {
      const name = serviceOfProcess(service, process);
      const release = async (): Promise<void> => {
        const instance = (await client.services.get(name))?.instances.find((one) => one.id === id);
        if (instance?.state === "absent") await client.services.removeInstances({ name, id });
      };
      await release().catch(({ message }: Error) => {
        const command = commandLine("service rm", name, { instance: id });
        this.machine.report(
          `warning: ${message}\nIf the unit cannot register, run this as an administrator: ${command}`,
        );
      });
    }
  }

  /** Revokes the token of the earlier installation, if `--install` created it. */
  async revokeEarlierToken(): Promise<void> {
    const token = this.earlier[0]?.token;
    if (!token?.isCreated) return;
    const revoke = (client: Client) => client.tokens.revoke([token.id]);
    await this.cleanUp(revoke, `revoked token ${token.id}`, commandLine("token rm", token.id));
  }

  /**
   * Makes a change in the cluster with the most privileged token available. If that fails, prints `command`, with which an
   * administrator can make the change later.
   */
  async cleanUp(change: (client: Client) => Promise<unknown>, done: string, command: string): Promise<void> {
    const { given, root, stored } = this.tokens;
    await using client = this.tokens.connect(root ?? given ?? stored?.secret ?? "");
    const later = ({ message }: Error) =>
      `warning: ${message}\nTo finish, run this later as an administrator: ${command}`;
    this.machine.report(await change(client).then(() => done, later));
  }
}

/** @throws DisterError `DISTER_ERR_CONFIG` if the file of a unit exists, and is not that of this service. */
export function assertUnitIsOwn(name: UnitName): void {
  const path = unitPaths(name).unit;
  if (!exists(path)) return;
  const earlier = readInstallation(readText(path));
  if (earlier?.service === name.service) return;
  const problem = earlier ? `belongs to the service ${earlier.service}` : "was not written by dister run --install";
  throw setupError(`${path} ${problem}; nothing was changed. Remove that unit, or choose another --name`);
}

/** Returns the units that use the token file of this service. @throws DisterError if one of them belongs to another service. */
function readEarlier({ service, name }: ServiceName): InstalledUnit[] {
  const shared = unitName({ service, name });
  const units = installedUnits().filter(({ unit }) => unit.split("@")[0] === shared);
  for (const unit of units) assertUnitIsOwn({ service, name, process: unit.unit.split("@")[1] ?? WEB });
  return units;
}

function readSecret(path: string): string | undefined {
  return exists(path) ? readText(path).trim() : undefined;
}

function withSecret(token: Installation["token"], secret: string | undefined): UnitToken | undefined {
  return token && secret ? { ...token, secret } : undefined;
}
