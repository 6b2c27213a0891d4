import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";

/** Path of an installed Prometheus; without one, its tests are skipped. */
export const PROMETHEUS = ["/usr/bin/prometheus", "/usr/local/bin/prometheus"].find((path) => existsSync(path));

/** A target in the API of Prometheus. */
export interface Target {
  /** Labels before relabeling. */
  readonly discoveredLabels: Readonly<Record<string, string>>;
  /** Labels after relabeling; only for active targets, like the other fields. */
  readonly labels?: Readonly<Record<string, string>>;
  readonly scrapeUrl?: string;
  readonly health?: "up" | "down" | "unknown";
}

/** A job with a single target from a file. When Prometheus has a change of it, it also has all earlier changes. */
const MARKER = "marker";

/** A Prometheus process with its own directory and port on 127.0.0.1. */
export class Prometheus {
  readonly #directory: string;
  readonly #url: string;
  readonly #process: ChildProcess;
  #output = "";
  #marks = 0;

  /** @param config - `prometheus.yml`, with `scrape_configs` as its last section. */
  static async start(config: string): Promise<Prometheus> {
    const directory = mkdtempSync(join(tmpdir(), "dister-prometheus-"));
    const [port] = (await reservePorts(1)) as [number];
    const marker = `\n  - job_name: ${MARKER}\n    scrape_interval: 1h\n    file_sd_configs: [{ files: [marker.json], refresh_interval: 1s }]\n`;
    mkdirSync(join(directory, "data"));
    writeFileSync(join(directory, "prometheus.yml"), `${config}${marker}`);
    const prometheus = new Prometheus(directory, port);
    await until(() => prometheus.#isReady(), prometheus.#details);
    return prometheus;
  }

  private constructor(directory: string, port: number) {
    this.#directory = directory;
    this.#url = `http://127.0.0.1:${port}`;
    const args = [
      `--config.file=${directory}/prometheus.yml`,
      `--storage.tsdb.path=${directory}/data`,
      `--web.listen-address=127.0.0.1:${port}`,
      // Applies discovered targets immediately instead of every 5 s.
      "--scrape.discovery-reload-interval=100ms",
    ];
    this.#process = spawn(PROMETHEUS!, args, { cwd: directory, stdio: ["ignore", "ignore", "pipe"] });
    this.#process.stderr!.on("data", (chunk: Buffer) => {
      this.#output += chunk.toString();
    });
  }

  /** Targets of a job, including those that relabeling dropped. */
  async targets(job: string): Promise<{ readonly active: Target[]; readonly dropped: Target[] }> {
    const { activeTargets, droppedTargets } = await this.#api<Record<string, Target[]>>("/api/v1/targets");
    const of = (targets: Target[] = []) => targets.filter(({ discoveredLabels }) => discoveredLabels["job"] === job);
    return { active: of(activeTargets), dropped: of(droppedTargets) };
  }

  /** The value of an instant query for one series; undefined without a result. */
  async query(expression: string): Promise<number | undefined> {
    const path = `/api/v1/query?query=${encodeURIComponent(expression)}`;
    const { result } = await this.#api<{ result: { value: [number, string] }[] }>(path);
    return result[0] === undefined ? undefined : Number(result[0].value[1]);
  }

  /** Waits until Prometheus logs a failure of HTTP service discovery with this reason. */
  async discoveryFailed(reason: string): Promise<void> {
    const isFailure = (line: string): boolean => line.includes("discovery=http") && line.includes(reason);
    await until(async () => this.#output.split("\n").some(isFailure), this.#details);
  }

  /** Waits until all discovered targets are applied. */
  async settled(): Promise<void> {
    const address = `127.0.0.1:${++this.#marks}`;
    writeFileSync(join(this.#directory, "marker.json"), JSON.stringify([{ targets: [address] }]));
    await until(async () => {
      const { active } = await this.targets(MARKER);
      return active.some(({ discoveredLabels }) => discoveredLabels["__address__"] === address);
    }, this.#details);
  }

  async end(): Promise<void> {
    if (this.#process.exitCode === null && this.#process.signalCode === null) {
      const ended = once(this.#process, "exit");
      this.#process.kill("SIGKILL");
      await ended;
    }
    rmSync(this.#directory, { recursive: true, force: true });
  }

  readonly #details = (): string => this.#output;

  async #isReady(): Promise<boolean> {
    if (this.#process.exitCode !== null) throw new Error(`Prometheus ended: ${this.#output}`);
    return fetch(`${this.#url}/-/ready`).then(
      ({ ok }) => ok,
      () => false,
    );
  }

  async #api<T>(path: string): Promise<T> {
    const reply = (await (await fetch(`${this.#url}${path}`)).json()) as { data: T };
    return reply.data;
  }
}
