// What all routes under `/v1/acl/` share.

import { POLICIES_VERSION } from "@dister/model/access";
import { isDisterError } from "@dister/types";
import type { Access, AdapterReply, Backend } from "@dister/types/internal";
import { ConsulError, unsupported } from "../base/errors.ts";
import type { Fields } from "../base/fields.ts";
import { assertDefaultScope } from "../base/known-fields.ts";
import type { ConsulCall } from "../calls/call.ts";

type Handler = (call: ConsulCall) => Promise<AdapterReply>;

/** Fields of replies, which are accepted and ignored, because programs send back what they have read. */
const OF_REPLIES = ["CreateIndex", "ModifyIndex", "CreateTime", "Hash", "Namespace", "Partition"];
const DESCRIPTION_CHARS_MAX = 1_024;

/** The routes of Consul that dister lacks, by the start of their path, with what to do instead. */
const ABSENT: readonly (readonly [path: RegExp, instead: string])[] = [
  [
    /^acl\/(?:auth-method|binding-rule|login|logout|oidc)/,
    "it has no auth methods and no logins. Give the program a token",
  ],
  [/^acl\/(?:role|templated-polic)/, "give a token its policies directly"],
  [/^acl\/bootstrap/, "the first token comes from dister init or dister token bootstrap"],
];

/** Returns the error for a path below `acl/` that has no route. It shows no more than the route, because a secret can follow. */
export function absentRoute(path: string): ConsulError {
  const instead = ABSENT.find(([pattern]) => pattern.test(path))?.[1] ?? "it has the routes of policies and tokens";
  return new ConsulError(404, unsupported(`/v1/${path.split("/", 2).join("/").slice(0, 200)}`, instead).message);
}

/** Returns the current tokens and roles. @throws ConsulError while the cluster cannot have policies. */
export async function currentAccess(backend: Backend, { query }: ConsulCall): Promise<Access> {
  if (Number(query.get("index")) > 0) throw unsupported("A blocking query for policies or tokens");
  if (query.has("expanded")) throw unsupported("?expanded");
  await backend.sync("linearizable");
  if (backend.state.access().tokens.size === 0) throw new ConsulError(401, "ACL support disabled: use `dister token`");
  if (await backend.hasStateVersion(POLICIES_VERSION)) return backend.state.access();
  throw new ConsulError(401, "ACL support disabled until the upgrade is finished: run `dister upgrade finish`");
}

/**
 * Returns the handler of a route that needs `admin`.
 * @param subjectOf - returns the name of the token or policy in the path, for the audit trail.
 */
export function forAdmin(
  backend: Backend,
  handle: (call: ConsulCall, access: Access) => AdapterReply | Promise<AdapterReply>,
  subjectOf?: (call: ConsulCall, access: Access) => string | undefined,
): Handler {
  return async (call) => {
    const access = await currentAccess(backend, call);
    const name = subjectOf?.(call, access);
    await call.access.require([{ right: "admin", ...(name && { name }) }]);
    try {
      return await handle(call, access);
    } catch (error) {
      // Clients repeat a request after a 500.
      throw isDisterError(error, "DISTER_ERR_CONFLICT") ? new ConsulError(400, error.message) : error;
    }
  };
}

/** @throws ConsulError if a policy or a token has a field that dister would not store. */
export function assertOnly(fields: Fields, known: readonly string[], instead?: string): void {
  const other = fields.otherThan([...known, ...OF_REPLIES]);
  if (other !== undefined) throw unsupported(fields.pathOf(other), instead);
  for (const name of ["Namespace", "Partition"]) assertDefaultScope(name, fields.text(name));
}

export function descriptionOf(fields: Fields): string | undefined {
  const description = fields.text("Description");
  if ((description?.length ?? 0) <= DESCRIPTION_CHARS_MAX) return description;
  throw fields.invalid("Description", `at most ${DESCRIPTION_CHARS_MAX} characters`);
}
