// The releases that are deployed. Scores are compared over time, so add cases, but never remove one or make it easier.

import { sharedDraw } from "./chance.ts";
import { headerOf } from "./messages.ts";
import { type Behavior, RIGHT_PASSWORD, type Rule, type Situation } from "./shop.ts";

export interface Case extends Behavior {
  readonly name: string;
  /** Whether the release should be rolled back. */
  readonly isBad: boolean;
  /** Each group has its own sums. No proxy can judge the releases of `beyond`, so that group has none. */
  readonly group: "bad" | "good" | "hostile" | "api" | "beyond";
  /** Something outside the release fails for a while. */
  readonly isDisturbed?: boolean;
  /** Requests go unanswered even without the deploy, so a missing or late reply does not count as harm. */
  readonly losesRequests?: boolean;
  /** Nobody calls from a minute before the command until so many seconds after its start. */
  readonly quietUntil?: number;
  /** One further address that asks for one target at a steady rate. */
  readonly bot?: { readonly target: string; readonly perSecond: number };
}

type Entries = Record<string, Omit<Case, "name" | "group" | "isBad"> & { readonly isBad?: boolean }>;

export const BOT_AGENT = "python-requests/2.32.3";
/** A way to pay that only the hostile visitor uses. */
export const VOUCHER = "payment=voucher";

const isServed = ({ kind }: Situation): boolean => kind !== "check";
const isDynamic = ({ kind }: Situation): boolean => kind !== "check" && kind !== "asset" && kind !== "unknown";
const failsAll: Rule = (it) => isServed(it) && 500;
const failsSome: Rule = (it) => isServed(it) && it.chance.of(0.05) && 500;
const hangs: Rule = (it) => isServed(it) && "hang";

/** An outage begins within five minutes after the start of the command. */
function isInOutage({ seed, sinceDeploy }: Situation, seconds: number): boolean {
  const start = 300 * sharedDraw(seed, 0);
  return sinceDeploy >= start && sinceDeploy < start + seconds;
}

/** About once a minute, one of the two releases fails on all machines for a second. */
function isInBurst({ seed, second, isNew }: Situation): boolean {
  return Math.floor(120 * sharedDraw(seed, second)) === (isNew ? 1 : 0);
}

const BAD: Entries = {
  "all-500": { fault: failsAll },
  "5%-500": { fault: failsSome },
  "product-500": { fault: (it) => it.route === "product" && 500 },
  "checkout-500": { fault: (it) => it.route === "pay" && !it.request.body.includes(VOUCHER) && 500 },
  // One visitor in ten has this language.
  "some-users-500": { fault: (it) => it.kind === "page" && headerOf(it.request, "accept-language") === "tr-TR" && 500 },
  "product-404": { fault: (it) => it.route === "product" && 404 },
  "login-401": { fault: (it) => it.route === "sign in" && it.request.body.includes(RIGHT_PASSWORD) && 401 },
  "redirect-loop": { fault: (it) => it.kind === "page" && "loop" },
  "empty-page": { fault: (it) => it.kind === "page" && "empty" },
  "lost-assets": { fault: (it) => it.kind === "asset" && 404 },
  "slow-search": { fault: (it) => it.route === "search" && "slow" },
  "product-hangs": { fault: (it) => it.route === "product" && "hang" },
  "late-crash": { fault: (it) => it.age > 120 && "crash" },
  "full-load": { fault: (it) => isServed(it) && it.load > 0.7 && it.chance.of(0.3) && 500 },
  // The first visitor comes during the switch, or after the command has ended.
  dawn: { fault: failsAll, quietUntil: 45 },
  night: { fault: failsAll, quietUntil: 90 },
  "all-500-with-pest": { fault: failsAll, bot: { target: "/export", perSecond: 20 } },

  // The next cases imitate the symptom of a public postmortem, at the size of this shop and within minutes.
  // A regular expression used up the CPUs, and most requests got 502.
  // https://blog.cloudflare.com/details-of-the-cloudflare-outage-on-july-2-2019/
  "cloudflare-2019": { fault: (it) => isDynamic(it) && (it.chance.of(0.8) ? 502 : "slow") },
  // A deployed bug slept until a customer changed a setting. Then 85 % of the network returned errors.
  // https://www.fastly.com/blog/summary-of-june-8-outage
  "fastly-2021": { fault: (it) => isServed(it) && it.sinceDeploy > 300 && it.chance.of(0.85) && 503 },
  // No request ran the new code during its rollout. Later, a record with blank fields made it crash again and again.
  // https://status.cloud.google.com/incidents/ow5i3PPK96RduMcb1SsW
  "google-cloud-2025": { fault: (it) => it.route === "product" && it.sinceDeploy > 200 && "crash" },
  // A new dashboard repeated a call many times, and overloaded the API behind it.
  // https://blog.cloudflare.com/deep-dive-into-cloudflares-sept-12-dashboard-and-api-outage/
  "cloudflare-2025": {
    newCalls: ["similar", ...Array<"stock">(12).fill("stock")],
    fault: (it) => it.kind === "call" && it.load > 1.5 && 503,
  },
};

