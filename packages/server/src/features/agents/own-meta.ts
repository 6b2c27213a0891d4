import { LIMITS } from "@dister/types";
import type { DirectoryMeta, Finding } from "@dister/types/internal";
import type { MetaOutcome, SentMeta } from "../../peers/agent-messages.ts";

type Values = Readonly<Record<string, string>>;

/**
 * The metadata that a node gives its own machine: its settings, and the names in its service files that the settings lack.
 *
 * `#outcome` is undefined after each join, change of addresses, and reading of the files, and then has the last answer of a server. The agent sends
 * the metadata with each sync until it is `stored`.
 */
export class OwnMeta {
  readonly #settings: Values;
  readonly #prefersZone: boolean;
  #current: SentMeta;
  #fileErrors: DirectoryMeta["errors"] = new Map();
  #outcome: MetaOutcome | undefined;

  constructor({ meta = {}, preferZone = false }: { readonly meta?: Values; readonly preferZone?: boolean }) {
    this.#settings = meta;
    this.#prefersZone = preferZone;
    this.#current = { values: meta, isComplete: true };
  }

  get isEmpty(): boolean {
    return Object.keys(this.#current.values).length === 0;
  }

  get zone(): string | undefined {
    return this.#current.values["zone"];
  }

  get preferredZone(): string | undefined {
    return this.#prefersZone ? this.zone : undefined;
  }

  get awaitsUpgrade(): boolean {
    return this.#outcome?.is === "tooEarly" && !this.isEmpty;
  }

  /** What the next sync must carry. */
  get unsent(): SentMeta | undefined {
    return this.#outcome?.is === "stored" || this.#excess > 0 ? undefined : this.#current;
  }

  get problems(): Finding[] {
    const titles = Array.from(
      this.#fileErrors,
      ([file, reason]) => `The metadata in ${file} is not in effect (${reason})`,
    );
    if (this.#excess > 0) titles.push(`The metadata of the machine has more than ${LIMITS.instanceMetaMax} names`);
    if (this.#outcome?.is === "refused")
      titles.push(`The servers refuse the metadata of the machine (${this.#outcome.reason})`);
    if (this.#prefersZone && this.zone === undefined) titles.push("PreferZone is set, but the machine has no zone");
    return titles.map((title) => ({ type: "meta", title, advice: "Correct that, and send SIGHUP to the node." }));
  }

  /** Takes what the service files say now. A typing error in a file removes no name, because the machine would leave its zone. */
  setFiles({ values, errors, isComplete }: DirectoryMeta): void {
    const kept = isComplete ? {} : this.#current.values;
    this.#current = { values: { ...kept, ...values, ...this.#settings }, isComplete };
    this.#fileErrors = errors;
    this.#outcome = undefined;
  }

  /** After a join, the cluster may have a new record of the machine. And the addresses of the machine are stored with its zone. */
  sendAgain(): void {
    this.#current = { ...this.#current };
    this.#outcome = undefined;
  }

  /** Takes the answer to a sync that has carried `sent`. It does not count if something has changed meanwhile. */
  answered(sent: SentMeta, outcome: MetaOutcome = { is: "tooEarly" }): void {
    if (sent === this.#current) this.#outcome = outcome;
  }

  /** The settings and the files are each within the limit, but together they can exceed it. */
  get #excess(): number {
    return Object.keys(this.#current.values).length - LIMITS.instanceMetaMax;
  }
}
