import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The blocks of JavaScript in the README of a directory. */
export function readmeExamples(directory: string): string[] {
  const text = readFileSync(join(directory, "README.md"), "utf8");
  return Array.from(text.matchAll(/```js\n([\s\S]*?)```/g), ([, block]) => block!);
}

/** The first block of JavaScript of a package's README: what a newcomer types in. */
export function readmeExample(directory: string): string {
  const [block] = readmeExamples(directory);
  if (block === undefined) throw new Error(`${directory}/README.md has no block of JavaScript`);
  return block;
}

/** The packages that a README tells its reader to install for the example. Lines with any other comment are optional. */
export function readmePackages(directory: string): string[] {
  const text = readFileSync(join(directory, "README.md"), "utf8");
  const beforeExample = text.slice(0, text.indexOf("```js\n"));
  const lines = beforeExample.matchAll(/^npm install (?:--save-dev )?([^#\n]+?)(?: +# only for this example)?$/gm);
  return [...lines].flatMap(([, names]) => names!.split(" "));
}
