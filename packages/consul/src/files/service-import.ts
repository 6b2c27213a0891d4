import { DisterError, type ServiceSpec } from "@dister/types";
import type { CheckConfig, InstanceConfig } from "@dister/types/internal";
import { isLoopback, writtenAddress } from "@dister/types/internal/addresses";
import { ConsulError } from "../base/errors.ts";
import { FileInstances } from "./file-instances.ts";
import { type NodeOf, serviceFileOf } from "./service-file.ts";

export interface ImportedServices {
  /** The imported services, each with one instance. */
  readonly services: readonly ServiceSpec[];
  /** The paths of the fields that were left out because dister has no equivalent. A check is never among them. */
  readonly omitted: readonly string[];
}

/**
 * Translates a service file for a machine without an agent.
 * @param content - the parsed file.
 * @param address - the address of that machine. It is used for services without an address, and replaces loopback in
 * checks. Default: the address of each service.
 * @throws DisterError `DISTER_ERR_INVALID` where an agent would refuse the file, and for a check of the machine itself.
 */
export function servicesOfFile(content: unknown, address?: string): ImportedServices {
  const nodeOf: NodeOf = (field, own) => {
    const machine = address ?? own;
    if (machine !== undefined) return { name: machine, address: machine };
    throw new DisterError("DISTER_ERR_INVALID", { field, got: "nothing", allowed: "an address, or --address" });
  };
  const file = { name: "this file", ...serviceFileOf(content, nodeOf) };
  const instances = new FileInstances(undefined);
  instances.addTargets(file);
  instances.addChecks(file);
  const services = instances.all().map(({ service }) => ({ ...service, instances: service.instances.map(fromAfar) }));
  if (services.length === 0) throw new ConsulError(400, "the file defines no service");
  return { services, omitted: file.omitted };
}

function fromAfar(instance: InstanceConfig): InstanceConfig {
  return { ...instance, checks: instance.checks.map((check) => movedTo(instance.machine!, check)) };
}

/**
 * Replaces a loopback address in a check with `address`. The servers run these checks, so loopback would mean the wrong machine.
 */
function movedTo(address: string, check: CheckConfig): CheckConfig {
  const { host, url } = check;
  if (host !== undefined && isLoopback(host)) return { ...check, host: address };
  const parsed = url === undefined ? null : URL.parse(url);
  if (parsed === null || !isLoopback(parsed.hostname)) return check;
  parsed.hostname = writtenAddress(address);
  return { ...check, url: parsed.href };
}
