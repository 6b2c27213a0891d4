import { readFileSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { type Child, type Ended, type ReservedPort, reservePort, until } from "@dister/testing/internal";
import type { ConfigInput, Ports } from "@dister/types";
import { daemonCommand, TestDirectory } from "./test-directory.ts";

/** Time limit for a health request, in milliseconds. A paused node never replies, so the search for a leader must move on. */
const REPLY_MS = 1_000;

/** One node of the group, whether it is running or not. */
export interface NodeSlot {
  readonly name: string;
  /** The `SavePath` of the node. */
  readonly directory: string;
  readonly ports: Ports;
  /** Configuration for its next start. */
  config: ConfigInput;
  /** The process of the node. Null before its start, and after {@link DaemonGroup.kill}. */
  daemon: Child | null;
}

/** Nodes on loopback, each in a process of its own, numbered from 0. */
export class DaemonGroup {
  readonly slots: NodeSlot[] = [];
  /** Added to the environment of the nodes. */
  env: Readonly<Record<string, string>> = {};
  /** The script of `disterd` for later starts; default: that of this package. */
  program: string | undefined;
  readonly #directory = new TestDirectory();
  readonly #reserved: ReservedPort[] = [];

  get directory(): string {
    return this.#directory.path;
  }

  get running(): number[] {
    return this.slots.flatMap((slot, i) => (slot.daemon === null ? [] : [i]));
  }

  /** The last output of every node, to explain a failure. */
  get logs(): string {
    return this.slots.map(({ name, daemon }) => `${name}: ${daemon?.output.slice(-1_500) ?? "killed"}`).join("\n");
  }

  /** Starts the first servers, and waits until they are ready. Closes everything if that fails. */
  async bootstrap(count: number, configOf: (i: number) => ConfigInput): Promise<void> {
    try {
      for (let i = 0; i < count; i++) await this.addSlot({ MinNode: count, ...configOf(i) });
      for (let i = 0; i < count; i++) this.run(i);
      await this.ready();
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /** Starts another node, and returns its number when it is ready. */
  async add(config: ConfigInput): Promise<number> {
    const i = await this.addSlot(config);
    this.run(i);
    await this.ready([i]);
    return i;
  }

  /** Adds a node without starting it, and returns its number. */
  async addSlot(config: ConfigInput): Promise<number> {
    const portOf = async (name: keyof Ports): Promise<number> => config.Ports?.[name] || this.#reservePort();
    const ports = { raft: await portOf("raft"), repl: await portOf("repl"), api: await portOf("api") };
    const name = `node${this.slots.length + 1}`;
    const directory = config.SavePath || join(this.directory, name);
    return this.slots.push({ name, directory, ports, config, daemon: null }) - 1;
  }

  async #reservePort(): Promise<number> {
    const reserved = await reservePort();
    this.#reserved.push(reserved);
    return reserved.port;
  }

  /** Starts the process of a node. */
  run(i: number): Child {
    const slot = this.#slot(i);
    if (slot.daemon?.hasEnded === false) throw new Error(`${slot.name} is already running`);
    slot.daemon = this.command(i, []);
    return slot.daemon;
  }

  /** Runs `disterd` with the configuration of a node. */
  protected command(i: number, args: readonly string[]): Child {
    return this.#directory.run(daemonCommand([...args, `--cfg=${this.writeConfig(i)}`], this.program), this.env);
  }

  /** Writes the configuration file of a node, and returns its path. */
  writeConfig(i: number): string {
    const { name, directory, ports, config } = this.#slot(i);
    const others = this.slots.filter((slot) => slot.name !== name && ![1, "client"].includes(slot.config.Role ?? 0));
    const Peers = others.map((slot) => `127.0.0.1:${slot.ports.raft}`);
    const file = join(this.directory, `${name}.json`);
    writeFileSync(
      file,
      JSON.stringify({ Name: name, SavePath: directory, Ip: "127.0.0.1", Peers, ...config, Ports: ports }),
    );
    return file;
  }

  url(i: number): string {
    return `http://127.0.0.1:${this.#slot(i).ports.api}`;
  }

  /** Waits until the nodes can serve requests. */
  async ready(which: readonly number[] = this.running): Promise<void> {
    for (const i of which) {
      const { name, daemon } = this.#slot(i);
      await this.#waitFor(`${name} to be ready`, async () => {
        if (daemon?.hasEnded) throw new Error(`${name} has ended:\n${daemon.output.slice(-2_000)}`);
        return healthOf(this.url(i));
      });
    }
  }

  /** Waits for a leader, and returns its number. */
  async leader(): Promise<number> {
    const { node } = await this.#waitFor("a leader", async () => {
      for (const i of this.running) {
        const health = await healthOf(this.url(i));
        if (health !== undefined && health.leader === this.#idOf(i)) return { node: i };
      }
      return undefined;
    });
    return node;
  }

  /** Sends a signal to a node, and waits for its end. */
  async kill(i: number, signal: NodeJS.Signals = "SIGKILL"): Promise<Ended> {
    const slot = this.#slot(i);
    const { daemon } = slot;
    if (daemon === null) throw new Error(`${slot.name} is not running`);
    slot.daemon = null;
    return daemon.signal(signal);
  }

  /** Kills all nodes, and removes their data. */
  async close(): Promise<void> {
    await this.#directory.remove();
    for (const reserved of this.#reserved.splice(0)) reserved.release();
  }

  /** Reads the id of a node from its identity file, because the API would require a token. */
  #idOf(i: number): string {
    return JSON.parse(readFileSync(join(this.#slot(i).directory, "dister.db", "identity.json"), "utf8")).nodeId;
  }

  #slot(i: number): NodeSlot {
    const slot = this.slots[i];
    if (slot === undefined) throw new RangeError(`invalid node: got ${i}, expected 0 to ${this.slots.length - 1}`);
    return slot;
  }

  #waitFor<T>(what: string, find: () => Promise<T | undefined>): Promise<T> {
    return until(find, () => `${what}\n${this.logs}`);
  }
}

/** Returns the health of a node, or undefined unless it is ready. Does not use `fetch`, which tests replace and jsdom lacks. */
function healthOf(url: string): Promise<{ leader: string | null } | undefined> {
  return new Promise((resolve) => {
    const fail = (): void => resolve(undefined);
    const request = get(`${url}/health/ready`, { agent: false, timeout: REPLY_MS }, (response) => {
      json(response).then((body) => (response.statusCode === 200 ? resolve(body as never) : fail()), fail);
    });
    request.on("error", fail).on("timeout", () => request.destroy());
  });
}
