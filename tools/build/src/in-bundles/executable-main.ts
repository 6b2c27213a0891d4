// Runs first in the executable, whose files are those of the package `dister`. It chooses one of the two programs.

import { readFileSync } from "node:fs";
import { join, parse } from "node:path";

const [first] = process.argv.slice(2);
if (first === "--licenses") {
  // The reader, for example `head`, may close the pipe.
  process.stdout.on("error", ({ code }: NodeJS.ErrnoException) => (process.exitCode = code === "EPIPE" ? 0 : 74));
  process.stdout.write(readFileSync(join(__dirname, "LICENSES.txt")));
} else if (parse(process.argv0).name === "disterd") {
  start("disterd");
} else if (first === "disterd") {
  process.argv.splice(2, 1);
  start("disterd");
} else {
  start("dister");
}

function start(program: "dister" | "disterd"): void {
  require(join(__dirname, `bin/${program}.js`));
}
