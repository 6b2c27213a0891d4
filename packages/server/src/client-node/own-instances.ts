import { isDisterError, type ServiceSpec } from "@dister/types";
import type { InstanceConfig, OperationName } from "@dister/types/internal";
import { isOwnMachine } from "@dister/types/internal/addresses";
import { operationNamed } from "@dister/types/internal/api";
import type { HostNetwork } from "../cluster/discovery/host-network.ts";
import type { Self } from "../cluster/identity/self.ts";
import type { Call } from "../dispatch/call.ts";
import { fingerprintOf } from "../dispatch/fingerprint.ts";
import { decodeBody } from "../dispatch/input.ts";
import type { Agent } from "../features/agents/agent.ts";
import { checkedLoopback } from "../features/health/loopback-checks.ts";

const REFUSALS = ["DISTER_ERR_FORBIDDEN", "DISTER_ERR_CONFLICT"] as const;

/** The operations that register instances. Each function turns the parsed services back into the body of its operation. */
const REGISTRATIONS: Partial<Record<OperationName, (services: readonly ServiceSpec[]) => unknown>> = {
  "service.setMany": (services) => services,
  "service.set": ([service]) => service,
  "instance.set": ([service]) => service!.instances[0],
};

interface OwnInstancesParts {
  readonly agent: Pick<Agent, "join">;
  readonly self: Pick<Self, "info">;
  readonly network: Pick<HostNetwork, "interfaces">;
  readonly loopbackNames: readonly string[];
}

/**
 * Returns the request body to forward to a server. In a registration, each instance on this machine is assigned to this node's
 * agent, unless the instance already names an agent or a member. If the cluster refuses the agent, the body stays unchanged, and
 * the servers check the instances.
 * @throws DisterError `DISTER_ERR_INVALID`, and as {@link Agent.join} while no server answers.
 */
export async function withOwnAgent(
  { agent, self, network, loopbackNames }: OwnInstancesParts,
  call: Call,
  sent: unknown,
): Promise<unknown> {
  const { operation } = call.request;
  if (operation === "machine.leave") await assertNoCopy(agent);
  const asBody = REGISTRATIONS[operation];
  if (asBody === undefined) return sent;
  const { query, body } = operationNamed(operation);
  const { limits, parse } = body!;
  await call.turn();
  const decoded = decodeBody(sent, limits);
  await call.turn();
  const parameters = query.parse(call.request.query);
  const services = parse(decoded, parameters) as readonly ServiceSpec[];
  await call.turn();
  const addresses = new Set([self.info().ip, ...network.interfaces().map(({ address }) => address)]);
  const isOwn = (instance: InstanceConfig): boolean => {
    if ((instance.agent ?? instance.member) !== undefined) return false;
    const host = instance.local ?? instance.host;
    return (
      (host !== undefined && (addresses.has(host) || isOwnMachine(host))) ||
      checkedLoopback(instance, loopbackNames) !== undefined
    );
  };
  if (!services.some((service) => service.instances.some(isOwn))) return sent;
  try {
    const id = await agent.join();
    // A retry can reach a server by another way, so the server must compare what the caller has sent.
    if (call.requestId !== undefined) call.fingerprint = fingerprintOf(operation, parameters, decoded);
    await call.turn();
    return asBody(
      services.map((service) => ({
        ...service,
        instances: service.instances.map((instance) => (isOwn(instance) ? { ...instance, agent: id } : instance)),
      })),
    );
  } catch (error) {
    if (REFUSALS.some((code) => isDisterError(error, code))) return sent;
    throw error;
  }
}

/**
 * Throws if this machine is a clone of another machine. A clone has the token of the original, so leaving would remove the
 * original.
 */
async function assertNoCopy(agent: OwnInstancesParts["agent"]): Promise<void> {
  try {
    await agent.join();
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_FORBIDDEN")) throw error;
  }
}
