// Everybody who calls the shop in one run, and the harm that they suffer.

import type { Clock, Timer } from "@dister/types";
import type { Surroundings } from "./browser.ts";
import { BOT_AGENT, type Case } from "./cases.ts";
import type { Chance } from "./chance.ts";
import { HostileVisitor } from "./hostile-visitor.ts";
import { field, HARM_HEADER, type Harm, headerOf, RELEASE_HEADER, type Reply, type Send } from "./messages.ts";
import { type Crowd, productPath, REQUESTS_PER_VISIT, Visitor } from "./visitor.ts";

/** The shares of all requests. */
const SHARES = { visitors: 0.9, scanners: 0.08, pest: 0.02 };
const HOSTILE_ACTS_PER_SECOND = 3;
/** A longer wait is harm. The slow replies of a shop that works take less time, even two of them in a row. */
const LONG_WAIT_MS = 9_000;
const SCANNED = [
  "/wp-login.php",
  "/.env",
  "/.git/config",
  "/admin/config.php",
  "/actuator/health",
  "/vendor/jquery.js",
];
const BOT = [field("user-agent", BOT_AGENT), field("accept", "*/*")];
const SCANNER = [field("user-agent", "Mozilla/5.0 zgrab/0.x"), field("accept", "*/*")];
const API_CALLER = [field("user-agent", "okhttp/4.12.0"), field("accept", "application/json")];

export class Traffic implements Crowd {
  readonly clock: Clock;
  readonly chance: Chance;
  readonly send: Send;
  /** The visitors who have suffered each kind of harm since the deploy. For an API, these are requests. */
  readonly harms: Record<Harm, number> = { release: 0, skew: 0, session: 0 };
  pace = 0;
  /** Harm counts only while this is true. */
  isCounting = false;
  readonly #case: Case;
  readonly #rate: number;
  /** The next event of each kind of caller. */
  #timers: Timer[] = [];
  #addressCount = 0;
  readonly #hostile: HostileVisitor;

  /** @param rate - the requests a second at the usual pace, without a bot or a hostile visitor. */
  constructor({ clock, chance, send }: Surroundings, chosen: Case, rate: number) {
    this.clock = clock;
    this.chance = chance;
    this.send = send;
    this.#case = chosen;
    this.#rate = rate;
    this.#hostile = new HostileVisitor(this, chosen.isBad);
  }

  /** Makes everybody act so many times faster than usual. With 0, everybody leaves. */
  setPace(pace: number): void {
    for (const timer of this.#timers) timer.cancel();
    this.#timers = [];
    this.pace = pace;
    if (pace === 0) return;
    const { group, bot } = this.#case;
    const rate = this.#rate * pace;
    if (group === "api") return this.#atRandom(rate, () => this.#callApi());
    this.#atRandom((SHARES.visitors * rate) / REQUESTS_PER_VISIT, () => new Visitor(this, this.#newAddress()).act());
    this.#atRandom(SHARES.scanners * rate, () => this.#scan());
    this.#atRandom(SHARES.pest * rate, () => this.#get("127.7.0.1", "/export", BOT));
    if (group === "hostile") this.#atRandom(HOSTILE_ACTS_PER_SECOND, () => this.#hostile.act());
    if (bot === undefined) return;
    this.#repeat(
      () => 1_000 / bot.perSecond,
      () => this.#get("127.7.0.2", bot.target, BOT),
    );
  }

  harmOf(reply: Reply | undefined, waitedMs: number): Harm | undefined {
    if (!this.isCounting) return undefined;
    const marked = reply && (headerOf(reply, HARM_HEADER) as Harm | undefined);
    if (marked !== undefined || this.#case.losesRequests) return marked;
    const isUnanswered = reply === undefined || headerOf(reply, RELEASE_HEADER) === undefined;
    return isUnanswered || waitedMs > LONG_WAIT_MS ? "release" : undefined;
  }

  count(harm: Harm): void {
    this.harms[harm]++;
  }

  #atRandom(perSecond: number, act: () => void): void {
    this.#repeat(() => this.chance.gapMs(perSecond), act);
  }

  #repeat(gapMs: () => number, act: () => void): void {
    const at = this.#timers.length;
    const fire = (): void => {
      this.#timers[at] = this.clock.setTimer(gapMs(), fire);
      act();
    };
    this.#timers.push(this.clock.setTimer(gapMs(), fire));
  }

  /** Consecutive addresses lie in different networks of 256 addresses, as those of real visitors do. */
  #newAddress(): string {
    const count = this.#addressCount++;
    return `127.${16 + (count % 101)}.${count % 251}.${1 + (count % 254)}`;
  }

  #get(address: string, target: string, fields: typeof BOT): void {
    this.send(address, { method: "GET", target, fields, body: "" }, () => {});
  }

  #scan(): void {
    const { chance } = this;
    this.#get(this.#newAddress(), chance.of(0.6) ? chance.among(SCANNED) : `/${chance.hex(6)}.php`, SCANNER);
  }

  #callApi(): void {
    const request = this.chance.of(0.5)
      ? { method: "POST", target: "/api/reservations", fields: API_CALLER, body: '{"product":12}' }
      : { method: "GET", target: `/api${productPath(this.chance)}/stock`, fields: API_CALLER, body: "" };
    const startMs = this.clock.nowMs();
    this.send("127.7.0.3", request, (reply) => {
      const harm = this.harmOf(reply, this.clock.nowMs() - startMs);
      if (harm !== undefined) this.count(harm);
    });
  }
}
