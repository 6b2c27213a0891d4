import { DisterError, type ServiceSpec } from "@dister/types";
import { isLoopback, writtenAddress } from "@dister/types/internal/addresses";
import { ConsulError } from "../base/errors.ts";
import { Fields } from "../base/fields.ts";
import { assertKnownFields } from "../base/known-fields.ts";
import { type CheckInput, checkDefinitionOf, checksIn } from "./check-definition.ts";
import { Draft } from "./draft.ts";

export interface ImportedServices {
  /** The imported services, each with one instance. */
  readonly services: readonly ServiceSpec[];
  /** The paths of the fields that were left out because dister has no equivalent. A check is never among them. */
  readonly omitted: readonly string[];
}

/**
 * Translates a configuration file of a Consul agent, or the body of a registration.
 * @param file - its parsed JSON.
 * @param address - the address of the agent's machine. It is used for services without an address, and replaces loopback in
 * checks. Default: the address of each service.
 * @throws DisterError `DISTER_ERR_INVALID`, also for a check that cannot be imported, and for an unknown field of a service.
 */
export function servicesOfFile(file: unknown, address?: string): ImportedServices {
  assertKnown(file);
  const { root, listed, separate } = partsOf(file);
  const orphan = separate.find((check) => !listed.some((service) => belongsTo(check, service)));
  if (orphan !== undefined) {
    const advice = "Give it the service_id of a service in this file, or put the file into Agent.directory";
    throw new ConsulError(400, `${orphan.path} belongs to no service of this file. ${advice}`);
  }
  const services = (listed.length === 0 ? [root] : listed).map((fields) => {
    const machine = address ?? fields.text("address");
    if (machine === undefined) {
      throw new DisterError("DISTER_ERR_INVALID", {
        field: fields.pathOf("address"),
        got: "nothing",
        allowed: "an address, or --address",
      });
    }
    const draft = Draft.ofService(fields, { name: machine, address: machine }, "Name");
    const own = separate.filter((check) => belongsTo(check, fields));
    const checks = [...checksIn(fields), ...own.map((check) => [check, check.text("name") ?? check.path] as const)];
    draft.setChecks(
      checks.map(([check, id]) => {
        const definition = checkDefinitionOf(check, id);
        return { ...definition, check: movedTo(machine, definition.check) };
      }),
    );
    return draft.validated();
  });
  return { services, omitted: root.unread() };
}

function partsOf(file: unknown) {
  const root = new Fields(file);
  const listed = [...root.objects("service"), ...root.objects("services")];
  return { root, listed, separate: listed.length === 0 ? [] : checksIn(root).map(([check]) => check) };
}

/** Reads the file on its own, because `Fields` remembers what has been read. */
function assertKnown(file: unknown): void {
  const { root, listed, separate } = partsOf(file);
  for (const service of listed.length === 0 ? [root] : listed) assertKnownFields(service, "service");
  for (const check of separate) assertKnownFields(check, "check");
}

function belongsTo(check: Fields, service: Fields): boolean {
  return check.text("service_id") === (service.text("id") ?? service.text("name"));
}

/**
 * Replaces a loopback address in a check with `address`. The servers run these checks, so loopback would mean the wrong machine.
 */
function movedTo(address: string, check: CheckInput): CheckInput {
  const { host, url } = check;
  if (typeof host === "string" && isLoopback(host)) return { ...check, host: address };
  const parsed = typeof url === "string" ? URL.parse(url) : null;
  if (parsed === null || !isLoopback(parsed.hostname)) return check;
  parsed.hostname = writtenAddress(address);
  return { ...check, url: parsed.href };
}
