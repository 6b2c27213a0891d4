import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { readlinkSync } from "node:fs";
import { isInSandbox } from "../sandbox.ts";
import { waitFor } from "../wait-for.ts";
import { dropFilter } from "./drop-filter.ts";
import type { Direction, Links } from "./link.ts";
import { type NetworkParts, type PeerNetwork, PORTS } from "./peer-network.ts";

const BRIDGE = "chaos0";
const SUBNET = "10.66.0";
/** An unused hardware address: packets to it are lost silently, as on a broken wire. */
const NOWHERE = "02:66:00:00:ff:ff";
const CREATED_MS = 5_000;

/**
 * Each node has its own network namespace, connected by a bridge in the namespace of the run. A wrong hardware address of the
 * receiver cuts a directed link: real packets are lost, TCP retransmits, and connections stay half open. Filters on the
 * bridge drop packets by port and size.
 */
export class NamespaceNetwork implements PeerNetwork {
  readonly isProxy = false;
  readonly canFilter: boolean;
  /** The address of the run itself. */
  readonly bridgeAddress = `${SUBNET}.254`;
  readonly #links: Links;
  /** Idle processes that keep the namespaces open. */
  readonly #keepers: readonly ChildProcess[];
  readonly #addresses: string[];
  readonly #cut = new Set<string>();
  /** The current filter of each link that has had one. */
  readonly #filters = new Map<string, string>();
  readonly #unsubscribe: () => void;

  private constructor(links: Links, keepers: readonly ChildProcess[]) {
    this.#links = links;
    this.#keepers = keepers;
    this.#addresses = keepers.map((_, position) => `${SUBNET}.${position + 1}`);
    this.canFilter = enableFilters(keepers.length);
    this.#unsubscribe = links.onChange(() => this.#update());
  }

