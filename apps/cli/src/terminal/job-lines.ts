import type { ReleaseJob } from "@dister/deploy/browser";
import { countText } from "@dister/model";
import { plainLine, printable } from "./table.ts";

/** Turns repeated looks at a release job into the lines that are new. */
export class JobLines {
  #seen = { id: "", lineCount: 0 };

  next({ id, output, lineCount }: ReleaseJob): string[] {
    const newCount = lineCount - (id === this.#seen.id ? this.#seen.lineCount : 0);
    if (newCount <= 0) return [];
    this.#seen = { id, lineCount };
    const lines = output.slice(-newCount).map(plainLine);
    const gap = newCount > lines.length ? [`(${countText(newCount - lines.length, "line")} more in dister logs)`] : [];
    return [...gap, ...lines].map((line) => printable(`release | ${line}`));
  }
}
