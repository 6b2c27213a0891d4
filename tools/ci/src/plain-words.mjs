// Finds words that do not belong into code and docs: software sends, receives, and reports; it does not tell or hear.
// Run by `pnpm lint`, or with paths: node tools/ci/src/plain-words.mjs packages/raft
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";

const SPEECH =
  "tells?|told|telling|hears?|heard|hearing|says?|said|saying|wish|wishes|doubt|doubts|doubted|judges?|judged";
const PERSONS = "nobody|somebody|whoever|whom|anew";
const WORDS = new RegExp(`\\b(?:${SPEECH}|${PERSONS})\\b`, "gi");

const paths = process.argv.slice(2);
const files = execFileSync("git", ["ls-files", "-z", "--", ...paths], { encoding: "utf8" }).split("\0");
let found = 0;
for (const file of files) {
  if (!/\.(?:tsx?|mjs|js|md|html|css)$/.test(file) || file.endsWith("plain-words.mjs")) continue;
  for (const [index, line] of readFileSync(file, "utf8").split("\n").entries()) {
    const words = line
      .replace(/([a-z\d])([A-Z])/g, "$1 $2")
      .replaceAll("_", " ")
      .match(WORDS);
    if (words === null) continue;
    console.error(`${file}:${index + 1}: ${words.join(", ")}`);
    found += words.length;
  }
}
if (found > 0) {
  console.error(`${found} words to replace: see docs/glossary.md`);
  process.exitCode = 1;
}
