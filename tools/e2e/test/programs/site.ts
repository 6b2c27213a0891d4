import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { TestCluster } from "@dister/daemon/testing";
import { type InstanceReport, type ProcessReport, readApplication } from "@dister/deploy/internal/browser";
import { type Child, eventually, removeTree, reservePorts, until, withFlags } from "@dister/testing/internal";
import { expect, onTestFailed, onTestFinished, type TestContext } from "vitest";
import { DISTER, start } from "../programs.ts";

/** The commands that replace the processes of a service. `force` and `rollout` change a variable, without and with a trial. */
export type Change = "force" | "rollout" | "restart" | "rollback";

/** The shortest soak that the default check allows. */
const SOAK = ["--soak", "6s"];
/** Next.js is large, so its tests install it, and the workspace does not. */
export const NEXT = { next: "16.5.3", react: "19.3.1", "react-dom": "19.3.1" };
/** By default, `next build` asks the npm registry for security updates. */
export const NEXT_CONFIG = "export default { experimental: { agentUpgrade: false } };";

/** One machine of a test: a directory with a program, its `dister run`, and the nginx before it. It ends with the test. */
export class Site {
  readonly directory = mkdtempSync(join(tmpdir(), "dister-site-"));
  /** The directives for the server of nginx, apart from its locations. Set them before `serve`. */
  front = "proxy_set_header Host shop.example;";
  /** The values that the variable VERSION has had; the last one is stored. */
  readonly #versions: string[] = [];
  readonly #cluster: TestCluster;
  readonly #service: string;
  readonly #variables: string;
  readonly #children: Child[] = [];
  #run: Child | undefined;

