// `consul reload`, `consul leave`, `consul force-leave`, and `consul acl set-agent-token`. For a client node, a server only checks
// the request and changes the catalog; `ConsulRelay` then acts on the daemon.

import { isAway } from "@dister/model/services";
import { commandLine } from "@dister/model/text";
import { isDisterError } from "@dister/types";
import { type Backend, machineNeeds } from "@dister/types/internal";
import { isLoopback } from "@dister/types/internal/addresses";
import { ConsulError, unsupported } from "../base/errors.ts";
import type { Fields } from "../base/fields.ts";
import type { ConsulCall } from "../calls/call.ts";
import { agentWrite, orPolicy } from "../calls/policy-needs.ts";
import { EMPTY, type RouteParts, type Routes } from "../calls/route.ts";

/**
 * After `consul leave` has removed a machine's instances, the longest time to wait until the programs that call those instances
 * have acknowledged the removal. It is shorter than `TimeoutStopSec` in the systemd unit of the node.
 */
export const LEAVE_WAIT_MS = 10_000;

/** The names of the default token in `agent/token/`. The second is that of Consul before 1.4.3. */
const DEFAULT_TOKEN_NAMES = ["default", "acl_token"];

/** The process that serves the Consul API. */
export interface Daemon {
  /** Reloads the daemon, as SIGHUP does. */
  reload(): void;
  /** Replaces the default token of the node, and resolves when that survives a restart. An empty secret removes the token. */
  setDefaultToken(secret: string): Promise<void>;
  /** Stops the agent so that it cannot join again, runs `remove`, and then stops the node, also if `remove` has failed. */
  leave<T>(remove: () => Promise<T>): Promise<T>;
}

export function daemonRoutes({ backend, catalog }: RouteParts, daemon: Daemon): Routes {
  return {
    "PUT agent/reload": async ({ access, node }) => {
      await access.require(orPolicy(machineNeeds(node().name), agentWrite(node().name)));
      if (node().member !== undefined) daemon.reload();
      return EMPTY;
    },
    "PUT agent/token/": async (call) => {
      // The caller may have created the token a moment ago, at another node.
      await backend.sync("linearizable");
      await call.access.require([{ right: "admin" }, { right: "policy", ...agentWrite(call.node().name) }]);
      if (!DEFAULT_TOKEN_NAMES.includes(call.name)) {
        const instead = "only the token default can be set. The node's own token is in Agent.tokenFile";
        throw unsupported(`The agent token ${JSON.stringify(call.name.slice(0, 100))}`, instead);
      }
      const secret = givenToken(await call.fields());
      if (secret !== "") await assertUsableAsDefault(backend, { secret, address: call.address });
      if (!call.isRelayed) await daemon.setDefaultToken(secret);
      return EMPTY;
    },
    "PUT agent/leave": async (call) => {
      await backend.sync("linearizable");
      const { name, member } = call.node();
      // A remote caller needs `operate`. A token with an unrestricted `agent` right can be on every machine, and must not stop
      // servers from there.
      const isRemote = member !== undefined && !isLoopback(call.address);
      await call.access.require(orPolicy(isRemote ? [{ right: "operate" }] : machineNeeds(name), agentWrite(name)));
      if (member !== undefined) await daemon.leave(() => removeOwnMachine(backend, call));
      else if (call.query.has("agent-stopped")) await removeOwnMachine(backend, call);
      return EMPTY;
    },
    "PUT agent/force-leave/": async ({ access, name }) => {
      await backend.sync("linearizable");
      await access.require(orPolicy(machineNeeds(name), { resource: "operator", access: "write", name: "" }));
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

/** Returns the secret in the body of `agent/token/`. Other fields are refused, so that a misspelled one removes no token. */
export function givenToken(fields: Fields): string {
  const other = fields.otherThan(["Token"]);
  if (other !== undefined) throw unsupported(`The field ${other.slice(0, 100)}`, "the body has only Token");
  return fields.text("Token") ?? "";
}

async function assertUsableAsDefault(backend: Backend, caller: { secret: string; address: string }): Promise<void> {
  const refusal = (reason: string) => new ConsulError(400, `The default token was not changed: ${reason}`);
  const access = backend.open({ ...caller, channel: "loopback" }, "");
  try {
    if ((await access.identify()) === undefined) throw refusal("this cluster has no tokens");
  } catch (error) {
    throw isDisterError(error, "DISTER_ERR_TOKEN") ? refusal(error.message) : error;
  }
  if (access.allows({ right: "admin" }))
    throw refusal("the new token has the right admin, which every program of the machine would get");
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
