// The systemd units that hold the port of `--listen` while `dister run` restarts. See docs/internals/systemd.md.

import { writtenAddress } from "@dister/types/internal";
import { shellLine } from "../../machine/unit.ts";
import { DECIDE_PORT } from "../scripts/index.ts";

/** The time for which connections wait for a `dister run` that does not get started. Then the port refuses them. */
export const FAILING_MS_MAX = 10_000;
/** The pause of systemd between two starts of `dister run`. */
export const RESTART_PAUSE_MS = 2_000;
/** The status that `dister run` reports to systemd once it has started properly. */
export const STARTED_STATUS = "started";
/** Is set for a `dister run` that gets no socket, because the starts before it have failed. */
export const PORT_CLOSED_VARIABLE = "DISTER_PORT_CLOSED";
/** The template of the unit that runs before each start of `dister run`, and decides whether the port stays open. */
export const PORT_UNIT = "disterd-port@.service";

/** Only root can write here, and a reboot empties it. */
export const MARKS = "/run/disterd-port";

/** Returns the name under which systemd passes the sockets of an address. It cannot contain a colon. */
export function socketName(host: string, port: number): string {
  return `${host.replaceAll(":", "_")}_${port}`;
}

/** Returns the lines with which the service of this name gets its socket, by section. */
export function socketSettings(name: string): { readonly unit: string; readonly service: string } {
  const units = `${name}.socket ${portUnitOf(name)}`;
  return { unit: `Wants=${units}\nAfter=${units}\n`, service: `EnvironmentFile=-${MARKS}/${name}.closed\n` };
}

/** Returns the files in which {@link PORT_UNIT} remembers the failed starts of a service. */
export function markPaths(name: string): string[] {
  return [`${MARKS}/${name}.failing`, `${MARKS}/${name}.closed`];
}

/** Returns the settings of a socket unit that name its addresses. */
export function listenLines(text: string): string {
  return text
    .split("\n")
    .filter((line) => line.startsWith("ListenStream="))
    .join("\n");
}

/** @param hosts - IP addresses. The first is the one that `dister run` derives from its `--listen`. */
export function socketUnitText(name: string, hosts: readonly string[], port: number): string {
  return `# \`dister run --install\` wrote this file. It holds the port while ${name}.service restarts. Start and stop only that unit.

[Unit]
Description=Port ${port} of ${name}.service
# At boot, the port opens only just before the service starts, so that a balancer uses other machines until then.
DefaultDependencies=no
After=basic.target network-online.target ${portUnitOf(name)}
Conflicts=shutdown.target
Before=shutdown.target
# A connection must not start a service that was stopped.
StopWhenUnneeded=yes
StartLimitIntervalSec=0

[Socket]
${hosts.map((host) => `ListenStream=${writtenAddress(host, port)}`).join("\n")}
FileDescriptorName=${socketName(hosts[0]!, port)}
BindIPv6Only=both
FreeBind=yes
Backlog=4096
`;
}

/** The arguments of scripts/decide-port.sh. */
const DECIDE_ARGUMENTS = [
  "%i",
  MARKS,
  STARTED_STATUS,
  PORT_CLOSED_VARIABLE,
  String((FAILING_MS_MAX - 2 * RESTART_PAUSE_MS) * 1_000),
];

/** The text of {@link PORT_UNIT}. */
export const PORT_UNIT_TEXT = `# \`dister run --install\` wrote this file. It runs before each start of a unit of dister run, and closes the port of a unit that
# keeps failing, so that a balancer tries another machine. A command in that unit would fail with it, for example without its user.

[Unit]
Description=Decide whether %i keeps its port
StartLimitIntervalSec=0

[Service]
Type=oneshot
RuntimeDirectory=disterd-port
RuntimeDirectoryPreserve=yes
ExecStart=${shellLine(DECIDE_PORT, DECIDE_ARGUMENTS)}
`;

function portUnitOf(name: string): string {
  return PORT_UNIT.replace("@", `@${name}`);
}
