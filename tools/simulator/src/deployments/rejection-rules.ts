import type { KvRecord } from "@dister/client";
import {
  type Bake,
  deployStateOf,
  type Head,
  historyOf,
  listsOf,
  type Verdict,
  type Version,
} from "@dister/deploy/internal/browser";
import { deployKeys } from "@dister/model/deploys";
import { isSealed } from "@dister/model/environment";
import type { Rule } from "../applications/rules.ts";
import type { World } from "../applications/world.ts";
import { SERVICE } from "./process.ts";
import { readRecord } from "./records.ts";

const KEYS = deployKeys(SERVICE);
/** The history keeps 50 versions. */
const LISTED_COUNT = 45;

/** A `dister run` that has sent a verdict. */
export interface Judge {
  readonly name: string;
  /** Whether it still runs, and follows the cluster. */
  readonly isOnDuty: () => boolean;
}

/** A bake that the log has begun. */
interface Begun {
  readonly head: Head;
  /** The version that was current before the commit. */
  readonly before: Version;
}

/** A verdict `rejected` in the log. */
interface Rejection {
  readonly at: string;
  /** Undefined if the bake comes from a backup. */
  readonly begun: Begun | undefined;
  /** Undefined if it was written with a stolen token. */
  readonly judge: Judge | undefined;
  /** Why it must have no effect. */
  readonly obstacle: readonly [Rule, string] | undefined;
  /** The number of clusters until then. */
  readonly historyCount: number;
  isNotified: boolean;
}

/**
 * Follows the bakes in the log, and works out by itself what each verdict may do. The machines, the history, and the
 * command `notify` are compared with that.
 */
export class RejectionRules {
  readonly #world: World;
  readonly #rejections: Rejection[] = [];
  /** The reasons of the rollouts that have raised an alert. */
  readonly #alertReasons: string[] = [];
  /** The senders of verdicts, by the text of the verdict. */
  readonly #judges = new Map<string, Judge>();
  /** The last write of the head. A bake can begin only in the same entry of the log. */
  #commit: { readonly logId: number; readonly head: Head; readonly before: Version | undefined } | undefined;
  /** A bake from a backup still has its key, but must not go on. */
  #running: Begun | "restored" | undefined;

  constructor(world: World) {
    this.#world = world;
  }

  /** The head whose version is baking. */
  get onBake(): Head | undefined {
    return this.#running === "restored" ? undefined : this.#running?.head;
  }

  /** Whether the record of the bake asks for a comparison. */
  get isComparing(): boolean {
    return this.#now.bake?.analysis.open.some(({ isUnconfirmed }) => !isUnconfirmed) === true;
  }

  /** Whether `accept` has something to end or to dismiss. */
  get isAcceptable(): boolean {
    const { bake, verdict, alert } = this.#now;
    return (bake ?? alert) !== undefined || verdict?.status === "rejected" || (verdict?.alerts.length ?? 0) > 0;
  }

  /** Returns the head of the restored cluster. */
  noteRestore(): Head | undefined {
    if (this.onBake !== undefined) this.#world.count("restores during a bake");
    this.#running = this.#recordAt(KEYS.bake) && "restored";
    return this.#now.head;
  }

  noteAlert(text: string): void {
    this.#alertReasons.push(readRecord<Verdict>(text).failure!.reason);
  }

  noteJudge(verdictText: string, judge: Judge): void {
    this.#judges.set(verdictText, judge);
  }

  /** @param last - the head until now, which an automatic rollback may have made. */
  noteHead(head: Head, last: Head | undefined, logId: number): void {
    const world = this.#world;
    if (last?.current.isAutoRollback && head.history === last.history && head.revision <= last.revision)
      world.fail("final-rejections", `#${head.current.number} is stored as if there had been no rejection`);
    if (this.onBake !== undefined && head.bakeTarget === undefined) {
      const isSame = head.current.number === last!.current.number;
      world.count(`bakes ended by ${isSame ? "accept or purge" : head.current.kind}`);
    }
    if (last?.current.isAutoRollback) world.count("changes after a rejection");
    this.#commit = { logId, head, before: head.bakeTarget === undefined ? last?.current : this.#continuedTarget(head) };
    this.#running = undefined;
    this.#checkHistorySoon();
  }

