// One run with real processes: the built command line, the shop, and nginx. All runs share one node.

import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { ROOT } from "@dister/build";
import type { Client } from "@dister/client";
import { readWithLists } from "@dister/deploy/internal/browser";
import { SeededRng } from "@dister/testing";
import { Child, reservePorts, until } from "@dister/testing/internal";
import type { Clock } from "@dister/types";
import { Chance } from "./chance.ts";
import { fieldsOf, HOST, PATIENCE_MS, type Reply, type Send } from "./messages.ts";
import { type Failure, type Outcome, play, type RunPlan } from "./run.ts";
import { CHECK_PATH, NEW, OLD } from "./shop.ts";
import { WORLD_FILE, type World } from "./shop-process.ts";

export interface RealNode {
  readonly url: string;
  readonly client: Client;
}

const DISTER = [process.execPath, join(ROOT, "apps/cli/bin/dister.js")];
const SERVER = join(import.meta.dirname, "shop-server.ts");

/** Its timers do not keep the benchmark alive, so visitors of a finished run do not delay the end. */
const CLOCK: Clock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  setTimer(delayMs, fire) {
    const timer = setTimeout(fire, delayMs).unref();
    return { cancel: () => clearTimeout(timer) };
  },
};

export async function runForReal(node: RealNode, plan: RunPlan): Promise<Outcome> {
  const site = new RealSite(node, plan);
  try {
    const send = sendTo(await site.open());
    const chance = new Chance(new SeededRng(plan.seed));
    const { service } = site;
    const deploy = () => site.deployNew();
    return await play(
      { clock: CLOCK, chance, send, client: node.client, service, unwatchedMs: plan.marginMs, deploy },
      plan,
    );
  } finally {
    await site.close();
  }
}

/** The directory and the processes of one run. */
class RealSite {
  readonly service: string;
  readonly #directory = mkdtempSync(join(tmpdir(), "dister-bench-"));
  readonly #node: RealNode;
  readonly #plan: RunPlan;
  readonly #children: Child[] = [];

  constructor(node: RealNode, plan: RunPlan) {
    this.service = `${plan.case.name}-${plan.load.name}-${plan.seed}`;
    this.#node = node;
    this.#plan = plan;
  }

  /** Runs the old release on all instances, and returns the port of nginx. */
  async open(): Promise<number> {
    const { service } = this;
    const web = { command: `exec "${process.execPath}" "${SERVER}" ${this.#plan.case.name}`, check: CHECK_PATH };
    this.#writeWorld(undefined);
    // JSON is valid YAML.
    writeFileSync(
      join(this.#directory, "dister.yaml"),
      JSON.stringify({ service, cwd: this.#directory, strategy: "canary", processes: { web } }),
    );
    const first = this.#start([...DISTER, "deploy", service, OLD]);
    if ((await first.ended).code !== 0) throw new Error(`The old release was not stored:\n${first.output}`);

    const [front, ...ports] = await reservePorts(1 + this.#plan.load.machines);
    for (const [at, port] of ports.entries()) {
      const place = [`--name=${at + 1}`, `--listen=${port}`, `--state-dir=state${at + 1}`, "--host=127.0.0.1"];
      await this.#start([...DISTER, "run", service, ...place]).prints(/the cluster lists \S+ as passing/);
    }
    writeFileSync(join(this.#directory, "nginx.conf"), nginxConfig(front!, ports));
    const nginx = this.#start(["nginx", "-p", this.#directory, "-c", "nginx.conf"]);
    await until(async () => {
      if (nginx.hasEnded) throw new Error(`nginx did not start. Is it on the PATH?\n${nginx.output}`);
      const reply = await fetch(`http://127.0.0.1:${front}${CHECK_PATH}`).catch(() => undefined);
      return (await reply?.text()) === "up";
    });
    return front!;
  }

  async deployNew(): Promise<Failure | undefined> {
    this.#writeWorld(Date.now());
    const { code, stderr } = await this.#start([...DISTER, "deploy", this.service, NEW]).ended;
    if (code === 0) return undefined;
    const { rollouts } = await readWithLists(this.#node.client, this.service);
    return rollouts.at(-1)?.rollout.failure ?? { reason: stderr.trim() };
  }

  async close(): Promise<void> {
    for (const child of this.#children.toReversed()) if (!child.hasEnded) await child.signal("SIGTERM");
    if (this.#plan.isVerbose)
      for (const { process, output } of this.#children) console.log(`$ ${process.spawnargs.join(" ")}\n${output}`);
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #writeWorld(deployAtMs: number | undefined): void {
    const { seed, load } = this.#plan;
    const world: World = { seed, machineRate: load.rate / load.machines, deployAtMs };
    const path = join(this.#directory, WORLD_FILE);
    writeFileSync(`${path}.new`, JSON.stringify(world));
    renameSync(`${path}.new`, path);
  }

  #start(command: readonly string[]): Child {
    const child = new Child(command, { cwd: this.#directory, env: { DISTER_URL: this.#node.url } });
    this.#children.push(child);
    return child;
  }
}

/** This nginx never repeats a request, so it hides no failure from the visitors. */
function nginxConfig(front: number, ports: readonly number[]): string {
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${kind};`);
  return `daemon off; master_process off; pid nginx.pid; error_log stderr; events { worker_connections 4096; }
    http { access_log off; ${paths.join(" ")}
      upstream shop { ${ports.map((port) => `server 127.0.0.1:${port} max_fails=0;`).join(" ")} }
      server { listen 127.0.0.1:${front};
        location / { proxy_pass http://shop; proxy_next_upstream off;
          proxy_set_header Host $http_host; proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; } } }`;
}

function sendTo(port: number): Send {
  return (localAddress, { method, target, fields, body }, onReply) => {
    const headers = { host: HOST, ...Object.fromEntries(fields.map(({ key, value }) => [key, value])) };
    const options = { host: "127.0.0.1", port, localAddress, method, path: target, headers, agent: false };
    const replied = new Promise<Reply>((resolve, reject) => {
      const request = httpRequest({ ...options, timeout: PATIENCE_MS }, (reply) => {
        const head = { status: reply.statusCode!, fields: fieldsOf(reply.rawHeaders) };
        text(reply).then((content) => resolve({ ...head, body: content }), reject);
      });
      request.on("timeout", () => request.destroy(new Error("The caller has given up.")));
      request.on("error", reject).end(body);
    });
    replied.then(onReply, () => onReply(undefined));
  };
}
