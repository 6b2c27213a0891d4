import {
  asPrefix,
  EXACT_NAMES_VERSION,
  isExact,
  nodeOfToken,
  storedRule,
  withoutStar,
  writtenRules,
} from "@dister/model/access";
import { roleRevision } from "@dister/store/internal";
import { type Clock, DisterError, type Member, type Rng, ROLE, type StateReader } from "@dister/types";
import {
  type Access,
  type AccessRole,
  ANONYMOUS,
  type PageQuery,
  type Rule,
  type StoredRole,
  type StoredRule,
  type Token,
  type TokenView,
} from "@dister/types/internal";
import { isOwnMachine } from "@dister/types/internal/addresses";
import type { Handlers } from "../../dispatch/call.ts";
import { indexedPageOf, type Page, pageOf, sortedPageOf } from "../../dispatch/page.ts";
import { describeCaller } from "../../dispatch/policy.ts";
import type { RecentAudit } from "../../dispatch/recent-audit.ts";
import type { RequestAuth } from "../../dispatch/request-auth.ts";
import { newToken, ROOT_TOKEN, serverRootIds, serverRootName } from "../../dispatch/token-secret.ts";
import type { Writes } from "../../dispatch/writes.ts";
import type { Reads } from "../../gateway/reads.ts";
import type { HasStateVersion } from "../../gateway/state-version.ts";

interface TokenParts {
  readonly members: () => readonly Member[];
  readonly hasStateVersion: HasStateVersion;
  readonly state: Pick<StateReader, "access" | "usage">;
  readonly reads: Reads;
  readonly writes: Writes;
  readonly recentAudit: RecentAudit;
  readonly requiresTokens?: boolean | undefined;
  readonly rng: Rng;
  readonly clock: Pick<Clock, "wallMs">;
}

export function tokenHandlers({
  members,
  hasStateVersion,
  state,
  reads,
  writes,
  recentAudit,
  requiresTokens,
  rng,
  clock,
}: TokenParts): Handlers<"token" | "role" | "audit"> {
  const currentAccess = async (): Promise<Access> => {
    await reads.ready("linearizable");
    return state.access();
  };
  const storedRules = async (rules: readonly Rule[]): Promise<StoredRule[]> => {
    const hasExactNames = rules.some(isExact) && (await hasStateVersion(EXACT_NAMES_VERSION));
    return rules.map((rule) => storedRule(rule, hasExactNames));
  };

  return {
    "token.bootstrap": async (_input, call) => {
      const { auth } = call;
      if (requiresTokens) throw forbidden("dister init creates the first token; if it is lost, run dister token reset");
      if (auth.caller.channel !== "loopback")
        throw forbidden(
          "the first token can be created only at the loopback address of a server, without a proxy. Run dister token bootstrap on a server",
        );
      // Refuse before writing. Any local program can send this request, and must not be able to fill the log with it.
      if ((await currentAccess()).tokens.size > 0) throw forbidden("the cluster already has tokens");
      const { token, secret } = newToken(rng);
      auth.isAudited = true;
      recordToken(auth, token);
      call.logId = (await writes.write({ type: "tokenAdd", token, isFirst: true })).logId;
      return { ...viewToken(token), secret };
    },
    // This gives a server nothing new: with its node token, it gets a certificate with which it can change anything.
    "token.forServer": async (_input, call) => {
      const { token: own } = call.auth.confirm();
      const node = own?.node?.role === ROLE.server ? nodeOfToken(own) : undefined;
      if (node === undefined)
        throw new DisterError("DISTER_ERR_DENIED", { caller: describeCaller(own), need: "the node token of a server" });
      const earlier = serverRootIds(node, await currentAccess());
      const { token, secret } = newToken(rng, { ...ROOT_TOKEN, name: serverRootName(node) });
      call.auth.isAudited = true;
      recordToken(call.auth, token);
      if (earlier.length > 0) await writes.write({ type: "tokenDelete", ids: earlier });
      call.logId = (await writes.write({ type: "tokenAdd", token, isFirst: false })).logId;
      return { ...viewToken(token), secret };
    },
    "token.create": async ({ body: { ttlMs, ...settings } }, call) => {
      if (call.auth.caller.secret === undefined)
        throw forbidden("the cluster has no tokens yet: run `dister token bootstrap` first");
      const { token, secret } = newToken(rng, {
        ...settings,
        rules: await storedRules(settings.rules),
        expiresMs: ttlMs === undefined ? 0 : clock.wallMs() + ttlMs,
      });
      recordToken(call.auth, token);
      await writes.write({ type: "tokenAdd", token, isFirst: false }, call);
      return { ...viewToken(token), secret };
    },
    "token.list": async ({ query }) => tokenPage(await currentAccess(), query),
    "token.self": (_input, call) => {
      const { token, rules } = call.auth.confirm();
      const name = token?.name ?? ANONYMOUS;
      const usage = state.usage(state.access().tokens.size === 0 ? null : name);
      return call.accept(
        reads.answer(
          { id: token?.id ?? null, name, ...ownRules(rules), usage, memberHost: memberHost(members()) },
          "local",
        ),
      );
    },
    "token.revoke": ({ query }, call) => writes.writeAndReply({ type: "tokenDelete", ids: query.id }, call),

    "role.list": async ({ query }) => {
      const view = (role: StoredRole) => ({
        ...viewRole(role),
        ...(query.revisions && { revision: roleRevision(role) }),
      });
      return sortedPageOf([...(await currentAccess()).roles.values()].map(view), query, ({ name }) => name);
    },
    "role.set": async ({ body: { revision, ...body } }, call) => {
      const role = { ...body, rules: await storedRules(body.rules) };
      const { name: _name, ...grants } = viewRole(role);
      call.auth.grants = grants;
      return await writes.writeAndReply({ type: "roleSet", role: { ...role, ...(revision && { revision }) } }, call);
    },
    "role.delete": ({ query }, call) => writes.writeAndReply({ type: "roleDelete", names: query.name }, call),

    "audit.list": ({ query }) => pageOf(recentAudit.newestFirst(), query),
  };
}

