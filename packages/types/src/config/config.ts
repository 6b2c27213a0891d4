import * as z from "zod";
import { LIMITS } from "../base/limits.ts";
import { DEFAULT_PORTS } from "../cluster/node-info.ts";
import { MachineMetaSchema } from "../machines/meta-schema.ts";

const port = z.int().min(0).max(65_535);
const ROLES = { server: 0, client: 1, monitor: 2 } as const;

/** Election timing in milliseconds. All nodes of a cluster should have the same values. */
const ElectionSchema = z
  .strictObject({
    heartbeatMs: z
      .int()
      .min(10)
      .max(10_000)
      .default(100)
      .describe(
        "Interval between heartbeats of the leader. Shorter costs CPU; longer delays the detection of failures.",
      ),
    timeoutMs: z
      .int()
      .min(50)
      .max(60_000)
      .default(1_000)
      .describe(
        "Minimum election timeout; the actual timeout is random, up to twice this value. If the process of the leader ends, the election starts at once.",
      ),
  })
  .refine((election) => election.timeoutMs >= 3 * election.heartbeatMs, {
    path: ["timeoutMs"],
    error: "at least three heartbeats",
  });

/** Automatic removal of members by the leader. All servers of a cluster should have the same values. */
const CleanupSchema = z.strictObject({
  deadAfterMs: z
    .union([z.literal(0), z.int().min(10_000).max(2_592_000_000)], { error: "0, or 10000 to 2592000000" })
    .default(0)
    .describe("Milliseconds without contact after which the leader permanently removes a member; 0: never."),
  minVoters: z
    .int()
    .min(1)
    .max(LIMITS.membersMax)
    .default(3)
    .describe("Minimum number of voters that remain when the leader demotes or removes a server that is gone."),
});

/** An absolute path starts with a slash, or on Windows with a drive. */
const isExecutable = (path: string): boolean =>
  /^(?:\/|[a-z]:[\\/])/i.test(path) && !path.endsWith("/") && !path.includes("\u0000") && path.length <= 4_096;
const EXECUTABLES = { error: "off, or absolute paths of executables" };

const TARGETS = { error: "a network such as 10.0.0.0/8, an address, or a host name" };
/** A host name that checks may connect to. A name that ends in a number is rejected, because it is a mistyped address. */
const checkedName = z
  .string()
  .max(255)
  .regex(/^(?!.*(?:^|\.)\d+$)[\p{L}\p{N}_.-]+$/u, TARGETS);

/** How this node runs health checks. Only the configuration of a node permits scripts, never the API. */
const ChecksSchema = z.strictObject({
  custom: z
    .union([z.string(), z.array(z.string(), EXECUTABLES)], EXECUTABLES)
    .transform((value) => (typeof value === "string" ? value.split(",").map((path) => path.trim()) : value))
    .refine(
      (list) => list.join() === "off" || (list.length > 0 && list.length <= 1_000 && list.every(isExecutable)),
      EXECUTABLES,
    )
    .transform((list): "off" | string[] => (list.join() === "off" ? "off" : list))
    .default("off")
    .describe("Absolute paths of executables that `custom` checks can run on this node; off: no `custom` checks."),
  targets: z
    .array(z.union([z.cidrv4(), z.cidrv6(), z.ipv4(), z.ipv6(), checkedName], TARGETS))
    .max(1_000)
    .default([])
    .describe("Networks (10.0.0.0/8), addresses, and host names that checks of this node can connect to; empty: all."),
  ca: z
    .string()
    .max(4_096)
    .default("")
    .describe(
      "PEM file with additional CA certificates for checks with https or `tls`; empty: only the CAs of Node.js and of the system.",
    ),
  observers: z
    .int()
    .min(1)
    .max(LIMITS.membersMax)
    .default(1)
    .describe(
      "Number of servers that check each instance; their majority decides. 1: only the leader. Must be equal on all servers.",
    ),
  dampingMs: z
    .int()
    .min(0)
    .max(3_600_000)
    .default(5_000)
    .describe("Minimum time between published status changes of an instance, in milliseconds."),
});

