import { fingerprintOf, formatJoinToken, isNodeToken } from "@dister/certificates";
import { isExpired, nodeOfToken } from "@dister/model/access";
import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { type Clock, DisterError, LIMITS, type Member, type Rng, ROLE, type StateReader } from "@dister/types";
import {
  type Authority,
  conflict,
  NODE_ROLE,
  nodeTokenName,
  type RoleName,
  type Rule,
  type Token,
} from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";
import type { Handler, Handlers } from "../../dispatch/call.ts";
import { describeCaller } from "../../dispatch/policy.ts";
import { newToken, tokenWith } from "../../dispatch/token-secret.ts";
import type { Writes } from "../../dispatch/writes.ts";
import type { Reads } from "../../gateway/reads.ts";
import type { HostStats } from "../../metrics/host-stats.ts";
import { roleName } from "../../peers/role-names.ts";
import { assertRoomForMachine } from "../client-nodes/client-limit.ts";
import { forbidden, viewToken } from "./handlers.ts";

/**
 * How long a node counts as joining after it has used its invitation, in milliseconds. In this time, it gets the secrets of the
 * group, and gets certificates without being a member.
 */
const JOINING_MS = 3_600_000;
/** Default lifetime of an invitation that works once. */
const INVITATION_MS = 3_600_000;
/** Maximum number of server addresses in a join token, which must fit on a command line. */
const SERVERS_MAX = 5;

/** The secrets of the group: the values of the configuration settings `Secret` and `ClientSecret`. */
export interface GroupSecrets {
  readonly Secret: readonly string[];
  readonly ClientSecret: readonly string[];
}

interface NodeTokenParts {
  readonly group: string;
  readonly secrets: GroupSecrets;
  readonly members: () => readonly Member[];
  readonly state: Pick<StateReader, "access" | "machine" | "machineCount">;
  readonly host: HostStats | undefined;
  readonly reads: Pick<Reads, "ready">;
  readonly writes: Writes;
  readonly rng: Rng;
  readonly clock: Pick<Clock, "wallMs">;
}

/**
 * Returns the handlers for invitations and certificates. An invitation is a token without rights. A new node exchanges it for a
 * token of its own, with which it requests certificates.
 */
export function nodeTokenHandlers(parts: NodeTokenParts): Handlers<"invitation" | "certificate"> {
  const { members, state, host, writes, rng, clock } = parts;
  /** Deletes the unused invitations for which `isGone` is true. */
  const removeInvitations = async (isGone: (token: Token) => boolean): Promise<void> => {
    const invitations = Object.keys(ROLE).flatMap((role) => state.access().tokens.named(invitationName(role)));
    const gone = invitations.filter((token) => token.node?.joinedMs === 0 && isGone(token));
    const ids = gone.map(({ id }) => id);
    while (ids.length > 0) await writes.write({ type: "tokenDelete", ids: ids.splice(0, LIMITS.rulesMax) });
  };

  return {
    "invitation.create": async ({ body: { role, ttlMs, ...invitation } }, call) => {
      if (call.auth.caller.secret === undefined)
        throw forbidden("the cluster has no tokens yet: run `dister token bootstrap` first");
      const authority = fingerprintOf(authorityOf(state).cert);
      await removeInvitations((token) => isExpired(token, clock.wallMs()));
      const { name, reusable } = invitation;
      const expiresMs = reusable && ttlMs === undefined ? 0 : clock.wallMs() + (ttlMs ?? INVITATION_MS);
      const { token, secret } = newToken(rng, {
        name: invitationName(role),
        rules: [],
        roles: [],
        expiresMs,
        node: { role: ROLE[role], joinedMs: 0 },
        invitation,
      });
      call.auth.changed = [token.name, token.id];
      await writes.write({ type: "tokenAdd", token, isFirst: false }, call);
      const servers = serversOf(members()).map((server) => writtenAddress(server.host, server.api));
      const naming = reusable ? { prefix: name } : { name };
      const joinToken = formatJoinToken({ role, ...naming, authority, secret, servers: servers.slice(0, SERVERS_MAX) });
      return { id: token.id, role, expires: viewToken(token).expires, token: joinToken };
    },
    "invitation.use": async ({ body: { name, role, secret } }, call) => {
      const { token: invitation } = call.auth.confirm();
      if (invitation?.node?.joinedMs !== 0) throw wrongKind(invitation, "an invitation");
      if (invitation.node.role !== ROLE[role]) {
        throw forbidden(`the invitation is for a ${roleName(invitation.node.role)}, not for a ${role}`);
      }
      const { name: invited = name, reusable, services = [] } = invitation.invitation ?? {};
      if (reusable ? !name.startsWith(invited) : name !== invited) {
        throw forbidden(
          `the invitation is for ${reusable ? "names that start with" : "the name"} ${invited}, not for ${name}`,
        );
      }
      if (!isNodeToken(secret))
        throw forbidden("a node cannot choose the id of its token. Join with the dister of this release");
      if (role === "client" && state.machine(name) === undefined) assertRoomForMachine(host, state.machineCount());
      const token = tokenWith(secret, {
        name: nodeTokenName(name),
        rules: nodeRules(name, services),
        roles: [NODE_ROLE],
        expiresMs: 0,
        node: { role: ROLE[role], joinedMs: clock.wallMs() },
      });
      call.auth.changed = [token.name, token.id];
      call.auth.grants = { rules: viewToken(token).rules, roles: token.roles };
      call.logId = (await writes.write({ type: "invitationUse", id: invitation.id, token })).logId;
      return null;
    },
    "certificate.issue": issueCertificate(parts),
    "certificate.rotate": async (_input, call) => {
      const { nextAuthority } = await import("@dister/certificates/signing");
      const authority = await nextAuthority(authorityOf(state), signerOf(parts));
      await writes.write({ type: "authoritySet", authority }, call);
      // The unused invitations are no longer valid, because their join tokens name the old CA.
      await removeInvitations(() => true);
      return { generation: authority.generation, ca: authority.cert };
    },
  };
}

