import {
  createKey,
  fetchAuthority,
  fingerprintOf,
  type JoinToken,
  newNodeToken,
  parseJoinToken,
  requestCertificate,
  saveCredentials,
  useInvitation,
} from "@dister/certificates";
import { commandLine } from "@dister/model/text";
import { DisterError, isDisterError } from "@dister/types";
import { type RoleName, tokenIdOf } from "@dister/types/internal";
import { exists, readText } from "../files/files.ts";
import type { ServerAddress } from "../machine/config-changes.ts";
import { asideSuffix, Machine, type MachineOptions } from "../machine/machine.ts";
import { setupError } from "../machine/setup-error.ts";
import type { Program } from "../own-programs.ts";
import type { Applications } from "../session/applications.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { reconfigure } from "./reconfigure.ts";
import { isRemovedClient } from "./removed-client.ts";
import { Service } from "./service.ts";

export interface JoinOptions extends MachineOptions {
  /** Can be empty on a machine that already has a node. */
  readonly token: string;
  /** The role of the new node. Default: the role for which the join token was issued. */
  readonly role?: RoleName;
}

/**
 * The `MinNode` setting (the number of servers needed to bootstrap a cluster) of a server that already has a cluster. If one or two
 * such servers lose their data, they cannot bootstrap a second cluster, and join the existing one again.
 */
export const JOINED_MIN_NODE = 3;

/**
 * Makes this machine a node of the cluster that has issued the join token. The command can be repeated after any failure, and to
 * give the node another address or other ports.
 */
export async function join(options: JoinOptions, io: Io, daemon: Program, applications: Applications): Promise<Reply> {
  const setUp = hasNode(options, io) ? updateNode : createNode;
  const { machine, service } = await setUp(options, io, daemon, applications);
  const { name, paths } = machine;
  const role = machine.config?.Role ?? "server";
  await service.start();
  const isKnown = await hasValidToken(paths.nodeToken, service).catch(async (error: unknown) => {
    if (await isRemovedClient(machine)) return false;
    throw error;
  });
  if (!isKnown) throw machine.removedError();
  // `leave` keeps the root token, and commands would go on sending it, although it belongs to another cluster.
  if (exists(paths.rootToken) && !(await hasValidToken(paths.rootToken, service)))
    machine.moveAside(paths.rootToken, asideSuffix());
  if (role === "server" && !exists(paths.rootToken)) await makeAdministrator(machine, service);
  const variables = machine.clientVariables.join(" ");
  if (variables !== "") machine.report(`programs that use this node need: export ${variables}`);
  return { data: { name, role, url: `https://${machine.api}` }, text: `${name} has joined as a ${role}` };
}

export function hasNode(options: MachineOptions, io: Io): boolean {
  return new Machine(options, io).config !== undefined;
}

async function createNode(options: JoinOptions, io: Io, daemon: Program) {
  const token = parseJoinToken(options.token);
  const nodeToken = earlierNodeToken(new Machine(options, io)) ?? newNodeToken();
  // End a generated name with a part of the node's token id, and not with the host name, which machines from one image can share.
  // The token id stays the same when a join is repeated.
  const generated = token.prefix && token.prefix + tokenIdOf(nodeToken)?.slice(-8).toLowerCase();
  const machine = new Machine({ ...options, name: options.name ?? token.name ?? generated }, io);
  const service = await Service.open(machine, daemon, io);
  const role = options.role ?? token.role;
  await machine.prepare(role, new URL(`https://${token.servers[0]}`).hostname.replace(/^\[|\]$/g, ""));
  const { group, servers } = await getCredentials(machine, { ...token, role }, nodeToken);
  await service.handOverFiles();
  await machine.writeConfig({ group, role, minNode: JOINED_MIN_NODE, servers });
  return { machine, service };
}

/** Returns the token of an earlier attempt to join. */
function earlierNodeToken({ paths }: Machine): string | undefined {
  return exists(paths.nodeToken) ? readText(paths.nodeToken).trim() : undefined;
}

async function updateNode(options: JoinOptions, io: Io, daemon: Program, applications: Applications) {
  const token = options.token === "" ? undefined : parseJoinToken(options.token);
  const machine = new Machine({ ...options, name: options.name ?? token?.name }, io);
  const service = await Service.open(machine, daemon, io);
  if (token !== undefined && fingerprintOf(readText(machine.paths.ca)) !== token.authority) {
    throw setupError(
      `this machine already has a node, and its CA is not the one that the token names; nothing was changed\n${machine.howToStartOver}`,
    );
  }
  machine.assertSameNode({ Role: options.role ?? token?.role });
  if (token !== undefined) machine.report(`kept ${machine.paths.nodeToken}, with the rights of its first invitation`);
  // A node that is ready learns of new servers by itself, and needs no restart for them.
  const needsServers = token !== undefined && !(await service.isReady());
  await reconfigure(machine, service, applications, needsServers ? await presentServers(machine, token) : []);
  return { machine, service };
}

