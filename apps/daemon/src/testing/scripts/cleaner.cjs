// Reads lists of process ids from its input. When the input ends, it kills the processes of the last list, and removes the
// directory in its argument. It runs with `node --eval`.

const { rmSync } = require("node:fs");
const { createInterface } = require("node:readline");

let pids = [];
process.on("SIGUSR1", () => {});
createInterface({ input: process.stdin })
  .on("line", (line) => (pids = JSON.parse(line)))
  .on("close", () => {
    for (const pid of pids) {
      try {
        process.kill(pid, "SIGKILL");
      } catch {
        // The process has already ended.
      }
    }
    rmSync(process.argv[1], { recursive: true, force: true, maxRetries: 10 });
  });