function tokenPage({ tokens }: Access, query: PageQuery): Page<TokenView> {
  const { items, next } = indexedPageOf(tokens.from(query.after ?? ""), query, ({ id }) => id);
  return { items: items.map(viewToken), next };
}

/** Returns the rules of a caller without stars, because the library of 0.6.0 lists the names in `rules` as prefixes. */
function ownRules(written: readonly Rule[]): { rules: Rule[]; exactRules?: Rule[] } {
  const exactRules = written.filter((rule) => isExact(rule) && !written.includes(asPrefix(rule)));
  return { rules: written.map(withoutStar), ...(exactRules.length > 0 && { exactRules }) };
}

function viewRole({ consul: _consul, ...role }: StoredRole): AccessRole {
  return { ...role, rules: writtenRules(role) };
}

export function recordToken(auth: RequestAuth, token: Token): void {
  const { id, name, rules, roles, quota } = viewToken(token);
  auth.changed = [name, id];
  auth.grants = { rules, roles, ...(quota && { quota }) };
}

export function viewToken(token: Token): TokenView {
  const { hash: _hash, node: _node, consul: _consul, expiresMs, ...shown } = token;
  return { ...shown, rules: writtenRules(token), expires: expiresMs === 0 ? null : new Date(expiresMs).toISOString() };
}

export function forbidden(reason: string): DisterError {
  return new DisterError("DISTER_ERR_FORBIDDEN", { reason });
}

/**
 * Returns the host of a member that is not on loopback, or else 127.0.0.1. It is taken from the membership, because a node
 * without `Ip` does not know its own address.
 */
function memberHost(members: readonly Member[]): string {
  const hosts = members.map(({ address }) => address.host);
  return hosts.find((host) => host !== "" && !isOwnMachine(host)) ?? "127.0.0.1";
}