/** If the token names a server that the configuration lacks, asks that server for the addresses and ports of all servers. */
async function presentServers(machine: Machine, token: JoinToken): Promise<readonly ServerAddress[]> {
  const { paths, config } = machine;
  const servers = token.servers.filter((server) => !config?.Tls?.issuers?.includes(server));
  if (servers.length === 0) return [];
  const node = { token: readText(paths.nodeToken).trim(), key: readText(paths.key) };
  try {
    return (await requestCertificate({ servers, ca: readText(paths.ca) }, node)).servers;
  } catch (error) {
    if (!isDisterError(error)) throw error;
    // The node may still reach the servers that it knows.
    machine.report(`warning: the servers in the token were not added: ${error.message}`);
    return [];
  }
}

/** Gives root a token with all rights, so that the cluster can be managed while its first server is dead. */
async function makeAdministrator(machine: Machine, service: Service): Promise<void> {
  const { serverToken, nodeToken } = machine.paths;
  if (exists(serverToken) && (await hasValidToken(serverToken, service))) return;
  await using node = service.connect(readText(nodeToken).trim());
  // The cluster keeps the role with which the node has first joined, whatever a repeated command asks for.
  const created = await node.tokens
    .forServer()
    .catch((error: unknown) => (isDisterError(error, "DISTER_ERR_DENIED") ? undefined : Promise.reject(error)));
  if (created === undefined) return;
  const { secret } = created;
  await machine.write(serverToken, secret);
  await using admin = service.connect(secret);
  const servers = (await admin.nodes.list()).filter(({ role }) => role === "server");
  if (servers.length === 2) {
    machine.report(
      "warning: two servers are less available than one, because the cluster stops if either of them fails. Add a third server",
    );
  }
}

/** Returns true if the cluster accepts the token in a file. */
export async function hasValidToken(path: string, service: Service): Promise<boolean> {
  await using client = service.connect(readText(path).trim());
  const self = await client.tokens.self().catch((error: unknown) => {
    if (!isDisterError(error, "DISTER_ERR_TOKEN")) throw error;
  });
  return self !== undefined;
}

async function getCredentials(
  machine: Machine,
  { servers, authority, role, secret: invitation }: JoinToken,
  token: string,
) {
  const { paths, name } = machine;
  const issuers = { servers, ca: await fetchAuthority({ servers }, authority) };
  // Save the token and the key before using up the invitation, so that a repeated join can continue with them.
  await machine.ensure(paths.nodeToken, () => token);
  const key = await machine.ensure(paths.key, createKey);
  // If the invitation is refused, an earlier attempt may have used it to register this node's token. Therefore throw the refusal
  // only if the certificate request below rejects that token too.
  const refusal = await useInvitation(issuers, invitation, { name, role, secret: token }).catch((error: unknown) => {
    if (isDisterError(error, "DISTER_ERR_TOKEN")) return invalidInvitation();
    if (isDisterError(error, "DISTER_ERR_CONFLICT")) return error;
    throw error;
  });
  const { secrets, ...credentials } = await requestCertificate(issuers, { token, key }).catch((error: unknown) => {
    throw refusal !== undefined && isDisterError(error, "DISTER_ERR_TOKEN") ? refusal : error;
  });
  if (credentials.name !== name || credentials.role !== role) {
    throw setupError(
      `this machine already started to join as the ${credentials.role} ${credentials.name}: repeat that command`,
    );
  }
  if (secrets === undefined) {
    throw setupError(`this join began more than an hour ago: run ${commandLine("node rm", name)}, and use a new token`);
  }
  if (role !== "client") await machine.write(paths.secret, secrets.Secret.join("\n"));
  await machine.write(paths.clientSecret, secrets.ClientSecret.join("\n"));
  await saveCredentials(paths, credentials);
  machine.report(`wrote the certificates in ${paths.certificates}`);
  return credentials;
}

function invalidInvitation(): DisterError {
  const message =
    "the join token has expired, was revoked, or was already used: get a new one with dister invite\n" +
    "If you have not used it, look for a node that you do not know in dister token ls.";
  return new DisterError("DISTER_ERR_FORBIDDEN", {}, { message });
}