  static async open({ size, links }: Pick<NetworkParts, "size" | "links">): Promise<NamespaceNetwork> {
    if (!isInSandbox()) throw new Error("this machine allows no namespaces: use --network proxy");
    const keepers = Array.from({ length: size }, () => spawn("unshare", ["--net", "sleep", "infinity"]));
    const own = readlinkSync("/proc/self/ns/net");
    const areCreated = (): boolean => keepers.every(({ pid }) => readlinkSync(`/proc/${pid}/ns/net`) !== own);
    if (!(await waitFor(areCreated, CREATED_MS))) {
      throw new Error("cannot create network namespaces: use --network proxy");
    }
    batch(
      ["ip"],
      [
        "link set lo up",
        `link add ${BRIDGE} type bridge`,
        `addr add ${SUBNET}.254/24 dev ${BRIDGE}`,
        `link set ${BRIDGE} up`,
        ...keepers.flatMap(({ pid }, i) => [
          `link add port${i} type veth peer name eth0 netns ${pid}`,
          `link set port${i} master ${BRIDGE} up`,
        ]),
      ],
    );
    const network = new NamespaceNetwork(links, keepers);
    for (const position of keepers.keys()) {
      network.#ipOf(position, [
        "link set lo up",
        `link set eth0 address ${hardwareOf(position)}`,
        `addr add ${network.real(position)}/24 dev eth0`,
        "link set eth0 up",
        ...[...keepers.keys()]
          .filter((other) => other !== position)
          .map((other) => neighbour(network.real(other), hardwareOf(other))),
      ]);
    }
    return network;
  }

  advertised(position: number): string {
    return this.#addresses[position]!;
  }

  real(position: number): string {
    return this.#addresses[position]!;
  }

  /** Changes the address of a node within its network, as a new DHCP lease does. Its links must not be cut. */
  readdress(position: number, lastByte: number): void {
    const old = this.#addresses[position]!;
    const host = `${SUBNET}.${lastByte}`;
    this.#addresses[position] = host;
    this.#ipOf(position, [`addr del ${old}/24 dev eth0`, `addr add ${host}/24 dev eth0`]);
    for (const other of this.#keepers.keys()) {
      if (other === position) continue;
      this.#ipOf(other, [`neigh del ${old} dev eth0`, neighbour(host, hardwareOf(position))]);
      // The kernel removes the neighbors together with the address.
      this.#ipOf(position, [neighbour(this.real(other), hardwareOf(other))]);
    }
  }

  /** Takes the address of a node away, as before its first DHCP lease, until the returned function is called. */
  withholdAddress(position: number): () => void {
    const address = `${this.real(position)}/24 dev eth0`;
    this.#ipOf(position, [`addr del ${address}`]);
    const others = [...this.#keepers.keys()].filter((other) => other !== position);
    return () =>
      this.#ipOf(position, [
        `addr add ${address}`,
        ...others.map((other) => neighbour(this.real(other), hardwareOf(other))),
      ]);
  }

  /** Moves a node into another network on the same bridge, such as `10.77.0.1/22`. The run can then neither reach it nor cut its links. */
  replaceAddress(position: number, withPrefix: string): void {
    this.#ipOf(position, [`addr del ${this.real(position)}/24 dev eth0`, `addr add ${withPrefix} dev eth0`]);
  }

  /** Gives a node a further address, such as `10.77.0.1/22`. */
  addAddress(position: number, withPrefix: string): void {
    this.#ipOf(position, [`addr add ${withPrefix} dev eth0`]);
  }

  commandBefore(position: number): readonly string[] {
    return ["nsenter", `--net=/proc/${this.#keepers[position]!.pid}/ns/net`, "--"];
  }

  reset(): number {
    return 0;
  }

  close(): Promise<void> {
    this.#unsubscribe();
    for (const keeper of this.#keepers) keeper.kill("SIGKILL");
    batch(["ip"], [`link del ${BRIDGE}`]);
    return Promise.resolve();
  }

  /** Applies the current state of the links to the namespaces. */
  #update(): void {
    if (this.canFilter) this.#updateFilters();
    for (const from of this.#keepers.keys()) {
      const lines: string[] = [];
      for (const to of this.#keepers.keys()) {
        const name = `${from} ${to}`;
        const isCut = from !== to && this.#links.state({ from, to }).cut;
        if (isCut === this.#cut.has(name)) continue;
        if (isCut) this.#cut.add(name);
        else this.#cut.delete(name);
        lines.push(neighbour(this.real(to), isCut ? NOWHERE : hardwareOf(to)));
      }
      if (lines.length > 0) this.#ipOf(from, lines);
    }
  }

  #updateFilters(): void {
    const lines: string[] = [];
    for (const from of this.#keepers.keys()) {
      for (const to of this.#keepers.keys()) {
        const { cut, packetBytesMax } = this.#links.state({ from, to });
        const ports = [PORTS.raft, PORTS.repl].filter((port) => !cut && this.#links.state({ from, to }, port).cut);
        const name = `${from} ${to}`;
        if (ports.length === 0 && packetBytesMax === Number.POSITIVE_INFINITY && !this.#filters.has(name)) continue;
        const filter = dropFilter({ address: this.real(to), ports, packetBytesMax });
        if (filter !== this.#filters.get(name)) lines.push(filterCommand({ from, to }, filter));
        this.#filters.set(name, filter);
      }
    }
    if (lines.length > 0) batch(["tc"], lines);
  }

  #ipOf(position: number, lines: readonly string[]): void {
    batch([...this.commandBefore(position), "ip"], lines);
  }
}

function hardwareOf(position: number): string {
  return `02:66:00:00:00:${String(position + 1).padStart(2, "0")}`;
}

function neighbour(address: string, hardware: string): string {
  return `neigh replace ${address} lladdr ${hardware} dev eth0 nud permanent`;
}

/** Returns false if `tc` is missing, or the kernel has no BPF classifier. */
function enableFilters(size: number): boolean {
  const queues = Array.from({ length: size }, (_, position) => `qdisc add dev port${position} clsact`);
  const dropsNothing = dropFilter({ address: `${SUBNET}.0`, ports: [], packetBytesMax: Number.POSITIVE_INFINITY });
  try {
    batch(["tc"], [...queues, filterCommand({ from: 0, to: 0 }, dropsNothing)]);
    return true;
  } catch {
    return false;
  }
}

/** The filter is on the bridge: in the namespace of the sender, the kernel would report the loss to TCP. */
function filterCommand({ from, to }: Direction, filter: string): string {
  return `filter replace dev port${from} ingress protocol ip pref ${to + 1} handle 1 bpf da bytecode "${filter}"`;
}

function batch(program: readonly string[], lines: readonly string[]): void {
  const [command, ...args] = [...program, "-batch", "-"];
  execFileSync(command!, args, { input: `${lines.join("\n")}\n`, stdio: ["pipe", "ignore", "pipe"] });
}
