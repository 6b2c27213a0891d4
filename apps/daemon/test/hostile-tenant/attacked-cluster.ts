import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { DaemonCluster } from "../daemons.ts";
import { hasEnded, measure, measuredEnv, takePauseMs } from "../measurements.ts";
import { HEAP_MIB, pairs, STATE_BYTES, sendAll, type Target } from "./attack.ts";
import { Attacker, get, type Ports, post, put, remove } from "./attacker.ts";
import type { TeamOrder, TeamReport } from "./second-team.ts";

/** A slow machine must not cause an election. The test limits the pauses of the nodes by their CPU time instead. */
const ELECTION_TIMEOUT_MS = 10_000;
const SERVERS = 3;

type Callers = Pick<Target, "stranger" | "impostor" | "reader" | "writer" | "admin">;

const rulesOf = (rights: readonly string[], prefix: string): string[] => rights.map((right) => `${right} ${prefix}*`);
const READING = ["kv:read", "service:read"];
const WRITING = [...READING, "kv:write", "service:write"];

/** What a watch of the cache holds of a server: two calls and a subscriber. */
const WATCH_BYTES = 5 * 1024;
/** More entries than the cache of the log keeps. */
const LOG_CACHE_ENTRIES = 1_100;

/** Three servers and a client node with small heaps and with tokens, and a second team that uses all of them. */
export class AttackedCluster implements Target {
  readonly stranger: Attacker;
  readonly impostor: Attacker;
  readonly reader: Attacker;
  readonly writer: Attacker;
  readonly admin: Attacker;
  readonly #failures = new Set<string>();
  readonly #daemons: DaemonCluster;
  readonly #team: ChildProcess;

  private constructor(daemons: DaemonCluster, callers: Callers, team: ChildProcess) {
    this.stranger = callers.stranger;
    this.impostor = callers.impostor;
    this.reader = callers.reader;
    this.writer = callers.writer;
    this.admin = callers.admin;
    this.#daemons = daemons;
    this.#team = team;
  }

  static async start(): Promise<AttackedCluster> {
    const consulPorts = await reservePorts(SERVERS);
    const dnsPorts = await reservePorts(SERVERS);
    const argsOf = (name: string): string[] => {
      const at = Number(name.slice("node".length)) - 1;
      const adapters = at < SERVERS ? [`--ConsulPort=${consulPorts[at]}`, `--DnsPort=${dnsPorts[at]}`] : [];
      return [`--LogPath=${name}-logs`, `--TimeoutMs=${ELECTION_TIMEOUT_MS}`, ...adapters];
    };
    // The attacker uses loopback, but stands for another machine.
    const Dns = { udpBytesMax: LIMITS.dnsUdpBytesMax };
    const config = { Dns, State: { bytesMax: STATE_BYTES } };
    const daemons = await DaemonCluster.start(SERVERS, argsOf, measuredEnv(HEAP_MIB), config);
    try {
      const client = await daemons.add({ Role: "client" });
      const leader = await daemons.leader();
      const apiPort = (at: number): number => daemons.slots[at]!.ports.api;
      const ports: Ports = {
        HTTP: apiPort(leader),
        "HTTP at a follower": apiPort((leader + 1) % SERVERS),
        "HTTP at the client node": apiPort(client),
        WebSocket: apiPort(leader),
        "WebSocket at the client node": apiPort(client),
        Consul: consulPorts[leader]!,
        DNS: dnsPorts[leader]!,
      };
      const { token, ...callers } = await createCallers(ports);
      const nodes = daemons.running.map((at) => ({
        name: at === leader ? "leader" : at === client ? "client-node" : `follower${at}`,
        url: daemons.url(at),
        ...(at !== client && { consulPort: consulPorts[at]!, dnsPort: dnsPorts[at]! }),
      }));
      return new AttackedCluster(daemons, callers, await startTeam({ token, nodes }));
    } catch (error) {
      await daemons.close();
      throw error;
    }
  }

  /** The last output of a node that has ended, if there is one. */
  get outputOfEnded(): string | undefined {
    return this.#daemons.slots
      .map(({ daemon }) => daemon!)
      .find(hasEnded)
      ?.output.slice(-3_000);
  }

