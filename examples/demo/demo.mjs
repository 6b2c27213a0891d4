// `npm run demo`: a shop of four instances under load gets a good change, and a bad one that undoes itself.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { styleText } from "node:util";
import { startTestCluster } from "@dister/daemon/testing";

const DISTER = join(import.meta.dirname, "../../apps/cli/bin/dister.js");
const PAUSE_MS = 10;

const folder = mkdtempSync(join(tmpdir(), "dister-demo-"));
const ending = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => ending.abort());

step("A cluster of three nodes");
const cluster = await startTestCluster(3);
const env = { ...process.env, DISTER_URL: cluster.urls.join(), DISTER_TOKEN: "", XDG_STATE_HOME: folder };
const consoleUrl = `${cluster.urls[0]}/ui/#/services/shop`;
console.log(`Follow the demo in the console: ${consoleUrl}`);
const commands = [];
/** The replies since the last summary, by their text. */
const replies = new Map();

try {
  step("A shop of four instances, under load");
  writeFileSync(join(folder, "shop.cjs"), `require(${JSON.stringify(join(import.meta.dirname, "shop.cjs"))});`);
  await cluster.client.kv.set("shop/env", "CURRENCY=USD\nPOOL_SIZE=20\n");
  // Each command stands for a machine. Only instances that share a machine need a name.
  for (const name of ["a", "b", "c", "d"])
    void dister(`run shop --name ${name} --check /up -- node shop.cjs`, "ignore");
  while (!ending.signal.aborted && (await passingCount()) < 4) await delay(100);
  void sendRequests();

  step("A good change");
  await rollOut("good.env", "CURRENCY=EUR\nPOOL_SIZE=20\n", 0);
  step("A bad change: the shop starts, and answers 500 four seconds later");
  await rollOut("bad.env", "CURRENCY=EUR\nPOOL_SIZE=2\n", 10);
  step("Afterwards");
  await delay(2_000);
  summarize();

  if (process.stdout.isTTY) {
    console.log(`\nThe shop runs until Ctrl-C. The console: ${consoleUrl}\nYour own program: docs/guides/rollouts.md`);
    await once(ending.signal, "abort");
  }
} catch (error) {
  if (!ending.signal.aborted) throw error;
} finally {
  ending.abort();
  await Promise.all(commands);
  await cluster.stop();
  rmSync(folder, { recursive: true });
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
  const child = spawn(process.execPath, [DISTER, ...line.split(" ")], { cwd: folder, env, stdio: output });
  ending.signal.addEventListener("abort", () => child.kill());
  commands.push(once(child, "close").then(([code]) => code));
  return commands.at(-1);
}

async function rollOut(file, value, expectedCode) {
  writeFileSync(join(folder, file), value);
  const code = await dister(`rollout shop/env --file ${file} --service shop --soak 6s`, "inherit");
  if (code !== expectedCode) throw new Error(`the rollout has exited with ${code}, and not with ${expectedCode}`);
  summarize();
}

/** Without retries, which would hide failures. */
async function sendRequests() {
  const fetch = cluster.client.createFetch({ retries: 0 });
  while (!ending.signal.aborted) {
    const reply = await fetch("http://shop/price")
      .then((response) => (response.ok ? response.text() : response.body.cancel()))
      .catch(() => undefined);
    replies.set(reply, (replies.get(reply) ?? 0) + 1);
    await delay(PAUSE_MS);
  }
}

function summarize() {
  const total = [...replies.values()].reduce((sum, count) => sum + count, 0);
  const failed = replies.get(undefined) ?? 0;
  const prices = [...replies].flatMap(([text, count]) => (text === undefined ? [] : [`${count} × "${text}"`]));
  const summary = styleText(["bold", failed === 0 ? "green" : "yellow"], `${failed} of ${total} requests failed`);
  console.log(`${summary}, with retries off. Replies: ${prices.join(", ")}`);
  replies.clear();
}
