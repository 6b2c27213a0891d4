import { isExpired, rulesOf } from "@dister/model";
import { type Access, type AccessCommand, type Authorization, DisterError, LIMITS } from "@dister/types";
import { accessText } from "./table.ts";

/**
 * Verifies that the decision of the node that allowed a command still holds at its place in the log.
 * @throws DisterError `DISTER_ERR_TOKEN`, `DISTER_ERR_RULES_CHANGED`.
 */
export function assertAuthorized(access: Access, { token: id, rulesIndex }: Authorization, wallMs: number): void {
  if (id !== "") {
    const token = access.tokens.get(id);
    if (token === undefined) throw new DisterError("DISTER_ERR_TOKEN", { got: "a revoked token" });
    if (isExpired(token, wallMs)) throw new DisterError("DISTER_ERR_TOKEN", { got: "an expired token" });
  }
  if (rulesIndex !== access.rulesIndex) throw new DisterError("DISTER_ERR_RULES_CHANGED");
}

/**
 * Returns the tokens and roles after the command at a log index, and the number of changed ones.
 * @throws DisterError `DISTER_ERR_CONFLICT`, `DISTER_ERR_TOO_LARGE`.
 */
export function changedAccess(before: Access, command: AccessCommand, index: number): [Access, changed: number] {
  const [tokens, roles] = [new Map(before.tokens), new Map(before.roles)];
  let changed = 1;
  switch (command.type) {
    case "tokenAdd":
      if (tokens.has(command.token.id)) return [before, 0];
      if (command.isFirst && tokens.size > 0) throw conflict("the cluster already has tokens");
      tokens.set(command.token.id, command.token);
      break;
    case "tokenDelete":
      changed = command.ids.filter((id) => tokens.delete(id)).length;
      break;
    case "roleSet":
      roles.set(command.role.name, command.role);
      break;
    case "roleDelete":
      changed = command.names.filter((name) => roles.delete(name)).length;
      break;
  }
  if (changed === 0) return [before, 0];
  const isOn = before.tokens.size > 0;
  const keepsRules = isOn && (command.type === "tokenAdd" || command.type === "tokenDelete");
  const after = { rulesIndex: keepsRules ? before.rulesIndex : index, tokens, roles };
  assertUsable(after, isOn || tokens.size > 0);
  return [after, changed];
}

function assertUsable(access: Access, isOn: boolean): void {
  const tokens = [...access.tokens.values()];
  for (const { name, roles } of tokens) {
    const missing = roles.find((role) => !access.roles.has(role));
    if (missing !== undefined) throw conflict(`token '${name}' requires the role '${missing}' to exist`);
  }
  // This also keeps access control on for good.
  if (isOn && !tokens.some((token) => rulesOf(token, access).includes("admin"))) {
    throw conflict("one token must keep the right admin");
  }
  const [bytes, allowed] = [accessText(access).length, LIMITS.accessBytesMax];
  if (bytes > allowed) throw new DisterError("DISTER_ERR_TOO_LARGE", { field: "tokens and roles", bytes, allowed });
}

function conflict(reason: string): DisterError {
  return new DisterError("DISTER_ERR_CONFLICT", { reason });
}
