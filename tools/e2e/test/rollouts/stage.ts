import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { type Client, connect } from "@dister/client";
import { reservePorts, startTestCluster, type TestCluster } from "@dister/daemon/testing";
import type { Child } from "@dister/testing/internal";
import { eventually, until, withFlags } from "@dister/testing/internal";
import { DISTER, ROOT, start } from "../programs.ts";
import { Load } from "./load.ts";

export interface Program {
  readonly name: string;
  /** The interpreter, and a file of this directory. */
  readonly command: readonly [string, string];
}

export interface DnsCluster {
  readonly nodes: TestCluster;
  readonly dnsPorts: readonly number[];
}

/** Every process of a stage inherits this variable. */
const MARK = "STAGE_DIRECTORY";

const openStages = new Set<Stage>();
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));
process.once("exit", () => {
  for (const stage of openStages) stage.kill();
});

export const guide = (name: string): string => readFileSync(join(ROOT, "docs/guides", name), "utf8");

/** Starts nodes with DNS, and with the damping that they have outside of tests. */
export async function startDnsCluster(count: number): Promise<DnsCluster> {
  const dnsPorts = await reservePorts(count);
  const configOf = (node: number) => ({ Dns: { port: dnsPorts[node]! }, Checks: { dampingMs: undefined } });
  return { nodes: await startTestCluster(count, configOf), dnsPorts };
}

/** A service in a directory of its own: its program under `dister run`, its callers, and the commands that change it. */
export class Stage {
  readonly directory = mkdtempSync(join(tmpdir(), "dister-programs-"));
  readonly service: string;
  readonly program: Program;
  readonly client: Client;
  readonly runs: Child[] = [];
  readonly loads: Load[] = [];
  /** The state in which the instances are expected to serve. An outdated instance has `warning`. */
  servingState = "passing";
  readonly #cluster: DnsCluster;

  constructor(cluster: DnsCluster, service: string, program: Program, token = "") {
    this.#cluster = cluster;
    this.service = service;
    this.program = program;
    this.client = connect({ urls: cluster.nodes.urls, token, onError: () => undefined });
    symlinkSync(join(ROOT, "tools/e2e/node_modules"), join(this.directory, "node_modules"));
    this.deploy((code) => code);
    openStages.add(this);
  }

  /** Replaces the file of the program. */
  deploy(edit: (code: string) => string): void {
    const [, file] = this.program.command;
    writeFileSync(join(this.directory, file), edit(readFileSync(join(import.meta.dirname, file), "utf8")));
  }

  dister(args: readonly string[], token = ""): Child {
    const env = { DISTER_URL: this.#cluster.nodes.urls.join(","), DISTER_TOKEN: token };
    return this.#start([...DISTER, ...args], env);
  }

  /** Starts a `dister run`, as on one more machine, unless the options contain the `--name` of an earlier one. */
  run(options: readonly string[], command: readonly string[] = this.program.command, token = ""): Child {
    const own = ["--name", `m${this.runs.length}`, "--check", "/up", "--state-dir", this.directory];
    const run = this.dister(["run", this.service, ...withFlags(own, options), "--", ...command], token);
    this.runs.push(run);
    return run;
  }

  /** Replaces all variables with those of a dotenv text. */
  rollout(value: string, options: readonly string[], token = ""): Child {
    writeFileSync(join(this.directory, "next.env"), value);
    return this.dister(["env", "import", this.service, "next.env", "--prune", ...options], token);
  }

  /** Waits until the service has this many instances, all in use, and returns them in the order of their ids. */
  async serving(count: number): Promise<{ id: string; port: number }[]> {
    return await eventually(async () => {
      const { instances = [] } = (await this.client.services.get(this.service)) ?? {};
      const states = instances.map(({ state }) => state);
      if (states.length !== count || states.some((state) => state !== this.servingState)) {
        throw new Error(`${this.service} has instances that are: ${states.join(", ")}`);
      }
      return instances.map(({ id, port }) => ({ id, port: port! })).sort((a, b) => a.id.localeCompare(b.id));
    });
  }

  /** Starts load through `fetch`, and through HAProxy with the configuration of its guide. Neither repeats a request. */
  async startCallers(): Promise<void> {
    const [port] = await reservePorts(1);
    const { dnsPorts } = this.#cluster;
    const config = /<<EOF\n(resolvers .*?)EOF/s
      .exec(guide("consul-tools.md"))![1]!
      .replace(/:860(\d)/g, (_, node: string) => `:${dnsPorts[Number(node) % dnsPorts.length]}`)
      .replace(":8080", `:${port}`)
      .replace("_web.", `_${this.service}.`);
    writeFileSync(join(this.directory, "haproxy.cfg"), `${config}  retries 0\n`);
    this.#start(["haproxy", "-db", "-f", "haproxy.cfg"]);
    const proxy = `http://127.0.0.1:${port}`;
    await until(async () => (await fetch(`${proxy}/up`).catch(() => undefined))?.ok);
    const byName = this.client.createFetch({ retries: 0 });
    this.loads.push(
      new Load("fetch", (init) => byName(`http://${this.service}/orders`, init)),
      new Load("HAProxy", (init) => fetch(`${proxy}/orders`, init)),
    );
  }

  /** Waits until the service has `count` instances, and each caller gets this answer from each of them once more. */
  async reaches(answer: string, count: number): Promise<void> {
    const expected = (await this.serving(count)).map(({ id }) => `${answer} ${id}`);
    const starts = this.loads.map(({ answers }) => answers.length);
    await eventually(() => {
      for (const [at, { name, answers }] of this.loads.entries()) {
        const missing = expected.find((one) => !answers.includes(one, starts[at]));
        if (missing !== undefined) throw new Error(`${name} does not get "${missing}", but "${answers.at(-1)}"`);
      }
    });
  }

  get failures(): string[] {
    return this.loads.flatMap(({ name, failures }) => failures.map(({ reason }) => `${name}: ${reason}`));
  }

  get log(): string {
    return this.runs.map(({ output }) => output).join("\n");
  }

  /** The processes that were started here, also those that have lost their parent, with the instance and greeting of a program. */
  processes(): { pid: number; instance: string | undefined; greeting: string | undefined }[] {
    return readdirSync("/proc").flatMap((pid) => {
      const variables = environmentOf(pid);
      const read = (name: string) => variables.find((one) => one.startsWith(`${name}=`))?.split("=")[1];
      if (read(MARK) !== basename(this.directory)) return [];
      return [{ pid: Number(pid), instance: read("DISTER_INSTANCE"), greeting: read("GREETING") }];
    });
  }

  /** Kills all processes, and returns whether there were any. */
  kill(): boolean {
    const left = this.processes();
    // One that has ended meanwhile does not stop the command.
    if (left.length > 0) spawnSync("/bin/sh", ["-c", `kill -9 ${left.map(({ pid }) => pid).join(" ")}`]);
    return left.length > 0;
  }

  async end(): Promise<void> {
    await Promise.all(this.loads.map((load) => load.stop()));
    await this.client.close();
    await until(() => !this.kill());
    openStages.delete(this);
    rmSync(this.directory, { recursive: true, force: true });
  }

  #start(command: readonly string[], env: Record<string, string> = {}): Child {
    const own = { npm_config_update_notifier: "false", [MARK]: basename(this.directory) };
    return start(command, { cwd: this.directory, env: { ...own, ...env } });
  }
}

function environmentOf(pid: string): string[] {
  try {
    return /^\d+$/.test(pid) ? readFileSync(`/proc/${pid}/environ`, "utf8").split("\0") : [];
  } catch {
    // It has ended, or is that of another user.
    return [];
  }
}
