import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../src/staged.ts";

/** Returns the blocks of one language in a page, or in one section, each as its lines, with continued lines joined. */
export function blocksOf(page: string, heading?: string, language = "sh"): string[][] {
  const text = readFileSync(join(ROOT, page), "utf8");
  const section = heading === undefined ? text : text.split(`\n## ${heading}\n`)[1]!.split("\n## ")[0]!;
  const blocks = [...section.matchAll(new RegExp(`^ *\`\`\`${language}\n(.*?)^ *\`\`\``, "gms"))];
  return blocks.map(([, block]) => block!.replaceAll("\\\n", "").split("\n").filter(Boolean));
}
