// The customers of the demo's shop. Each has a browser with cookies, and an address that a balancer passes on.
import { setTimeout as delay } from "node:timers/promises";

const ARRIVAL_MS = 50;
const READING_MS = 200;
/**
 * One visitor in this many buys something, which makes two buyers a second. The others only look at the price.
 * A verdict needs at least five seconds, however many buyers there are, so a busier checkout fails for more of them.
 */
const BUYER_EVERY = 10;

/**
 * Sends new visitors to a shop until the signal aborts.
 * @param fetch - gets a path, and the options of a request.
 * @param onReply - gets the text of each reply, or undefined if the request has failed.
 */
export async function sendVisitors(fetch, signal, onReply = () => {}) {
  const visits = new Set();
  for (let number = 1; !signal.aborted; number++) {
    const visiting = visit(fetch, number, onReply).then(() => visits.delete(visiting));
    visits.add(visiting);
    await delay(ARRIVAL_MS);
  }
  await Promise.all(visits);
}

async function visit(fetch, number, onReply) {
  const headers = { "x-forwarded-for": `198.18.${(number >> 8) & 255}.${number & 255}` };
  async function ask(method, path, browserHeaders) {
    const response = await fetch(path, { method, headers: { ...headers, ...browserHeaders } }).catch(() => undefined);
    const [cookie] = response?.headers.getSetCookie() ?? [];
    if (cookie !== undefined) headers.cookie = cookie.split(";")[0];
    const text = await response?.text().catch(() => undefined);
    onReply(response?.ok ? text : undefined);
  }
  await ask("GET", "/price", { "sec-fetch-dest": "document", "sec-fetch-site": "none" });
  if (number % BUYER_EVERY !== 0) return;
  await delay(READING_MS);
  await ask("POST", "/checkout", { "sec-fetch-dest": "empty", "sec-fetch-site": "same-origin" });
}
