// The systemd unit that `dister run --install` writes for one process type of a service.

import { PROCESS_TYPE } from "@dister/deploy/internal/browser";
import { serviceOfProcess, WEB } from "@dister/model/deploys";
import { setupError } from "../../machine/setup-error.ts";
import { commandLine, quoted, shellLine } from "../../machine/unit.ts";
import { CLEAN_UP_UNIT, DRAIN_AT_SHUTDOWN } from "../scripts/index.ts";

/**
 * All that a unit is made of. It is also stored in the unit file, in a setting that systemd ignores, for later commands of root.
 * Everything in it was chosen by root, except the name of the process type.
 */
export interface Installation {
  readonly service: string;
  /** The value of `--name`. */
  readonly name?: string | undefined;
  /** The process type. */
  readonly process: string;
  readonly instance: string;
  readonly user: string;
  readonly urls: readonly string[];
  /** The public id of the service's token, and whether `--install` created that token. Absent if the cluster needs no token. */
  readonly token?: { readonly id: string; readonly isCreated: boolean } | undefined;
  readonly caFile?: string | undefined;
  readonly baseDir: string;
  /** The value of `--state-dir`. */
  readonly stateDir?: string | undefined;
  /** The command line of `dister run`. */
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** The port of `--listen`. */
  readonly port?: number | undefined;
}

/** What the name of a unit consists of. The default process type is `web`. */
export type UnitName = Pick<Installation, "service" | "name"> & { readonly process?: string };

export const UNIT_DIRECTORY = "/etc/systemd/system";
/** The oldest supported version of systemd, which is the first with `LoadCredential=`. */
export const SYSTEMD_VERSION_MIN = 247;
/**
 * The time after which systemd kills a unit that is stopping. `dister run` enforces the timeouts of the service by itself, so this
 * limit is the same for all services, and matters only if `dister run` hangs.
 */
export const STOP_LIMIT_MS = 3_600_000;
/** The unit that keeps the node running at a shutdown, until the units of `dister run` have drained their instances. */
export const DRAIN_UNIT = "disterd-drain.service";

/**
 * Returns the name of the systemd unit, without `.service`: `dister-shop` for the type `web`, and `dister-shop@mailer` for the type
 * `mailer`. Two services can map to the same name; `--install` then refuses the second.
 * @throws DisterError `DISTER_ERR_CONFIG` if the name of the type is invalid. Whoever may deploy can choose that name.
 */
export function unitName({ service, name, process = WEB }: UnitName): string {
  if (!PROCESS_TYPE.test(process)) {
    throw setupError(`${JSON.stringify(process)} is not a valid name for a process type; nothing was changed`);
  }
  const shared = `dister-${service}${name === undefined ? "" : `-${name}`}`.replace(/[^\w.-]/g, "_");
  return process === WEB ? shared : `${shared}@${process}`;
}

/** Returns the paths of a unit: its file, its default state directory, and the token file that all process types share. */
export function unitPaths(name: UnitName) {
  return {
    unit: `${UNIT_DIRECTORY}/${unitName(name)}.service`,
    token: `/etc/credstore/${unitName({ ...name, process: WEB })}.token`,
    state: `/var/lib/${unitName(name)}`,
  };
}

/** Returns where the user of a running unit finds its copy of a credential. */
export function credentialPath(name: UnitName, variable: string): string {
  return `/run/credentials/${unitName(name)}.service/${variable}`;
}

/** Reads what `--install` has recorded in the text of a systemd unit. Returns undefined for a unit that `--install` did not write. */
export function readInstallation(unit: string): Installation | undefined {
  const json = unit
    .split("\n")
    .find((line) => line.startsWith("X-Dister={"))
    ?.slice("X-Dister=".length);
  return json === undefined ? undefined : JSON.parse(json);
}

