import type { HealthReport } from "@dister/client";
import { connectToApi } from "@dister/client/internal";
import { grantedNames, grantedPrefixes } from "@dister/model/deploys";
import { isDisterError } from "@dister/types";
import { ANONYMOUS, RIGHTS, type Right, type Rule } from "@dister/types/internal";
import { signal } from "@preact/signals";
import { missingRight } from "../model/rights.ts";

const TOKEN_ITEM = "dister-token";
const COMMAND_ITEM = "dister-command";
// `dister console` passes its session key in the part of the address that is never sent. It must not stay in the browser's history.
const passed = /^#token=([\w-]+)$/.exec(location.hash)?.[1];
if (passed !== undefined) {
  sessionStorage.setItem(TOKEN_ITEM, passed);
  sessionStorage.setItem(COMMAND_ITEM, "true");
  history.replaceState(null, "", location.pathname);
}
let token = sessionStorage.getItem(TOKEN_ITEM) ?? "";

/** Whether `dister console` has opened this tab. It then never asks for a token, because another user may have the port by now. */
export const isFromCommand = sessionStorage.getItem(COMMAND_ITEM) !== null;

export const CLIENT_NAME = "console";

/**
 * Counts the errors of watches. Any of them may mean an outage or a revoked token, so each one triggers a refresh of the session.
 */
export const watchErrorCount = signal(0);

/**
 * The client that the whole console uses. `insecure` is safe here: over plain HTTP from another machine, the token prompt appears
 * only if the node is configured with `Insecure`. `onError` only counts, because the pages show outages themselves.
 */
export const client = connectToApi({
  urls: location.origin,
  token: () => token,
  retries: 2,
  insecure: true,
  name: CLIENT_NAME,
  onError: () => watchErrorCount.value++,
});

export const caller = signal<{ id: string | null; name: string; rules: readonly Rule[] }>();
export const health = signal<HealthReport>();
/** Defined while the sign-in page is shown. It holds the reason why the last token was rejected, or an empty string. */
export const tokenPrompt = signal<string>();

/** True once another token has signed in. Nothing may then prevent the reload of the page. */
export let isChangingCaller = false;

/** False for a caller that has its rights from the role `anonymous`, or from the default token of the node. */
export const hasSignedIn = (): boolean => token !== "";

export const denied = (right: Right, name?: string) => missingRight(caller.value?.rules ?? [], right, name);
export const prefixes = (right: Right) => grantedPrefixes(caller.value?.rules ?? [], right);
export const wholeNames = (right: Right) => grantedNames(caller.value?.rules ?? [], right);

/** Reads whether the node is ready, and which leader it follows. Rejects if the node is unreachable or rejects this page. */
export async function refreshHealth(): Promise<HealthReport> {
  const report = await client.health({ timeoutMs: 5_000 });
  const shown = health.peek();
  // The whole page is rendered again when `health` changes.
  if (report.ready !== shown?.ready || report.leader !== shown.leader || report.reason !== shown.reason)
    health.value = report;
  return report;
}

/** Reads the readiness of the node and the rules of the token. Rejects if the node is unreachable or rejects this page. */
export async function refreshSession(): Promise<void> {
  // Skip the refresh during sign-in. Failed watches still trigger it, and a request without a token would overwrite the reason
  // for the rejection.
  if (tokenPrompt.value !== undefined) return;
  if (isFromCommand && token === "") return promptForToken();
  const { ready } = await refreshHealth();
  try {
    const self = await readCaller({ timeoutMs: 5_000 });
    if (JSON.stringify(self) !== JSON.stringify(caller.value)) caller.value = self;
  } catch (error) {
    if (isDisterError(error, "DISTER_ERR_TOKEN")) return promptForToken(token && error.message);
    if (ready || isDisterError(error, "DISTER_ERR_FORBIDDEN")) throw error;
    // A client node without a server cannot report the rules, but may have cached data. Assume all rights; the node denies what
    // is not allowed.
    caller.value ??= { id: null, name: ANONYMOUS, rules: RIGHTS };
  }
}

/**
 * Reads the caller's id, name, and rules. The usage is left out, because it changes all the time, and any change of `caller`
 * reloads all pages.
 */
async function readCaller(options?: { timeoutMs: number }) {
  const { id, name, rules } = await client.tokens.self(options);
  return { id, name, rules };
}

export function promptForToken(reason = ""): void {
  token = "";
  sessionStorage.removeItem(TOKEN_ITEM);
  tokenPrompt.value = reason;
}

export async function signIn(secret: string): Promise<void> {
  token = secret;
  try {
    const self = await readCaller();
    sessionStorage.setItem(TOKEN_ITEM, secret);
    if (caller.value !== undefined && caller.value.id !== self.id) {
      isChangingCaller = true;
      return startAfresh();
    }
    caller.value = self;
    tokenPrompt.value = undefined;
  } catch (error) {
    promptForToken((error as Error).message);
  }
}

export function signOut(): void {
  sessionStorage.removeItem(TOKEN_ITEM);
  startAfresh();
}

/** Loads the page again, so that nothing of the last caller remains. The address can contain a name or a search of its token. */
function startAfresh(): void {
  if (caller.value?.id) history.replaceState(null, "", location.pathname);
  location.reload();
}