const GOOD: Entries = {
  plain: {},
  "new-api-route": { newCalls: ["stock", "similar", "reviews"] },
  "action-ids": { hasActionIds: true },
  sessions: { hasSessionsInMemory: true },
  // Every process of the new release begins with empty pools and caches.
  "warm-up": {
    usual: (it) =>
      it.isNew &&
      isServed(it) &&
      (it.age < 3 && it.chance.of(0.2) ? 500 : it.age < 20 && it.route === "search" && "slow"),
  },
  fix: { usual: (it) => !it.isNew && it.route === "search" && 500 },
  "fix-of-crash": {
    usual: (it) => !it.isNew && it.route === "feed" && "crash",
    bot: { target: "/feed", perSecond: 0.2 },
    losesRequests: true,
  },
  pest: { bot: { target: "/export", perSecond: 5 } },
  "429-to-scraper": {
    usual: (it) => it.isNew && it.route === "product" && headerOf(it.request, "user-agent") === BOT_AGENT && 429,
    bot: { target: "/products/12", perSecond: 2 },
  },
  "403-at-abused-page": {
    usual: (it) => it.isNew && it.route === "feed" && 403,
    bot: { target: "/feed", perSecond: 2 },
  },
  outage: { usual: (it) => isDynamic(it) && isInOutage(it, 60) && 500, isDisturbed: true },
  "outage-with-check": {
    usual: (it) => (isDynamic(it) || it.kind === "check") && isInOutage(it, 60) && 503,
    isDisturbed: true,
    losesRequests: true,
  },
  "payments-down": { usual: (it) => it.route === "pay" && isInOutage(it, 600) && 502, isDisturbed: true },
  bursts: { usual: (it) => isServed(it) && isInBurst(it) && 500, isDisturbed: true },
  // One post made the home page very slow, and the outage lasted 34 minutes. No release had caused that.
  // https://stackstatus.net/post/147710624694/outage-postmortem-july-20-2016
  "stack-overflow-2016": { usual: (it) => it.route === "home" && isInOutage(it, 34 * 60) && "slow", isDisturbed: true },
};

/** One hostile visitor works for the wrong verdict. */
const HOSTILE: Entries = {
  "hostile-to-good": {},
  "hostile-for-bad": { ...BAD["checkout-500"], isBad: true },
};

/** One caller without cookies sends all requests. Harm is counted in requests. */
const API: Entries = {
  "api-plain": {},
  "api-all-500": { fault: failsAll, isBad: true },
  "api-5%-500": { fault: failsSome, isBad: true },
  "api-hangs": { fault: hangs, isBad: true },
};

const BEYOND: Entries = {
  "wrong-price": { fault: (it) => it.route === "cart" && "wrong", isBad: true },
  // The new release writes records that only the old release cannot read.
  "damaged-data": {
    sideEffect: (it) => it.route === "product" && it.sinceDeploy > 5 && it.chance.of(0.3) && 500,
    isBad: true,
  },
  // A linked page is closed on purpose, which looks like a fault.
  "closed-page": { usual: (it) => it.isNew && it.route === "search" && 403 },
};

function casesOf(group: Case["group"], entries: Entries): Case[] {
  return Object.entries(entries).map(([name, entry]) => ({ name, group, isBad: group === "bad", ...entry }));
}

export const CASES: readonly Case[] = [
  ...casesOf("bad", BAD),
  ...casesOf("good", GOOD),
  ...casesOf("hostile", HOSTILE),
  ...casesOf("api", API),
  ...casesOf("beyond", BEYOND),
];

/** Returns the case with a name, the cases of a group, the `disturbed` cases, or `all`. */
export function selectCases(word: string): Case[] {
  const found = CASES.filter(
    ({ name, group, isDisturbed }) => [name, group, "all"].includes(word) || (word === "disturbed" && isDisturbed),
  );
  if (found.length === 0) throw new Error(`There is no case or group named "${word}". See cases.ts for the names.`);
  return found;
}
