import { type DeployResult, RolloutError, restart } from "@dister/deploy";
import { outcomeOf, scale } from "@dister/deploy/internal/browser";
import { isDisterError } from "@dister/types";
import type { Random } from "../simulation/random.ts";
import { Violation } from "../simulation/violation.ts";
import { type Content, contentOf, contentText, FLAWS, isBad, type Shop } from "./shop.ts";

const COMMANDS = [
  "deploy",
  "deploy",
  "deploy",
  "killed deploy",
  "env set",
  "env set",
  "restart",
  "scale",
  "rollback",
  "rollback",
] as const;
/** The time in which a bake must find a checkout that always fails, with two buyers a second. */
const BAKE_SECONDS = 120;

/** Runs one command after the other, and checks each against the table in docs/deploys/exit-codes.md. */
export class Operator {
  /** What the operator has done, for the report of a violation. */
  readonly #steps: string[];
  readonly #shop: Shop;
  readonly #random: Random;
  /** The contents that have served so far. */
  readonly #served = new Set<string>();
  #count: number;
  /** Present while a bad release is baking that no buyer has met: that release, and the good one before it. */
  #baking: { readonly release: string; readonly target: string } | undefined;

  constructor(shop: Shop, random: Random, steps: string[]) {
    this.#steps = steps;
    this.#shop = shop;
    this.#random = random;
    this.#count = shop.settings.processes["web"]!.count!;
  }

  /** What the first machine serves. A rollout begins there. */
  get #current(): Content {
    return contentOf(this.#shop.serving[0]![0]!);
  }

