// Replaces disterd: prints its flags as a warning, and answers the requests of `dister up`. node1 is the leader.
// FAKE=<node>:<behaviour>,... makes a node misbehave.
import { createServer } from "node:http";

const flags = Object.fromEntries(process.argv.slice(2).map((flag) => flag.slice(2).split(/=(.*)/s).slice(0, 2)));
const behaviour = Object.fromEntries((process.env.FAKE ?? "").split(",").map((part) => part.split(":")))[flags.Name];

if (behaviour === "wrong-config") {
  process.stderr.write("disterd: wrong configuration\n");
  process.exit(78);
}
process.stdout.write(
  `${JSON.stringify({ level: "warn", time: "now", pid: 1, cwd: process.cwd(), flags, msg: "starting" })}\n`,
);
process.on("SIGTERM", () => {
  for (const level of ["info", "warn", "error"]) process.stdout.write(`{"level":"${level}","msg":"stopping"}\n`);
  process.stdout.write("stopped\n");
  process.exit(0);
});
process.on("disconnect", () => process.exit(0));

const ready = behaviour !== "never-ready";
const answers = {
  "/health/ready": { live: true, ready, leader: "1", reason: null },
  "/api/v1/members?limit=0": { items: [1, 2, 3].map((i) => ({ id: String(i), name: `node${i}` })), next: null },
};
const problem = {
  status: 503,
  code: "DISTER_ERR_NOT_FORMED",
  detail: "waiting for 2 more servers",
  details: { ready, leader: null },
};
createServer((request, response) => {
  response.writeHead(ready ? 200 : 503, {
    "content-type": `application/${ready ? "" : "problem+"}json`,
    "x-dister-cluster": "none",
  });
  response.end(JSON.stringify(ready ? answers[request.url] : problem));
}).listen(Number(flags.ApiPort), flags.ApiHost, () => {
  for (const msg of ["store opened", "node started", "leader elected"])
    process.stdout.write(`${JSON.stringify({ level: "info", msg, self: flags.Name === "node1" })}\n`);
});
