/** The system user that runs `disterd`. */
export const USER = "dister";

export const UNIT_PATH = "/etc/systemd/system/disterd.service";

/**
 * The oldest version of systemd for which the unit uses `Type=notify`. An older version can miss the message of `systemd-notify`,
 * and would then stop a healthy node.
 */
const NOTIFY_VERSION_MIN = 246;

/** Returns the text of the systemd unit for `disterd`, which runs the given command line. */
export function unitText(command: readonly string[], systemdVersion = NOTIFY_VERSION_MIN): string {
  return `# A dister node as a systemd service, as \`dister init\` and \`dister join\` write it. Change it with \`systemctl edit disterd\`.

[Unit]
Description=dister node
# Certificates need a correct clock.
After=network-online.target time-sync.target
Wants=network-online.target
# Retry for as long as a disk is full or a port in use.
StartLimitIntervalSec=0

[Service]
# The node has started when its ports are open, also without other nodes. Before systemd ${NOTIFY_VERSION_MIN}, the type must be exec.
Type=${systemdVersion < NOTIFY_VERSION_MIN ? "exec" : "notify"}
NotifyAccess=all
# A large state can take minutes to load.
TimeoutStartSec=30min
ExecStart=${commandLine(command)}
# Reads certificates and service files again; a node that has neither would end.
ExecReload=/bin/kill -HUP $MAINPID
User=${USER}
StateDirectory=dister
StateDirectoryMode=0700
CacheDirectory=dister
WorkingDirectory=/var/lib/dister
UMask=0077

# A graceful stop takes two seconds, eight at most.
TimeoutStopSec=15
# 65 and 78: an operator must repair the data directory or the configuration.
Restart=on-failure
RestartSec=5
RestartPreventExitStatus=65 78
# Connections and log files.
LimitNOFILE=65536
# Kill other processes first when memory runs out.
OOMScoreAdjust=-500

# Restrictions. Node.js compiles at run time, so do not set MemoryDenyWriteExecute=.
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=read-only
ProtectProc=invisible
PrivateTmp=yes
PrivateDevices=yes
ProtectClock=yes
ProtectHostname=yes
ProtectControlGroups=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
LockPersonality=yes
RemoveIPC=yes
CapabilityBoundingSet=
AmbientCapabilities=
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallFilter=~@privileged
SystemCallErrorNumber=EPERM

[Install]
WantedBy=multi-user.target
`;
}

/** Returns the value of `ExecStart=` for a command and its arguments. See systemd.service(5), "Command lines". */
export function commandLine(command: readonly string[]): string {
  return command.map((word) => quoted(word).replaceAll("$", "$$$$")).join(" ");
}

/**
 * Returns the value of `ExecStart=` for a shell script. The unit contains the script without its comments, so that it also works
 * while the package is missing.
 * @param args - words that need no quotes. systemd replaces specifiers such as `%n` in them.
 */
export function shellLine(script: string, args: readonly string[] = []): string {
  const lines = script
    .split("\n")
    .filter((line) => line !== "" && !line.trimStart().startsWith("#"))
    .map((line) => line.replace(/['\\]/g, "\\$&").replace(/[$%]/g, "$&$&"));
  return [`/bin/sh -c '${lines.join("\\n\\\n  ")}'`, "sh", ...args].join(" ");
}

/**
 * Quotes one word for a systemd setting that is split into words. JSON quoting works here, because systemd.syntax(7) accepts the
 * same escapes.
 */
export function quoted(word: string): string {
  return /^[\w@/.:=,-]+$/.test(word) ? word : JSON.stringify(word).replaceAll("%", "%%");
}
