import { until } from "@dister/testing/internal";
import type { NodeView } from "@dister/types/internal";
import { api, type DaemonCluster, itemsOf } from "../../../../apps/daemon/test/daemons.ts";
import { DISTER, start } from "../programs.ts";

/** Types `dister` commands at the nodes of a cluster, as a person would. Nodes are named by their numbers. */
export class Operator {
  /** Everything that commands have printed and nodes have replied so far. */
  transcript = "";
  readonly #cluster: DaemonCluster;

  constructor(cluster: DaemonCluster) {
    this.#cluster = cluster;
  }

  /** Runs a command at a node, or without a node for `null`. Returns its exit code and output. */
  async type(node: number | null, ...args: string[]): Promise<{ code: number | null; output: string }> {
    const at = node === null ? [] : ["--api", this.#cluster.url(node), "--timeout", "5m"];
    const { code, stdout, stderr } = await start([...DISTER, ...at, ...args]).ended;
    this.transcript += stdout + stderr;
    return { code, output: (stdout || stderr).trimEnd() };
  }

  /** Runs a command with `--json`, and returns its data. @throws Error if the command fails. */
  async data<T = unknown>(node: number | null, ...args: string[]): Promise<T> {
    const { code, output } = await this.type(node, "--json", ...args);
    if (code !== 0) throw new Error(`dister ${args.join(" ")}: ${output}`);
    return JSON.parse(output).data;
  }

  /** Sends a GET to a node, and returns the status and the text of the reply. */
  async get(node: number, path: string): Promise<{ status: number; body: string }> {
    const reply = await fetch(this.#cluster.url(node) + path);
    const body = await reply.text();
    this.transcript += body;
    return { status: reply.status, body };
  }

  /** The members and the id of the leader, as a node sees them. No members while the node has no answer. */
  async status(node: number): Promise<{ members: NodeView[]; raft?: { leader: string | null }; cluster?: string }> {
    const { output, code } = await this.type(node, "--json", "status");
    const data = code === 0 || code === 13 ? JSON.parse(output).data : undefined;
    // A restored cluster misses the machines of its backup.
    // Two servers have no spare voter.
    const isExpected = ({ type }: { type: string }) => ["machineAway", "machineStopped", "noSpareVoter"].includes(type);
    const isWell = code === 0 || data?.nodeProblems.every(isExpected);
    return isWell ? data : { members: [] };
  }

  /** The members as the API of a node lists them. None while the node has no answer. */
  async members(node: number): Promise<NodeView[]> {
    return itemsOf(await api(this.#cluster.url(node), "GET", "/api/v1/members"));
  }

  /** Waits until a node sees exactly these voters and these members without a vote. Returns the leader. */
  async settled(node: number, voters: readonly number[], others: readonly number[] = []): Promise<number> {
    const numberOf = ({ name }: NodeView): number => this.#cluster.slots.findIndex((slot) => slot.name === name);
    const text = (numbers: readonly number[]): string => numbers.toSorted((a, b) => a - b).join();
    const isSettled = (members: readonly NodeView[]): boolean => {
      const having = (isVoter: boolean) => text(members.filter(({ voter }) => voter === isVoter).map(numberOf));
      return having(true) === text(voters) && having(false) === text(others);
    };
    const leader = await until(
      async () => {
        // A request is much cheaper than the start of a command.
        if (!isSettled(await this.members(node))) return false;
        const { members, raft } = await this.status(node);
        return isSettled(members) && members.find(({ id }) => id === raft?.leader);
      },
      `the voters ${text(voters)}, and the other members ${text(others)}`,
    );
    return numberOf(leader);
  }
}
