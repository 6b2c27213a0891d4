// Finds out whether a node's default token works, for the list of problems (docs/reference/access.md#the-default-token).

import { type Clock, isDisterError, type LogId } from "@dister/types";
import type { Finding, Rule } from "@dister/types/internal";
import type { Authorizer } from "../../dispatch/authorizer.ts";

const ADVICE =
  "Set another token with `consul acl set-agent-token default`, or in the file that Agent.defaultTokenFile names.";
/** A client node verifies its token at this interval, because an expiry changes no rule. */
const VERIFY_MS = 30_000;

interface MemberTokenParts {
  readonly defaultToken: () => string | undefined;
  readonly authorizer: Authorizer;
}

/** Verifies the default token of a member against that member's state. */
export function defaultTokenProblems({ defaultToken, authorizer }: MemberTokenParts): Finding[] {
  const secret = defaultToken();
  if (secret === undefined) return [];
  try {
    return problemsOfRules(authorizer.authorize(secret, []).rules);
  } catch (error) {
    return problemsOfRefusal(error) ?? [];
  }
}

interface VerifierParts {
  readonly secret: () => string | undefined;
  /** Asks a server for the rules of a token. */
  readonly rulesOf: (secret: string) => Promise<readonly Rule[]>;
  readonly heartbeat: { readonly rulesLogId: LogId | undefined; routineMs(smallMs: number): number };
  /** True if the node must not send tokens to the servers. */
  readonly isUnencrypted: boolean;
  readonly clock: Pick<Clock, "nowMs">;
}

/** Has a server verify the default token of a client node. */
export class DefaultTokenVerifier {
  readonly #parts: VerifierParts;
  #asked: { readonly secret: string; readonly rulesLogId: LogId; readonly dueMs: number } | undefined;
  #found: { readonly secret: string; readonly problems: Finding[] } | undefined;

  constructor(parts: VerifierParts) {
    this.#parts = parts;
  }

  get problems(): Finding[] {
    const secret = this.#parts.secret();
    if (secret === undefined) return [];
    if (!this.#parts.isUnencrypted) return this.#found?.secret === secret ? this.#found.problems : [];
    const advice = "A client node sends tokens to other machines only with Tls. Set Tls, and restart the node.";
    return [{ type: "defaultToken", title: "The default token is not used", advice }];
  }

  /** Asks a server, if the token or the rules have changed, or the last answer is old. Never rejects. */
  async refresh(): Promise<void> {
    const { rulesOf, heartbeat, isUnencrypted, clock } = this.#parts;
    const secret = this.#parts.secret();
    const { rulesLogId } = heartbeat;
    if (secret === undefined || rulesLogId === undefined || isUnencrypted) return;
    const last = this.#asked;
    if (last?.secret === secret && last.rulesLogId === rulesLogId && clock.nowMs() < last.dueMs) return;
    const asked = { secret, rulesLogId, dueMs: clock.nowMs() + heartbeat.routineMs(VERIFY_MS) };
    this.#asked = asked;
    const problems = await rulesOf(secret).then(problemsOfRules, problemsOfRefusal);
    if (this.#asked === asked && problems !== undefined) this.#found = { secret, problems };
  }
}

function problemsOfRules(rules: readonly Rule[]): Finding[] {
  if (!rules.includes("admin")) return [];
  const title = "The default token gives the right admin to every program of the machine";
  return [{ type: "defaultToken", title, advice: ADVICE }];
}

/** Returns undefined for an error that says nothing about the token. */
function problemsOfRefusal(error: unknown): Finding[] | undefined {
  if (!isDisterError(error, "DISTER_ERR_TOKEN")) return undefined;
  const title = `The default token does not work: the node has ${String(error.details["got"])}`;
  return [{ type: "defaultToken", title, advice: `DNS and local callers without a token are refused. ${ADVICE}` }];
}
