import type { Visit } from "@dister/supervisor/internal";
import type { Random } from "../simulation/random.ts";

/** The only route that fails with the harm `checkout`. */
export const CHECKOUT = "POST /checkout";
const PAGES = ["GET /", "GET /products/*"];
const CALLS = [CHECKOUT, CHECKOUT, "GET /cart", "POST /cart"];
/** The browsers that are on the site at one time. */
const BROWSERS_MAX = 8;
const NEWCOMER_SHARE = 0.3;

/** The page that a browser shows. */
export interface Page {
  /** The version that has served it. */
  readonly runId: string;
  /** The version that was being judged, if the page came with a cookie. */
  readonly markedFor: string | undefined;
}

export interface Caller {
  readonly address: number;
  cookie?: Visit["cookie"];
  page?: Page | undefined;
}

/** Who calls the application. All instances share the browsers, as they do behind a balancer. */
export class Visitors {
  /** The longest pause between two requests to one instance, in milliseconds. */
  readonly pauseMs: number;
  /** The share of the requests that outlast a drain. Each of them slows a rollout down. */
  readonly longShare: number;
  readonly #random: Random;
  readonly #browserShare: number;
  readonly #browsers: Caller[] = [];

  constructor(random: Random, isBusy: boolean) {
    this.#random = random;
    this.#browserShare = random.pick([0, 0.8, 1]);
    this.longShare = isBusy ? 0.001 : 0.03;
    this.pauseMs = isBusy ? 200 : 600;
  }

  next(): { readonly caller: Caller; readonly visit: Visit } {
    const random = this.#random;
    const isBrowser = random.chance(this.#browserShare);
    const caller = isBrowser ? this.#nextBrowser() : this.#newCaller();
    const { address, cookie, page } = caller;
    const isPageLoad = isBrowser && (page === undefined || random.chance(0.15));
    const route = random.pick(isPageLoad ? PAGES : CALLS);
    return { caller, visit: { route, isPageLoad, isFromPage: page !== undefined, address, browser: 0, cookie } };
  }

  #nextBrowser(): Caller {
    const browsers = this.#browsers;
    if (browsers.length > 0 && !this.#random.chance(NEWCOMER_SHARE)) return this.#random.pick(browsers);
    if (browsers.length === BROWSERS_MAX) browsers.shift();
    browsers.push(this.#newCaller());
    return browsers.at(-1)!;
  }

  #newCaller(): Caller {
    return { address: this.#random.below(2 ** 32) };
  }
}

/** @param text - a header `Set-Cookie` from after the name of the cookie. */
export function cookieOf(text: string): Visit["cookie"] {
  const [visitor, round, signature] = text.split(/[.;]/);
  return { visitor: Number(visitor), round: Number(round), signature: signature! };
}