const file = z.string().max(4_096).default("");
const secret = z.string().max(1_024);
/**
 * One secret, or a list of secrets. An empty list and empty items are refused, so that a missing value in a template cannot turn
 * authentication off.
 */
const secrets = z
  .union([secret, z.array(secret.min(1)).min(1).max(8)], { error: "a string or an array of strings" })
  .default("");

/** Certificates for the connections between nodes: all three files or none. */
const TlsSchema = z
  .strictObject({
    cert: file.describe(
      "PEM file of this node's certificate; with it, everything between nodes is encrypted, and the API accepts https.",
    ),
    key: file.describe("PEM file of its private key, without a passphrase."),
    ca: file.describe("PEM file of the CA that signed the certificates of all nodes of the group."),
    strictHosts: z
      .boolean()
      .default(false)
      .describe(
        "Also verify the host name in the certificate. By default only the group is verified, so that addresses can change.",
      ),
    issuers: z
      .array(z.string().regex(/^[\w.[\]:-]{1,255}:\d{1,5}$/, { error: "host:port" }))
      .default([])
      .describe(
        "API addresses of servers, as host:port. With them the node renews its files itself, and never serves without tokens; `dister join` sets them.",
      ),
    fallbackFile: z
      .string()
      .default("")
      .describe(
        "File in which a node with `Tls.issuers` lists the servers that local programs use while it is down; `dister join` sets it.",
      ),
  })
  .superRefine((tls, context) => {
    const names = ["cert", "key", "ca"] as const;
    if (names.every((name) => tls[name] === "") && !tls.strictHosts && tls.issuers.length === 0) return;
    const missing = names.find((name) => tls[name] === "");
    if (missing === undefined) return;
    context.addIssue({
      code: "custom",
      path: [missing],
      message: "the path of a PEM file: Tls needs cert, key and ca",
    });
  });

const optionalPort = port.default(0);
const listenHost = z.string().min(1).max(255).default("127.0.0.1");

/** Backups that a server or monitor saves by itself. */
const BackupsSchema = z.strictObject({
  directory: file.describe("Directory for backups on a schedule; empty: none."),
  everyMs: z.int().min(60_000).max(31_536_000_000).default(86_400_000).describe("Milliseconds between two backups."),
  keep: z.int().min(1).max(10_000).default(30).describe("Number of backups that remain in the directory."),
});

/** The node as the agent of its machine. */
const AgentSchema = z.strictObject({
  token: z
    .string()
    .max(200)
    .default("")
    .describe(
      "Token for what the agent does on its own behalf: its lease, its directory, and DNS of a client node without a default token; empty: none.",
    ),
  tokenFile: file.describe("File with the `Agent.token`."),
  defaultTokenFile: file.describe(
    "File with the token for DNS and for local programs that send none, read at the start and on SIGHUP; empty: the token from `consul acl set-agent-token default`, if any.",
  ),
  leaseMs: z
    .int()
    .min(1_000)
    .max(3_600_000)
    .default(15_000)
    .describe(
      "Milliseconds without contact after which the instances of the agent are critical, and its sessions end.",
    ),
  directory: file.describe("Directory of service files, read at the start and on SIGHUP; empty: none."),
});

/** The HTTP API of Consul. `Api.hosts`, `Api.insecure`, and `Tls` apply to it too. */
const ConsulSchema = z.strictObject({
  port: optionalPort.describe("TCP port of the Consul API, usually 8500; 0: off."),
  host: listenHost.describe("Its listen address; other than loopback only with `Tls` or `Api.insecure`."),
  legacyGet: z
    .boolean()
    .default(false)
    .describe("Accept GET to deregister and to report checks, as Consul before 1.0."),
});