  async step(): Promise<void> {
    const shop = this.#shop;
    const command = this.#random.pick(COMMANDS);
    const isBaked = this.#baking !== undefined && (command === "env set" || command === "restart");
    // Buyers at a bad release that nothing judges would make its failures the baseline.
    shop.hasBuyers = command !== "rollback" && (isBaked || !isBad(this.#current.release)) && this.#random.chance(0.5);
    for (const content of shop.contents) this.#served.add(content);
    this.#steps.push(
      `${command} ${shop.hasBuyers ? "with" : "without"} buyers, while ${shop.contents.join(" and ")} serves`,
    );
    const run = {
      deploy: () => this.#deploy(),
      "killed deploy": () => this.#killDeploy(),
      "env set": () => this.#setVariable(),
      restart: () => this.#restart(),
      scale: () => this.#scale(),
      rollback: () => this.#rollBack(),
    };
    await run[command]();
    if (this.#baking?.release !== this.#current.release) this.#baking = undefined;
    if (shop.hasBuyers || this.#random.chance(0.2)) await this.sendBuyers();
    shop.hasBuyers = false;
    await shop.site.pass(this.#random.pick([1, 5]));
  }

  /** A bad release that is baking must now be rolled back, and the variables must stay. */
  async sendBuyers(): Promise<void> {
    if (this.#baking === undefined) return;
    const shop = this.#shop;
    const wanted = { ...this.#current, release: this.#baking.target };
    this.#steps.push("buyers come");
    this.#baking = undefined;
    shop.hasBuyers = true;
    for (let second = 0; second < BAKE_SECONDS && !this.#isServed(wanted); second++) await shop.site.pass(1);
    this.#expectServed("bakes-belong-to-releases", wanted);
    await shop.site.pass(10);
  }

  async #deploy(): Promise<void> {
    const shop = this.#shop;
    const flaw = this.#random.pick(FLAWS);
    const release = shop.publish(flaw, this.#steps.length);
    const before = { ...this.#current, contents: shop.contents, noticeCount: shop.noticeCount };
    const mustFail = flaw === "bad" ? shop.hasBuyers : flaw !== "good";
    const running = shop.site.deploy({ release });
    this.#steps.push(`  the release is ${release}`);
    if (!mustFail) {
      await this.#expectSuccess(running, { ...before, release });
      const isBaked = shop.hasCanaries && flaw === "bad" && !isBad(before.release);
      this.#baking = isBaked ? { release, target: before.release } : undefined;
      return;
    }
    const error = await running.catch((thrown: unknown) => {
      if (thrown instanceof RolloutError) return thrown;
      throw thrown;
    });
    if (!(error instanceof RolloutError)) throw new Violation("bad-releases-fail", `the deploy of ${release} succeeds`);
    await shop.site.pass(5);
    this.#expectBack(before.contents);
    if (flaw !== "bad") return;
    const isAnnounced = shop.hasCanaries || shop.noticeCount === before.noticeCount + 1;
    if (!error.message.includes("POST /checkout") || !isAnnounced)
      throw new Violation("failures-are-announced", `${error.message}; notify has run ${shop.noticeCount} times`);
  }

  /** Kills a deploy when its first machine has switched. */
  async #killDeploy(): Promise<void> {
    const { site, contents } = this.#shop;
    const release = this.#shop.publish("good", this.#steps.length);
    const { link } = await site.deployUntil("switch", { release });
    link.isCut = true;
    await site.pass(30);
    this.#expectBack(contents);
  }

  #expectBack(before: readonly string[]): void {
    const { contents } = this.#shop;
    if (contents.join() !== before.join())
      throw new Violation("failures-go-back", `${contents.join()} serves, and not ${before.join()}`);
  }

  #setVariable(): Promise<void> {
    const variable = `${this.#steps.length + 1}`;
    const options = { force: this.#random.chance(0.2) };
    return this.#expectSuccess(this.#shop.site.deploy({ variables: { A: variable } }, options), {
      ...this.#current,
      variable,
    });
  }

  async #restart(): Promise<void> {
    const { site, serving } = this.#shop;
    await this.#expectSuccess(site.finish(restart(site.client, "shop", site.parts)), this.#current);
    if (this.#shop.serving.flat().some((process) => serving.flat().includes(process)))
      throw new Violation("success-is-served", "a process from before the restart still serves");
  }

  async #scale(): Promise<void> {
    const shop = this.#shop;
    const { site, contents } = shop;
    this.#count = 1 + this.#random.below(4);
    const { following } = await site.finish(scale(site.client, "shop", { web: this.#count }, site.parts));
    if (outcomeOf(following) !== "success") throw new Violation("good-changes-pass", JSON.stringify(following));
    if (!this.#hasCount || shop.contents.join() !== contents.join())
      throw new Violation("success-is-served", `after a scale to ${this.#count}, the machines run ${site.runs}`);
  }

  async #rollBack(): Promise<void> {
    const shop = this.#shop;
    const before = { content: contentText(this.#current), contents: shop.contents };
    const result = await shop.site.rollback().catch((error: unknown) => {
      if (!isDisterError(error, "DISTER_ERR_NO_ROLLBACK_TARGET")) throw error;
    });
    const isSuccess = result !== undefined && outcomeOf(result.following, result.plan) === "success";
    const content = contentText(this.#current);
    const isTrue = isSuccess
      ? content !== before.content && this.#served.has(content) && this.#isServed(this.#current)
      : shop.contents.join() === before.contents.join();
    if (!isTrue)
      throw new Violation(
        "rollbacks-tell-the-truth",
        `it ${isSuccess ? "succeeds" : "fails"}, and ${shop.contents.join()} serves`,
      );
  }

  async #expectSuccess(running: Promise<DeployResult>, wanted: Content): Promise<void> {
    const { following } = await running.catch((error: unknown) => {
      throw isDisterError(error) ? new Violation("good-changes-pass", error.message) : error;
    });
    if (outcomeOf(following) !== "success") throw new Violation("good-changes-pass", JSON.stringify(following));
    this.#expectServed("success-is-served", wanted);
  }

  get #hasCount(): boolean {
    return this.#shop.serving.every(({ length }) => length === this.#count);
  }

  #isServed(wanted: Content): boolean {
    return this.#hasCount && this.#shop.contents.join() === contentText(wanted);
  }

  #expectServed(invariant: string, wanted: Content): void {
    const { contents, site } = this.#shop;
    if (!this.#isServed(wanted))
      throw new Violation(
        invariant,
        `${this.#count} of ${contentText(wanted)} should serve, but ${contents.join()} does (${site.runs})`,
      );
  }
}
