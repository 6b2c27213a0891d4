import { isExpired } from "@dister/model/access";
import { type Clock, LIMITS, logIdIndex } from "@dister/types";
import {
  type Access,
  type AdapterReply,
  type Backend,
  type ConsulToken,
  type ConsulTokenSettings,
  type StoredRole,
  type Token,
  tokenIdOf,
} from "@dister/types/internal";
import { ConsulError, unsupported } from "../base/errors.ts";
import type { Fields } from "../base/fields.ts";
import type { ConsulCall } from "../calls/call.ts";
import { json, jsonList, type RouteParts, type Routes } from "../calls/route.ts";
import { assertOnly, currentAccess, descriptionOf, forAdmin } from "./acl-call.ts";
import { MANAGEMENT, policyWithId, policyWithName } from "./policies.ts";
import { idInAccessor, viewToken } from "./token-views.ts";

/** What Consul shows in place of a secret. */
const HIDDEN = "<hidden>";
const ANONYMOUS_ACCESSOR = "00000000-0000-0000-0000-000000000002";
const CLONE = "/clone";
const FIELDS = ["AccessorID", "SecretID", "Description", "Policies", "Local", "ExpirationTime", "ExpirationTTL"];
/** Parameters of the list that select by something which no token has. */
const EMPTY_SELECTIONS = ["role", "authmethod", "servicename"];
const LIFETIME_MS_MAX = 3_650 * 86_400_000;
/** The search for expired tokens reads all of them, so it runs at most once in this many milliseconds. */
const SWEEP_MS = 60_000;

/** `/v1/acl/token` and `/v1/acl/tokens`. */
export function tokenRoutes({ backend }: RouteParts, clock: Pick<Clock, "wallMs">): Routes {
  const tokens = new TokenCalls(backend, clock);
  const idInPath = ({ name }: ConsulCall): string | undefined => idInAccessor(name.replace(CLONE, ""));
  return {
    "GET acl/token/self": (call) => tokens.self(call),
    "GET acl/tokens": forAdmin(backend, (call, access) => tokens.list(call, access)),
    "GET acl/token/": forAdmin(backend, (call) => tokens.read(call), idInPath),
    "PUT acl/token": forAdmin(backend, (call) => tokens.create(call)),
    "PUT acl/token/": forAdmin(
      backend,
      (call) => (call.name.endsWith(CLONE) ? tokens.clone(call) : tokens.update(call)),
      idInPath,
    ),
    "DELETE acl/token/": forAdmin(backend, (call) => tokens.delete(call), idInPath),
  };
}

class TokenCalls {
  readonly #backend: Backend;
  readonly #clock: Pick<Clock, "wallMs">;
  #nextSweepMs = 0;

  constructor(backend: Backend, clock: Pick<Clock, "wallMs">) {
    this.#backend = backend;
    this.#clock = clock;
  }

