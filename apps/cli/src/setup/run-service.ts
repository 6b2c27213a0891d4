// The installed service of one `dister run`: its systemd unit, its token, and its instance in the cluster.

import { mkdirSync, rmSync, statSync } from "node:fs";
import { dirname } from "node:path";
import type { Client } from "@dister/client";
import { DEFAULT_PORTS } from "@dister/types";
import { onDisk } from "@dister/types/system";
import { exists, readText } from "../files/files.ts";
import { apiUrls, connect, type GlobalOptions } from "../session/connection.ts";
import type { Io } from "../terminal/io.ts";
import { Machine, setupError } from "./machine.ts";
import type { TokenSources, UnitToken } from "./run-token.ts";
import { type Installation, readInstallation, SYSTEMD_VERSION_MIN, unitName, unitPaths } from "./run-unit.ts";
import { hasSystemd, System } from "./system.ts";
import { updateUnitKeys } from "./unit-keys.ts";

/** Identifies one instance of a service on this machine. */
export interface ServiceName {
  readonly service: string;
  /** The value of `--name`. */
  readonly name?: string | undefined;
  readonly instance: string;
}

export class RunService {
  /** The name of the systemd unit, without `.service`. */
  readonly unit: string;
  readonly paths: ReturnType<typeof unitPaths>;
  readonly system: System;
  readonly machine: Machine;
  /** What an earlier `--install` has recorded; undefined if the service is not installed. */
  readonly earlier: Installation | undefined;
  /** The API addresses from `--api` or `DISTER_URL`, else those of the earlier installation, else that of the local node. */
  readonly urls: readonly string[];
  readonly tokens: TokenSources;

  /** @throws DisterError `DISTER_ERR_CONFIG` without root or systemd, or if the name of the unit is used for something else. */
  static async open(name: ServiceName, globals: GlobalOptions, io: Io): Promise<RunService> {
    if (!hasSystemd()) {
      throw setupError(
        "--install and --uninstall need systemd. On this machine, let your service manager start dister run",
      );
    }
    if (process.getuid?.() !== 0) throw setupError("--install and --uninstall need root. Repeat the command with sudo");
    const service = new RunService(name, globals, io);
    const version = await service.system.systemdVersion();
    if (version < SYSTEMD_VERSION_MIN) {
      throw setupError(`--install needs systemd ${SYSTEMD_VERSION_MIN} or newer, and this machine has ${version}`);
    }
    return service;
  }

  private constructor(name: ServiceName, globals: GlobalOptions, io: Io) {
    this.unit = unitName(name.service, name.name);
    this.paths = unitPaths(this.unit);
    this.system = new System(io.env);
    this.machine = new Machine({ basePort: DEFAULT_PORTS.raft }, io);
    this.earlier = readEarlier(this.paths.unit, name.service);

    const { ca, rootToken } = this.machine.paths;
    // Use `machine.api` only if the CA file exists, which shows that `init` or `join` set up the node. `machine.api` throws for a
    // configuration that was written by hand.
    const localUrl = exists(ca) ? `http://${this.machine.api}` : undefined;
    const isAddressGiven = globals.api !== undefined || Boolean(io.env["DISTER_URL"]);
    const known = isAddressGiven ? undefined : (this.earlier?.urls ?? (localUrl && [localUrl]));
    this.urls = known || apiUrls(globals, io);

    const tokenFile = io.env["DISTER_TOKEN_FILE"];
    const stored = this.earlier?.token;
    this.tokens = {
      given: tokenFile ? readText(tokenFile).trim() : io.env["DISTER_TOKEN"] || undefined,
      // Use the root token only for the local node, because any other address may belong to another cluster.
      root: this.urls.every((url) => url.replace(/^https:/, "http:") === localUrl) ? readSecret(rootToken) : undefined,
      stored: withSecret(stored, readSecret(this.paths.token)),
      connect: (token) => connect({ ...globals, env: io.env }, this.urls, { token }).client,
    };
  }

  /**
   * Writes the systemd unit and its token file if they have changed, and enables the unit. Restarts the unit unless it is already
   * running with these files.
   */
  async start(text: string, token: UnitToken | undefined): Promise<void> {
    const { machine, paths, system, unit } = this;
    if (token === undefined) this.#remove(paths.token);
    else if (token.secret !== this.tokens.stored?.secret) {
      onDisk("write", paths.token, () => mkdirSync(dirname(paths.token), { recursive: true, mode: 0o700 }));
      await machine.write(paths.token, token.secret);
    }
    // The unit file contains the id of the token, so a new token also changes that file.
    if (exists(paths.unit) && readText(paths.unit) === text) machine.report(`kept ${paths.unit}`);
    else await machine.write(paths.unit, text, 0o644);
    await updateUnitKeys(system.env);
    await system.run("systemctl", ["daemon-reload"]);
    await system.run("systemctl", ["enable", `${unit}.service`]);

    // Restart unless the process started after the unit file was last written. An earlier command may have written the file, and
    // been interrupted before the restart.
    const isActive = (await system.unitProperty(unit, "ActiveState")) === "active";
    const startedMs = Date.parse(await system.unitProperty(unit, "ExecMainStartTimestamp"));
    if (isActive && startedMs > statSync(paths.unit).mtimeMs) return machine.report(`${unit}.service keeps running`);
    await system.run("systemctl", ["restart", `${unit}.service`]);
    machine.report(`${isActive ? "restarted" : "enabled and started"} ${unit}.service`);
  }

  /**
   * Stops the systemd unit, and removes its files. The state folder of `dister run` is removed too, because the environment
   * variables saved there can contain passwords.
   */
  async remove(): Promise<void> {
    const { machine, paths, system, unit } = this;
    await system.run("systemctl", ["disable", "--now", `${unit}.service`]);
    machine.report(`stopped and disabled ${unit}.service`);
    for (const path of [paths.state, paths.token, paths.unit]) this.#remove(path);
    await updateUnitKeys(system.env);
    await system.run("systemctl", ["daemon-reload"]);
  }

  /** Revokes the token of the earlier installation, if `--install` created it. */
  async revokeEarlierToken(): Promise<void> {
    const token = this.earlier?.token;
    if (!token?.isCreated) return;
    const revoke = (client: Client) => client.tokens.revoke([token.id]);
    await this.cleanUp(revoke, `revoked token ${token.id}`, `dister token rm ${token.id}`);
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

  #remove(path: string): void {
    if (!exists(path)) return;
    onDisk("remove", path, () => rmSync(path, { recursive: true }));
    this.machine.report(`removed ${path}`);
  }
}

function readEarlier(path: string, service: string): Installation | undefined {
  if (!exists(path)) return undefined;
  const earlier = readInstallation(readText(path));
  if (earlier?.service === service) return earlier;
  const problem = earlier ? `belongs to the service ${earlier.service}` : "was not written by dister run --install";
  throw setupError(`${path} ${problem}; nothing was changed. Remove that unit, or choose another --name`);
}

function readSecret(path: string): string | undefined {
  return exists(path) ? readText(path).trim() : undefined;
}

function withSecret(token: Installation["token"], secret: string | undefined): UnitToken | undefined {
  return token && secret ? { ...token, secret } : undefined;
}
