import type { HelloAddress } from "@dister/server";
import { newToken, type ServiceFiles } from "@dister/server/internal";
import { type Command, ROLE } from "@dister/types";
import { ANONYMOUS, DEFAULT_PORTS, nodeTokenName, type RoleName, type Token } from "@dister/types/internal";
import { parseOrThrow, ServiceSpecSchema } from "@dister/types/internal/schemas";
import type { GroupConfig, GroupMachine } from "../bootstrap/group-machine.ts";
import { GroupNetwork } from "../bootstrap/group-network.ts";
import type { Random } from "../simulation/random.ts";
import type { Simulation } from "../simulation/simulation.ts";
import { Violation } from "../simulation/violation.ts";

/** Each machine has a service file with one instance of this service. */
export const SERVICE = "web";
/** The longest wait for anything. It covers the minute after which a voter is gone, and the rest and a round of the scan. */
const PATIENCE_MS = 150_000;
const LOOK_MS = 250;

/** The ways in which a new node finds its cluster. */
export const JOIN_METHODS = ["Peers", "Scan", "an invitation"] as const;

/** A machine that an operator sets up. */
export interface NewMachine {
  readonly role: RoleName;
  readonly name: string;
  readonly address: string;
  readonly joinsBy: (typeof JOIN_METHODS)[number];
}

/** The machines that an operator counts on, and the single actions that the operator takes on them. */
export class Fleet {
  readonly network: GroupNetwork;
  /** The machines that should be in the cluster, each with the name that it should have there. */
  readonly names = new Map<GroupMachine, string>();
  /** The machines that should be drained. */
  readonly drained = new Set<GroupMachine>();
  /** The `MinNode` of the servers that are configured by hand. */
  minNode: number | undefined;
  readonly #simulation: Simulation;
  readonly #random: Random;
  /** The token of the agents that are configured by hand. */
  readonly #agents: ReturnType<typeof newToken>;
  #nameCount = 0;

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
    this.#random = simulation.random("fleet");
    this.network = new GroupNetwork(simulation, this.#random);
    this.#agents = newToken(this.#random, {
      name: "agents",
      rules: ["agent", "service:write"],
      roles: [],
      expiresMs: 0,
    });
  }

  get machines(): GroupMachine[] {
    return [...this.names.keys()];
  }

  withRole(role: RoleName): GroupMachine[] {
    return this.machines.filter(({ config }) => config.role === role);
  }

  /** The addresses that the servers have now. */
  get peers(): HelloAddress[] {
    return this.withRole("server").map(({ address }) => ({ host: address!, raftPort: DEFAULT_PORTS.raft }));
  }

  newName(): string {
    return `n${++this.#nameCount}`;
  }

  /** Configures a machine with an empty disk, but does not start it. */
  async install({ role, name, address, joinsBy }: NewMachine): Promise<GroupMachine> {
    const isInvited = joinsBy === "an invitation";
    const scan = joinsBy === "Scan";
    const clientToken = role === "client" ? this.#agents.secret : undefined;
    const token = isInvited ? await this.#invite(name, role) : clientToken;
    const config: GroupConfig = {
      role,
      name,
      scan,
      isInvited,
      ip: this.#random.chance(0.5) ? address : "",
      minNode: isInvited ? 3 : this.minNode,
      peers: scan ? [] : this.peers,
      agent: { token, directory: { isSet: true, read: async () => serviceFile } },
    };
    const machine = this.network.add(config, address);
    this.names.set(machine, name);
    return machine;
  }

  /** Turns access control on, which invitations need. The operator keeps all rights without a token. */
  async createTokens(): Promise<void> {
    await this.#write({ type: "roleSet", role: { name: ANONYMOUS, rules: ["operate", "kv:write", "service:write"] } });
    await this.#write({ type: "tokenAdd", token: newToken(this.#random).token, isFirst: true });
    await this.#addToken(this.#agents.token);
  }

  /** Stops a machine with SIGTERM, with SIGKILL, or by cutting its power. */
  async stop(machine: GroupMachine): Promise<void> {
    const way = this.#random.pick(["SIGTERM", "SIGKILL", "power"]);
    if (way === "SIGTERM") await Promise.race([machine.running!.node.stop(), this.wait(10_000)]);
    if (way === "power") this.network.powerOff(machine);
    machine.kill();
  }

  /** Waits until `/health/ready` of a machine succeeds, or fails with a message that matches `advice`. Returns true if it is ready. */
  async untilReady(machine: GroupMachine, advice?: RegExp): Promise<boolean> {
    let isReady = false;
    const rule = machine.config.role === "client" ? "clients-find-their-cluster" : "members-become-ready";
    await this.until(rule, async () => {
      const { status, detail = "" } = await machine.call("node.ready");
      isReady = status === 200;
      return isReady || advice?.test(detail) ? undefined : `${machine.config.name} is not ready: ${detail}`;
    });
    return isReady;
  }

  /** Sends a request to a running server, and repeats it after a temporary error. Returns its status. */
  async request(...request: Parameters<GroupMachine["call"]>): Promise<number> {
    let status = 0;
    await this.until("commands-succeed", async () => {
      const reply = await this.#anyServer().call(...request);
      status = reply.status;
      return [200, 400, 404].includes(status) ? undefined : `${request[0]} fails: ${reply.detail}`;
    });
    return status;
  }

  /** Waits until `whatIsWrong` returns undefined. @throws Violation of `rule` if that takes too long. */
  async until(rule: string, whatIsWrong: () => string | undefined | Promise<string | undefined>): Promise<void> {
    const endMs = this.#simulation.nowMs + PATIENCE_MS;
    for (let wrong = await whatIsWrong(); wrong !== undefined; wrong = await whatIsWrong()) {
      if (this.#simulation.nowMs > endMs) throw new Violation(rule, wrong);
      await this.wait(LOOK_MS);
    }
  }

  wait(delayMs: number): Promise<void> {
    return this.#simulation.sleep(delayMs, "operator");
  }

  /** Stores the token that a node gets for its invitation, and returns its secret. Certificates are not simulated. */
  async #invite(name: string, role: RoleName): Promise<string> {
    const { token, secret } = newToken(this.#random, {
      name: nodeTokenName(name),
      rules: [`agent ${name}`, `service:write ${SERVICE}`],
      roles: [],
      expiresMs: 0,
      node: { role: ROLE[role], joinedMs: 1 },
    });
    await this.#addToken(token);
    return secret;
  }

  #addToken(token: Token): Promise<void> {
    return this.#write({ type: "tokenAdd", token, isFirst: false });
  }

  #write(command: Command): Promise<void> {
    return this.until("commands-succeed", () =>
      this.#anyServer()
        .member!.write(command)
        .then(
          () => undefined,
          (error: Error) => `${command.type} fails: ${error.message}`,
        ),
    );
  }

  #anyServer(): GroupMachine {
    return this.#random.pick(this.withRole("server").filter(({ running }) => running !== undefined));
  }
}

const serviceFile: ServiceFiles = ({ name, address }) => {
  const instance = {
    id: `${SERVICE}@${name}`,
    host: address,
    port: 80,
    checks: [],
    machine: name,
  };
  const service = parseOrThrow(ServiceSpecSchema, { name: SERVICE, instances: [instance] }, "service");
  return { instances: [{ files: ["web.json"], service }], errors: new Map(), omitted: new Map() };
};