  /** The secret is hidden, because it can be the default token of a node, which must not leave that node. */
  async self(call: ConsulCall): Promise<AdapterReply> {
    const access = await currentAccess(this.#backend, call);
    await call.access.require([]);
    const token = access.tokens.get(tokenIdOf(call.secret ?? "") ?? "");
    if (token === undefined) throw notFound();
    return json({ ...viewToken(token, access), SecretID: HIDDEN });
  }

  list({ query }: ConsulCall, access: Access): AdapterReply {
    if (EMPTY_SELECTIONS.some((name) => query.get(name))) return json([]);
    const policyId = query.get("policy");
    const role = policyId ? policyWithId(access, policyId) : undefined;
    const isListed = (token: Token): boolean =>
      !isExpired(token, this.#clock.wallMs()) && (!policyId || token.roles.some((name) => name === role?.name));
    return jsonList([...access.tokens.from("")], (token) => (isListed(token) ? [viewToken(token, access)] : []));
  }

  read({ name }: ConsulCall): AdapterReply {
    return this.#reply(this.#found(name));
  }

  async create(call: ConsulCall): Promise<AdapterReply> {
    const fields = await call.fields();
    assertOnly(fields, FIELDS, "a token has only policies");
    const chosen = ["AccessorID", "SecretID"].find((name) => fields.value(name) !== undefined);
    if (chosen !== undefined)
      throw unsupported(`${chosen} of a new token`, "leave it out, and use the one in the reply");
    const settings = {
      description: descriptionOf(fields) ?? "",
      isLocal: fields.flag("Local"),
      expiresMs: expiryOf(fields, this.#clock.wallMs()),
    };
    return this.#add(call, { ...settings, roles: await this.#rolesOf(call, fields) });
  }

  async clone(call: ConsulCall): Promise<AdapterReply> {
    const { roles, expiresMs, consul } = this.#changeable(call.name.slice(0, -CLONE.length));
    const fields = await call.fields();
    assertOnly(fields, ["Description"]);
    const description = descriptionOf(fields) ?? consul.description;
    return this.#add(call, { roles, expiresMs, description, isLocal: consul.isLocal });
  }

  async update(call: ConsulCall): Promise<AdapterReply> {
    const token = this.#changeable(call.name);
    const fields = await call.fields();
    assertOnly(fields, FIELDS, "a token has only policies");
    const changed = this.#fixedFieldChanged(token, fields);
    if (changed !== undefined) throw new ConsulError(400, `Cannot change ${changed} of a token`);
    const change = { roles: await this.#rolesOf(call, fields), description: descriptionOf(fields) ?? "" };
    await call.access.write({ type: "tokenUpdate", id: token.id, ...change });
    return this.#reply(this.#found(call.name));
  }

  /** A missing token is no error, because Vault repeats a revocation until it succeeds. */
  async delete({ name, access }: ConsulCall): Promise<AdapterReply> {
    const id = idInAccessor(name);
    // The caller may have sent the secret, and must not believe that it is revoked.
    if (id === undefined && !/^[\da-f-]{36}$/i.test(name))
      throw new ConsulError(400, "Expected the AccessorID of a token");
    if (id !== undefined) await access.write({ type: "tokenDelete", ids: [id] });
    return json(true);
  }

  async #add(call: ConsulCall, settings: ConsulTokenSettings): Promise<AdapterReply> {
    const earlierIndex = call.earlier && logIdIndex(call.earlier.logId);
    const earlier = earlierIndex && this.#all().find(({ consul }) => consul?.createIndex === earlierIndex);
    if (earlier) return this.#reply(earlier);
    if (settings.expiresMs !== 0) await this.#sweep(call);
    return this.#reply(await call.access.addToken(settings));
  }

  /** Deletes the tokens of this API that have expired, as Consul does. */
  async #sweep({ access }: ConsulCall): Promise<void> {
    const wallMs = this.#clock.wallMs();
    if (wallMs < this.#nextSweepMs) return;
    this.#nextSweepMs = wallMs + SWEEP_MS;
    const expired = this.#all().filter((token) => token.consul !== undefined && isExpired(token, wallMs));
    const ids = expired.map(({ id }) => id).toArray();
    while (ids.length > 0) await access.write({ type: "tokenDelete", ids: ids.splice(0, LIMITS.rulesMax) });
  }

  /** Returns the names of the roles that `Policies` lists. */
  async #rolesOf(call: ConsulCall, fields: Fields): Promise<string[]> {
    const links = fields.objects("Policies");
    if (links.length > LIMITS.rulesMax) throw unsupported(`A token with more than ${LIMITS.rulesMax} policies`);
    const roles = links.map((link) => linkedRole(link, this.#backend.state.access()));
    if (roles.includes(MANAGEMENT))
      await call.access.write({ type: "policySet", name: MANAGEMENT.name, policy: MANAGEMENT.consul, isNew: true });
    return [...new Set(roles.map(({ name }) => name))];
  }

  #fixedFieldChanged(token: Token & { consul: ConsulToken }, fields: Fields): string | undefined {
    const accessorId = fields.text("AccessorID");
    const secret = fields.text("SecretID") ?? HIDDEN;
    const expiry = fields.text("ExpirationTime");
    if (accessorId !== undefined && idInAccessor(accessorId) !== token.id) return "AccessorID";
    if (secret !== HIDDEN && secret !== this.#backend.secretOf(token)) return "SecretID";
    if (fields.flag("Local") !== token.consul.isLocal) return "Local";
    if (fields.durationMs("ExpirationTTL")) return "ExpirationTTL";
    // Terraform keeps only whole seconds.
    const isSame = expiry === undefined || Math.abs(Date.parse(expiry) - token.expiresMs) < 1_000;
    return isSame ? undefined : "ExpirationTime";
  }

  #reply(token: Token): AdapterReply {
    const backend = this.#backend;
    return json({ ...viewToken(token, backend.state.access()), SecretID: backend.secretOf(token) ?? HIDDEN });
  }

  #all(): IteratorObject<Token> {
    return Iterator.from(this.#backend.state.access().tokens.values());
  }

  #found(accessorId: string): Token {
    if (accessorId === ANONYMOUS_ACCESSOR)
      throw unsupported(
        "The anonymous token",
        "give the nodes a default token, with consul acl set-agent-token default",
      );
    const token = this.#backend.state.access().tokens.get(idInAccessor(accessorId) ?? "");
    if (token === undefined || isExpired(token, this.#clock.wallMs())) throw notFound();
    return token;
  }

  #changeable(accessorId: string): Token & { consul: ConsulToken } {
    const token = this.#found(accessorId);
    if (token.consul !== undefined) return { ...token, consul: token.consul };
    throw new ConsulError(
      400,
      `The token '${token.name}' was not created through this API, so create a new one instead`,
    );
  }
}

function linkedRole(link: Fields, access: Access): StoredRole {
  const id = link.text("ID");
  const name = link.text("Name") ?? "";
  const role = id === undefined ? policyWithName(access, name) : policyWithId(access, id);
  if (role !== undefined) return role;
  const wanted = id === undefined ? `name ${name}` : `ID ${id}`;
  throw new ConsulError(400, `No such ACL policy with ${wanted.slice(0, 200)}`);
}

/** Returns when a new token expires; 0 if it never does. */
function expiryOf(fields: Fields, wallMs: number): number {
  const time = fields.text("ExpirationTime");
  const ttlMs = fields.durationMs("ExpirationTTL") ?? 0;
  if (time === undefined && ttlMs === 0) return 0;
  if (time !== undefined && ttlMs !== 0) throw new ConsulError(400, "Give either ExpirationTTL or ExpirationTime");
  const expiresMs = time === undefined ? wallMs + ttlMs : Date.parse(time);
  if (expiresMs > wallMs && expiresMs <= wallMs + LIFETIME_MS_MAX) return expiresMs;
  throw fields.invalid(time === undefined ? "ExpirationTTL" : "ExpirationTime", "an end within the next ten years");
}

/** Terraform recognizes this text. */
function notFound(): ConsulError {
  return new ConsulError(403, "ACL not found");
}
