// What can happen to machines. An act rejects if it sees a broken promise.
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { between } from "../network/link.ts";
import { PORTS } from "../network/peer-network.ts";
import { waitFor } from "../wait-for.ts";
import type { CallerRequest } from "./caller.ts";
import type { Machine } from "./machine.ts";
import type { Site } from "./site.ts";

export interface Act {
  readonly name: string;
  run(site: Site): Promise<void>;
  /** Whether nothing could have saved a request that was open during `run`. All other requests must succeed. */
  excuses?(request: CallerRequest, caller: Machine): boolean;
}

/** With `ports`, a firewall blocks only the traffic between nodes, so callers at a server still reach the instances. */
export function cut(agents: readonly Machine[], what: "ports" | "all packets", ms: number): Act {
  let isTotal = what === "all packets";
  return {
    name: `cut of ${what} between the servers and ${agents.map(({ name }) => name).join(", ")} for ${ms} ms`,
    async run({ links, servers, network }) {
      isTotal ||= !network.canFilter;
      const [one, other] = [servers, agents].map((side) => side.map(({ position }) => position));
      const faults = isTotal ? [{ cut: true }] : [PORTS.raft, PORTS.repl].map((port) => ({ cut: true, port }));
      for (const fault of faults) links.add(between(one!, other!), fault);
      await sleep(ms);
      links.clear();
    },
    excuses: (_request, caller) => isTotal && caller.name.startsWith("server"),
  };
}

export function restart(agent: Machine, signal: "SIGTERM" | "SIGKILL", ms: number): Act {
  return {
    name: `restart of ${agent.name}, ${ms} ms after ${signal}`,
    async run() {
      await agent.stop(signal, ["node"]);
      await sleep(ms);
      await agent.startNode();
    },
    excuses: ({ way }, caller) => caller === agent && way === "dns",
  };
}

export function hang(agent: Machine, ms: number): Act {
  return {
    name: `${agent.name} hangs for ${ms} ms`,
    async run() {
      agent.signalNode("SIGSTOP");
      await sleep(ms);
      agent.signalNode("SIGCONT");
    },
    excuses: ({ way }, caller) => caller === agent && way === "dns",
  };
}

/** For the second agent, all of whose services have another instance. Its programs come back before its node does. */
export function drainAndReboot(agent: Machine): Act {
  return {
    name: `drain and reboot of ${agent.name}`,
    async run(site) {
      await site.admin("node", "drain", agent.name);
      await agent.stop("SIGKILL");
      await sleep(20_000);
      agent.startInstances();
      await sleep(5_000);
      await agent.startNode();
      await sleep(5_000);
      await site.settle(site.agents.filter((other) => other !== agent));
      await site.admin("node", "resume", agent.name);
    },
  };
}

export function newAddress(agent: Machine, lastByte: number): Act {
  return {
    name: `new address of ${agent.name}`,
    async run(site) {
      site.network.readdress(agent.position, lastByte);
      await site.settle();
      // Callers hear of it a little later, and have connections from or to the old address.
      await sleep(10_000);
    },
    excuses: ({ service }, caller) => caller === agent || agent.services.some(({ name }) => name === service),
  };
}

/** Starts a copy of an agent's directory. The library is left out: its ids contain the address, so a copy is just one more instance. */
export function clone(agent: Machine): Act {
  return {
    name: `clone of ${agent.name}`,
    async run(site) {
      const { spare } = site;
      for (const end of ["", "-run-2.log"]) rmSync(spare.dir + end, { recursive: true, force: true });
      // The directories `dister-*` contain the sockets of `dister run`.
      cpSync(agent.dir, spare.dir, { recursive: true, filter: (path) => !path.startsWith(join(agent.dir, "dister-")) });
      for (const path of ["dister.json", "node.pub"].map((file) => join(spare.dir, file))) {
        writeFileSync(path, readFileSync(path, "utf8").replaceAll(agent.dir, spare.dir));
      }
      spare.services = agent.services.filter(({ kind }) => kind !== "library");
      spare.spawnNode();
      spare.startInstances(agent.name);
      const isReported = await waitFor(() => spare.log("run-2").includes(`${agent.address} already runs`), 60_000);
      const hasTaken = async () => (await site.listed()).some((one) => one.endsWith(` ${spare.address}`));
      const isTaken = await waitFor(hasTaken, 20_000);
      await spare.stop("SIGTERM");
      if (isTaken) throw new Error("the clone has taken over an instance");
      if (!isReported) throw new Error("dister run on the clone does not say why it is not registered");
    },
  };
}
