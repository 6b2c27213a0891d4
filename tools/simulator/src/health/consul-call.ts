import { ConsulRelay } from "@dister/consul";
import type { AgentMachine } from "../machines/agent-machine.ts";

/** Calls the Consul API at the agent of a machine, and returns the body of the reply. */
export async function callConsul(
  { running }: AgentMachine,
  method: string,
  path: string,
  body: unknown = {},
): Promise<string> {
  const reply = await new ConsulRelay(running!.node.relay).handle({
    method,
    url: `/v1/${path}`,
    headers: {},
    caller: { secret: undefined, address: "127.0.0.1", channel: "loopback" },
    signal: new AbortController().signal,
    admit: () => undefined,
    hold: () => undefined,
    body: async () => Buffer.from(JSON.stringify(body)),
    turn: async () => undefined,
  });
  const text = reply.body instanceof Uint8Array ? Buffer.from(reply.body).toString() : [...reply.body].join("");
  if (reply.status !== 200) throw new Error(`${method} ${path} got ${reply.status}: ${text}`);
  return text;
}