export function runUnitText(installation: Installation): string {
  const { token, caFile, urls, port } = installation;
  const environment = { ...installation.environment, DISTER_URL: urls.join(",") };
  const name = unitName(installation);
  // systemd passes a copy of each credential to `dister run`, so that only root needs access to the originals.
  const credentials = {
    ...(token && { DISTER_TOKEN_FILE: unitPaths(installation).token }),
    ...(caFile && { DISTER_CA_FILE: caFile }),
  };
  const settings = [
    ...Object.entries(environment).map(([variable, value]) => `Environment=${quoted(`${variable}=${value}`)}`),
    ...Object.entries(credentials).flatMap(([variable, path]) => [
      `LoadCredential=${variable}:${literal(path)}`,
      `Environment=${variable}=${credentialPath(installation, variable)}`,
    ]),
    ...(port !== undefined && port < 1_024 ? ["AmbientCapabilities=CAP_NET_BIND_SERVICE"] : []),
  ];
  return `# \`dister run --install\` wrote this file, and replaces it when it is repeated. Add settings with \`systemctl edit ${name}\`.

[Unit]
Description=${literal(serviceOfProcess(installation.service, installation.process))} (dister run)
# This unit starts without waiting for the node. At shutdown, ${DRAIN_UNIT} makes the node wait for this unit.
After=network-online.target
Wants=network-online.target ${DRAIN_UNIT}
# Never give up, for example while npm replaces dister.
StartLimitIntervalSec=0
X-Dister=${JSON.stringify(installation)}

[Service]
# With Type=exec and ExecStopPost=, a failed start can send systemd 247 into an endless loop.
Type=simple
ExecStart=${commandLine(installation.command)}
User=${literal(installation.user)}
StateDirectory=${name}
StateDirectoryMode=0700
SyslogIdentifier=${name}
${settings.join("\n")}

Restart=always
RestartSec=2
# Only dister run gets a signal. It drains, waits for open requests, and then stops the program within the timeouts of the service.
TimeoutStopSec=${STOP_LIMIT_MS / 1_000}
# If dister run is killed, a guard of each process stops it within its stop-timeout. The command kills whatever has no guard.
KillMode=process
ExecStopPost=-+${shellLine(CLEAN_UP_UNIT, ["%N"])}
# A frozen dister run is killed, and started again.
WatchdogSec=20
WatchdogSignal=SIGKILL
NotifyAccess=all
# If the kernel kills a process for its memory, dister run replaces only that process.
OOMPolicy=continue
LimitNOFILE=524288

# Restrictions that ordinary programs do not notice. Most others imply NoNewPrivileges=, which breaks sendmail.
ProtectSystem=full
ReadWritePaths=-/usr/local -/usr/share -/usr/src
ProtectControlGroups=yes
CapabilityBoundingSet=~CAP_SYS_MODULE CAP_SYS_RAWIO CAP_SYS_BOOT CAP_SYS_TIME CAP_MKNOD CAP_MAC_ADMIN CAP_MAC_OVERRIDE

[Install]
WantedBy=multi-user.target
`;
}

/** The text of {@link DRAIN_UNIT}. */
export const DRAIN_UNIT_TEXT = `# \`dister run --install\` wrote this file. At shutdown, it keeps the node running until the units of dister run have drained their
# instances. After=disterd.service in those units would do the same, but would also make them wait for the node at boot.

[Unit]
Description=Stop the units of dister run before the node
After=disterd.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStop=${shellLine(DRAIN_AT_SHUTDOWN)}
TimeoutStopSec=${STOP_LIMIT_MS / 1_000}
`;

/**
 * Escapes a text for a systemd setting that supports no quoting, so that only `%` can be escaped. Throws for a text that such a
 * setting cannot contain.
 */
function literal(text: string): string {
  if (/[\n\r]|[\s\\]$/.test(text)) throw setupError(`a systemd unit cannot contain the name ${JSON.stringify(text)}`);
  return text.replaceAll("%", "%%");
}