  /** A continued bake keeps its target, or returns to the same release with today's variables. */
  #continuedTarget({ bakeTarget, current }: Head): Version | undefined {
    const running = this.#running;
    if (running === undefined || running === "restored") {
      this.#world.fail("ended-bakes", `#${current.number} continues a bake that has ended`);
      return undefined;
    }
    this.#world.count("continued bakes");
    const { runId } = bakeTarget!;
    return runId === running.before.runId ? running.before : { ...running.before, runId, variables: current.variables };
  }

  noteBake(text: string, logId: number): void {
    const world = this.#world;
    const commit = this.#commit;
    if (commit?.logId === logId) {
      this.#running = { head: commit.head, before: commit.before! };
      return world.count(`bakes with ${commit.head.bake?.mode}`);
    }
    if (this.#running === undefined) world.fail("ended-bakes", `a bake is written after its end: ${text}`);
    const { alerts } = readRecord<Partial<Bake>>(text);
    if (alerts?.length) world.count("records of bakes with an alert");
  }

  /** Returns the head that the verdict amounts to, if it is an automatic rollback that must take effect. */
  noteVerdict(text: string): Head | undefined {
    const world = this.#world;
    const { runId, status, at } = readRecord<Verdict>(text);
    const judge = this.#judges.get(text);
    if (this.#running === undefined)
      world.fail("ended-bakes", `a verdict is written after the end of the bake: ${text}`);
    const begun = this.#running === "restored" ? undefined : this.#running;
    this.#running = undefined;
    world.log(`${judge?.name ?? "the thief"} has written ${text}`);
    if (status !== "rejected") {
      world.count(`bakes passed by ${judge ? "a judge" : "a thief"}`);
      return undefined;
    }
    const obstacle = obstacleTo(runId, begun);
    const historyCount = world.cluster.histories.length;
    this.#rejections.push({ at, begun, judge, obstacle, historyCount, isNotified: false });
    this.#checkHistorySoon();
    if (obstacle !== undefined) {
      if (judge !== undefined) world.fail(obstacle[0], `${judge.name} rejects ${runId}, although ${obstacle[1]}`);
      world.count(`rejections by a thief against ${obstacle[0]}`);
      return undefined;
    }
    world.count(`rejections by ${judge ? "a judge" : "a thief"}`);
    const { head, before } = begun!;
    const current: Version = { ...before, number: head.current.number + 1, kind: "rollback", isAutoRollback: true };
    return { ...head, revision: head.revision + 1, current, previous: undefined, bake: undefined };
  }

  /** Called when a machine takes a version for current, or the history lists it, as the result of an automatic rollback. */
  checkResult(who: string, version: Version): void {
    const world = this.#world;
    const text = `${who} has #${version.number} as the result of a rejection`;
    const rejection = this.#rejections.findLast(({ at }) => at === version.at);
    if (rejection === undefined) return world.fail("stored-rejections", `${text}, but the log has no such verdict`);
    const { obstacle, begun } = rejection;
    if (obstacle !== undefined) return world.fail(obstacle[0], `${text}, although ${obstacle[1]}`);
    const { head, before } = begun!;
    const isSame = version.runId === before.runId && (version.isPurged || contentOf(version) === contentOf(before));
    if (!isSame || version.number !== head.current.number + 1 || version.restores !== before.number)
      world.fail("one-step-back", `${text}, which is not the step from #${head.current.number} to #${before.number}`);
  }

  /** Called when a `dister run` runs the command `notify` for the automatic rollback of a version. */
  noteNotice(name: string, runId: string, message: string): void {
    if (this.#alertReasons.some((reason) => message.endsWith(reason))) return;
    const rejection = this.#rejections.findLast((one) => one.judge && one.begun?.head.current.runId === runId);
    if (rejection === undefined)
      return this.#world.fail("stored-rejections", `${name} announces a rejection that the log does not have`);
    rejection.isNotified = true;
  }

  /** Returns an automatic rollback that nobody has learned of. A restore can erase it before its judge knows that it was stored. */
  pending(): readonly [Rule, string] | undefined {
    const silent = this.#effective.find(({ judge, isNotified }) => !isNotified && judge?.isOnDuty());
    return silent && ["announced-rejections", `${silent.judge!.name} does not run notify for its rejection`];
  }

  /** The automatic rollbacks that have taken effect in the present cluster. */
  get #effective(): Rejection[] {
    const { length } = this.#world.cluster.histories;
    return this.#rejections.filter(({ obstacle, historyCount }) => obstacle === undefined && historyCount === length);
  }

  get #now() {
    return deployStateOf(SERVICE, (key) => this.#recordAt(key));
  }

  #recordAt(key: string): KvRecord | undefined {
    return this.#world.cluster.history.state.kv(key) as KvRecord | undefined;
  }

  #checkHistorySoon(): void {
    if (this.#rejections.length > 0)
      this.#world.simulation.after(0, "a look at the history", () => this.#checkHistory());
  }

  #checkHistory(): void {
    const world = this.#world;
    const now = this.#now;
    const records = world.cluster.history.state.kvPage({ prefix: KEYS.versions, after: "", limit: 1_000 });
    const lists = listsOf(SERVICE, now, records);
    for (const version of lists.versions) if (version.isAutoRollback) this.checkResult("the history", version);
    const entries = historyOf({ ...now, ...lists });
    for (const { begun } of this.#effective) {
      const { number } = begun!.head.current;
      const status = entries.find((entry) => entry.number === number)?.status;
      if (status !== "rolled back" && number > now.head!.current.number - LISTED_COUNT)
        world.fail("final-rejections", `the history shows the rejected #${number} as ${status}`);
    }
  }
}

/** Says why a version must not be rejected. It uses what the operator has asked for, and not the policy in the head. */
function obstacleTo(runId: string, begun: Begun | undefined): readonly [Rule, string] | undefined {
  if (begun === undefined) return ["ended-bakes", "a restore has ended the bake"];
  const { head, before } = begun;
  const { settings, variables, number } = head.current;
  if (runId !== head.current.runId) return ["newer-versions", `the verdict is not about #${number}`];
  const mode = settings.bake ?? "rollback";
  if (mode !== "rollback") return ["allowed-rejections", `its bake is set to ${mode}`];
  const sealedOf = (all: Version["variables"]): string => Object.values(all).filter(isSealed).join();
  if (sealedOf(variables) !== sealedOf(before.variables)) return ["allowed-rejections", "a sealed value has changed"];
  if (head.bake?.mode !== "rollback") return ["allowed-rejections", "its plan has promised only to warn"];
  return undefined;
}

function contentOf({ release, settings, variables }: Version): string {
  return JSON.stringify([release, settings.processes["web"]?.command, variables]);
}