/** The name that the tokens of all invitations for a role share. */
function invitationName(role: string): string {
  return `invitation:${role}`;
}

/**
 * Returns the rules of a node's token. Granting `checks` is safe, because the node's own agent runs the checks of all its
 * instances.
 */
function nodeRules(name: string, services: readonly string[]): Rule[] {
  const writes = [...services, NODE_CHECKS_SERVICE].map((service): Rule => `service:write ${service}`);
  return [`agent ${name}`, ...writes, "checks"];
}

function issueCertificate(parts: NodeTokenParts): Handler<"certificate.issue"> {
  const { group, secrets, members, state, reads, clock } = parts;
  return async ({ query }, { auth }) => {
    const { token } = auth.confirm();
    if (!token?.node?.joinedMs) throw wrongKind(token, "the token of a node");
    const name = nodeOfToken(token)!;
    const client = token.node.role === ROLE.client;
    const isJoining = clock.wallMs() < token.node.joinedMs + JOINING_MS;
    const isMember = (): boolean => !client && members().some((member) => member.name === name);
    // A member skips the read barrier, because its missing certificate may be the very reason why there is no leader.
    if (!isMember()) await reads.ready("linearizable");
    if (!client && !isJoining && !isMember()) throw forbidden(`${name} is not a member`);
    const { issueCredentials } = await import("@dister/certificates/signing");
    // The certificate contains no address. The caller's address can be that of a proxy on a server, and would let the caller pose
    // as that server to applications. A member signs its own addresses when it starts.
    const node = { name, tokenId: token.id, client, hosts: [], publicKey: query.key };
    const { authority, ...credentials } = await issueCredentials(authorityOf(state), signerOf(parts), node);
    auth.isAudited = true;
    auth.changed = [token.name];
    return {
      ...credentials,
      group,
      name,
      role: roleName(token.node.role) as RoleName,
      servers: serversOf(members()),
      ...(authority && { authority }),
      ...(isJoining && { secrets: client ? { ...secrets, Secret: [] } : secrets }),
    };
  };
}

export function wrongKind(token: Token | undefined, need: string): DisterError {
  return new DisterError("DISTER_ERR_DENIED", { caller: describeCaller(token), need });
}

function signerOf({ group, secrets, clock }: NodeTokenParts) {
  return { group, secrets: secrets.Secret, wallMs: clock.wallMs() };
}

function authorityOf(state: NodeTokenParts["state"]): Authority {
  const { authority } = state.access();
  if (authority !== undefined) return authority;
  throw conflict("hasCa", "the cluster has no CA, because it was not created with `dister init`");
}

function serversOf(members: readonly Member[]) {
  return members
    .filter(({ voter, address }) => voter && address.host !== "")
    .map(({ address: { host, ports } }) => ({ host, raft: ports.raft, api: ports.api }));
}
