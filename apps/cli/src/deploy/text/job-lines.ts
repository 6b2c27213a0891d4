import type { ReleaseJob } from "@dister/deploy/internal/browser";
import { countText } from "@dister/model/text";
import { plainLine, printable } from "../../terminal/table.ts";

/** Turns repeated looks at the last lines of commands on other machines into the lines that are new. */
export class JobLines {
  /** How many lines of each command have been seen, by its id. */
  readonly #seen = new Map<string, number>();

  /** @param mark - the text before each line. */
  next({ id, output, lineCount }: Pick<ReleaseJob, "id" | "output" | "lineCount">, mark = "release"): string[] {
    const newCount = lineCount - (this.#seen.get(id) ?? 0);
    if (newCount <= 0) return [];
    this.#seen.set(id, lineCount);
    const lines = output.slice(-newCount).map(plainLine);
    const gap = newCount > lines.length ? [`(${countText(newCount - lines.length, "line")} more in dister logs)`] : [];
    return [...gap, ...lines].map((line) => printable(`${mark} | ${line}`));
  }
}
