import { type Command, DisterError, type Member, type NodeId } from "@dister/types";
import { type Check, checksOf, type InstanceConfig } from "@dister/types/internal";
import { isOwnMachine, urlAddress } from "@dister/types/internal/addresses";
import { hasTtl } from "./instances.ts";

/** Client addresses of programs on this machine. */
const OWN_MACHINE: ReadonlySet<string> = new Set(["127.0.0.1", "::1", "::ffff:127.0.0.1"]);

/**
 * Returns a function that applies {@link withCheckingMember} to a command, with the member on the machine of its caller.
 * @param loopbackNames - the other names that mean loopback on this machine.
 */
export function loopbackLocator(self: NodeId, members: () => readonly Member[], loopbackNames: readonly string[] = []) {
  return (command: Command, address: string): Command => {
    const member = OWN_MACHINE.has(address) ? self : members().find((one) => one.address.host === address)?.id;
    return withCheckingMember(command, member, member === self ? loopbackNames : []);
  };
}

/**
 * Sets `member` on each instance in a command that is checked at a loopback address. Only that member can run the check, because
 * the address means a different machine on every other member. A `member` that such an instance already names is kept. An
 * instance at loopback that has a lease or a `ttl` check, and does not name its machine, gets it too, if there is one, because the member is the node on its machine.
 * Other instances, and those with an agent, get no `member`.
 * @param member - the member on the machine that received the command; undefined for none.
 * @param loopbackNames - the other names that mean loopback on that machine.
 * @throws DisterError `DISTER_ERR_INVALID` for a loopback address without a member.
 */
export function withCheckingMember(
  command: Command,
  member: NodeId | undefined,
  loopbackNames: readonly string[],
): Command {
  if (command.type !== "serviceSet" && command.type !== "instanceSet") return command;
  const services = command.services.map((service) => {
    const instances = service.instances.map(({ member: given, ...instance }): InstanceConfig => {
      const host = checkedLoopback(instance, loopbackNames);
      if (instance.agent !== undefined || (host === undefined && !isRenewedAtLoopback(instance))) return instance;
      const checking = given ?? member;
      if (checking !== undefined) return { ...instance, member: checking };
      if (host === undefined) return instance;
      throw invalidAddress(`service ${service.name}, instance ${instance.id}`, host);
    });
    return { ...service, instances };
  });
  return { ...command, services };
}

function isRenewedAtLoopback(instance: InstanceConfig): boolean {
  return instance.local === undefined && isOwnMachine(instance.host ?? "") && hasTtl(instance);
}

/** The first loopback address at which an instance is checked. */
export function checkedLoopback(instance: InstanceConfig, loopbackNames: readonly string[]): string | undefined {
  return checksOf(instance)
    .map(checkedHost)
    .find((one) => one !== undefined && (isOwnMachine(one) || loopbackNames.includes(one.toLowerCase())));
}

/** Returns the host that a check contacts. For a script, this is the host of its instance; for a `ttl` check, undefined. */
function checkedHost({ type, host, url = "" }: Check): string | undefined {
  if (type === "ttl") return undefined;
  return type === "http" ? urlAddress(url)?.host : host;
}

function invalidAddress(field: string, got: string): DisterError {
  const allowed =
    "an address that servers can reach, because no member or agent on this machine can check a loopback address";
  return new DisterError(
    "DISTER_ERR_INVALID",
    { field, got, allowed },
    {
      message: `${field}: no member or agent on this machine can check the loopback address ${got}. Register an address that the servers can reach`,
    },
  );
}