const DnsSchema = z.strictObject({
  port: optionalPort.describe("UDP and TCP port for DNS, usually 8600; 0: off."),
  host: listenHost.describe("Its listen address."),
  domains: z
    .array(
      z
        .string()
        .max(100)
        .regex(/^(?:[\w-]{1,63}(?:\.|$))+$/, { error: "a domain name" }),
    )
    .min(1)
    .default(["consul", "dister"])
    .describe("Domains of the names; reverse lookups return the first."),
  ttls: z
    .array(
      z.string().regex(/^(?:[\w.:-]+|[\w.:-]*\*)=\d{1,5}$/, { error: "a service, = and seconds: web=5, db-*=10, *=1" }),
    )
    .default([])
    .describe(
      "Seconds for which resolvers can cache a service: `web=5`, `db-*=10`, `*=1`. The first match counts; without one, 0.",
    ),
  udpBytesMax: z
    .int()
    .min(0)
    .max(16_384)
    .refine((bytes) => bytes === 0 || bytes >= 512, { error: "0, or at least 512" })
    .default(0)
    .describe("Largest reply over UDP, from 512; 0: 8192 over loopback, and 1232 to other addresses."),
  addressesMax: z
    .int()
    .min(0)
    .max(LIMITS.serviceInstancesMax)
    .default(0)
    .describe(
      "Most addresses in an answer; 0: all. With 1, the weights also hold for programs whose resolver sorts addresses, as glibc does.",
    ),
  plainWeights: z
    .boolean()
    .default(false)
    .describe("Weights of SRV records as registered, instead of scaled to 65535 for HAProxy."),
});

