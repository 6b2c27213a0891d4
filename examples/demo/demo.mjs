// `npm run demo`: a shop under load gets a good release, and then a bad release that its health check does not notice.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { styleText } from "node:util";
import { startTestCluster } from "@dister/daemon/testing";
import { sendVisitors } from "./visitors.mjs";

const DISTER = join(import.meta.dirname, "../../apps/cli/bin/dister.js");
/** Each instance stands for a machine. Instances need names only because they share this machine. */
const INSTANCES = ["a", "b"];

const directory = mkdtempSync(join(tmpdir(), "dister-demo-"));
const ending = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => ending.abort());

step("A cluster of three nodes");
const cluster = await startTestCluster(3);
const env = { ...process.env, DISTER_URL: cluster.urls.join(), DISTER_TOKEN: "", XDG_STATE_HOME: directory };
const consoleUrl = `${cluster.urls[0]}/ui/#/services/shop`;
console.log(`Follow the demo in the console: ${consoleUrl}`);
const commands = [];
/** The replies since the last summary, by their text. */
const replies = new Map();

try {
  step("A shop of two instances, under load");
  await expectExit(0, "deploy shop v1 CURRENCY=EUR");
  for (const name of INSTANCES) {
    void dister(`run shop --name ${name}`, "ignore");
  }
  while (!ending.signal.aborted && (await passingCount()) < INSTANCES.length) await delay(100);
  void sendCustomers();

  step("A good release: it lowers the price");
  await expectExit(0, "deploy shop v2 --soak 6s");
  summarize();
  step("A bad release: its health check passes, but every checkout fails");
  await expectExit(10, "deploy shop v3");
  summarize();
  step("Afterwards");
  await expectExit(0, "history shop");
  await delay(1_000);
  summarize();

  if (process.stdout.isTTY) {
    console.log(
      `\nThe shop runs until Ctrl-C. The console: ${consoleUrl}\nYour own program: docs/deploys/deploying.md`,
    );
    await once(ending.signal, "abort");
  }
} catch (error) {
  if (!ending.signal.aborted) throw error;
} finally {
  ending.abort();
  await Promise.all(commands);
  await cluster.stop();
  rmSync(directory, { recursive: true });
}

function step(title) {
  ending.signal.throwIfAborted();
  console.log(`\n${styleText("bold", title)}`);
}

async function passingCount() {
  const shop = await cluster.client.services.get("shop");
  return shop?.instances.filter(({ state }) => state === "passing").length ?? 0;
}

/** Runs a command until it or the demo ends, and returns its exit code. */
function dister(line, output) {
  console.log(styleText("cyan", `$ dister ${line}`));
  const args = line.split(" ");
  const child = spawn(process.execPath, [DISTER, ...args], { cwd: import.meta.dirname, env, stdio: output });
  ending.signal.addEventListener("abort", () => child.kill());
  commands.push(once(child, "close").then(([code]) => code));
  return commands.at(-1);
}

async function expectExit(expectedCode, line) {
  const code = await dister(line, ["ignore", "inherit", "inherit"]);
  if (code !== expectedCode) throw new Error(`"dister ${line}" has exited with ${code}, and not with ${expectedCode}`);
}

/** Sends requests without retries, which would hide failures. A checkout is a POST, so the proxy does not repeat it either. */
async function sendCustomers() {
  const fetch = cluster.client.createFetch({ retries: 0 });
  const count = (reply) => replies.set(reply, (replies.get(reply) ?? 0) + 1);
  await sendVisitors((path, options) => fetch(`http://shop${path}`, options), ending.signal, count);
}

function summarize() {
  const total = [...replies.values()].reduce((sum, count) => sum + count, 0);
  const failed = replies.get(undefined) ?? 0;
  const texts = [...replies].flatMap(([text, count]) => (text === undefined ? [] : [`${count} × "${text}"`]));
  const percent = Math.floor(100 * (1 - failed / total));
  const summary = styleText(["bold", failed === 0 ? "green" : "yellow"], `${percent}% of ${total} requests succeeded`);
  console.log(`Customers: ${summary}. Replies: ${texts.join(", ")}`);
  replies.clear();
}