  /** Runs a part of a test. @throws Error with the last output of a node that ends meanwhile, for which the part might wait forever. */
  async whileAlive(run: () => Promise<void>): Promise<void> {
    const done = new AbortController();
    const ends = this.#daemons.slots.map(async ({ daemon }) => {
      if (!hasEnded(daemon!)) await once(daemon!.process, "exit", done);
      throw new Error(`a node has ended: ${this.outputOfEnded}`);
    });
    await Promise.race([run(), ...ends]).finally(() => done.abort());
  }

  /** Closes the connections of the attackers, and ends all that they own. */
  async dismissAttackers(): Promise<void> {
    for (const attacker of [this.stranger, this.impostor, this.reader, this.writer]) attacker.leave();
    // Their last calls can still be under way.
    const accounts = ["shop", "ro", "anonymous"].map((name) => `dister_account_used{caller="${name}"`);
    const areEmpty = async (): Promise<boolean> => {
      const series = await this.#timeSeries();
      // The cache of the client node keeps their names, and one of the second team.
      return sumOf(series, accounts) <= Math.max(0, sumOf(series, ["dister_client_cache_watches"]) - 1) * WATCH_BYTES;
    };
    await until(areEmpty, () => "the accounts of the attackers are not empty");
    await this.admin.must(remove("/api/v1/owners/shop"));
  }

  readonly teamRound = async (): Promise<void> => {
    this.#team.send("report");
    for (const failure of await reportOf(this.#team)) this.#failures.add(failure);
  };

  /** Returns what went wrong for the second team since the last call. */
  takeFailures(): string[] {
    const failures = [...this.#failures];
    this.#failures.clear();
    return failures;
  }

  readonly metric = async (selector: string): Promise<number> => sumOf(await this.#timeSeries(), [selector]);

  /** The lines of the metrics of all nodes. */
  async #timeSeries(): Promise<string[]> {
    const headers = { authorization: `Bearer ${this.admin.token}` };
    const pages = this.#daemons.running.map(async (at) =>
      (await fetch(`${this.#daemons.url(at)}/metrics`, { headers })).text(),
    );
    return (await Promise.all(pages)).flatMap((page) => page.split("\n"));
  }

  readonly logOfLeader = (name: string): string => {
    const leader = this.#daemons.slots.find(({ ports }) => ports.api === this.admin.ports.HTTP)!;
    return readFileSync(join(this.#daemons.directory, `${leader.name}-logs`, `${name}.1.log`), "utf8");
  };

  /** The ports on which the leader listens for other nodes. */
  get leaderPorts(): DaemonCluster["slots"][number]["ports"] {
    return this.#daemons.slots.find(({ ports }) => ports.api === this.admin.ports.HTTP)!.ports;
  }

  async term(): Promise<number> {
    return (await this.admin.must<{ raft: { term: number } }>(get("/api/v1/cluster/status"))).raft.term;
  }

  /** Returns the longest pause of any node since the last call. @throws Error if one has ended. */
  async takePauseMs(): Promise<number> {
    return Math.max(...(await Promise.all(this.#daemons.slots.map(({ daemon }) => takePauseMs(daemon!)))));
  }

  /** Fills the history and the cache of the log, which retain the newest writes, with the same small ones each time. */
  async displaceWrites(): Promise<void> {
    await this.writer.must(post("/api/v1/batch/set-keys", pairs(LIMITS.changesRetainedMax)));
    await sendAll(() => this.writer.send(post("/api/v1/batch/set-keys", pairs(1)), "WebSocket"), {
      count: LOG_CACHE_ENTRIES,
    });
    await this.dismissAttackers();
    // It writes at every node, so all have applied the above.
    await this.teamRound();
  }

  /** Returns the live memory of each node. */
  heapsMiB(): Promise<number[]> {
    return Promise.all(this.#daemons.slots.map(async ({ daemon }) => (await measure(daemon!)).heapMiB));
  }

  async close(): Promise<void> {
    for (const attacker of [this.stranger, this.impostor, this.reader, this.writer, this.admin]) attacker.leave();
    this.#team.kill("SIGKILL");
    await this.#daemons.close();
  }
}

function sumOf(series: readonly string[], selectors: readonly string[]): number {
  return series
    .filter((line) => selectors.some((one) => line.startsWith(one)))
    .reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}

/** @returns the callers of attacks, and the token of the second team. */
async function createCallers(ports: Ports): Promise<Callers & { token: string }> {
  const stranger = new Attacker(ports);
  const admin = new Attacker(ports, (await stranger.must<{ secret: string }>(post("/api/v1/tokens/bootstrap"))).secret);
  const create = async (name: string, rules: readonly string[]): Promise<string> =>
    (await admin.must<{ secret: string }>(post("/api/v1/tokens", { name, rules }))).secret;
  await admin.must(put("/api/v1/roles/anonymous", { rules: ["service:read"] }));
  return {
    stranger,
    admin,
    impostor: new Attacker(ports, "invalid"),
    reader: new Attacker(ports, await create("ro", rulesOf(READING, "shop"))),
    writer: new Attacker(ports, await create("shop", [...rulesOf(WRITING, "shop"), "checks"])),
    token: await create("bank", rulesOf(WRITING, "bank")),
  };
}

async function startTeam(order: TeamOrder): Promise<ChildProcess> {
  const execArgv = ["--conditions=@dister/source", "--disable-warning=ExperimentalWarning"];
  const team = fork(new URL("second-team.ts", import.meta.url), [JSON.stringify(order)], { execArgv });
  await reportOf(team);
  return team;
}

async function reportOf(team: ChildProcess): Promise<TeamReport> {
  const done = new AbortController();
  const ended = once(team, "exit", done).then(() => Promise.reject(new Error("the second team has ended")));
  const [report] = await Promise.race([once(team, "message", done), ended]).finally(() => done.abort());
  return report as TeamReport;
}