  /**
   * @param variables - further lines of the environment.
   * @param hooks - a concurrent test must pass its own.
   */
  constructor(
    cluster: TestCluster,
    service: string,
    variables = "",
    hooks: Pick<TestContext, "onTestFailed" | "onTestFinished"> = { onTestFailed, onTestFinished },
  ) {
    this.#cluster = cluster;
    this.#service = service;
    this.#variables = variables;
    hooks.onTestFailed(() => console.error(this.#children.map(({ output }) => output.slice(-10_000)).join("\n")));
    hooks.onTestFinished(async () => {
      // After a failure, a stream may still be open. Without `dister run`, the guard of each process ends it.
      for (const child of this.#children) child.process.kill("SIGKILL");
      removeTree(this.directory);
    });
  }

  get version(): string {
    return this.#versions.at(-1)!;
  }

  /** What `dister run` and its program have printed. */
  get log(): string {
    return this.#run!.output;
  }

  /** The process id of `dister run`. */
  get pid(): number {
    return this.#run!.pid;
  }

  /** Copies a file of apps/ into the directory. */
  copy(file: string, to = file): void {
    cpSync(join(import.meta.dirname, "apps", file), join(this.directory, to));
  }

  write(file: string, content: string | Uint8Array = ""): void {
    this.createDirectory(dirname(file));
    writeFileSync(join(this.directory, file), content);
  }

  createDirectory(path: string): void {
    mkdirSync(join(this.directory, path), { recursive: true });
  }

  remove(file: string): void {
    rmSync(join(this.directory, file));
  }

  lines(file: string): string[] {
    const path = join(this.directory, file);
    return existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1) : [];
  }

  /** Runs a command in the directory, and expects that it succeeds. */
  async execute(command: readonly string[]): Promise<void> {
    const child = this.#start(command);
    expect((await child.ended).code, child.output).toBe(0);
  }

  /** Runs a command of dister, and expects that it succeeds. */
  succeed(args: readonly string[]): Promise<void> {
    return this.execute([...DISTER, ...args]);
  }

  /** Starts a command of dister. @param wrapper - the words before the command. */
  dister(args: readonly string[], wrapper: readonly string[] = []): Child {
    const child = this.#start([...wrapper, ...DISTER, ...args]);
    this.#children.push(child);
    return child;
  }

  async installNext(): Promise<void> {
    const scripts = { build: "next build", start: "next start" };
    this.write("package.json", JSON.stringify({ private: true, scripts, dependencies: NEXT }));
    this.write("next.config.mjs", NEXT_CONFIG);
    await this.execute(["npm", "install", "--no-audit", "--no-fund", "--prefer-offline"]);
  }

  /** Stores the variables and a release, before any instance runs. */
  async storeRelease(release: string): Promise<void> {
    await this.change("force");
    await this.succeed(["deploy", this.#service, release, "--force"]);
  }

  /** Stores a first version if there is none, starts `dister run` with these arguments, and waits until all its processes serve. */
  async run(args: readonly string[]): Promise<void> {
    const { head } = await readApplication(this.#cluster.client, this.#service);
    if (head === undefined) await this.change("force");
    this.#run = this.dister([
      "run",
      this.#service,
      ...withFlags(["--state-dir", "state", "--host", "127.0.0.1"], args),
    ]);
    await this.#run.prints(/the cluster lists \S+ as passing/);
    await this.settled();
  }

  /** Starts `dister run --listen` for each instance, and an nginx that never repeats a request. Returns the address of nginx. */
  async serve(args: readonly string[], instanceCount = 1): Promise<string> {
    const [nginxPort, ...ports] = await reservePorts(1 + instanceCount);
    for (const [at, port] of ports.entries()) await this.run(["--name", `${at + 1}`, "--listen", `${port}`, ...args]);
    const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${kind};`);
    // With its buffers, nginx would hide slow callers from the proxy.
    this.write(
      "front.conf",
      `daemon off; master_process off; pid front.pid; error_log stderr; events { worker_connections 4096; }
      http { access_log off; ${paths.join(" ")}
        proxy_cache_path cache keys_zone=site:1m;
        upstream shop { ${ports.map((port) => `server 127.0.0.1:${port} max_fails=0;`).join(" ")} }
        server { listen 127.0.0.1:${nginxPort}; proxy_next_upstream off; ${this.front}
          location / { proxy_pass http://shop; }
          location ~ ^/(upload|stream|download) {
            proxy_pass http://shop; proxy_buffering off; proxy_request_buffering off; } } }`,
    );
    this.#children.push(this.#start(["nginx", "-p", this.directory, "-c", "front.conf"]));
    const url = `http://127.0.0.1:${nginxPort}`;
    expect(await eventually(async () => (await fetch(`${url}/up`)).text())).toBe("up");
    return url;
  }

  /** Makes a change, and resolves when its command has ended. */
  async change(change: Change): Promise<void> {
    const service = this.#service;
    if (change === "restart") return this.succeed(["restart", service, ...SOAK]);
    this.#versions.push(change === "rollback" ? this.#versions.at(-2)! : `v${this.#versions.length + 1}`);
    if (change === "rollback") return this.succeed(["rollback", service]);
    this.write("next.env", `VERSION=${this.version}\n${this.#variables}`);
    await this.succeed(["env", "import", service, "next.env", ...(change === "force" ? ["--force"] : SOAK)]);
  }

  /** What the first instance reports about itself. */
  async report(): Promise<InstanceReport | undefined> {
    return (await readApplication(this.#cluster.client, this.#service)).instances[0]?.report;
  }

  /** The processes that `dister ps` shows. */
  async processes(): Promise<readonly ProcessReport[]> {
    return (await this.report())?.processes ?? [];
  }

  /** Waits until only serving processes are left, and returns them. */
  settled(): Promise<readonly ProcessReport[]> {
    return this.reports((all) => all.length > 0 && all.every(({ state }) => state === "serving"));
  }

  /** Waits until the processes meet a condition, and returns them. */
  reports(isExpected: (processes: readonly ProcessReport[]) => boolean): Promise<readonly ProcessReport[]> {
    return until(
      async () => {
        const processes = await this.processes();
        return isExpected(processes) && processes;
      },
      () => `${String(isExpected)}\n${this.log}`,
    );
  }

  /** Ends `dister run`, and expects that no process has needed SIGKILL, and that only so many have failed. */
  async stop({ restarts = 0 } = {}): Promise<void> {
    expect((await this.settled()).flatMap(({ lastEnd }) => lastEnd ?? [])).toHaveLength(restarts);
    // The output ends only when every process that has inherited it is gone.
    expect((await this.#run!.signal("SIGTERM")).code).toBe(0);
    expect(this.log).not.toContain("was killed");
  }

  #start(command: readonly string[]): Child {
    const quiet = { NEXT_TELEMETRY_DISABLED: "1", npm_config_update_notifier: "false" };
    const dister = { DISTER_URL: this.#cluster.urls.join(","), DISTER_KEYPAIR_DIR: join(this.directory, "keypairs") };
    return start(command, { cwd: this.directory, env: { ...quiet, ...dister } });
  }
}
