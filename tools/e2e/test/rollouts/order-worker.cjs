// Takes the jobs of order-site.cjs. A job is out of the queue while it runs, so it is lost if the worker is killed meanwhile.
const { appendFileSync, readdirSync, unlinkSync } = require("node:fs");
const path = require("node:path");
const { setTimeout: sleep } = require("node:timers/promises");

const { DATA, RELEASE } = process.env;
const JOB_MS = 300;
const IDLE_MS = 50;
const AT_ONCE = 12;
let isStopping = false;

/** Returns false if another worker was faster. */
function take(job) {
  try {
    unlinkSync(path.join(DATA, "queue", job));
    return true;
  } catch {
    return false;
  }
}

async function work() {
  for (;;) {
    if (isStopping) return;
    const job = readdirSync(path.join(DATA, "queue")).find(take);
    await sleep(job === undefined ? IDLE_MS : JOB_MS);
    if (job !== undefined) appendFileSync(path.join(DATA, "done"), `${job} ${RELEASE}\n`);
  }
}

process.on("SIGTERM", () => {
  isStopping = true;
});
for (let count = 0; count < AT_ONCE; count++) void work();
