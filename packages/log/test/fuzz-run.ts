import { SeededRng } from "@dister/testing";
import { type Damage, damagedBy, drawDamage, SECTOR_BYTES } from "./fuzz-damage.ts";
import { Dice, type Image } from "./fuzz-disk.ts";
import { type History, historyOf } from "./fuzz-history.ts";
import { evaluate } from "./fuzz-oracle.ts";

/** Outcomes of all runs, and broken promises. */
export interface FuzzResult {
  readonly outcomes: Map<string, number>;
  readonly problems: { readonly seed: number; readonly place: number; readonly text: string }[];
}

/** Evaluates the histories of a range of seeds, each without damage and with damage in `places` single places. */
export async function fuzz(seeds: Iterable<number>, places: number, result: FuzzResult): Promise<void> {
  for (const seed of seeds) {
    const original = await historyOf(seed);
    // Every eighth history also loses the first sector of items in the newest file; the records still have everything.
    const history = seed % 8 === 0 ? { ...original, image: withoutItems(original.image) } : original;
    const dice = new Dice(new SeededRng(seed ^ 0x5bd1e995));
    for (let place = 0; place <= places; place++) {
      const damage = place === 0 ? undefined : drawDamage(dice, history.image);
      const isLive = damage !== undefined && dice.chance(0.25);
      const verdict = await evaluate(history, damage, isLive);
      const name = "problem" in verdict ? "PROBLEM" : verdict.outcome;
      const key = damage === undefined ? `undamaged, ${name}` : name;
      result.outcomes.set(key, (result.outcomes.get(key) ?? 0) + 1);
      const isFirst = result.problems.at(-1)?.seed !== seed;
      if (!("problem" in verdict) || !isFirst) continue;
      const text = `${isLive ? "live " : ""}${textOf(history, damage, verdict.problem)}`;
      result.problems.push({ seed, place, text });
    }
  }
}

function textOf(history: History, damage: Damage | undefined, problem: string): string {
  return `${damage?.text ?? "no damage"}: ${problem}\n  ${history.steps.join("\n  ")}`;
}

function withoutItems(image: Image): Image {
  const names = [...image.keys()].filter((name) => name.endsWith(".dlog"));
  const name = names.toSorted((a, b) => (a < b ? -1 : 1)).at(-1)!;
  return damagedBy(image, { name, offset: 0, bytes: new Uint8Array(SECTOR_BYTES), text: "" });
}
