// Decides which token the unit of `dister run --install` gets. It never gets a token with the right `admin`.

import type { Client } from "@dister/client";
import { deployKeys, grantedNames, grantedPrefixes } from "@dister/model/deploys";
import { commandLine } from "@dister/model/text";
import { isDisterError, LIMITS } from "@dister/types";
import type { Right, Rule } from "@dister/types/internal";
import { EXIT } from "../../terminal/exit-code.ts";
import { CommandError } from "../../terminal/failure.ts";
import { runRule } from "../access/run-rules.ts";

export interface UnitToken {
  readonly id: string;
  readonly secret: string;
  /** True if `--install` created the token, and therefore revokes it when it is no longer needed. */
  readonly isCreated: boolean;
}

/** The tokens that a command can find on this machine. */
export interface TokenSources {
  /** The token that the user has passed with `--stdin`, `DISTER_TOKEN_FILE`, or `DISTER_TOKEN`. */
  readonly given?: string | undefined;
  /** The token with all rights that root has on a server. */
  readonly root?: string | undefined;
  /** The token that an earlier `--install` stored for the same systemd unit. */
  readonly stored?: UnitToken | undefined;
  /** Returns a client that uses this token. With an empty string, the client uses no token. */
  connect(secret: string): Client;
}

/**
 * Chooses the token for the systemd unit of `dister run`. Returns undefined if the cluster needs no token, and otherwise the
 * first of these: the user's token, unless it has the right `admin`; the token of an earlier `--install`, if its rules still fit;
 * a new token, created with the user's token or the root token.
 * @throws CommandError if there is no token with the rules that `dister run` needs.
 */
export async function chooseToken(
  sources: TokenSources,
  scope: { readonly service: string; readonly instance: string },
  report: (line: string) => void,
): Promise<UnitToken | undefined> {
  const { given, root, stored } = sources;
  const needed = [runRule(scope.service)];
  const missingIn = (rules: readonly Rule[]) => (allowsRunning(rules, scope.service) ? [] : needed);

  const secret = given ?? root ?? "";
  await using client = sources.connect(secret);
  const own = given === undefined ? await selfIfValid(client) : await client.tokens.self();
  if (own?.id === null && missingIn(own.rules).length === 0) return undefined;
  const canCreate = own?.rules.includes("admin") === true;
  if (given !== undefined && own?.id && !canCreate) {
    const missing = missingIn(own.rules);
    if (missing.length > 0) throw noToken(`the token ${own.name} lacks the rule ${missing.join(", ")}`, scope);
    return stored?.id === own.id ? stored : { id: own.id, secret, isCreated: false };
  }

  if (stored !== undefined) {
    await using storedClient = sources.connect(stored.secret);
    const rules = (await selfIfValid(storedClient))?.rules ?? [];
    const hasTooMany = stored.isCreated && rules.some((rule) => !needed.includes(rule));
    if (missingIn(rules).length === 0 && !(hasTooMany && canCreate)) return stored;
  }
  if (!canCreate) throw noToken(`this machine has no token with the rules for ${scope.service}`, scope);

  // Give each instance its own token name. A lease belongs to the name of its token, so no instance can then end another's lease.
  const name = `run:${scope.service}@${scope.instance}`.replace(/[^\w.:@-]/g, "_").slice(0, LIMITS.nameCharsMax);
  const created = await client.tokens.create({ name, rules: needed });
  report(`created token ${created.id} for ${name}`);
  return { id: created.id, secret: created.secret, isCreated: true };
}

/** Whether rules contain the rule `run` for a service, or wider rules that allow the same. */
function allowsRunning(rules: readonly Rule[], service: string): boolean {
  const has = (right: Right, name: string) => grantedPrefixes(rules, right).some((prefix) => name.startsWith(prefix));
  const { all, reports, turns } = deployKeys(service);
  const hasKeys = has("kv:read", all) && has("kv:write", reports) && has("kv:write", turns);
  const hasService = (right: Right) => has(right, service) || grantedNames(rules, right).includes(service);
  return rules.includes(runRule(service)) || (hasKeys && hasService("service:read") && hasService("service:write"));
}

/** Returns the description of the client's own token, or undefined if the cluster does not accept that token. */
function selfIfValid(client: Client) {
  return client.tokens.self().catch((error: unknown) => {
    if (isDisterError(error, "DISTER_ERR_TOKEN")) return undefined;
    throw error;
  });
}

export function noToken(problem: string, { service }: { readonly service: string }): CommandError {
  const lines = [
    `${problem}; nothing was changed. Create a token as root on a server:`,
    `  ${commandLine("token create", "NAME", { run: service })}`,
    "Add --with-keys if the service has sealed values. Then repeat this command with --stdin, and paste the line.",
  ];
  return new CommandError("DISTER_ERR_TOKEN", lines.join("\n"), EXIT.denied);
}
