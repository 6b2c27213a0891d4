import "./suitable-node.mjs";
import { execFile, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { reservePorts } from "@dister/daemon/testing";
import { atExit } from "./at-exit.mjs";
import { until } from "./until.mjs";

const bin = (path) => fileURLToPath(new URL(`../apps/${path}`, import.meta.url));
const DISTERD = bin("daemon/bin/disterd.js");
const DISTER = bin("cli/bin/dister.js");

/** Nodes on loopback, each in its own `disterd` process, controlled by the `dister` command. */
export class Cluster {
  #folder = mkdtempSync(join(tmpdir(), "dister-life-"));
  #nodes = new Map();
  #output = [];

  constructor() {
    atExit(() => {
      for (const node of this.#nodes.values()) node.process?.kill("SIGKILL");
      rmSync(this.#folder, { recursive: true, force: true });
    });
  }

  /** Path of a temporary file. */
  path(name) {
    return join(this.#folder, name);
  }

  /** Configures a node. `role` is server, client, or monitor; `knows` has the names of the nodes in its Peers. */
  async add(name, { role = "server", minNode = 3, knows = [] }) {
    const [raft, repl, api] = await reservePorts(3);
    this.#nodes.set(name, { name, role, minNode, knows, ports: { raft, repl, api }, process: null });
  }

  /** Flags of `disterd` for a node. */
  flags(name) {
    const { ports, role, minNode, knows } = this.#nodes.get(name);
    const peers = knows.map((one) => `127.0.0.1:${this.#nodes.get(one).ports.raft}`);
    return [
      `--Name=${name}`,
      `--Role=${role}`,
      `--MinNode=${minNode}`,
      `--SavePath=${this.path(name)}`,
      `--LogPath=${this.path(`${name}-log`)}`,
      "--Ip=127.0.0.1",
      "--Listen=127.0.0.1",
      `--RaftPort=${ports.raft}`,
      `--ReplPort=${ports.repl}`,
      `--ApiPort=${ports.api}`,
      ...(peers.length === 0 ? [] : [`--Peers=${peers.join(",")}`]),
    ];
  }

  /** Starts `disterd`. */
  start(name) {
    const node = this.#nodes.get(name);
    node.process = spawn(process.execPath, [DISTERD, ...this.flags(name)], { stdio: ["ignore", "ignore", "inherit"] });
  }

  /** Stops a node and returns its exit code. */
  async stop(name, signal = "SIGTERM") {
    const node = this.#nodes.get(name);
    const child = node.process;
    node.process = null;
    if (child.exitCode !== null || child.signalCode !== null) return child.exitCode;
    const ended = new Promise((resolve) => child.once("exit", (code) => resolve(code)));
    child.kill(signal);
    return ended;
  }

  /** Deletes the data of a node. */
  wipe(name) {
    rmSync(this.path(name), { recursive: true });
  }

  hasData(name) {
    return existsSync(this.path(name));
  }

  /** Runs `dister --json …` and returns the parsed output. With the name null, no node is addressed. */
  async dister(name, ...args) {
    const { code, output } = await this.type(name, "--json", ...args);
    if (code !== 0) throw new Error(`dister ${args.join(" ")}: ${output}`);
    return JSON.parse(output);
  }

  /** Runs `dister …` and returns its exit code and output. */
  type(name, ...args) {
    const at = name === null ? [] : ["--api", this.url(name)];
    return new Promise((resolve, reject) => {
      execFile(process.execPath, [DISTER, ...at, ...args], (error, stdout, stderr) => {
        this.#output.push(stdout, stderr);
        if (error !== null && typeof error.code !== "number") reject(error);
        else resolve({ code: error?.code ?? 0, output: (stdout || stderr).trimEnd() });
      });
    });
  }

  /** Address of a node's API. */
  url(name) {
    return `http://127.0.0.1:${this.#nodes.get(name).ports.api}`;
  }

  /** Sends `GET` to a node's API and returns the HTTP status and the unparsed body. */
  async get(name, path) {
    const reply = await fetch(this.url(name) + path);
    const body = await reply.text();
    this.#output.push(body);
    return { status: reply.status, body };
  }

  /** All replies of nodes and outputs of commands so far. */
  output() {
    return this.#output.join("\n");
  }

  /** Contents of a node's log files. */
  log(name) {
    const folder = this.path(`${name}-log`);
    return readdirSync(folder)
      .map((file) => readFileSync(join(folder, file), "utf8"))
      .join("");
  }

  /** Members as a node sees them, by name. */
  async members(name) {
    const { members, raft } = (await this.dister(name, "status")).data;
    return new Map(members.map((member) => [member.name, { ...member, leads: member.id === raft?.leader }]));
  }

  /** Waits until exactly these nodes are members, as voters or as others, and returns the name of the leader. */
  settled(name, voters, others = []) {
    const wanted = new Set([...voters.map((one) => `${one} votes`), ...others.map((one) => `${one} stores`)]);
    return until(`members ${[...wanted].join(", ")}`, async () => {
      const members = await this.members(name);
      const found = [...members.values()].map((one) => `${one.name} ${one.voter ? "votes" : "stores"}`);
      if (found.length !== wanted.size || !found.every((one) => wanted.has(one))) return false;
      return [...members.values()].find((member) => member.leads)?.name;
    });
  }

  /** Stops all nodes and removes their files. */
  async end() {
    const running = [...this.#nodes.values()].filter((node) => node.process !== null);
    const codes = await Promise.all(running.map(({ name }) => this.stop(name)));
    rmSync(this.#folder, { recursive: true, force: true });
    return codes;
  }
}
