import { hash, randomBytes } from "node:crypto";
import { isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import {
  authorityPath,
  createKey,
  fingerprintOf,
  type JoinToken,
  newNodeToken,
  parseJoinToken,
  useInvitation,
} from "@dister/certificates";
import { firstAuthority } from "@dister/certificates/signing";
import type { Client } from "@dister/client";
import { shownWord } from "@dister/model/text";
import { isDisterError, type Membership } from "@dister/types";
import { DEFAULT_PORTS, NODE_ROLE, newTokenSecret, nodeTokenName, tokenIdOf } from "@dister/types/internal";
import { systemRng } from "@dister/types/system";
import { exists, readText } from "../files/files.ts";
import { portsFrom } from "../machine/config-changes.ts";
import { Machine, type MachineOptions } from "../machine/machine.ts";
import { setupError } from "../machine/setup-error.ts";
import type { Program } from "../own-programs.ts";
import type { Applications } from "../session/applications.ts";
import { usageError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { DEFAULT_GROUP } from "./default-group.ts";
import { isDnsName } from "./dns-name.ts";
import { hasValidToken, JOINED_MIN_NODE } from "./join.ts";
import { joinLine } from "./join-line.ts";
import { reconfigure } from "./reconfigure.ts";
import { Service } from "./service.ts";

const OTHER_CA =
  "it cannot use the CA of the cluster. After a restore, put the Secret of that backup into a file, name that file as FormerSecretFile in dister.json, and restart the node";

/** The group is the host of a URI in each certificate. Programs in Go cannot parse a certificate with an invalid host. */
const INVALID_GROUP =
  "--group must have the form of a host name, because it is one in the certificates. Use letters, digits, dashes, underscores, and dots, as in acme-prod";

/** The invitations that the only server of a cluster prints. */
const FIRST_ROLES = ["server", "server", "client"] as const;

export interface InitOptions extends MachineOptions {
  readonly group?: string;
}

/** Makes this machine the first server of a cluster with TLS and tokens. Each step is skipped if an earlier attempt has done it. */
export async function init(options: InitOptions, io: Io, daemon: Program, applications: Applications): Promise<Reply> {
  const isNew = new Machine(options, io).config === undefined;
  const machine = new Machine(isNew ? { ...options, address: options.address ?? onlyAddress() } : options, io);
  const service = await Service.open(machine, daemon, io);
  if (isNew) {
    const address = machine.address!;
    const { group = DEFAULT_GROUP, basePort = DEFAULT_PORTS.raft } = options;
    // A cluster that is rebuilt from its saved secret must keep its group, whatever the form of that name.
    // An underscore is common in names, and parsers take it as they take a letter.
    if (!isDnsName(group.replaceAll("_", "a")) && !exists(machine.paths.secret)) throw usageError(INVALID_GROUP);
    await machine.prepare("server", address);
    await writeSecrets(machine, group);
    await service.handOverFiles();
    const servers = [{ host: address, ...portsFrom(basePort) }];
    await machine.writeConfig({ group, role: "server", minNode: 1, servers });
  } else {
    machine.assertSameNode({ Role: "server", Group: options.group });
    await reconfigure(machine, service, applications);
  }
  await service.start();
  // Raise `MinNode`, so that this server does not bootstrap a second cluster by itself if it ever loses its data.
  if (machine.config?.MinNode === 1) await machine.setConfig({ MinNode: JOINED_MIN_NODE });

  const { rootToken, configDirectory, ca } = machine.paths;
  if (!exists(rootToken)) {
    const help = "Use dister invite with a token that has the admin right, or dister token reset.";
    throw setupError(`the node is running, but ${rootToken} does not exist\n${help}`);
  }
  await using admin = service.connect(readText(rootToken).trim());
  if (!(await hasValidToken(machine.paths.nodeToken, service))) await joinItself(admin, machine, service);
  await service.waitFor(() => unrecordedAddress(admin, machine));
  // The command is repeated for each upgrade, which must not put the secrets for two more servers into a log.
  const isAlone = (await statusOf(admin)).members.length === 1;
  const invitations = [];
  for (const role of isAlone ? FIRST_ROLES : []) invitations.push(await admin.nodes.invite({ role }));
  const lines = invitations.map(({ token }) => `  ${joinLine(token, options)}`);
  const text = [
    `${machine.name} is running. ${isAlone ? invitationText(lines) : "To add a machine, run dister invite."}`,
    "",
    `Keep a copy of the files in ${configDirectory} in a safe place. To manage the cluster from here:`,
    machine.clientVariables.length === 0
      ? `  dister status    # as root, who can read the token in ${rootToken}`
      : [`  export DISTER_TOKEN_FILE=${shownWord(rootToken)}`, ...machine.clientVariables].join(" "),
  ];
  return {
    data: { name: machine.name, url: `https://${machine.api}`, rootToken, ca, invitations },
    text: text.join("\n"),
  };
}

function invitationText([second, third, client]: readonly string[]): string {
  return [
    "One machine is a complete cluster.",
    "To add machines, run these lines there. Each works once, for an hour; dister invite prints more.",
    "",
    "On the second server:",
    second,
    "On the third server:",
    third,
    "On a client node:",
    client,
  ].join("\n");
}

async function statusOf(admin: Client) {
  const { node, raft } = await admin.status();
  // The reply contains the whole status of Raft, although its public type names only a part.
  const { membership } = (raft ?? {}) as { membership?: Membership };
  return { node, members: membership?.members ?? [] };
}

/** Invitations contain the addresses in the membership. Returns a reason to wait while this node has an old address there. */
async function unrecordedAddress(admin: Client, { config }: Machine): Promise<string | undefined> {
  const { node, members } = await statusOf(admin);
  const recorded = members.find(({ id }) => id === node.id)?.address;
  const hasHost = !config?.Ip || recorded?.host === config.Ip;
  const hasPort = recorded?.ports.api === node.ports.api;
  return hasHost && hasPort ? undefined : "the cluster has not recorded its new address yet";
}

/**
 * Writes the secrets, the tokens, the private key, and the CA of a new cluster. From these files, the node signs its own
 * certificate and adds the root token to the cluster at its first start.
 */
async function writeSecrets(machine: Machine, group: string): Promise<void> {
  const { paths } = machine;
  const randomSecret = (): string => randomBytes(32).toString("base64url");
  const secrets = (await machine.ensure(paths.secret, randomSecret)).split("\n").flatMap((line) => line.trim() || []);
  await machine.ensure(paths.clientSecret, randomSecret);
  await machine.ensure(paths.nodeToken, newNodeToken);
  const root = await machine.ensure(paths.rootToken, () => newTokenSecret(systemRng));
  if (tokenIdOf(root) === undefined)
    throw setupError(`${paths.rootToken} does not contain a token: move that file away`);
  await machine.write(paths.firstToken, `${tokenIdOf(root)} ${hash("sha256", root)}`);
  await machine.ensure(paths.key, createKey);
  const authority = await firstAuthority({ group, secrets, wallMs: Date.now() });
  await machine.write(authorityPath(paths), JSON.stringify(authority));
  await machine.write(paths.ca, authority.cert, 0o644);
}

/** Obtains this node's token through an invitation, as joining nodes do. */
async function joinItself(admin: Client, machine: Machine, service: Service): Promise<void> {
  const { name, paths } = machine;
  const roles = await admin.roles.list();
  if (!roles.some((role) => role.name === NODE_ROLE))
    await admin.roles.set({ name: NODE_ROLE, rules: ["service:read"] });
  // If the cluster was restored from a backup, it still contains the token of the lost machine that had this name.
  const old = (await admin.tokens.list()).find((token) => token.name === nodeTokenName(name));
  if (old !== undefined) await admin.tokens.revoke([old.id]);
  let invitation: JoinToken | undefined;
  const node = { name, role: "server", secret: readText(paths.nodeToken).trim() } as const;
  // Wait until the node and the cluster have the same CA. Shortly after becoming the leader, the node stores its CA in the
  // cluster, or adopts the CA of a restored backup. It writes that CA to its file a moment before it serves the new certificate.
  await service.waitFor(async () => {
    try {
      invitation ??= parseJoinToken((await admin.nodes.invite({ name })).token);
      const ca = readText(paths.ca);
      if (fingerprintOf(ca) !== invitation.authority) return OTHER_CA;
      await useInvitation({ servers: [machine.api], ca }, invitation.secret, node);
      return undefined;
    } catch (error) {
      const isEarly =
        isDisterError(error, "DISTER_ERR_CONFLICT") || isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE");
      if (!isEarly) throw error;
      return error.message;
    }
  });
}

/**
 * Returns the only external address of this machine. Throws if there are several, because a guess could open the cluster to the
 * wrong network.
 */
function onlyAddress(): string {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const external = all.filter(({ internal, scopeid }) => !internal && !scopeid).map(({ address }) => address);
  const candidates = external.some(isIPv4) ? external.filter(isIPv4) : external;
  if (candidates.length === 1) return candidates[0]!;
  const found = candidates.length === 0 ? "no address besides 127.0.0.1" : `the addresses ${candidates.join(", ")}`;
  throw setupError(`this machine has ${found}: use --address to choose the address at which other nodes reach it`);
}
