// `consul reload`, `consul leave`, and `consul force-leave`. For a client node, a server only checks the rights and changes the
// catalog; `ConsulRelay` then acts on the daemon.

import { isAway } from "@dister/model/services";
import { commandLine } from "@dister/model/text";
import { type Backend, machineNeeds } from "@dister/types/internal";
import { isLoopback } from "@dister/types/internal/addresses";
import { ConsulError } from "../base/errors.ts";
import type { ConsulCall } from "../calls/call.ts";
import { EMPTY, type RouteParts, type Routes } from "../calls/route.ts";

/**
 * After `consul leave` has removed a machine's instances, the longest time to wait until the programs that call those instances
 * have acknowledged the removal. It is shorter than `TimeoutStopSec` in the systemd unit of the node.
 */
export const LEAVE_WAIT_MS = 10_000;

/** The process that serves the Consul API. */
export interface Daemon {
  /** Reloads the daemon, as SIGHUP does. */
  reload(): void;
  /** Stops the agent so that it cannot join again, runs `remove`, and then stops the node, also if `remove` has failed. */
  leave<T>(remove: () => Promise<T>): Promise<T>;
}

export function daemonRoutes({ backend, catalog }: RouteParts, daemon: Daemon): Routes {
  return {
    "PUT agent/reload": async ({ access, node }) => {
      await access.require(machineNeeds(node().name));
      if (node().member !== undefined) daemon.reload();
      return EMPTY;
    },
    "PUT agent/leave": async (call) => {
      await backend.sync("linearizable");
      const { name, member } = call.node();
      // A remote caller needs `operate`. A token with an unrestricted `agent` right can be on every machine, and must not stop
      // servers from there.
      const isRemote = member !== undefined && !isLoopback(call.address);
      await call.access.require(isRemote ? [{ right: "operate" }] : machineNeeds(name));
      if (member !== undefined) await daemon.leave(() => removeOwnMachine(backend, call));
      else if (call.query.has("agent-stopped")) await removeOwnMachine(backend, call);
      return EMPTY;
    },
    "PUT agent/force-leave/": async ({ access, name }) => {
      await backend.sync("linearizable");
      await access.require(machineNeeds(name));
      const { member, machine } = catalog.nodes.get(name) ?? {};
      if (member !== undefined)
        throw new ConsulError(400, `${name} is a member. Remove it with: ${commandLine("node rm", name)}`);
      if (machine?.agent === undefined) throw new ConsulError(404, `No node found with name '${name}'`);
      // As in Consul, an agent that is alive stays.
      if (isAway(machine)) await access.write({ type: "machineDelete", name });
      return EMPTY;
    },
  };
}

/**
 * Removes the machine of the agent, and waits for the callers of its instances. The removal itself takes the instances out of
 * use, so no drain is stored that a crash could leave behind. A machine that an operator has drained keeps its record, because
 * that drain must outlast a restart.
 */
async function removeOwnMachine(backend: Backend, { access, node }: ConsulCall): Promise<void> {
  const { name, machine } = node();
  if (machine?.agent === undefined) return;
  const instances = backend.state.instancesOfAgent(machine.agent);
  const { logId } = await access.write(
    machine.mode === "active" ? { type: "machineDelete", name } : { type: "instanceDelete", instances },
  );
  await backend.waitForCallers({ logId, instances }, LEAVE_WAIT_MS);
}
