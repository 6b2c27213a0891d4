// What every wait shows about its instances: the output of the fetch, and the last result of the check.

import type { Activity } from "@dister/deploy/internal/browser";
import { printable } from "../../terminal/table.ts";
import { JobLines } from "./job-lines.ts";

export interface NamedActivity extends Activity {
  /** The name of the instance. */
  readonly name: string;
}

const CHECKS_SHOWN = 5;

/** All machines print nearly the same, so this follows one fetch to its end, and then another that is still running. */
export class FetchLines {
  readonly #lines = new JobLines();
  #followed: string | undefined;

  /** Returns the lines that are new. */
  next(activities: readonly NamedActivity[]): string[] {
    const fetches = activities.flatMap(({ name, fetch }) =>
      fetch ? { ...fetch, name, id: `${name} ${fetch.pid}` } : [],
    );
    const fetch = fetches.find(({ id }) => id === this.#followed) ?? fetches.find(({ isRunning }) => isRunning);
    this.#followed = fetch?.isRunning ? fetch.id : undefined;
    return fetch === undefined ? [] : this.#lines.next(fetch, `fetch on ${fetch.name}`);
  }
}

/** Returns a line for each distinct result, with the first instance that has it. */
export function checkLines(activities: readonly NamedActivity[]): string[] {
  const lines = new Map<string, string>();
  for (const { name, checks = [] } of activities) {
    for (const check of checks) lines.getOrInsertComputed(check, () => printable(`${name}: ${check}`));
  }
  return [...lines.values()].slice(0, CHECKS_SHOWN);
}