/** The configuration of a node with its defaults, described in docs/reference/configuration.md. */
export const ConfigSchema = z.strictObject({
  Group: z
    .string()
    .max(LIMITS.nameCharsMax)
    .default("")
    .transform((v) => v || "default.group.dister")
    .describe("Name of the cluster; nodes of different groups ignore each other."),
  Name: z.string().max(LIMITS.nameCharsMax).default("").describe("Name to show; empty: the host's name."),
  Meta: MachineMetaSchema.default({}).describe(
    'Metadata of this machine, such as `{ "zone": "east" }`; in a flag or a variable: `zone=east,rack=4`. The name `zone` sets the machine\'s zone.',
  ),
  PreferZone: z
    .boolean()
    .default(false)
    .describe("Give callers on this machine the instances of its zone, while that zone has enough of them."),
  Ip: z
    .string()
    .max(255)
    .default("")
    .describe("Address for peers; empty: a single address in `Listen`, or else that of the connection."),
  Listen: z
    .string()
    .max(255)
    .default("")
    .transform((v) => v || "127.0.0.1")
    .describe("Listen address of the two peer ports; other than loopback only with `Secret`, `Tls`, or `Insecure`."),
  Role: z
    .union([z.literal([0, 1, 2]), z.enum(["server", "client", "monitor"]).transform((name) => ROLES[name])], {
      error: "0, 1, 2, server, client or monitor",
    })
    .default(0)
    .describe(
      "0 or server: stores data and votes; 1 or client: stores nothing, forwards to servers; 2 or monitor: stores data, never votes.",
    ),
  SavePath: z
    .string()
    .default("")
    .transform((v) => v || "./")
    .describe("Parent directory of dister.db/, which contains the data."),
  LogPath: z.string().default("").describe("Directory for log files and the audit trail; empty: standard output."),
  LogLevel: z
    .enum(["debug", "info", "warn", "error"], { error: "debug, info, warn or error" })
    .default("info")
    .describe("Minimum level of log lines: debug, info, warn, or error."),
  MinNode: z
    .int()
    .min(0)
    .max(LIMITS.membersMax)
    .default(0)
    .describe("Number of servers required to form a new cluster; 1: standalone; 0: all `Peers` must answer."),
  Scan: z.boolean().default(false).describe("Search for nodes of the group on the local network (IPv4)."),
  Peers: z
    .array(z.string().min(1).max(255))
    .default([])
    .describe("Seed addresses to contact: host, host:raftPort, or [IPv6]:raftPort; all addresses of a name are tried."),
  Ports: z
    .strictObject({
      raft: port
        .default(DEFAULT_PORTS.raft)
        .describe("TCP port for discovery, heartbeats, and votes; 0: any free port."),
      repl: port
        .default(DEFAULT_PORTS.repl)
        .describe("TCP port for log entries, snapshots, and calls between nodes; 0: any free port."),
      api: port.default(DEFAULT_PORTS.api).describe("TCP port of the HTTP API; 0: any free port."),
    })
    .prefault({})
    .refine((ports) => Object.values(ports).every((one, at, all) => one === 0 || all.indexOf(one) === at), {
      error: "three different ports",
    }),
  Api: z
    .strictObject({
      host: listenHost.describe("Listen address of the API; other than loopback only with `Tls` or `Insecure`."),
      loopback: z.boolean().default(false).describe("The API also listens on 127.0.0.1, beside `Api.host`."),
      hosts: z
        .array(z.string().min(1).max(255))
        .default([])
        .describe("Additional host names of the API (Host header)."),
      origins: z
        .array(z.string().min(1).max(255))
        .default([])
        .describe("Web origins with access to the API from a browser."),
      insecure: z
        .boolean()
        .default(false)
        .describe("As `Insecure`, but only for the API: for example behind a proxy that terminates TLS."),
    })
    .prefault({}),
  Secret: secrets.describe(
    "Key of the group, or a list of keys: the node connects with the first and accepts all; empty: none. A key has at least 16 characters.",
  ),
  SecretFile: file.describe(
    "File with the `Secret`, one key per line, and no comments; surrounding white space is ignored.",
  ),
  FormerSecretFile: file.describe(
    "File with keys that admit no node, but still open the backups and the CA's key that were encrypted with them, one per line.",
  ),
  ClientSecret: secrets.describe(
    "Key or list of keys for client nodes, which have it instead of `Secret`. Servers need both.",
  ),
  ClientSecretFile: file.describe("File with the `ClientSecret`."),
  Insecure: z
    .boolean()
    .default(false)
    .describe("Allow other machines on the peer ports without `Secret` or `Tls`, and on the API without TLS."),
  Tls: TlsSchema.prefault({}),
  Election: ElectionSchema.prefault({}),
  Cleanup: CleanupSchema.prefault({}),
  Checks: ChecksSchema.prefault({}),
  Backups: BackupsSchema.prefault({}),
  Agent: AgentSchema.prefault({}),
  Datacenter: z
    .string()
    .regex(/^[a-z\d_-]{1,63}$/, { error: "lower-case letters, digits, _ and -" })
    .default("dc1")
    .describe("Name of the datacenter in the Consul API and in DNS."),
  Consul: ConsulSchema.prefault({}),
  Dns: DnsSchema.prefault({}),
  State: z
    .strictObject({
      bytesMax: z
        .int()
        .min(0)
        .max(1024 * 1024 * 1024 * 1024)
        .default(0)
        .describe(
          "Approximate memory for keys, services, leases, and locks; beyond it, keys can only be deleted. Consul's locks and elections can exceed it by 5 %, and services by 10 %. 0: about half of `--max-old-space-size` of Node.js, but at most a quarter of the machine's memory beyond 224 MiB, and at least 4 MiB.",
        ),
    })
    .prefault({}),
  Cache: z
    .strictObject({
      bytes: z
        .int()
        .min(0)
        .max(64 * 1024 * 1024 * 1024)
        .default(64 * 1024 * 1024)
        .describe(
          "Approximate memory for cached keys and services on a client node; 0: no cache. Other roles have no cache.",
        ),
    })
    .prefault({}),
});
/**
 * The configuration of a node after validation, with the defaults filled in.
 * @see docs/reference/configuration.md
 */
export type Config = z.output<typeof ConfigSchema>;
/**
 * The configuration as it is written: every key is optional.
 * @see docs/reference/configuration.md
 */
export type ConfigInput = z.input<typeof ConfigSchema>;

/** The default configuration. */
export const CONFIG_DEFAULTS: Config = Object.freeze(ConfigSchema.parse({}));
