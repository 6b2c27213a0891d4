// The systemd unit that `dister run --install` writes for one instance of a service.

import { setupError } from "./machine.ts";
import { commandLine, quoted } from "./unit.ts";

/**
 * What a later `--install` or `--uninstall` needs to know about an installed service. It is stored in the systemd unit file, in a
 * setting that systemd ignores.
 */
export interface Installation {
  readonly service: string;
  readonly instance: string;
  readonly user: string;
  readonly urls: readonly string[];
  /** The key pairs whose private keys are copied to the user who runs the service. This includes keys that are created later. */
  readonly keypairs?: readonly string[];
  /** The public id of the service's token, and whether `--install` created that token. Absent if the cluster needs no token. */
  readonly token?: { readonly id: string; readonly isCreated: boolean } | undefined;
}

export interface RunUnit {
  /** The result of {@link unitName}. */
  readonly name: string;
  readonly installation: Installation;
  readonly command: readonly string[];
  /** The working directory of `dister run` itself. */
  readonly folder: string;
  readonly environment: Readonly<Record<string, string>>;
  /**
   * The files that systemd passes to `dister run` as credentials, so that only root needs access to the originals. Each is listed
   * under the environment variable that will contain the path of the copy.
   */
  readonly credentials: Readonly<Record<string, string>>;
  /** How long the program may take to stop, in milliseconds: the sum of `--drain-timeout` and `--stop-timeout`. */
  readonly stopMs: number;
  /** The fixed ports on which the program and its local proxy listen. */
  readonly ports: readonly number[];
}

/** The oldest supported version of systemd, which is the first with `LoadCredential=`. */
export const SYSTEMD_VERSION_MIN = 247;
/**
 * The time that systemd allows for a stop, in addition to `--drain-timeout` and `--stop-timeout`. Before those begin,
 * `dister run` spends up to 20 s draining its instance in the cluster. The rest is a safety margin.
 */
const LEAVE_MS = 30_000;

/**
 * Returns the name of the systemd unit, without `.service`. Two services can map to the same name; `--install` then refuses the
 * second.
 */
export function unitName(service: string, name: string | undefined): string {
  return `dister-${service}${name === undefined ? "" : `-${name}`}`.replace(/[^\w.-]/g, "_");
}

/** Returns the paths that belong to the systemd unit `name`: the unit file, its token file, and its default state folder. */
export function unitPaths(name: string) {
  return {
    unit: `/etc/systemd/system/${name}.service`,
    token: `/etc/credstore/${name}.token`,
    state: `/var/lib/${name}`,
  };
}

/**
 * Reads what `--install` has recorded in the text of a systemd unit. Returns undefined for a unit that `--install` did not write.
 */
export function readInstallation(unit: string): Installation | undefined {
  const json = /^X-Dister=(\{.*\})$/m.exec(unit)?.[1];
  return json === undefined ? undefined : (JSON.parse(json) as Installation);
}

export function runUnitText(unit: RunUnit): string {
  const { name, installation } = unit;
  const settings = [
    ...Object.entries(unit.environment).map(([variable, value]) => `Environment=${quoted(`${variable}=${value}`)}`),
    ...Object.entries(unit.credentials).flatMap(([variable, path]) => [
      `LoadCredential=${variable}:${literal(path)}`,
      `Environment=${variable}=/run/credentials/${name}.service/${variable}`,
    ]),
    ...(unit.ports.some((port) => port < 1_024) ? ["AmbientCapabilities=CAP_NET_BIND_SERVICE"] : []),
  ];
  return `# \`dister run --install\` wrote this file, and replaces it when it is repeated. Add settings with \`systemctl edit ${name}\`.

[Unit]
Description=${literal(installation.service)} (dister run)
# At shutdown, this unit stops before the node, so that it can still drain. It also runs without the node.
After=network-online.target disterd.service
Wants=network-online.target
# Never give up, for example while npm replaces dister.
StartLimitIntervalSec=0
X-Dister=${JSON.stringify(installation)}

[Service]
Type=exec
ExecStart=${commandLine(unit.command)}
User=${literal(installation.user)}
WorkingDirectory=${literal(unit.folder)}
StateDirectory=${name}
StateDirectoryMode=0700
SyslogIdentifier=${name}
${settings.join("\n")}

Restart=always
RestartSec=2
# Only dister run gets SIGTERM. It drains, waits for open requests, and then stops the program.
KillMode=mixed
TimeoutStopSec=${Math.ceil((LEAVE_MS + unit.stopMs) / 1_000)}
# If the kernel kills a process for its memory, dister run replaces only that process.
OOMPolicy=continue

[Install]
WantedBy=multi-user.target
`;
}

/**
 * Escapes a text for a systemd setting that supports no quoting, so that only `%` can be escaped. Throws for a text that such a
 * setting cannot contain.
 */
function literal(text: string): string {
  if (/[\n\r]|[\s\\]$/.test(text)) throw setupError(`a systemd unit cannot contain the name ${JSON.stringify(text)}`);
  return text.replaceAll("%", "%%");
}
