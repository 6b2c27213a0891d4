// A site that queues a job for each order. A test copies it into each release under the name that dister.yaml starts.
const { randomUUID } = require("node:crypto");
const { renameSync, writeFileSync } = require("node:fs");
const { createServer } = require("node:http");
const path = require("node:path");

const { PORT, HOST, RELEASE, DATA, START_SECONDS = "0" } = process.env;
const START_FILE = path.basename(__filename);
/** Each start file has its own check path, so a process fails its check if it gets the settings of the other release. */
const CHECK_PATH = START_FILE === "server.cjs" ? "/up" : "/health";
const WORK_MS = 100;

function order(response) {
  const job = randomUUID();
  writeFileSync(path.join(DATA, job), "");
  renameSync(path.join(DATA, job), path.join(DATA, "queue", job));
  response.end(JSON.stringify({ release: RELEASE, file: START_FILE, pid: process.pid, job }));
}

const server = createServer((request, response) => {
  request.resume();
  if (request.url === CHECK_PATH) response.end("up");
  else if (request.url === "/orders") setTimeout(order, WORK_MS, response);
  else response.writeHead(404).end();
});
setTimeout(() => server.listen(Number(PORT), HOST), 1_000 * Number(START_SECONDS));
