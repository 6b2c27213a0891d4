// Whole client nodes, with their files, ports, and probes. Their machines reach them over HTTP and DNS.

import { spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { Agent, request } from "node:http";
import { createServer } from "node:net";
import { text } from "node:stream/consumers";
import { ROUTES } from "@dister/types/internal";
import { createNode } from "../../../../apps/daemon/src/index.ts";
import { daemonArguments } from "./daemon-arguments.ts";
import { configOf, tokenOf } from "./join.ts";
import type { LocalNode } from "./local-node.ts";
import { type MachinePlan, PORTS } from "./plan.ts";

const ANSWER_MS = 10_000;
/** A blocking query waits for five minutes by default, and a little longer at random. */
const CONSUL_ANSWER_MS = 360_000;
const agent = new Agent({ keepAlive: true });

/** Runs the node in this process. */
export async function startWholeNode(plan: MachinePlan): Promise<LocalNode> {
  await startProgram(plan);
  await createNode(configOf(plan));
  return overSockets(plan);
}

/** Runs the node as `disterd`, which ends with this process because of the channel between them. */
export async function startDaemon(plan: MachinePlan, root: string): Promise<LocalNode> {
  await startProgram(plan);
  const args = daemonArguments(root, plan);
  const { pid } = spawn(process.execPath, args, { stdio: ["ignore", "ignore", "ignore", "ipc"], env: {} });
  return { ...overSockets(plan), pid };
}

/** Opens the port that the checks of the machine's instances connect to. */
async function startProgram({ address }: MachinePlan): Promise<void> {
  const server = createServer((socket) => socket.on("error", () => {}).resume());
  await once(server.listen(PORTS.program, address), "listening");
}

function overSockets(plan: MachinePlan): LocalNode {
  const headers = { authorization: `Bearer ${tokenOf(plan)}`, "content-type": "application/json" };
  const send = async (port: number, route: string, body?: unknown) => {
    const [method, path] = route.split(" ");
    const signal = AbortSignal.timeout(port === PORTS.consul ? CONSUL_ANSWER_MS : ANSWER_MS);
    const sent = request({ host: plan.address, port, method, path, headers, agent, signal }).on("error", () => {});
    const [response] = await once(sent.end(JSON.stringify(body)), "response");
    return { status: response.statusCode as number, headers: response.headers, text: await text(response) };
  };
  return {
    isReady: async () => (await send(PORTS.api, "GET /health/ready").catch(() => undefined))?.status === 200,
    async call(operation, parameters, body) {
      const query = new URLSearchParams(parameters);
      const route = ROUTES[operation].route.replaceAll(/\{(\w+)\}/g, (_whole, name: string) => {
        query.delete(name);
        return encodeURIComponent(parameters[name]!);
      });
      const reply = await send(PORTS.api, `${route}?${query.toString()}`, body);
      const isStale = reply.headers["x-dister-stale"] !== undefined;
      return { status: reply.status, data: JSON.parse(reply.text || "null"), isStale };
    },
    resolve: (query) => exchange(query, plan.address),
    async consul(route, body) {
      const reply = await send(PORTS.consul, route, body);
      return { status: reply.status, text: reply.text, index: Number(reply.headers["x-consul-index"]) };
    },
  };
}

async function exchange(query: Buffer, address: string): Promise<Buffer> {
  const socket = createSocket("udp4");
  try {
    socket.bind(0, address).send(query, PORTS.dns, address);
    const [reply] = await once(socket, "message", { signal: AbortSignal.timeout(ANSWER_MS) });
    return reply;
  } finally {
    socket.close();
  }
}
